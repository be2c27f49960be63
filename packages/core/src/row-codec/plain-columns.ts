/**
 * The columns of plain rows, and the keys of plain rows. The codecs of a schema are created once and shared.
 */
import type { Data, Schema } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import { memoize } from "../arrow/memoize.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import { cellValuesOf } from "../cells/cell-values.ts";
import type { ColumnCodec } from "./column-codec.ts";
import { columnCodec } from "./column-codec.ts";
import type { StoredRow } from "./stored-rows.ts";

export const codecsOf: (schema: Schema) => readonly ColumnCodec[] = memoize(({ fields }) =>
  fields.map((field) => columnCodec(field)),
);

/** New columns that hold the rows. */
export function columnsOf(schema: Schema, rows: readonly StoredRow[]): Data[] {
  return codecsOf(schema).map((codec, i) => {
    const { name } = schema.fields[i]!;
    return codec.write(rows.map((row) => row[name]));
  });
}

/**
 * The key of a plain value: the one that `keyReader` reads once the value is stored in its column. Null for a
 * null, and for a value that the column cannot hold.
 */
export type PlainKeyReader = (value: unknown) => KeyValue | null;

const keyReadersOf = memoize((_: Schema): PlainKeyReader[] => []);

/** @param column the position of the key column */
export function plainKeyReader(schema: Schema, column: number): PlainKeyReader {
  const readers = keyReadersOf(schema);
  readers[column] ??= makeKeyReader(schema, column);
  return readers[column];
}

function makeKeyReader(schema: Schema, column: number): PlainKeyReader {
  const field = schema.fields[column]!;
  const { toCell } = cellValuesOf(field).present;
  const { toKey } = cellTypeOf(field.type);
  return (value) => {
    const cell = toCell(value) ?? null;
    return cell === null || toKey === undefined ? (cell as KeyValue | null) : toKey(cell);
  };
}
