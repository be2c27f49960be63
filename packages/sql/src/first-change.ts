/** Waits until one of several keys or ranges has changed since a snapshot. */
import type { CommitTimestamp, KeySelection, LiveStore, TransactionContext } from "@khonsu/core";

/** The additional methods that a live query needs of a store. It uses `watch` only if there is no `live`. */
export interface WatchedStore extends Partial<LiveStore<TransactionContext>> {
  watch(
    options: KeySelection & {
      readonly fromTimestamp?: CommitTimestamp | undefined;
      readonly signal?: AbortSignal | undefined;
    },
  ): AsyncIterable<unknown>;
}

/** Also resolves if the signal is aborted, or if the store no longer knows what has changed since then. */
export async function firstChange(
  store: WatchedStore,
  selections: readonly KeySelection[],
  since: CommitTimestamp | undefined,
  signal: AbortSignal | undefined,
): Promise<void> {
  const done = new AbortController();
  const either = signal === undefined ? done.signal : AbortSignal.any([done.signal, signal]);
  const watches = selections.map(async (selection) => {
    for await (const _ of store.watch({ ...selection, fromTimestamp: since, signal: either })) return;
  });
  try {
    await Promise.race(watches);
  } catch (error) {
    const code = (error as { readonly code?: unknown }).code;
    if (!either.aborted && code !== "KHONSU_WATCH_TOO_OLD" && code !== "KHONSU_WATCH_OVERFLOW") throw error;
  } finally {
    done.abort();
    await Promise.allSettled(watches);
  }
}
