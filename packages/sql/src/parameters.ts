/** Converts the values that a program passes for a statement's parameters to one Arrow row. */
import { types } from "node:util";
import {
  Binary,
  type Data,
  DataType,
  Decimal,
  Field,
  List,
  Null,
  type RecordBatch,
  Schema,
  Struct,
  TimestampMicrosecond,
} from "@khonsu/core/apache-arrow";
import { isDate, isFloat32Array, isUint8Array } from "@khonsu/core/internal";
import { batchOfColumns } from "@khonsu/core/tables";
import { buildColumn, CellError, inferRows } from "@khonsu/files/internal/values";
import type { Plain } from "@khonsu/files/values";
import { SqlError } from "./sql-error.ts";
import { digitsOf, isWideNumeric, NUMERIC_SCALE } from "./values/exact-numeric.ts";
import { isBytes, isText } from "./values/scalar.ts";
import { logicalTypeOf } from "./values/sql-type.ts";

export type Parameter =
  | Plain
  | Date
  | Uint8Array
  | Float32Array
  | Float64Array
  | readonly Parameter[]
  | { readonly [name: string]: Parameter };

/** In the order of `?`, or by name for `$name`. */
export type Parameters = readonly Parameter[] | { readonly [name: string]: Parameter };

/** What a statement expects of its parameters. */
export interface ParameterUse {
  /** One field for each parameter, with the type that the engine has inferred. */
  readonly parameters: Schema;
  /** The names of those whose type the engine could not infer. */
  readonly untyped: readonly string[];
  /** The names of those that a change can store. */
  readonly stored: readonly string[];
}

/**
 * A value gets the inferred type if that holds it exactly, and otherwise its own type, as a literal does.
 *
 * @returns one row; undefined if the statement has no parameters
 * @throws SqlError `KHONSU_SQL_INVALID` if a value is missing, or if its column would round it
 */
export function parameterRow(use: ParameterUse, given: Parameters = []): RecordBatch | undefined {
  const { fields } = use.parameters;
  const values = valuesOf(fields, given);
  if (values.length === 0) return undefined;
  try {
    const columns = fields.map((field, i) => columnFor(use, field, values[i]!));
    const typed = fields.map(({ name }, i) => new Field(name, columns[i]!.type, true));
    return batchOfColumns(new Schema(typed), columns);
  } catch (error) {
    if (error instanceof CellError) throw invalid(error.message);
    throw error;
  }
}

/** In the order of the fields. @throws SqlError `KHONSU_SQL_INVALID` unless there is one for each */
export function valuesOf(fields: readonly Field[], given: Parameters = []): readonly Parameter[] {
  if (isList(given) && given.length === fields.length) return given;
  const names = fields.map(({ name }) => name);
  const all: ReadonlyMap<string, Parameter> = new Map(
    isList(given) ? given.map((value, i) => [names[i] ?? `${i + 1}`, value] as const) : Object.entries(given),
  );
  const missing = names.filter((name) => !all.has(name));
  if (missing.length > 0 || all.size !== names.length)
    throw invalid(`The statement has ${names.length} parameters, and ${all.size} values are given`);
  return names.map((name) => all.get(name)!);
}

function isList(given: Parameters): given is readonly Parameter[] {
  return Array.isArray(given);
}

function columnFor({ untyped, stored }: ParameterUse, field: Field, value: Parameter): Data {
  const { name, type } = field;
  const values = [plain(value)];
  if (value === null || (!untyped.includes(name) && isConvertible(value, field))) {
    try {
      return buildColumn(field, values);
    } catch (error) {
      if (!(error instanceof CellError) || (stored.includes(name) && canRound(type, value))) throw error;
    }
  }
  // As text, the items of an empty list could not be compared with a number.
  const own = itemsOf(value)?.every((item) => item === null)
    ? new List(new Field("item", new Null(), true))
    : ownType([value]);
  return buildColumn(new Field(name, own, true), values);
}

