/**
 * Defers work to a later turn of the event loop, with one timer for all of it. A commit that wakes a live
 * query then only adds an item to a list.
 */

import { memoize } from "../arrow/memoize.ts";
import type { Runtime } from "../runtime.ts";

/** @param task must not throw */
export type NextTurn = (task: () => void) => void;

export const nextTurnOf = memoize((runtime: Runtime): NextTurn => {
  const tasks: (() => void)[] = [];
  const run = () => {
    for (const task of tasks.splice(0)) task();
  };
  return (task) => {
    if (tasks.push(task) === 1) runtime.schedule(0, run);
  };
});
