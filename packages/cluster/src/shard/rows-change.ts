/** A change to individual rows of a table, which are identified by a key column. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { checkRows, decodeBatches, fromChunks, type KeyValue } from "@khonsu/core/values";
import type { ChangePart } from "../values/change-part.ts";
import { RowList } from "../values/row-list.ts";
import type { StoredValue } from "../values/stored-value.ts";

export interface RowsChange {
  readonly keyColumn: string;
  /** The rows that are added, or that replace those with the same keys: a `RowList`. Undefined: none. */
  readonly put: Uint8Array | undefined;
  /** The keys of the deleted rows, in a `RowList` with the key column. Undefined: none. */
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

const REMEMBERED_BYTES_MAX = 2 ** 17;
const LISTS_MIN = 16;
/**
 * More lists are kept while they are small, because a batch of calls writes several tables in each partition.
 * Their rows take far more heap than their bytes, and cost the garbage collector time while they are kept.
 */
const LISTS_MAX = 256;
const FURTHER_BYTES_MAX = 2 ** 18;
/** The newest one is last, and is the likeliest to be needed. */
const recent: { bytes: Uint8Array; readonly list: RowList; awaitsEntry: boolean }[] = [];
let recentBytes = 0;

/** The rows of a change. A replica needs them to certify the change, to lock its rows and to apply it. */
export function listOf(bytes: Uint8Array): RowList {
  for (let i = recent.length - 1; i >= 0; i--) if (recent[i]!.bytes === bytes) return recent[i]!.list;
  const equal = recent.findLast((each) => each.awaitsEntry && areEqual(each.bytes, bytes));
  if (equal === undefined) return rememberList(bytes, new RowList(bytes), false);
  equal.bytes = bytes;
  equal.awaitsEntry = false;
  return equal.list;
}

/**
 * Spares a replica in this process the decoding of rows that a session has just encoded.
 *
 * @param awaitsEntry whether it also stands for the next equal bytes, which are those of the log entry.
 *   Further replicas in the process, as in the simulator, decode their own.
 */
export function rememberList(bytes: Uint8Array, list: RowList, awaitsEntry = true): RowList {
  if (bytes.length > REMEMBERED_BYTES_MAX) return list;
  recentBytes += bytes.length;
  for (let count = recent.push({ bytes, list, awaitsEntry }); ; count--) {
    if (count <= LISTS_MIN || (count <= LISTS_MAX && recentBytes <= FURTHER_BYTES_MAX)) return list;
    recentBytes -= recent.shift()!.bytes.length;
  }
}

/** Records of one table begin alike, so their ends are compared first. */
function areEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let at = a.length - 1; at >= 0; at--) if (a[at] !== b[at]) return false;
  return true;
}

export function changedRows(bytes: Uint8Array): RecordBatch {
  return listOf(bytes).batch;
}

/** The changes in the order in which they apply. */
export function partsOf(changes: readonly RowsChange[]): ChangePart[] {
  const parts: ChangePart[] = [];
  for (const { deleted, put } of changes) {
    if (put !== undefined) parts.push({ list: listOf(put), isDeletion: false });
    if (deleted !== undefined) parts.push({ list: listOf(deleted), isDeletion: true });
  }
  return parts;
}

/** The keys of the changed rows. Rows without a key, which are always added, have none. */
export function keysOfChange({ deleted, keyColumn, put }: RowsChange): KeyValue[] {
  const keys: KeyValue[] = [];
  for (const part of [put, deleted]) {
    if (part === undefined) continue;
    for (const key of listOf(part).keys(keyColumn, "")) if (key !== null) keys.push(key);
  }
  return keys;
}
