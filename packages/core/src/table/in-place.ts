/**
 * Decides whether a plain row can be written in place, over the row in the columns. Every column must be a
 * fixed-width number or unchanged, and no value may change to or from null.
 */

import { type Data, DataType, Precision, type Schema } from "apache-arrow";
import { isNullAt } from "../arrow/bitmap.ts";
import type { KeptRow } from "../row-codec/kept-rows.ts";
import { codecsOf, isFlat } from "../row-codec/plain-columns.ts";
import type { ColumnCodec } from "../row-codec/value-codec.ts";
import { type KeyColumns, positionsOf } from "./key-column.ts";

export interface InPlaceColumn {
  readonly position: number;
  readonly name: string;
  readonly kind: "number" | "text" | "other";
  readonly codec: ColumnCodec;
}

/**
 * The columns that a write of a row with the same key can change. Undefined if the schema has no plain rows.
 *
 * @param keyColumn the position of the key column
 */
export function inPlaceColumns(schema: Schema, keyColumn: KeyColumns): readonly InPlaceColumn[] | undefined {
  if (!isFlat(schema)) return undefined;
  const codecs = codecsOf(schema);
  return schema.fields.flatMap(({ name, type }, position): InPlaceColumn[] => {
    // Equal keys have equal bits, except for 0 and -0.
    if (positionsOf(keyColumn).includes(position) && !DataType.isFloat(type)) return [];
    const kind = isNumber(type) ? "number" : DataType.isUtf8(type) ? "text" : "other";
    return [{ position, name, kind, codec: codecs[position]! }];
  });
}

/** Whether the plain values of the type are the elements of its typed array. */
function isNumber(type: DataType): boolean {
  if (DataType.isFloat(type)) return type.precision !== Precision.HALF;
  return DataType.isInt(type) || DataType.isTime(type) || DataType.isDuration(type);
}

/** Whether `row` differs from row `index` of the columns only in numeric columns. */
export function fitsInPlace(
  plan: readonly InPlaceColumn[],
  columns: readonly Data[],
  index: number,
  row: KeptRow,
): boolean {
  for (let i = 0; i < plan.length; i++) {
    const { position, name, kind, codec } = plan[i]!;
    const column = columns[position]!;
    const value = row[name];
    if (isNullAt(column, index) !== (value === null)) return false;
    if (value === null) continue;
    if (kind === "number") {
      // The undo log would lose the payload of a NaN.
      if (Number.isNaN(column.values[index]) && !Number.isNaN(value)) return false;
    } else if (kind !== "text" || !isAsciiAt(column, index, value as string)) {
      if (!isSameValue(codec.read(column, index), value) || !codec.isExact(value)) return false;
    }
  }
  return true;
}

/** Whether the row of a text column holds this text, and it has only ASCII characters. */
export function isAsciiAt({ values, valueOffsets }: Data, index: number, text: string): boolean {
  const from = valueOffsets[index] as number;
  if (text.length !== valueOffsets[index + 1] - from) return false;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 127 || code !== values[from + i]) return false;
  }
  return true;
}

function isSameValue(a: unknown, b: unknown): boolean {
  if (!ArrayBuffer.isView(a)) return Object.is(a, b);
  const [old, next] = [a as Uint8Array, b as Uint8Array];
  return old.length === next.length && old.every((element, i) => element === next[i]);
}
