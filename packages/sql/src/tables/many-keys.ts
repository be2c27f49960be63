/** Works through any number of keys without flooding a cluster with requests or blocking the event loop. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { MaybePromise } from "@khonsu/core";

/** A local replica answers without I/O, so awaiting it does not let a node send its heartbeats. */
export const KEYS_PER_SLICE = 256;

/** Maps the items in order, up to `KEYS_PER_SLICE` of them concurrently. */
export async function mapInSlices<T, R>(
  items: readonly T[],
  map: (item: T) => MaybePromise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for (let start = 0; start < items.length; start += KEYS_PER_SLICE) {
    if (start > 0) await nextTurn();
    results.push(...(await Promise.all(items.slice(start, start + KEYS_PER_SLICE).map(map))));
  }
  return results;
}
