/**
 * Kills a process during its commits with SIGKILL, then opens its store and compares the content with what it
 * had acknowledged. Every acknowledged commit must survive, and every surviving commit must be complete.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { extname } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { atEnd } from "../../ending.ts";
import { type Check, check } from "../check.ts";
import type { Totals } from "../flights.ts";
import type { DemoOptions } from "../options.ts";
import { Random } from "../random.ts";
import { inspect, verify } from "../verify.ts";
import type { CrashOrders } from "./crash-child.ts";
import { openStore, type StoreLocation } from "./store.ts";

const ACKNOWLEDGED_MIN = 200;
const ACKNOWLEDGED_MAX = 1000;
/** On a slow disk the process is killed earlier: this long after its first acknowledgement. */
const TIMEOUT_MS = 5000;
/** The timeout for the first acknowledgement. */
const START_MS = 60_000;

export interface CrashResult {
  /** The commits whose acknowledgement left the process before it was killed. */
  readonly acknowledged: number;
  /** How many of these commits are in the store. */
  readonly recovered: number;
  /** The commits that are in the store although the process was killed before it acknowledged them. */
  readonly unacknowledged: number;
  /** Milliseconds to open the store after the kill and to load all its data. */
  readonly reopenMilliseconds: number;
}

export async function runCrash(
  location: StoreLocation,
  totals: Totals,
  { workers, seed, progress }: DemoOptions,
): Promise<{ crash: CrashResult; checks: Check[] }> {
  progress.begin("Killing a process in the middle of its commits");
  const random = new Random(seed).split("crash");
  const { content: before } = await reopen(location);
  const orders = { location, workers, seed: `crash/${random.uint32()}` };
  const { acknowledged, signal, how } = await killAfter(
    orders,
    random.integer(ACKNOWLEDGED_MIN, ACKNOWLEDGED_MAX),
  );
  const { content, milliseconds } = await reopen(location);
  const { checks, ...counts } = verify("After the crash", content, {
    totals,
    before,
    acknowledged,
    isInDoubt: () => true,
  });
  const wasKilled = signal === "SIGKILL" && acknowledged.length > 0;
  return {
    crash: { acknowledged: acknowledged.length, ...counts, reopenMilliseconds: milliseconds },
    checks: [check("The process was killed in the middle of its commits", wasKilled, how), ...checks],
  };
}

/** Opens the store, reads its whole content, and closes it. */
async function reopen(location: StoreLocation) {
  const started = performance.now();
  await using store = await openStore(location);
  const milliseconds = performance.now() - started;
  return { content: await store.db.transact(inspect), milliseconds };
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
  const kill = atEnd(() => child.kill("SIGKILL"));
  let deadline = setTimeout(kill, START_MS);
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
  }
  const [code, signal] = await exited;
  const end = signal === null ? `it exited unexpectedly, with status ${code}` : signal;
  return { acknowledged, signal, how: `${end} after ${acknowledged.length} acknowledged commits` };
}