/** Whether the plain form of a value means the same in the type of the field. */
function isConvertible(value: Parameter, field: Field): boolean {
  // Plain values have bytes in base64, which cannot be distinguished from text.
  if (hasBytes(value) || hasBytesType(field.type)) return false;
  const logical = logicalTypeOf(field);
  // As a decimal, an integer would be divided with a fraction.
  if (logical === "HUGEINT") return false;
  return !isText(field.type) || logical === "JSON" || typeof value === "string" || isDate(value);
}

/**
 * Whether the engine's cast would round the value. Text is read as a literal is, except that PostgreSQL takes
 * no fraction for an integer.
 */
function canRound(type: DataType, value: Parameter): boolean {
  if (typeof value === "string") {
    const decimals = digitsOf(value)?.decimals ?? 0;
    if (DataType.isInt(type)) return decimals > 0;
    // Within COALESCE the engine would cast the text before its digits are checked (SQ-23).
    return isWideNumeric(type) && decimals > NUMERIC_SCALE;
  }
  const [items, item] = [itemsOf(value), type.children?.[0]?.type];
  if (items === undefined || item === undefined) return true;
  return items.some((each) => each !== null && canRound(item, each));
}

function hasBytes(value: Parameter): boolean {
  return isUint8Array(value) || (itemsOf(value) ?? Object.values(membersOf(value) ?? {})).some(hasBytes);
}

function hasBytesType(type: DataType): boolean {
  return isBytes(type) || (type.children ?? []).some((child) => hasBytesType(child.type));
}

function itemsOf(value: Parameter): readonly Parameter[] | undefined {
  if (isFloat32Array(value) || types.isFloat64Array(value)) return [...value];
  return Array.isArray(value) ? value : undefined;
}

function membersOf(value: Parameter): { readonly [name: string]: Parameter } | undefined {
  const isOther = Array.isArray(value) || ArrayBuffer.isView(value) || isDate(value);
  return typeof value !== "object" || value === null || isOther ? undefined : (value as never);
}

function plain(value: Parameter): Plain {
  if (isDate(value)) {
    if (Number.isNaN(value.getTime())) throw invalid("A parameter is an invalid Date");
    return value.toISOString().slice(0, -1);
  }
  if (isUint8Array(value)) return Buffer.from(value).toString("base64");
  const members = membersOf(value);
  if (members === undefined) return itemsOf(value)?.map(plain) ?? (value as Plain);
  return Object.fromEntries(Object.entries(members).map(([name, member]) => [name, plain(member)]));
}

/** The type of a value, or the common type of the items of a list. */
function ownType(all: readonly Parameter[]): DataType {
  const values = all.filter((value) => value !== null && value !== undefined);
  const every = (test: (value: Parameter) => unknown) => values.length > 0 && values.every(test);
  if (every(isUint8Array)) return new Binary();
  if (every(isDate)) return new TimestampMicrosecond();
  if (every(itemsOf))
    return new List(new Field("item", ownType(values.flatMap((each) => itemsOf(each)!)), true));
  const objects = every(membersOf) ? values.map((value) => membersOf(value)!) : [];
  const names = [...new Set(objects.flatMap(Object.keys))];
  const memberOf = (name: string) =>
    new Field(name, ownType(objects.map((each) => each[name] ?? null)), true);
  if (names.length > 0) return new Struct(names.map(memberOf));
  if (values.some(hasBytes)) throw invalid("A parameter has a list that mixes bytes with other values");
  const isHuge = (value: Parameter) => typeof value === "bigint" && BigInt.asIntN(64, value) !== value;
  if (values.some(isHuge) && every((value) => typeof value === "bigint")) return new Decimal(0, 38, 128);
  return inferRows([null, ...values].map((value) => ({ value: plain(value) }))).fields[0]!.type;
}

function invalid(message: string): SqlError {
  return new SqlError("KHONSU_SQL_INVALID", message);
}
