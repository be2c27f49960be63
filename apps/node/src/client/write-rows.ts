/** Converts rows that a script adds to a key. */
import type { TransactionContext } from "@khonsu/core";
import type { RowsInput } from "@khonsu/files";
import type { RecordBatch } from "apache-arrow";

/**
 * Converts the rows to the key's column types, as the transaction sees them.
 *
 * @param isPartial whether the rows may lack columns. An upsert would set these to null in existing rows.
 */
export async function rowsFor(
  tx: TransactionContext,
  key: string,
  rows: RecordBatch,
  input: RowsInput,
  isPartial: boolean,
): Promise<RecordBatch> {
  const there = await tx.read(key);
  return there === undefined ? rows : input(there.schema, isPartial);
}
