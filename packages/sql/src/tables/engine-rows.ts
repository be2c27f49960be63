/** Rows in the form in which the engine takes them. */

import { type Data, Field, type RecordBatch, Schema, Utf8 } from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { buildColumn, columnReaders, toText } from "@khonsu/files/internal/values";
import { type Column, isHeldAsNanos } from "./columns.ts";

/** Rows are loaded in pieces of about this size. */
export const PIECE_BYTES = 2 ** 24;

/** The columns of a table of the engine, as CREATE TABLE lists them. */
export function engineColumns(columns: readonly Column[], positions: readonly number[]): string {
  return positions.map((i) => `c${i} ${isHeldAsNanos(columns[i]!) ? "BIGINT" : columns[i]!.type}`).join(", ");
}

/** The value of such a column in its SQL type. Nanoseconds are rounded down. */
export function copiedValue(column: Column, position: number): string {
  const name = `c${position}`;
  if (!isHeldAsNanos(column)) return name;
  const micros = `${name} // 1000 - (${name} % 1000 < 0)::INTEGER`;
  return column.type === "INTERVAL" ? `to_microseconds(${micros})` : `make_timestamptz(${micros})`;
}

/** The columns at these positions, under the names that the engine's tables have. */
export function selected(
  batch: RecordBatch,
  columns: readonly Column[],
  positions: readonly number[],
): RecordBatch {
  const children = positions.map((i) => (columns[i]!.isText ? textOf(batch, i) : batch.data.children[i]!));
  const fields = positions.map((i, at) => new Field(`c${i}`, children[at]!.type, true));
  return uncheckedBatch(new Schema(fields), children, batch.numRows);
}

function textOf(batch: RecordBatch, column: number): Data {
  const read = columnReaders(batch)[column]!;
  const texts = Array.from({ length: batch.numRows }, (_, row) => toText(read(row)));
  return buildColumn(new Field("text", new Utf8(), true), texts);
}

export function* piecesOf(batch: RecordBatch): Generator<RecordBatch> {
  const count = Math.ceil(batch.data.byteLength / PIECE_BYTES);
  const rows = Math.ceil(batch.numRows / Math.max(count, 1));
  for (let start = 0; start < batch.numRows; start += rows) yield batch.slice(start, start + rows);
}
