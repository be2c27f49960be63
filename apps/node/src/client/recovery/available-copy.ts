/** Lets `backup` and `export` read without a majority, and reports the data that their result may lack. */
import type { ConsistencyFlags } from "../../commands/flags/consistency-flags.ts";
import type { StoreClient } from "../store-client.ts";

/** Runs `copy` on the store, with the consistency of the flags in all of its transactions. */
export async function copyWith<R>(
  store: StoreClient,
  { consistency, maxAge }: ConsistencyFlags,
  copy: (store: StoreClient) => Promise<R>,
): Promise<R> {
  if (consistency !== "available" && store.isPartial !== true) return copy(store);
  let oldestMs: number | undefined;
  const onAge = (ageMs: number) => {
    oldestMs = Math.max(oldestMs ?? 0, ageMs);
  };
  // `settled` needs a majority.
  const { settled: _, ...rest } = store;
  const result = await copy({
    ...rest,
    transact: (body, options) =>
      store.transact(body, { ...options, consistency: "available", maxAge, onAge }),
  });
  if (oldestMs !== undefined) {
    const time = new Date(Date.now() - oldestMs).toISOString();
    const age = `${(oldestMs / 1000).toFixed(1)} s ago`;
    process.stderr.write(
      `as of ${age}: commits after ${time} may be missing, and none is partially included\n`,
    );
  }
  return result;
}
