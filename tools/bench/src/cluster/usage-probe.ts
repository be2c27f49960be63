/** Loaded with `--import` into a measured process. It reports on request, and when the process ends. */
import { writeFileSync } from "node:fs";
import { peakMemoryBytes } from "@khonsu/properties/peak-memory";

export interface Usage {
  readonly cpuSeconds: number;
  readonly peakBytes: number;
  /** The heap and all buffers. On request they are measured after a garbage collection. */
  readonly heldBytes: number;
}

function usage(): Usage {
  const { systemCPUTime, userCPUTime } = process.resourceUsage();
  const { external, heapUsed } = process.memoryUsage();
  return {
    cpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
    peakBytes: peakMemoryBytes(),
    heldBytes: heapUsed + external,
  };
}

/** The CPU time of the probe's own collections, which is not the program's. */
let probeSeconds = 0;

process.on("message", () => {
  const { cpuSeconds } = usage();
  globalThis.gc?.();
  globalThis.gc?.();
  const collected = usage();
  process.send?.({ ...collected, cpuSeconds: cpuSeconds - probeSeconds });
  probeSeconds += collected.cpuSeconds - cpuSeconds;
});
process.channel?.unref();

const file = process.env.BENCH_USAGE_FILE;
if (file !== undefined) process.on("exit", () => writeFileSync(file, JSON.stringify(usage())));
