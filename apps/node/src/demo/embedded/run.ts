/**
 * The demo on an embedded store on disk. After the traffic it compares ways to append and the isolation
 * levels, and its fault is a process that is killed during its commits.
 */
import { mkdir } from "node:fs/promises";
import { setImmediate as yieldToOthers } from "node:timers/promises";
import type { IsolationLevel, Khonsu } from "@khonsu/core";
import { tableFromArrays } from "@khonsu/core/apache-arrow";
import { CommandError } from "../../failure.ts";
import { TemporaryDirectory } from "../../temporary-directory.ts";
import type { Check } from "../check.ts";
import { addFlights, NO_FLIGHTS, SLOT_COUNT, slotKey, type Totals } from "../flights.ts";
import { type LoadResult, loadFlights } from "../load.ts";
import { LOGS_PREFIX } from "../move-log.ts";
import type { DemoOptions } from "../options.ts";
import { Random } from "../random.ts";
import { moveFlights } from "../reschedule.ts";
import {
  type AuditCounts,
  checkAudits,
  type Mover,
  SLOTS_PER_SLICE,
  sumFlights,
  Traffic,
  type TrafficSummary,
} from "../traffic.ts";
import { inspect, verify } from "../verify.ts";
import { type Anomaly, runAnomalies } from "./anomalies.ts";
import { type AppenderResult, runAppenders } from "./appenders.ts";
import { type CrashResult, runCrash } from "./crash.ts";
import { type CrewResult, runCrews } from "./crews.ts";
import { type CountedStore, openStore, type StoreLocation } from "./store.ts";

/** The totals of a finished load. Earlier versions kept flights without gates, under "demo/loaded". */
const LOADED_KEY = "demo/loaded-by-gate";

export interface EmbeddedResults {
  readonly kind: "embedded";
  readonly checks: readonly Check[];
  /** `isReused`: whether the directory already held the flights of an earlier run. */
  readonly load: LoadResult & { readonly isReused: boolean };
  readonly traffic: TrafficSummary & {
    /** The average number of commits in one write to disk. */
    readonly commitsPerWrite: number;
    readonly retries: number;
    readonly conflicts: { readonly writeWrite: number; readonly serialization: number };
    readonly audits: Readonly<Record<"safeSnapshot" | "serializable" | "readCommitted", AuditCounts>>;
  };
  readonly appenders: readonly AppenderResult[];
  readonly anomalies: readonly Anomaly[];
  readonly crews: readonly CrewResult[];
  readonly crash: CrashResult;
}

export async function run(options: DemoOptions): Promise<EmbeddedResults> {
  using temporary = options.directory === undefined ? new TemporaryDirectory("khonsu-demo-") : undefined;
  const location = { directory: options.directory ?? temporary!.path, storage: options.storage };
  await mkdir(location.directory, { recursive: true });
  const open = await runOpen(location, options);
  const { crash, checks } = await runCrash(location, open.load.totals, options);
  return { kind: "embedded", ...open, crash, checks: [...open.checks, ...checks] };
}

/** Runs all parts that share one open store. */
async function runOpen(location: StoreLocation, options: DemoOptions) {
  await using store = await openStore(location);
  const { db } = store;
  const load = await loadOnce(db, options);
  const parts = [
    await runTraffic(store, load.totals, options),
    await runAppenders(db, options.workers),
    await runAnomalies(db),
    await runCrews(db),
  ] as const;
  const [{ traffic }, { appenders }, { anomalies }, { crews }] = parts;
  return { checks: parts.flatMap(({ checks }) => checks), load, traffic, appenders, anomalies, crews };
}

/** The last commit of a load records the totals. A load without them was interrupted, and is repeated. */
async function loadOnce(db: Khonsu, options: DemoOptions): Promise<EmbeddedResults["load"]> {
  const known = await db.transact((tx) => tx.read(LOADED_KEY)?.get(0)?.toJSON() as Totals | undefined);
  if (known?.flights === options.rows) return { isReused: true, totals: known, milliseconds: 0 };
  if (known !== undefined) {
    throw new CommandError(
      `Cannot load ${options.rows} flights: the store holds ${known.flights} of an earlier run`,
    );
  }
  const load = await loadFlights((body) => db.transact(body), options);
  const { flights, distance, delay } = load.totals;
  const row = tableFromArrays({ flights: [flights], distance: [distance], delay: [delay] });
  await db.transact((tx) => tx.write(LOADED_KEY, row));
  return { isReused: false, ...load };
}

async function runTraffic({ db, groups }: CountedStore, totals: Totals, options: DemoOptions) {
  const moving = options.progress.begin("Rescheduling flights", options.seconds * 1000);
  const before = await db.transact(inspect);
  const [first, firstGroups] = [db.stats(), groups()];
  const mover: Mover = (plan) => db.transact((tx) => moveFlights(tx, plan, LOGS_PREFIX));
  using workers = new Traffic(mover, before, options.workers, new Random(options.seed).split("traffic"));
  const audits = {
    // The store does not track the reads of a safe snapshot, and it cannot fail.
    safeSnapshot: workers.audit(totals, () => db.transact(sumFlights, { readOnly: true, deferrable: true })),
    serializable: workers.audit(totals, () => sumByKey(db, "serializable")),
    readCommitted: workers.audit(totals, () => sumByKey(db, "read-committed")),
  };
  await workers.runFor(options.seconds * 1000, moving.update);
  const summary = await workers.stop();
  moving.end();
  const [last, lastGroups] = [db.stats(), groups()];
  const traffic = {
    ...summary,
    commitsPerWrite: (lastGroups.commits - firstGroups.commits) / (lastGroups.groups - firstGroups.groups),
    retries: last.retries - first.retries,
    conflicts: {
      writeWrite: last.conflicts.writeWrite - first.conflicts.writeWrite,
      serialization: last.conflicts.serialization - first.conflicts.serialization,
    },
    audits,
  };
  const acknowledged = workers.acknowledged.map(({ move }) => move.id);
  const expected = { totals, before, acknowledged, isInDoubt: () => false };
  const { checks } = verify("After the traffic", await db.transact(inspect), expected);
  return { traffic, checks: [checkAudits(audits.safeSnapshot, audits.serializable), ...checks] };
}

/** Under `read-committed` each read sees the newest commit, so the totals may be wrong. */
function sumByKey(db: Khonsu, isolation: IsolationLevel): Promise<Totals> {
  return db.transact(
    async (tx) => {
      let totals = NO_FLIGHTS;
      for (let slot = 0; slot < SLOT_COUNT; slot++) {
        const batch = tx.read(slotKey(slot));
        if (batch !== undefined) totals = addFlights(totals, batch);
        if (slot % SLOTS_PER_SLICE === 0) await yieldToOthers();
      }
      return totals;
    },
    { readOnly: true, isolation },
  );
}
