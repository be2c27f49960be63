/**
 * The engine and the process that starts it share the memory of one machine or container. Stored data comes
 * first: the engine gets its share only if that process leaves enough free (SQ-9).
 */
import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";

const MIB = 2 ** 20;
const DEFAULT_SHARE = 0.25;
/** The engine counts tables and joins against its limit, but not the values that a function allocates. */
const UNCOUNTED_FACTOR = 1.5;
/** The minimum and maximum that Node itself and results in transit use in the engine's process. */
const [BASE_BYTES, BASE_BYTES_MAX] = [192 * MIB, 512 * MIB];
/** With this much the engine still starts, so that a full store can run DELETE and DROP TABLE. */
const MEMORY_BYTES_MIN = 64 * MIB;
/** An estimate of this process's memory that V8 does not count. */
const NATIVE_BYTES = 64 * MIB;

/** The memory of the machine or the container, and how much of it this process uses. */
export interface ProcessMemory {
  readonly limitBytes: number;
  readonly usedBytes: number;
}

export function processMemory(): ProcessMemory {
  const { external_memory: external, total_heap_size: heapTotal } = getHeapStatistics();
  // Without a limit, the system reports 0 or more than the machine's memory.
  const limitBytes = Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem());
  return { limitBytes, usedBytes: heapTotal + external + NATIVE_BYTES };
}

/** The limit for an engine that starts now. */
export function engineBytes({ limitBytes, usedBytes }: ProcessMemory, wanted: number | undefined): number {
  const left = Math.max((limitBytes - usedBytes - BASE_BYTES) / UNCOUNTED_FACTOR, MEMORY_BYTES_MIN);
  return Math.min(wanted ?? limitBytes * DEFAULT_SHARE, left);
}

/** The resident size at which the process of an engine with this limit ends. */
export function residentBytesMax({ limitBytes, usedBytes }: ProcessMemory, memoryBytes: number): number {
  const left = Math.max(limitBytes - usedBytes, MEMORY_BYTES_MIN * UNCOUNTED_FACTOR + BASE_BYTES);
  return Math.min(memoryBytes * UNCOUNTED_FACTOR + BASE_BYTES_MAX, left);
}
