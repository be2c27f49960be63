/**
 * Runs callers concurrently. Each of them begins its next operation when its last one has been acknowledged.
 */
import type { Prepared } from "./compare.ts";

/** Divides the operations among `callers` and measures the latency of each operation. */
export function concurrently(callers: number, operation: () => Promise<unknown>): Prepared["run"] {
  return async (operations, latencies) => {
    let left = operations;
    const caller = async () => {
      while (left > 0) {
        left--;
        const started = performance.now();
        await operation();
        latencies.push((performance.now() - started) * 1000);
      }
    };
    await Promise.all(Array.from({ length: Math.min(callers, operations) }, caller));
  };
}
