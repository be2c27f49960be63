/** Pauses of fixed, random and growing length, and timeouts for promises. All use the runtime's clock. */
import type { Runtime } from "@khonsu/core";
import { backoff } from "@khonsu/core/platform";

export { backoff };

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
  return backoff(runtime, 0, milliseconds, milliseconds);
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
