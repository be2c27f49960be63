/** Runs long work in slices, between which the event loop serves heartbeats and other shards. */
import type { Runtime } from "@khonsu/core";
import type { Steps } from "@khonsu/core/tables";
import { pause } from "./pause.ts";

/** A heartbeat and its response need several turns of the event loop on each node. */
const SLICE_MS = 5;

/** The first step runs in a later turn of the event loop. */
export async function inSlices<T>(runtime: Runtime, steps: Steps<T>): Promise<T> {
  for (;;) {
    await pause(runtime, 0);
    const sliceEnd = runtime.now() + SLICE_MS;
    do {
      const step = steps.next();
      if (step.done === true) return step.value;
    } while (runtime.now() < sliceEnd);
  }
}
