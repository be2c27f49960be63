/**
 * Earlier releases created an embedded store in the folder of a node if a command got that folder as
 * `--dir`. Such a store is usually empty. If it has keys, they exist nowhere else, so they stay readable.
 */
import type { SalvageOptions } from "@khonsu/storage-level";
import type { StoreClient } from "../store-client.ts";

/** Opens the embedded store in a node's folder. Undefined if it is empty. */
export async function openStrayStore(
  dir: string,
  salvage: SalvageOptions | undefined,
): Promise<StoreClient | undefined> {
  const { openEmbedded } = await import("../embedded-store.ts");
  const store = await openEmbedded(dir, false, salvage);
  if (await hasKeys(store)) {
    process.stderr.write(
      `khonsu: ${dir} holds both a node and an embedded store; this is the embedded store\n`,
    );
    return store;
  }
  await store[Symbol.asyncDispose]();
  return undefined;
}

function hasKeys(store: StoreClient): Promise<boolean> {
  return store.transact(async (tx) => {
    for await (const _ of tx.scan({ limit: 1 })) return true;
    return false;
  });
}
