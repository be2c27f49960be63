/**
 * Runs callers concurrently. Each of them begins its next operation when its last one has been acknowledged.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Prepared } from "./compare.ts";
import type { TimedRun } from "./timed.ts";

/** A store in memory never waits for I/O, so its timers and background work would not run otherwise. */
const CALLS_BETWEEN_YIELDS = 64;

export interface Caller<Request> {
  /** Draws a request, which is not part of its latency. */
  next(): Request;
  send(request: Request): Promise<void>;
}

/**
 * Runs the callers for a fixed time.
 * @param isTimed chooses the requests whose latencies are kept. Default: all
 */
export async function callFor<Request>(
  seconds: number,
  callers: readonly Caller<Request>[],
  isTimed?: (request: Request) => boolean,
): Promise<TimedRun> {
  const latencies: number[] = [];
  let count = 0;
  const startedAt = performance.now();
  const endsAt = startedAt + seconds * 1000;
  const callUntilEnd = async (caller: Caller<Request>) => {
    for (let calls = 1, now = startedAt; now < endsAt; calls++) {
      if (calls % CALLS_BETWEEN_YIELDS === 0) await nextTurn();
      const request = caller.next();
      const sentAt = performance.now();
      await caller.send(request);
      now = performance.now();
      count++;
      if (isTimed?.(request) !== false) latencies.push((now - sentAt) * 1000);
    }
  };
  await Promise.all(callers.map(callUntilEnd));
  return { count, seconds: (performance.now() - startedAt) / 1000, latencies };
}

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
