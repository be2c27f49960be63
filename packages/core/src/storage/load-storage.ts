/** Loads the values of a storage into a store, before the first transaction. */

import { declaredTable } from "../engine/draft.ts";
import { rowsOfTable } from "../engine/restore-table.ts";
import { RowStore } from "../engine/rows/row-store.ts";
import { Table } from "../engine/table.ts";
import { batchOfValue, NEWEST, type PlainValue, type Value } from "../engine/value.ts";
import { isKhonsuError, KhonsuError } from "../errors.ts";
import { BEFORE_ANY, type CommitTimestamp } from "../isolation/timestamp.ts";
import { decodeDefinition } from "../table/definition.ts";
import { fromChunks } from "../values/stored-value.ts";
import type { LoadProgress, Storage, StoredEntry } from "./storage.ts";

/**
 * @returns the timestamp of the last commit.
 * @throws KhonsuError the error of the storage's `load`; `KHONSU_STORAGE_FAILED` if `load` throws anything
 * else.
 */
export async function loadStorage(
  storage: Storage | undefined,
  onProgress: ((progress: LoadProgress) => void) | undefined,
  visit: (key: string, timestamp: CommitTimestamp, value: Value) => void,
): Promise<CommitTimestamp> {
  if (storage?.load === undefined) return BEFORE_ANY;
  try {
    return await storage.load(
      (entry) => visit(entry.key, entry.timestamp, loadedValue(entry)),
      onProgress === undefined ? {} : { onProgress },
    );
  } catch (cause) {
    if (isKhonsuError(cause)) throw cause;
    throw new KhonsuError("KHONSU_STORAGE_FAILED", "Cannot open the store: its storage could not be loaded", {
      cause,
    });
  }
}

function loadedValue(entry: StoredEntry): Value {
  const { key, table: stored, definition = stored?.definition } = entry;
  if (stored === undefined && definition === undefined) return fromChunks(entry.chunks) as PlainValue;
  const rows =
    stored === undefined
      ? RowStore.over(batchOfValue(fromChunks(entry.chunks) as PlainValue, NEWEST))
      : rowsOfTable(stored);
  const table =
    definition === undefined
      ? new Table(key, rows, stored!.keyColumn, undefined)
      : declaredTable(rows, decodeDefinition(definition), key).verify();
  if (stored !== undefined) table.storedChunkRows = stored.chunkPlaces;
  return table;
}
