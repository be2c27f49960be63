/**
 * Turns the rows of a small batch into plain ones. A changed row would otherwise retain its whole batch,
 * which has several objects for each column, for as long as any version of the table has the row.
 */
import type { RecordBatch, Schema } from "apache-arrow";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import { formatOf } from "../row-codec/row-format.ts";
import { isSimple } from "./overwrite.ts";

const ROWS_MAX = 8;

/**
 * The rows as plain ones; undefined if there are many, or if they would not reproduce the same columns.
 *
 * @param batch has passed `checkRows`, and fits the schema
 */
export function plainCopies(batch: RecordBatch, schema: Schema): readonly KeptRow[] | undefined {
  if (batch.numRows > ROWS_MAX || !isSimple(schema)) return undefined;
  const format = formatOf(schema);
  const rows = new Array<KeptRow>(batch.numRows);
  for (let i = 0; i < rows.length; i++) {
    const row = format.read(batch.data.children, i);
    if (!schema.fields.every(({ name, nullable }) => isExact(row[name], nullable))) return undefined;
    rows[i] = row;
  }
  return rows;
}

/** A NaN may have lost bits, and U+FFFD may have replaced bytes that are not UTF-8. */
function isExact(value: unknown, isNullable: boolean): boolean {
  if (value === null) return isNullable;
  return typeof value === "string" ? !value.includes("\ufffd") : !Number.isNaN(value);
}
