/** Pauses of fixed, random and growing length, and timeouts for promises. All use the runtime's clock. */
import type { Runtime } from "@khonsu/core";

/** @internal */
export function pause(runtime: Runtime, milliseconds: number): Promise<void> {
  return new Promise((resolve) => runtime.schedule(milliseconds, resolve));
}

/**
 * The milliseconds until the clock shows the next whole multiple of `everyMs`. Work that a node repeats at
 * such times shares the wake-ups of the node's other work, including the consensus ticks.
 * @internal
 */
export function untilBeat(runtime: Pick<Runtime, "now">, everyMs: number): number {
  // Timers count whole milliseconds and may fire early. A beat that is less than a millisecond away counts as
  // reached.
  const now = runtime.now();
  const next = Math.ceil((now + 1) / everyMs) * everyMs;
  return Math.ceil(next - now);
}

/**
 * A random time from a tenth of `milliseconds` to all of it, so that many waiters for one event do not act at
 * the same time.
 */
export function jittered(runtime: Runtime, milliseconds: number): number {
  return milliseconds * (0.1 + 0.9 * runtime.random());
}

/**
 * How long to wait before another attempt, in milliseconds: random, and up to twice as long after each
 * failure.
 *
 * @param failures how many attempts have failed so far, starting at 0
 * @param firstMs the maximum delay after the first failure
 * @param maxMs the overall maximum delay
 * @internal
 */
export function backoff(runtime: Runtime, failures: number, firstMs: number, maxMs: number): number {
  return jittered(runtime, Math.min(maxMs, firstMs * 2 ** failures));
}

/**
 * The result of `promise`, or of `otherwise()` after `milliseconds`. The promise then keeps running, and its
 * result is ignored.
 */
export function within<T>(
  runtime: Runtime,
  milliseconds: number,
  promise: Promise<T>,
  otherwise: () => T,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = runtime.schedule(milliseconds, () => {
      try {
        resolve(otherwise());
      } catch (error) {
        reject(error);
      }
    });
    promise.finally(cancel).then(resolve, reject);
  });
}
