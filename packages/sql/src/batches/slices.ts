/** Runs work on many rows without blocking the event loop, in which a node serves its other clients. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { MaybePromise } from "@khonsu/core";
import type { Steps } from "@khonsu/core/tables";

/** A step handles this many rows, which takes a few milliseconds. */
const STEP_ROWS = 32_768;

/** Each step gets its own turn. The first one runs at once, so work of one step needs no promise. */
export function inSlices<T>(steps: Steps<T>): MaybePromise<T> {
  const first = steps.next();
  return first.done === true ? first.value : withPauses(steps);
}

async function withPauses<T>(steps: Steps<T>): Promise<T> {
  for (;;) {
    await nextTurn();
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Visits the numbers from 0 up to `count`, in steps. */
export function* eachUpTo(count: number, visit: (i: number) => unknown): Steps<void> {
  for (let start = 0; start < count; start += STEP_ROWS) {
    if (start > 0) yield;
    for (let i = start, end = Math.min(count, start + STEP_ROWS); i < end; i++) visit(i);
  }
}
