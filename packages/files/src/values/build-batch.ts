/** Builds a RecordBatch from rows of plain values, and infers the schema of JSON rows if none is given. */

import {
  Bool,
  type DataType,
  Field,
  Float64,
  Int64,
  List,
  Null,
  type RecordBatch,
  Schema,
  Struct,
  Utf8,
} from "@khonsu/core/apache-arrow";
import { uncheckedBatch } from "@khonsu/core/internal";
import { buildColumn } from "./build-column.ts";
import type { Plain } from "./plain.ts";

export type PlainRow = { readonly [column: string]: Plain };

/**
 * @param columns the values of each field of the schema, all of the same length
 * @throws CellError
 */
export function batchOf(schema: Schema, columns: readonly (readonly Plain[])[]): RecordBatch {
  const children = schema.fields.map((field, i) => buildColumn(field, columns[i]!));
  return uncheckedBatch(schema, children, columns[0]?.length ?? 0);
}

/** @throws CellError for a value that does not match its column's type */
export function batchOfRows(rows: readonly PlainRow[], schema: Schema = inferRows(rows)): RecordBatch {
  const columns = schema.fields.map(({ name }) =>
    rows.map((row) => (Object.hasOwn(row, name) ? row[name]! : null)),
  );
  return batchOf(schema, columns);
}

/**
 * Infers a schema. The columns are in the order in which rows first name them. Integers become int64, other
 * numbers float64, and mixed types text.
 */
export function inferRows(rows: readonly PlainRow[]): Schema {
  return new Schema(inferFields(rows));
}

function inferFields(rows: readonly PlainRow[]): Field[] {
  const names = new Set(rows.flatMap((row) => Object.keys(row)));
  return [...names].map((name) => {
    const type = inferType(rows.flatMap((row) => (Object.hasOwn(row, name) ? [row[name]!] : [])));
    return new Field(name, type instanceof Null ? new Utf8() : type, true);
  });
}

function inferType(values: readonly Plain[]): DataType {
  const present = values.filter((value) => value !== null);
  if (present.length === 0) return new Null();
  if (present.every((value) => typeof value === "boolean")) return new Bool();
  if (present.every(isWhole)) return new Int64();
  if (present.every((value) => typeof value === "number" || typeof value === "bigint")) return new Float64();
  if (present.every((value) => Array.isArray(value))) {
    const item = inferType((present as readonly (readonly Plain[])[]).flat(1));
    return new List(new Field("item", item instanceof Null ? new Utf8() : item, true));
  }
  if (present.every((value) => typeof value === "object" && !Array.isArray(value))) {
    const fields = inferFields(present as readonly PlainRow[]);
    if (fields.length > 0) return new Struct(fields);
  }
  return new Utf8();
}

function isWhole(value: Plain): boolean {
  if (typeof value === "bigint") return BigInt.asIntN(64, value) === value;
  return typeof value === "number" && Number.isSafeInteger(value) && !Object.is(value, -0);
}
