/** A change to individual rows of a table, which are identified by a key column. */

import {
  checkRows,
  decodeBatches,
  fromChunks,
  type KeyValue,
  keysIn,
  type StoredValue,
  toBatch,
} from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";

export interface RowsChange {
  readonly keyColumn: string;
  /** The rows that are added, or that replace those with the same keys. Undefined: none. */
  readonly put: Uint8Array | undefined;
  /** The keys of the deleted rows, in a batch with the key column. Undefined: none. */
  readonly deleted: Uint8Array | undefined;
  /** Only in chunks, if the shard has completed `put` with columns of the table. */
  readonly origin?: Origin | undefined;
}

/**
 * Replicas may encode the rows that they take from a table in different bytes. These numbers are equal on all
 * of them, and are used instead of the hash and the length of such a chunk (TX-41).
 */
export interface Origin {
  /** The hash of the rows as the client sent them. */
  readonly hash: number;
  /** The logical size of the completed rows in bytes. */
  readonly size: number;
}

/**
 * The rows in a result of `encodeBatches`. It checks each of them: the bytes come from clients, and a merge
 * that fails would fail on every replica.
 */
export function decodeRows(bytes: Uint8Array): StoredValue {
  const batches = decodeBatches(bytes);
  for (const batch of batches) checkRows(batch);
  return fromChunks(batches);
}

const REMEMBERED_BYTES_MAX = 2 ** 16;
let last: { readonly bytes: Uint8Array; readonly batch: RecordBatch } | undefined;

/** The rows of a change. A replica needs them to certify the change, to apply it and to record its keys. */
export function changedRows(bytes: Uint8Array): RecordBatch {
  if (bytes === last?.bytes) return last.batch;
  const batch = toBatch(decodeRows(bytes));
  if (bytes.length <= REMEMBERED_BYTES_MAX) last = { bytes, batch };
  return batch;
}

/** The keys of the changed rows. Rows without a key, which are always added, have none. */
export function keysOfChange({ deleted, keyColumn, put }: RowsChange): KeyValue[] {
  const keys: KeyValue[] = [];
  for (const part of [put, deleted]) {
    if (part === undefined) continue;
    for (const key of keysIn(changedRows(part), keyColumn, "")) if (key !== null) keys.push(key);
  }
  return keys;
}
