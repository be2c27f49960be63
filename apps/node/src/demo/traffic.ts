/**
 * Workers that reschedule flights for some seconds. At the same time, audits sum up all flights in three
 * ways: in a safe snapshot, under `serializable`, and under `read-committed`.
 */

import { type AuditCounts, auditByKey, auditByScan, auditUntil } from "./audit.ts";
import { type Check, check } from "./check.ts";
import { areEqual, type Totals } from "./flights.ts";
import { type Latency, LatencyRecorder } from "./latency.ts";
import { FLIGHTS_PER_MOVE, nextMoveId, readMoves, readSlots, tornSlots } from "./move-log.ts";
import type { Random } from "./random.ts";
import { drawPlan, reschedule } from "./reschedule.ts";
import type { DemoStore } from "./store.ts";
import { runWorkers } from "./workers.ts";

export interface TrafficOptions {
  readonly workers: number;
  readonly seconds: number;
  readonly random: Random;
  readonly totals: Totals;
  readonly onProgress: (milliseconds: number) => void;
}

export interface TrafficResult {
  readonly seconds: number;
  readonly commits: number;
  readonly commitsPerSecond: number;
  readonly flightsMoved: number;
  /** The average number of commits in one write to disk. */
  readonly commitsPerWrite: number;
  readonly retries: number;
  readonly conflicts: { readonly writeWrite: number; readonly serialization: number };
  /** The time from the first attempt until the commit is on disk, in milliseconds. It includes retries. */
  readonly latency: Latency;
  readonly audits: {
    readonly safeSnapshot: AuditCounts;
    readonly serializable: AuditCounts;
    readonly readCommitted: AuditCounts;
  };
  readonly checks: readonly Check[];
}

export async function runTraffic(store: DemoStore, options: TrafficOptions): Promise<TrafficResult> {
  const { db } = store;
  const { totals, random } = options;
  const before = await db.transact((tx) => ({ slots: readSlots(tx), firstId: nextMoveId(tx) }));
  const stats = db.stats();
  const groups = store.groups();
  const latency = new LatencyRecorder();
  const started = performance.now();
  const isOver = () => performance.now() - started >= options.seconds * 1000;
  let nextId = before.firstId;
  let commits = 0;
  const streams = Array.from({ length: options.workers }, (_, worker) => random.split(worker));
  const step = async (worker: number) => {
    await latency.time(() => reschedule(db, drawPlan(streams[worker]!, nextId++, before.slots)));
    commits++;
    options.onProgress(performance.now() - started);
  };
  const [, safeSnapshot, serializable, readCommitted] = await Promise.all([
    runWorkers(options.workers, isOver, step),
    auditUntil(isOver, totals, () => auditByScan(db)),
    auditUntil(isOver, totals, () => auditByKey(db, "serializable")),
    auditUntil(isOver, totals, () => auditByKey(db, "read-committed")),
  ]);
  const seconds = (performance.now() - started) / 1000;
  const written = store.groups();
  const after = db.stats();
  const found = await auditByScan(db);
  const ledger = await db.transact((tx) => ({ slots: readSlots(tx), moves: readMoves(tx, before.firstId) }));
  const torn = tornSlots(before.slots, ledger.slots, ledger.moves);
  const audits = safeSnapshot.audits + serializable.audits;
  const wrong = safeSnapshot.wrong + serializable.wrong;
  return {
    seconds,
    commits,
    commitsPerSecond: commits / seconds,
    flightsMoved: commits * FLIGHTS_PER_MOVE,
    commitsPerWrite: (written.commits - groups.commits) / (written.groups - groups.groups),
    retries: after.retries - stats.retries,
    conflicts: {
      writeWrite: after.conflicts.writeWrite - stats.conflicts.writeWrite,
      serialization: after.conflicts.serialization - stats.conflicts.serialization,
    },
    latency: latency.summary,
    audits: { safeSnapshot, serializable, readCommitted },
    checks: [
      check(
        "Every audit of a snapshot saw all flights",
        wrong === 0,
        `${wrong} of ${audits} audits were wrong`,
      ),
      check("At the end all flights and both checksums are intact", areEqual(found, totals), describe(found)),
      check(
        "The log has each acknowledged move once",
        ledger.moves.length === commits && new Set(ledger.moves.map(({ id }) => id)).size === commits,
        `${ledger.moves.length} rows for ${commits} acknowledged moves`,
      ),
      check("The log accounts for the moves of every slot", torn === 0, `${torn} slots differ`),
    ],
  };
}

export function describe({ flights, distance, delay }: Totals): string {
  return `${flights} flights, ${distance} miles, ${delay} minutes of delay`;
}
