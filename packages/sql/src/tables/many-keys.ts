/** Works through any number of keys without flooding a cluster with requests or blocking the event loop. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { MaybePromise } from "@khonsu/core";

/** A local store or replica answers without I/O, so awaiting it does not let a node send its heartbeats. */
export const KEYS_PER_TURN = 256;

/**
 * Maps the items in order, up to `KEYS_PER_TURN` of them concurrently.
 *
 * @param isSerial whether an item has to be mapped before the next one is taken
 */
export async function mapInTurns<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  map: (item: T) => MaybePromise<R>,
  isSerial: () => boolean = () => false,
): Promise<R[]> {
  const results: R[] = [];
  const pending: T[] = [];
  const flush = async () => results.push(...(await Promise.all(pending.splice(0).map(map))));
  for await (const item of items) {
    pending.push(item);
    const endsTurn = (results.length + pending.length) % KEYS_PER_TURN === 0;
    if (endsTurn || isSerial()) await flush();
    if (endsTurn) await nextTurn();
  }
  await flush();
  return results;
}
