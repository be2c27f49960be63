/**
 * The clock, timers and random numbers that a store uses. A test passes its own, with virtual time and a
 * seed.
 */

export interface Runtime {
  /** Milliseconds since an arbitrary origin. The clock is monotonic. */
  now(): number;
  /** A number from 0 (inclusive) to 1 (exclusive). */
  random(): number;
  /** Calls `run` once after `milliseconds`. The returned function cancels the timer. */
  schedule(milliseconds: number, run: () => void): () => void;
}

/** The platform's timers fire immediately if their delay exceeds this. */
const TIMER_MAX_MS = 2 ** 31 - 1;

/** The clock, timers and random numbers of the platform. */
export const systemRuntime: Runtime = {
  now: () => performance.now(),
  random: Math.random,
  schedule: (milliseconds, run) => {
    let timer: ReturnType<typeof setTimeout>;
    const wait = (left: number) => {
      const step = Math.min(left, TIMER_MAX_MS);
      timer = setTimeout(() => (left > step ? wait(left - step) : run()), step);
    };
    wait(milliseconds);
    return () => clearTimeout(timer);
  },
};

/**
 * How long to wait before another attempt, in milliseconds. The limit doubles with each failure, and the
 * pause is a random part of it, so that callers that have failed together do not return together.
 *
 * @param failures how many attempts have failed so far, starting at 0
 * @param firstMs the limit after the first failure
 * @param maxMs the highest limit
 * @param shortest the shortest pause, as a fraction of the limit
 * @internal
 */
export function backoff(
  runtime: Runtime,
  failures: number,
  firstMs: number,
  maxMs: number,
  shortest = 0.1,
): number {
  return Math.min(maxMs, firstMs * 2 ** failures) * (shortest + (1 - shortest) * runtime.random());
}

/** Resolves after the time, or as soon as the signal is aborted. @internal */
export function pauseUnlessAborted(
  runtime: Runtime,
  milliseconds: number,
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      signal.removeEventListener("abort", end);
      cancel();
      resolve();
    };
    const cancel = runtime.schedule(milliseconds, end);
    signal.addEventListener("abort", end);
    if (signal.aborted) end();
  });
}
