/** Measures the JavaScript heap against the limit at which V8 aborts the process. */
import { readFileSync } from "node:fs";
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { resourceLimits } from "node:worker_threads";
import { memoryLimit } from "./memory-limit.ts";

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
 * The limit of the old generation, in bytes. Node reports only its sum with the young generation, so the
 * options of the process have to tell how that sum is divided.
 *
 * @param options as flags or as the JSON of Node's configuration file; a later one wins
 * @param memoryBytes the memory to which a percentage refers
 */
export function oldGenerationLimit(heapLimitBytes: number, options: string, memoryBytes: number): number {
  const numberOf = (name: string): number => {
    const pattern = new RegExp(`${name.replaceAll("-", "[-_]")}["=:\\s]+([\\d.e+-]+)`, "gi");
    return Number([...options.matchAll(pattern)].at(-1)?.[1] ?? 0);
  };
  // Node prefers the percentage to the size, in whichever order they are given.
  const share = numberOf("max-old-space-size-percentage") / 100;
  const old = (Math.floor((share * memoryBytes) / MIB) || numberOf("max-old-space-size")) * MIB;
  if (old > 0) return Math.min(old, heapLimitBytes);
  // V8 rounds a semi-space up to a power of two.
  const semi = 2 ** Math.ceil(Math.log2(numberOf("max-semi-space-size"))) * MIB;
  const young = semi > 0 ? 3 * semi : Math.min(YOUNG_BYTES_MAX, heapLimitBytes * YOUNG_SHARE_MAX);
  return heapLimitBytes - young;
}

/** Everything that can size this thread's heap, in increasing order of precedence. */
function heapOptions(): string {
  const { env, execArgv } = process;
  const files = execArgv.flatMap((flag) => /^--(?:experimental-)?config-file=(.+)/.exec(flag)?.[1] ?? []);
  const ofWorker = `--max-old-space-size=${resourceLimits.maxOldGenerationSizeMb ?? 0}`;
  return [ofWorker, ...files.map(textOf), env.NODE_OPTIONS, ...execArgv].join(" ");
}

/** The program may have changed its directory, or removed the file, since Node has read it. */
function textOf(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

const OLD_LIMIT_BYTES = oldGenerationLimit(getHeapStatistics().heap_size_limit, heapOptions(), memoryLimit());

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
