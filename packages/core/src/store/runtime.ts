/**
 * The clock, timers and random numbers that a store uses. A test passes its own, with virtual time and a
 * seed.
 */

export interface Runtime {
  /** Milliseconds since any fixed moment. The clock never goes back. */
  now(): number;
  /** A number from 0 (included) to 1 (excluded). */
  random(): number;
  /** Calls `run` once after `milliseconds`. The returned function cancels the timer. */
  schedule(milliseconds: number, run: () => void): () => void;
}

/** The platform's timers run at once if their time is longer than this. */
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
