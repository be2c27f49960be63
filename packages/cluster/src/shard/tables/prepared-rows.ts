/**
 * Reserves room in a table for the rows of prepared transactions (TX-40). They change different rows, and are
 * applied in an order that is not known at the vote, so the table has to hold all their rows in addition to
 * its own, whichever rows they replace or delete.
 */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { RowList } from "../../values/row-list.ts";
import { hasRoomFor } from "../../values/stored-value.ts";
import type { RowsChange } from "../rows-change.ts";
import type { ShardValue } from "../values/shard-value.ts";
import { wholeRows } from "./partial-records.ts";

/** Half of what 32-bit offsets allow. */
const AMPLE_BYTES = 2 ** 30;

/** A prepared transaction is counted at each certification until it is decided. */
const decoded = new WeakMap<readonly RowsChange[], readonly RecordBatch[]>();

/** @param transactions the changes of each transaction, which all match the columns of the table */
export function hasRoomForAll(table: ShardValue, transactions: readonly (readonly RowsChange[])[]): boolean {
  const rows = table.decode();
  // A change record has all bytes of its values, so it need not be decoded unless the table is very large.
  let bytes = "load" in rows ? Math.max(0, ...rows.load) : AMPLE_BYTES;
  for (const changes of transactions)
    for (const { put } of changes)
      if (put !== undefined) bytes += RowList.isRecord(put) ? put.length : AMPLE_BYTES;
  return (
    bytes < AMPLE_BYTES || hasRoomFor(rows, () => transactions.flatMap((each) => rowsPutBy(each, table)))
  );
}

function rowsPutBy(changes: readonly RowsChange[], table: ShardValue): readonly RecordBatch[] {
  return decoded.getOrInsertComputed(changes, () =>
    changes.flatMap(({ put }) => (put === undefined ? [] : [wholeRows(put, table)])),
  );
}
