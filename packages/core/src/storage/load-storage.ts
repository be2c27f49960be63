/** Loads the values of a storage into a store, before the first transaction. */

import { isKhonsuError, KhonsuError } from "../errors.ts";
import { BEFORE_ANY, type CommitTimestamp } from "../isolation/timestamp.ts";
import type { OpenOptions } from "../store/options.ts";
import { decodeDefinition } from "../table/definition.ts";
import { Rows } from "../table/rows.ts";
import { fromChunks, type StoredValue } from "../table/stored-value.ts";
import { declaredTable, definitionOf } from "../table-rules/table-writes.ts";

/**
 * @returns the timestamp of the last commit.
 * @throws KhonsuError the error of the storage's `load`; `KHONSU_STORAGE_FAILED` if `load` throws anything
 * else.
 */
export async function loadStorage(
  { storage, onLoadProgress }: OpenOptions,
  visit: (key: string, timestamp: CommitTimestamp, value: StoredValue) => void,
): Promise<CommitTimestamp> {
  if (storage?.load === undefined) return BEFORE_ANY;
  try {
    return await storage.load(
      (entry) => {
        const { key, timestamp, table, definition = table?.definition } = entry;
        const value = table instanceof Rows ? table : fromChunks(entry.chunks);
        visit(
          key,
          timestamp,
          definition === undefined
            ? value
            : declaredTable(value, definitionOf(value) ?? decodeDefinition(definition), key),
        );
      },
      onLoadProgress === undefined ? {} : { onProgress: onLoadProgress },
    );
  } catch (cause) {
    if (isKhonsuError(cause)) throw cause;
    throw new KhonsuError("KHONSU_STORAGE_FAILED", "Cannot open the store: its storage could not be loaded", {
      cause,
    });
  }
}
