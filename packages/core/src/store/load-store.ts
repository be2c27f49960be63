/** Checks the options of a store and loads the values of its storage, before the first transaction. */

import { ownBatch } from "../arrow/retype.ts";
import { declaredTable } from "../engine/draft.ts";
import { claimTable, rowsOfTable } from "../engine/restore-table.ts";
import { RowStore } from "../engine/rows/row-store.ts";
import { Table } from "../engine/table.ts";
import { batchOfValue, definitionOf, NEWEST, type Value } from "../engine/value.ts";
import { isKhonsuError, KhonsuError } from "../errors.ts";
import { TransactionManager } from "../isolation/transaction-manager.ts";
import { MemoryVersionStore } from "../isolation/version-store.ts";
import { inferredKey, isInferredKey } from "../row-codec/composite-key.ts";
import type { StoredEntry } from "../storage/storage.ts";
import { fromChunks } from "../table/chunked-value.ts";
import { definitionOfKey } from "../table/definition.ts";
import { storedDefinition } from "../table/stored-names.ts";
import { resolveConflict } from "../transaction/conflict-resolution.ts";
import {
  checkCount,
  checkIsolation,
  checkLimits,
  DEFAULT_POLICY,
  mergePolicy,
} from "../transaction/options.ts";
import type { Manager } from "../transaction/transaction-state.ts";
import type { OpenOptions } from "./open-options.ts";

/** The versions that a store starts with. */
export interface LoadedStore {
  readonly manager: Manager;
  readonly hasDefinitions: boolean;
}

/**
 * @throws KhonsuError `KHONSU_INVALID_OPTION`; the error of the storage's `load`; `KHONSU_STORAGE_FAILED` if
 * `load` throws anything else.
 */
export async function loadStore(options: OpenOptions): Promise<LoadedStore> {
  checkIsolation(options.isolation ?? "serializable");
  checkLimits(options);
  mergePolicy(DEFAULT_POLICY, options);
  checkCount("watchHistoryCommits", options.watchHistoryCommits ?? 0);
  const { storage, onLoadProgress: onProgress } = options;
  const store = options.versionStore ?? new MemoryVersionStore<Value>();
  const manager: Manager = new TransactionManager(store, resolveConflict, (value) =>
    value instanceof Table ? value.log : undefined,
  );
  let hasDefinitions = false;
  const visit = (entry: StoredEntry) => {
    const value = loadedValue(entry);
    hasDefinitions ||= definitionOf(value) !== undefined;
    manager.load(entry.key, entry.timestamp, value);
  };
  try {
    if (storage?.load !== undefined)
      manager.startAfter(await storage.load(visit, onProgress === undefined ? {} : { onProgress }));
  } catch (cause) {
    if (isKhonsuError(cause)) throw cause;
    throw new KhonsuError("KHONSU_STORAGE_FAILED", "Cannot open the store: its storage could not be loaded", {
      cause,
    });
  }
  return { manager, hasDefinitions };
}

function loadedValue(entry: StoredEntry): Value {
  const { key, table: stored, definition = stored?.definition } = entry;
  // A storage may have its own copy of apache-arrow (AV-4).
  const plain = () => fromChunks(entry.chunks.map(ownBatch));
  if (stored === undefined && definition === undefined) return plain();
  const loaded = stored && claimTable(stored);
  if (loaded?.definition !== undefined) return loaded.verify();
  if (loaded !== undefined && definition === undefined && isInferredKey(loaded.keyColumn)) return loaded;
  const rows = stored === undefined ? RowStore.over(batchOfValue(plain(), NEWEST)) : rowsOfTable(stored);
  const table =
    definition === undefined
      ? tableWithKey(key, rows, stored!.keyColumn)
      : declaredTable(rows, storedDefinition(rows.schema, definition), key).verify();
  if (stored !== undefined) table.storedChunkRows = stored.chunkPlaces;
  return table;
}

/**
 * A stored table without a definition. Before 0.6.0 such a table could have a working key, which becomes its
 * primary key (TB-34). The storage gets the definition with the table's next change.
 */
function tableWithKey(name: string, rows: RowStore, keyColumn: string): Table {
  try {
    if (!isInferredKey(keyColumn)) return declaredTable(rows, definitionOfKey(keyColumn), name).verify();
  } catch (error) {
    // A working key could hold nulls, and in early releases duplicates. Those rows are kept.
    if (!isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) throw error;
  }
  return new Table(name, rows, inferredKey(keyColumn), undefined);
}
