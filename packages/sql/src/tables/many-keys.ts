/** Works through any number of keys without flooding a cluster with requests or blocking the event loop. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { MaybePromise } from "@khonsu/core";

/** A local replica answers without I/O, so awaiting it does not let a node send its heartbeats. */
export const KEYS_PER_SLICE = 256;

/** The items in order, in slices that each get a turn of the event loop. */
export async function* slicesOf<T>(items: readonly T[]): AsyncGenerator<T[], void, undefined> {
  for (let start = 0; start < items.length; start += KEYS_PER_SLICE) {
    if (start > 0) await nextTurn();
    yield items.slice(start, start + KEYS_PER_SLICE);
  }
}

/** Maps the items in order, those of one slice concurrently. */
export async function mapInSlices<T, R>(
  items: readonly T[],
  map: (item: T) => MaybePromise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for await (const slice of slicesOf(items)) results.push(...(await Promise.all(slice.map(map))));
  return results;
}
