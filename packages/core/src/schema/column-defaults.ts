/** Columns of `rowType` that get a value if a new row omits them. */

import { DataType, Field, type Int, Int32, Schema, Utf8 } from "apache-arrow";
import { integerOfWords } from "../arrow/read-column.ts";
import { typeText } from "../arrow/type-text.ts";
import { KhonsuError } from "../errors.ts";
import type { Row } from "../row-codec/row-codec.ts";
import { isUint8Array } from "../value-kinds.ts";
import {
  type Column,
  type ColumnType,
  date,
  describeColumn,
  type ValueOf,
  type WithDefault,
} from "./column-types.ts";
import { RowType } from "./row-type.ts";
import type { RuleValue } from "./rules.ts";

/**
 * An integer from a sequence that starts at 1. Gaps are normal, and no value is given out twice.
 *
 * @example
 * ```ts
 * const Ticket = rowType({ id: serial(), seat: new Utf8() }, { key: "id" });
 * ```
 * @param type default: `Int32`
 */
export function serial<T extends Int = Int32>(type?: T): WithDefault<NoInfer<T>> {
  return { defaulted: type ?? (new Int32() as T), by: { kind: "sequence" } };
}

/** A new UUID of version 7 as text, which sorts by the time of its creation. */
export function uuid(): WithDefault<Utf8> {
  return { defaulted: new Utf8(), by: { kind: "uuid" } };
}

/** A `Date` with the time of the insert. */
export function createdAt(): WithDefault<ColumnType<Date>> {
  return { defaulted: date(), by: { kind: "now" } };
}

/**
 * A column with a constant default.
 *
 * @example
 * ```ts
 * const Ticket = rowType({ id: serial(), state: withDefault(new Utf8(), "held") }, { key: "id" });
 * ```
 * @throws KhonsuError `KHONSU_INVALID_BATCH` if the column cannot hold the value
 */
export function withDefault<const C extends Exclude<Column, WithDefault>>(
  column: C,
  value: NoInfer<ValueOf<C>>,
): WithDefault<C> {
  const { field, type } = describeColumn("default", column);
  // A row type checks the value as an insert would.
  const schema = new Schema([new Field("key", new Int32(), false), field]);
  const holder = new RowType<Row, string, unknown>(schema, "key", {}, [undefined, type]);
  const stored = holder.storedType.row(holder.toBatch([{ key: 0, default: value }])) as { default: unknown };
  return { defaulted: column, by: { kind: "constant", value: ruleValueOf(field.type, stored.default) } };
}

/** @param value a plain value of the type */
function ruleValueOf(type: DataType, value: unknown): RuleValue {
  if (value === null || typeof value === "boolean" || typeof value === "string") return value;
  if (typeof value === "number") return Number.isFinite(value) ? value : String(value);
  if (typeof value === "bigint") return String(value);
  if (DataType.isDictionary(type)) return ruleValueOf(type.dictionary, value);
  if (DataType.isDecimal(type)) return `${integerOfWords(value as Uint32Array)}e${-type.scale}`;
  if (isUint8Array(value)) return `\\x${value.toHex()}`;
  if (Array.isArray(value)) return value.map((item) => ruleValueOf(type.children[0]!.type, item));
  if (!DataType.isStruct(type))
    throw new KhonsuError("KHONSU_UNSUPPORTED_TYPE", `A column of ${typeText(type)} cannot have a default`);
  const fields = value as Record<string, unknown>;
  return Object.fromEntries(type.children.map(({ name, type }) => [name, ruleValueOf(type, fields[name])]));
}
