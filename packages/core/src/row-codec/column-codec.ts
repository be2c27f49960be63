/**
 * Writes the values of one column to new buffers, and reads them back. Nulls are handled here, values by
 * their type's codec.
 */

import { DataType, type Field, Precision, TimeUnit } from "apache-arrow";
import { isNullAt } from "../arrow/bitmap.ts";
import { bitsOf, isPresent } from "../arrow/build-column.ts";
import { checkType } from "../arrow/checks/check-type.ts";
import { makeColumn } from "../arrow/make-batch.ts";
import { type FlatLayout, flatLayoutOf } from "../ipc/flat-schema.ts";
import { isDate } from "../value-kinds.ts";
import { bytesCodec } from "./bytes-codec.ts";
import { nestedCodec } from "./nested-codec.ts";
import {
  bits,
  type ColumnCodec,
  floats,
  integers,
  milliseconds,
  unfitValue,
  type ValueCodec,
} from "./value-codec.ts";
import { byVector } from "./vector-codec.ts";

const EMPTY = new Uint8Array(0);

/** @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` for a type that Arrow does not have */
export function columnCodec(field: Field): ColumnCodec {
  const { name, type, nullable } = field;
  checkType(type);
  const layout = flatLayoutOf(type);
  if (layout === undefined) return nestedCodec(field, columnCodec);
  const codec = valueCodec(type, layout);
  const invalid = (value: unknown) =>
    unfitValue(name, isPresent(value) ? `it holds ${codec.name}, not ${describe(value)}` : nullReason(value));
  return {
    isVariable: layout === "bytes" || layout === "large-bytes",
    keep: (value) => {
      if (value === null || value === undefined) {
        if (!nullable) throw invalid(value);
        return null;
      }
      if (!codec.accepts(value)) throw invalid(value);
      return codec.keep(value);
    },
    write: (given) => {
      let nulls = 0;
      for (const value of given) {
        const isNull = value === null || value === undefined;
        if (isNull ? !nullable : !codec.accepts(value)) throw invalid(value);
        if (isNull) nulls++;
      }
      const [offsets, values] = codec.fill(nulls === 0 ? given : given.map((value) => value ?? undefined));
      const bitmap = nulls === 0 ? EMPTY : bitsOf(given, isPresent);
      return makeColumn(type, given.length, nulls, [offsets, values, bitmap]);
    },
    read: (column, row) => {
      if (isNullAt(column, row)) return null;
      return codec.read(column, row);
    },
    isExact: (value) => value === null || (codec.isExact?.(value) ?? true),
  };
}

function nullReason(value: unknown): string {
  return value === null ? "it is not nullable" : "it is not nullable, and the value is missing";
}

function describe(value: unknown): string {
  if (typeof value === "number") return `the number ${value}`;
  if (typeof value === "bigint") return `the bigint ${value}n`;
  if (isDate(value)) return "a Date (pass its getTime(), or declare the column with date())";
  return typeof value === "object" ? "this object" : `this ${typeof value}`;
}

function valueCodec(type: DataType, layout: FlatLayout): ValueCodec {
  if (layout === "bits") return bits;
  if (layout !== "fixed") return bytesCodec(type);
  if (DataType.isInt(type)) return integers(type, type.bitWidth, type.isSigned);
  if (DataType.isTime(type)) return integers(type, type.bitWidth, true);
  if (DataType.isDuration(type)) return integers(type, 64, true);
  if (DataType.isFloat(type) && type.precision !== Precision.HALF) return floats(type);
  if (DataType.isTimestamp(type) && type.unit === TimeUnit.MILLISECOND) return milliseconds(byVector(type));
  return byVector(type);
}
