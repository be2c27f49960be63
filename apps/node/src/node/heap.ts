/** Measures the JavaScript heap against the limit at which V8 aborts the process. */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const MIB = 2 ** 20;
/** The young generation has three semi-spaces, by default of up to 32 MiB, and smaller on a small heap. */
const YOUNG_BYTES_MAX = 3 * 32 * MIB;
const YOUNG_SHARE_MAX = 0.2;
/**
 * V8 aborts above 80% of the limit if collections free little. `limits.memoryPercent` applies in addition.
 */
const USABLE_SHARE = 0.9;
/** For requests, deletions and checkpoints on a node that is full. */
const RESERVE_BYTES = 24 * MIB;
/** A full collection of a larger heap pauses the node long enough for an election. */
const COLLECTED_BYTES_MAX = 512 * MIB;
/** Forced collections take at most this share of the time. */
const COLLECTING_SHARE = 0.1;

/**
 * The limit of the old generation, in bytes. Node reports only its sum with the young generation.
 *
 * @param flags the flags of the process; a later one wins
 */
export function oldGenerationLimit(heapLimitBytes: number, flags: string): number {
  const mebibytesOf = (name: string): number => {
    const pattern = new RegExp(`--${name.replaceAll("-", "[-_]")}[= ](\\d+)`, "g");
    return Number([...flags.matchAll(pattern)].at(-1)?.[1] ?? 0);
  };
  const old = mebibytesOf("max-old-space-size") * MIB;
  if (old > 0) return Math.min(old, heapLimitBytes);
  const semi = mebibytesOf("max-semi-space-size") * MIB;
  const young = semi > 0 ? 3 * semi : Math.min(YOUNG_BYTES_MAX, heapLimitBytes * YOUNG_SHARE_MAX);
  return heapLimitBytes - young;
}

const OLD_LIMIT_BYTES = oldGenerationLimit(
  getHeapStatistics().heap_size_limit,
  [process.env.NODE_OPTIONS ?? "", ...process.execArgv].join(" "),
);

/** The bytes that live objects may take. */
export function usableHeapBytes(): number {
  return Math.floor(OLD_LIMIT_BYTES * USABLE_SHARE - Math.min(RESERVE_BYTES, OLD_LIMIT_BYTES / 4));
}

/** The bytes of all objects. Young ones count, because those that survive move to the old generation. */
export function usedHeapBytes(): number {
  return getHeapStatistics().used_heap_size;
}

let collectableAt = 0;

/**
 * Collects the garbage, so that it is not counted as data.
 *
 * @returns false if that would take too long, or was done too recently
 */
export function collectGarbage(): boolean {
  const begun = performance.now();
  if (begun < collectableAt || usedHeapBytes() > COLLECTED_BYTES_MAX) return false;
  const collect = collector();
  collect();
  // Array buffers are freed in the background, which the next collection waits for.
  collect({ type: "minor" });
  collectableAt = begun + (performance.now() - begun) / COLLECTING_SHARE;
  return true;
}

/** The bytes in the young generation, which are mostly garbage. */
export function youngBytes(): number {
  const spaces = getHeapSpaceStatistics().filter(({ space_name }) => space_name.startsWith("new_"));
  return spaces.reduce((sum, { space_used_size }) => sum + space_used_size, 0);
}

let exposed: NodeJS.GCFunction | undefined = globalThis.gc;

function collector(): NodeJS.GCFunction {
  if (exposed === undefined) {
    setFlagsFromString("--expose-gc");
    exposed = runInNewContext("gc") as NodeJS.GCFunction;
    setFlagsFromString("--no-expose-gc");
  }
  return exposed;
}
