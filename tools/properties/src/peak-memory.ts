import { existsSync, readFileSync } from "node:fs";

/**
 * The largest resident size of this process so far. On Linux, `maxRSS` starts at the size of the parent, so a
 * child of a large test worker would report the worker's memory.
 */
export function peakMemoryBytes(): number {
  const status = existsSync("/proc/self/status") ? readFileSync("/proc/self/status", "utf8") : "";
  return (Number(/VmHWM:\s*(\d+)/.exec(status)?.[1]) || process.resourceUsage().maxRSS) * 1024;
}
