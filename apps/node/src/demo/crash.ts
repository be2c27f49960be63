/**
 * Kills a process during its commits with SIGKILL, then opens its store and compares the content with what it
 * had acknowledged. Every acknowledged commit must survive, and every surviving commit must be complete.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { extname } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { auditByScan } from "./audit.ts";
import { type Check, check } from "./check.ts";
import type { CrashOrders } from "./crash-child.ts";
import { areEqual, type Totals } from "./flights.ts";
import { nextMoveId, readMoves, readSlots, tornSlots } from "./move-log.ts";
import type { Random } from "./random.ts";
import { openStore, type StorePlace } from "./store.ts";
import { describe } from "./traffic.ts";

const ACKNOWLEDGED_MIN = 200;
const ACKNOWLEDGED_MAX = 1000;
/** On a slow disk the process is killed earlier: this long after its first acknowledgement. */
const TIMEOUT_MS = 5000;
/** The timeout for the first acknowledgement. */
const START_MS = 60_000;

export interface CrashOptions {
  readonly place: StorePlace;
  readonly workers: number;
  readonly random: Random;
  readonly totals: Totals;
}

export interface CrashResult {
  /** The commits whose acknowledgement left the process before it was killed. */
  readonly acknowledged: number;
  /** How many of these commits are in the store. */
  readonly recovered: number;
  /** The commits that are in the store although the process was killed before it acknowledged them. */
  readonly unacknowledged: number;
  /** Milliseconds to open the store after the kill and to load all its data. */
  readonly reopenMilliseconds: number;
  readonly checks: readonly Check[];
}

export async function runCrash({ place, workers, random, totals }: CrashOptions): Promise<CrashResult> {
  const before = await inspect(place, 0);
  const orders = { place, workers, seed: `crash/${random.uint32()}`, firstId: before.nextId };
  const killed = await killAfter(orders, random.integer(ACKNOWLEDGED_MIN, ACKNOWLEDGED_MAX));
  const after = await inspect(place, before.nextId);
  const there = new Set(after.moves.map(({ id }) => id));
  const recovered = killed.acknowledged.filter((id) => there.has(id)).length;
  const lost = killed.acknowledged.length - recovered;
  const torn = tornSlots(before.slots, after.slots, after.moves);
  return {
    acknowledged: killed.acknowledged.length,
    recovered,
    unacknowledged: there.size - recovered,
    reopenMilliseconds: after.openMilliseconds,
    checks: [
      check(
        "The process was killed in the middle of its commits",
        killed.signal === "SIGKILL" && killed.acknowledged.length > 0,
        killed.how,
      ),
      check(
        "Every acknowledged commit is present",
        lost === 0,
        `${lost} of ${killed.acknowledged.length} are lost`,
      ),
      check("No commit is partially applied", torn === 0, `${torn} slots do not match the log of moves`),
      check(
        "All flights and both checksums survived",
        areEqual(after.totals, totals),
        describe(after.totals),
      ),
    ],
  };
}

/** Opens the store, reads its whole content, and closes it. */
async function inspect(place: StorePlace, firstId: number) {
  const started = performance.now();
  await using store = await openStore(place);
  const openMilliseconds = performance.now() - started;
  const totals = await auditByScan(store.db);
  const seen = await store.db.transact((tx) => ({
    slots: readSlots(tx),
    moves: readMoves(tx, firstId),
    nextId: nextMoveId(tx),
  }));
  return { ...seen, totals, openMilliseconds };
}

interface Killed {
  readonly acknowledged: readonly number[];
  readonly signal: NodeJS.Signals | null;
  readonly how: string;
}

/**
 * Runs the child until it has acknowledged the given number of commits, or for a limited time, and then kills
 * it. All its output up to the kill counts.
 */
async function killAfter(orders: CrashOrders, acknowledgements: number): Promise<Killed> {
  // The child is a TypeScript file in a checkout and a JavaScript file in a built package.
  const program = fileURLToPath(new URL(`./crash-child${extname(import.meta.url)}`, import.meta.url));
  const child = fork(program, [JSON.stringify(orders)], { stdio: ["ignore", "pipe", "inherit", "ipc"] });
  const exited = once(child, "close") as Promise<[number | null, NodeJS.Signals | null]>;
  const kill = () => child.kill("SIGKILL");
  let deadline = setTimeout(kill, START_MS);
  // The child is killed before the directory is removed, since it would create the directory again.
  process.prependOnceListener("exit", kill);
  const acknowledged: number[] = [];
  try {
    for await (const line of createInterface({ input: child.stdout! })) {
      if (acknowledged.push(Number(line)) === acknowledgements) kill();
      if (acknowledged.length > 1) continue;
      clearTimeout(deadline);
      deadline = setTimeout(kill, TIMEOUT_MS);
    }
  } finally {
    clearTimeout(deadline);
    kill();
    process.off("exit", kill);
  }
  const [code, signal] = await exited;
  const end = signal === null ? `it exited unexpectedly, with status ${code}` : signal;
  return { acknowledged, signal, how: `${end} after ${acknowledged.length} acknowledged commits` };
}
