/** Handles the keys of an earlier import that a replacing import has not written. */
import type { StoreClient } from "../store-client.ts";
import { noteKey } from "./import-note.ts";
import { keyOfPart } from "./parts.ts";

const KEYS_A_TIME = 256;
const GAPS_MAX = 2000;

/**
 * Deletes the parts that follow the first `count` without a gap. It begins with the last one, so that it
 * finds the others again after an interruption.
 *
 * @returns the number of deleted keys
 */
export async function deleteLaterParts(store: StoreClient, prefix: string, count: number): Promise<number> {
  const keysOf = (from: number, to: number): string[] =>
    Array.from({ length: to - from }, (_, i) => keyOfPart(prefix, from + i));
  let end = count;
  for (let gap = -1, step = 1; gap < 0; step = Math.min(2 * step, KEYS_A_TIME)) {
    const keys = keysOf(end, end + step);
    const found = await store.transact((tx) => Promise.all(keys.map((key) => tx.has(key))), {
      readOnly: true,
    });
    gap = found.indexOf(false);
    end += gap < 0 ? step : gap;
  }
  for (let to = end; to > count; to -= KEYS_A_TIME) {
    const keys = keysOf(Math.max(count, to - KEYS_A_TIME), to);
    await store.transact((tx) => {
      for (const key of keys) tx.delete(key);
    });
  }
  return end - count;
}

/**
 * Looks for a key with the prefix in the first gaps between those of `written`, without reading their values.
 * Each gap costs a request, so an import of very many keys is not searched completely.
 */
export function findOtherKey(
  store: StoreClient,
  prefix: string,
  written: Iterable<string>,
): Promise<string | undefined> {
  const sorted = [...written].sort();
  const gaps = [prefix, ...sorted.map((key) => `${key}\0`)]
    .map((from, i) => ({ from, to: sorted[i] ?? `${prefix}\uffff`, limit: 1 }))
    .filter(({ from, to }) => from < to);
  return store.transact(
    async (tx) => {
      for (const gap of gaps.slice(0, GAPS_MAX))
        for await (const [key] of tx.scan(gap)) if (key !== noteKey(prefix)) return key;
      return undefined;
    },
    { readOnly: true, consistency: "snapshot" },
  );
}
