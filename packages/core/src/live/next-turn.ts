/**
 * Defers work to a later turn of the event loop, with one timer for all that a commit defers. Waking a live
 * query then only adds an item to a list.
 */

import { memoize } from "../arrow/memoize.ts";
import type { Runtime } from "../runtime.ts";

/** @param task must not throw */
export type NextTurn = (task: () => void) => void;

export const nextTurnOf = memoize((runtime: Runtime): NextTurn => {
  // A list takes tasks only until the next promise job. If it waited for its timer, one that the fake timers
  // of a test runner have discarded would stop all live queries of the process.
  let open: (() => void)[] | undefined;
  const begin = (): (() => void)[] => {
    const tasks: (() => void)[] = [];
    void Promise.resolve().then(() => close(tasks));
    runtime.schedule(0, () => {
      close(tasks);
      for (const task of tasks) task();
    });
    return tasks;
  };
  const close = (tasks: unknown): void => {
    if (open === tasks) open = undefined;
  };
  return (task) => {
    open ??= begin();
    open.push(task);
  };
});
