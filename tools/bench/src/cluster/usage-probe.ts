/** Loaded with `--import` into a measured process. It reports on request, and when the process ends. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";

export interface Usage {
  readonly cpuSeconds: number;
  readonly peakBytes: number;
  /** The heap and all buffers. On request they are measured after a garbage collection. */
  readonly heldBytes: number;
}

/** On Linux `maxRSS` includes the memory of the parent at the time of the fork. */
function ownPeakKibibytes(): number | undefined {
  const status = existsSync("/proc/self/status") ? readFileSync("/proc/self/status", "utf8") : "";
  return Number(/VmHWM:\s*(\d+)/.exec(status)?.[1]) || undefined;
}

function usage(): Usage {
  const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage();
  const { external, heapUsed } = process.memoryUsage();
  return {
    cpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
    peakBytes: (ownPeakKibibytes() ?? maxRSS) * 1024,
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
