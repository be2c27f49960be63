/**
 * Runs callers of a workload concurrently. Each draws and runs its next transaction when its last one is
 * acknowledged.
 *
 * All callers that are ready begin in the same turn of the event loop, like requests that arrive together,
 * and interleave at their promises. Without these turns, a caller that waits for a timer before another
 * attempt would wait until all others have finished their work.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { Prng } from "@khonsu/testkit/simulator";
import type { Prepared } from "../compare.ts";

/** @param run runs a drawn transaction */
export function callers<U>(
  workload: { next(random: Prng): U },
  count: number,
  run: (unit: U, caller: number) => Promise<unknown>,
): Prepared["run"] {
  const streams = Array.from({ length: count }, (_, caller) => new Prng("callers").split(caller));
  const barrier = new NextTurnBarrier();
  return async (operations, latencies) => {
    let left = operations;
    const calls = async (random: Prng, caller: number) => {
      while (left > 0) {
        left--;
        await barrier.next();
        const unit = workload.next(random);
        const started = performance.now();
        await run(unit, caller);
        latencies.push((performance.now() - started) * 1000);
      }
    };
    await Promise.all(streams.map(calls));
  };
}

/** All callers that wait for the next turn continue in it together. */
class NextTurnBarrier {
  #next: Promise<void> | undefined = undefined;

  next(): Promise<void> {
    this.#next ??= nextTurn().then(() => {
      this.#next = undefined;
    });
    return this.#next;
  }
}
