/** Reads the selected keys in one read-only transaction. */

import type { ScanOptions } from "@khonsu/core";
import { Field, type RecordBatch, Schema, Utf8 } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { internalsOf, versionOfValue } from "@khonsu/core/tables";
import { buildColumn } from "@khonsu/files/internal/values";
import { batchOfRows, type PlainRow, parseSchema } from "@khonsu/files/values";
import type { ScanFlags } from "../flags/transfer-flags.ts";
import { readingOptions } from "./reading-options.ts";
import type { StoreClient } from "./store-client.ts";

/** The column that holds the key of each row when the rows of several keys are printed together. */
export const KEY_COLUMN = "_key";

const KEYS_SCHEMA = parseSchema(`${KEY_COLUMN}: utf8, rows: int64, version: int64`);

type Selection = Pick<ScanFlags, "prefix" | "from" | "to" | "limit" | "reverse" | "consistency" | "maxAge">;

export function toScanOptions({ prefix, from, to, limit, reverse }: Selection): ScanOptions {
  return { ...(prefix === undefined ? { from, to } : { prefix }), limit, reverse };
}

/** The rows of the selected keys. There is at least one batch; it is empty if no key was found. */
export async function scanRows(store: StoreClient, selection: Selection): Promise<RecordBatch[]> {
  const found = await store.transact(async (tx) => {
    const batches: RecordBatch[] = [];
    for await (const [key, batch] of tx.scan(toScanOptions(selection))) batches.push(withKey(key, batch));
    return batches;
  }, readingOptions(selection));
  return found.length > 0 ? found : [batchOfRows([], new Schema([new Field(KEY_COLUMN, new Utf8(), false)]))];
}

/** The selected keys, with the number of rows and the last commit of each. */
export async function scanKeys(store: StoreClient, selection: Selection): Promise<RecordBatch> {
  const rows = await store.transact(async (tx) => {
    const found: PlainRow[] = [];
    for await (const [key, { numRows }, layout] of internalsOf(tx).scanStored(toScanOptions(selection))) {
      const rows = layout === undefined ? numRows : (await internalsOf(tx).listTables({ key }))[0]!.rows;
      found.push({ [KEY_COLUMN]: key, rows, version: (await versionOfValue(tx, key)) ?? null });
    }
    return found;
  }, readingOptions(selection));
  return batchOfRows(rows, KEYS_SCHEMA);
}

/** The batch with a first column that holds its key. */
export function withKey(key: string, batch: RecordBatch): RecordBatch {
  const field = new Field(KEY_COLUMN, new Utf8(), false);
  const keys = buildColumn(
    field,
    Array.from({ length: batch.numRows }, () => key),
  );
  const schema = new Schema([field, ...batch.schema.fields]);
  return uncheckedBatch(schema, [keys, ...batch.data.children], batch.numRows);
}
