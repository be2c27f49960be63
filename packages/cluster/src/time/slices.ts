/** Runs long work in slices, between which the event loop serves heartbeats and other shards. */
import type { Runtime } from "@khonsu/core";
import type { Steps } from "@khonsu/core/tables";
import { pause } from "./pause.ts";

/** A heartbeat and its response need several turns of the event loop on each node. */
const SLICE_MS = 5;

/** Resolves when the next slice may run. */
export type NextTurn = () => Promise<void>;

/** Lets several works alternate. Otherwise each would add a slice to every turn of the event loop. */
export function sharedNextTurn(runtime: Runtime): NextTurn {
  let last: Promise<void> | undefined;
  return () => {
    const next = last?.then(() => pause(runtime, 0)) ?? pause(runtime, 0);
    last = next;
    void next.then(() => {
      if (last === next) last = undefined;
    });
    return next;
  };
}

/** The first step runs in a later turn of the event loop. */
export async function inSlices<T>(
  runtime: Runtime,
  steps: Steps<T>,
  nextTurn: NextTurn = () => pause(runtime, 0),
): Promise<T> {
  for (;;) {
    await nextTurn();
    const sliceEnd = runtime.now() + SLICE_MS;
    do {
      const step = steps.next();
      if (step.done === true) return step.value;
    } while (runtime.now() < sliceEnd);
  }
}
