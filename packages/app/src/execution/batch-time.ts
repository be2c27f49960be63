/**
 * AP-5: the time that a batch has taken. The time for which the system runs other processes does not count,
 * or else a starved node would end each batch after one call, and so have even more to do.
 */
import { type Runtime, systemRuntime } from "@khonsu/core";

/** In milliseconds. It stands still while the thread could run, but does not. */
export type WorkClock = () => number;

/** A batch ends after this many times its limit all the same, since the event loop has to turn. */
const STRETCH_MAX = 10;

interface NodeGlobals {
  readonly process?: { threadCpuUsage?(): { readonly user: number; readonly system: number } };
  readonly performance?: { readonly nodeTiming?: { readonly idleTime: number } };
}

/** The thread's CPU time, and the time for which it has waited for events. Elsewhere it is the clock. */
export function workClockOf(runtime: Runtime): WorkClock {
  const { performance, process } = globalThis as NodeGlobals;
  const timing = performance?.nodeTiming;
  if (runtime !== systemRuntime || timing === undefined || process?.threadCpuUsage === undefined)
    return () => runtime.now();
  return () => {
    const { system, user } = process.threadCpuUsage!();
    return (system + user) / 1000 + timing.idleTime;
  };
}

export class BatchTime {
  readonly #runtime: Runtime;
  readonly #workClock: WorkClock;
  readonly #workEndsAt: number;
  readonly #latestEnd: number;
  /** The work clock costs a system call, and cannot reach its end before this time. */
  #nextLook: number;

  constructor(runtime: Runtime, workClock: WorkClock, limitMs: number) {
    const now = runtime.now();
    this.#runtime = runtime;
    this.#workClock = workClock;
    this.#workEndsAt = workClock() + limitMs;
    this.#nextLook = now + limitMs;
    this.#latestEnd = now + STRETCH_MAX * limitMs;
  }

  get isUsedUp(): boolean {
    const now = this.#runtime.now();
    if (now < this.#nextLook) return false;
    const leftMs = this.#workEndsAt - this.#workClock();
    this.#nextLook = Math.min(now + leftMs, this.#latestEnd);
    return this.#nextLook <= now;
  }
}
