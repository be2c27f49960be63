/** Loaded with `--import` into a measured process. It reports on request, and when the process ends. */
import { writeFileSync } from "node:fs";

export interface Usage {
  readonly cpuSeconds: number;
  readonly peakBytes: number;
  /** The heap and all buffers. On request they are measured after a garbage collection. */
  readonly heldBytes: number;
}

function usage(): Usage {
  const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage();
  const { external, heapUsed } = process.memoryUsage();
  return {
    cpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
    peakBytes: maxRSS * 1024,
    heldBytes: heapUsed + external,
  };
}

process.on("message", () => {
  const { cpuSeconds } = usage();
  globalThis.gc?.();
  globalThis.gc?.();
  process.send?.({ ...usage(), cpuSeconds });
});
process.channel?.unref();

const file = process.env.BENCH_USAGE_FILE;
if (file !== undefined) process.on("exit", () => writeFileSync(file, JSON.stringify(usage())));
