/** AP-19: a reply waits only for a limited time for queries, so that a slow one does not hold it back. */
import type { Runtime } from "@khonsu/core";

export const CATCH_UP_MS = 5000;

/** @param work must not reject */
export function withinCatchUpTime(work: Promise<unknown>, runtime: Runtime): Promise<void> {
  return new Promise((resolve) => {
    const cancel = runtime.schedule(CATCH_UP_MS, resolve);
    void work.then(cancel).then(resolve);
  });
}
