/**
 * Sets when V8 collects garbage and optimizes code, in a process that runs only a node or a command.
 *
 * The values of a node are array buffers. By default V8 14 (Node 26) marks the whole heap whenever these have
 * grown by 64 MiB, in long steps on the main thread. A write then costs more as the number of keys grows, and
 * above about 400 MB of heap the pause makes a leader lose its leadership. With the flags here, buffers count
 * as a part of the heap, which is marked in the background once it has grown by a share of its size.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { youngBytes } from "./heap.ts";
import { memoryLimit } from "./memory-limit.ts";
import type { MemoryUse } from "./resource-guard.ts";

/** Flags are not a stable interface, so they are set only where their effect was measured. */
const V8_VERSION = "14.6.";
const LOOK_MS = 1000;
const PERCENT = { least: 5, most: 200 };
const GROWTH_BYTES_MIN = 96 * 2 ** 20;
/** A heap of this size is marked in some tens of milliseconds. */
const CHEAP_HEAP_BYTES = 128 * 2 ** 20;
/** After 2 GiB of new buffers V8 stops the process for a full collection. */
const GROWTH_BYTES_MAX = 2 ** 30;
/**
 * Roughly the bytes of code that a function of WebAssembly executes before it is optimized. With V8's default
 * of 13 million, a load spends more CPU time on optimizing the Parquet decoder than that saves.
 */
const WASM_TIERING_BUDGET = 100_000_000;
/**
 * By default V8 doubles the young generation, so a restarted node collects often for seconds, while it has to
 * catch up. The final size is the same.
 */
const YOUNG_GROWTH_FACTOR = 8;
/**
 * V8 discards an optimized function together with any hidden class that it uses, and by default keeps a class
 * without objects for two full collections. Most objects of a transaction live only for milliseconds. A
 * forced collection still frees such classes.
 */
const UNUSED_CLASS_COLLECTIONS = 100;
/**
 * V8 shrinks the heap of an idle process, which discards those classes too. With its default of 8 seconds,
 * each burst of calls would begin by compiling hundreds of functions again.
 */
const SHRINK_DELAY_MS = 120_000;

/**
 * Call it once the modules are loaded, because V8 ignores code that was cached under other flags, and before
 * WebAssembly is instantiated.
 */
export function setV8Flags(): void {
  if (!process.versions.v8.startsWith(V8_VERSION)) return;
  setFlagsFromString("--external-memory-accounted-in-global-limit");
  // Requests in flight survive the first small collections, and V8 would then allocate all later ones as old.
  setFlagsFromString("--no-allocation-site-pretenuring");
  setFlagsFromString(`--wasm-tiering-budget=${WASM_TIERING_BUDGET}`);
  setFlagsFromString(`--semi-space-growth-factor=${YOUNG_GROWTH_FACTOR}`);
  setFlagsFromString(`--retain-maps-for-n-gc=${UNUSED_CLASS_COLLECTIONS}`);
  setFlagsFromString(`--memory-reducer-delay-ms=${SHRINK_DELAY_MS}`);
  const limitBytes = memoryLimit();
  const adjust = () => {
    const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
    const heapBytes = heap - youngBytes();
    const percent = growthPercent({ usedBytes: heapBytes + buffers, limitBytes }, heapBytes);
    setFlagsFromString(`--heap-growing-percent=${percent}`);
  };
  adjust();
  setInterval(adjust, LOOK_MS).unref();
}

/**
 * How much memory may grow until the next collection. Its cost depends on the objects in the heap and not on
 * the buffers, so a node that holds mostly rows collects sooner. The allocator does not return the memory of
 * freed buffers to the system. Garbage takes at most a third of the free memory.
 */
export function growthPercent({ usedBytes, limitBytes }: MemoryUse, heapBytes: number): number {
  const wanted = Math.max(GROWTH_BYTES_MIN, 2 * (heapBytes - CHEAP_HEAP_BYTES));
  const bytes = Math.min(wanted, GROWTH_BYTES_MAX, (limitBytes - usedBytes) / 3);
  return Math.max(PERCENT.least, Math.min(PERCENT.most, Math.floor((100 * bytes) / usedBytes)));
}
