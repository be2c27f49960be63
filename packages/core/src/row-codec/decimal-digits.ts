/**
 * Refuses a program's decimals that have more digits than their column. The column codecs do not, because
 * they also convert stored rows, which must stay writable.
 */
import { DataType, type Field, type Schema } from "apache-arrow";
import { someType } from "../arrow/layout.ts";
import { integerOfWords } from "../arrow/read-column.ts";
import { unfitValue } from "../cells/cell-values.ts";
import { isMap } from "../value-kinds.ts";
import type { StoredRow } from "./stored-rows.ts";

/** The columns that have a decimal at any depth. */
export function decimalColumns({ fields }: Schema): readonly Field[] {
  return fields.filter(({ type }) => someType(type, DataType.isDecimal));
}

/**
 * @param row has the plain values of the Arrow types. Those of the wrong kind are left to the codecs.
 * @throws KhonsuError `KHONSU_INVALID_BATCH`
 */
export function checkDigits(columns: readonly Field[], row: StoredRow): void {
  for (const { name, type } of columns) checkValue(name, type, row[name]);
}

function checkValue(column: string, type: DataType, value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  if (DataType.isDecimal(type)) {
    if (!(value instanceof Uint32Array) || value.length === 0) return;
    const digits = String(integerOfWords(value)).replace("-", "").length;
    if (digits <= type.precision) return;
    throw unfitValue(column, `it holds decimals of up to ${type.precision} digits, not ${digits}`);
  }
  const children: Field[] = type.children ?? [];
  if (DataType.isDictionary(type)) {
    checkValue(column, type.dictionary, value);
  } else if (DataType.isStruct(type)) {
    for (const child of children) checkValue(column, child.type, (value as StoredRow)[child.name]);
  } else if (DataType.isMap(type)) {
    const parts: Field[] = children[0]!.type.children;
    for (const entry of isMap(value) ? value : [])
      for (const [i, part] of parts.entries()) checkValue(column, part.type, entry[i]);
  } else if (Array.isArray(value) && children.length === 1) {
    for (const item of value) checkValue(column, children[0]!.type, item);
  }
}
