/** Converts the values that a program passes for a statement's parameters to one Arrow row. */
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
import { isDate, isUint8Array } from "@khonsu/core/internal";
import { batchOfColumns } from "@khonsu/core/tables";
import { buildColumn, CellError, inferRows } from "@khonsu/files/internal/values";
import type { Plain } from "@khonsu/files/values";
import { hexRefused, isHexOfBytes } from "./planner/byte-literals.ts";
import { SqlError } from "./sql-error.ts";
import { digitsOf, isWideNumeric, NUMERIC_SCALE } from "./values/exact-numeric.ts";
import { type Checked, checkedValue, jsonOf, NoParameter } from "./values/parameter-value.ts";
import { isBytes, isText } from "./values/scalar.ts";
import { logicalTypeOf } from "./values/sql-type.ts";

/** An object with `toJSON`, such as a `URL`, stands for the result of that. */
export type Parameter =
  | Plain
  | Date
  | Uint8Array
  | Float32Array
  | Float64Array
  | readonly Parameter[]
  | { toJSON(): unknown }
  | { readonly [name: string]: Parameter | undefined };

/** In the order of `?`, or by name for `$name`. */
export type Parameters = readonly Parameter[] | { readonly [name: string]: Parameter };

/** What a statement expects of its parameters. */
export interface ParameterUse {
  /** One field for each parameter, with the type of its column, or the one that the engine has inferred. */
  readonly parameters: Schema;
  /** The names of the parameters that have no such type. */
  readonly untyped: readonly string[];
  /** The parameters that a change can store, by their names. */
  readonly stored: ReadonlyMap<string, StoredParameter>;
  /** The parameters that are operands of a change's `/`, whose meaning depends on their types. */
  readonly divided: ReadonlySet<string>;
}

interface StoredParameter {
  /** The types of the columns and casts that get its value as it is. */
  readonly targets: readonly Field[];
  /** The SQL type of a column whose value is computed from the parameter. */
  readonly operandOf: string | undefined;
}

/**
 * A value gets the inferred type if that holds it exactly, and otherwise its own type, as a literal does.
 *
 * @returns one row; undefined if the statement has no parameters
 * @throws SqlError `KHONSU_SQL_INVALID` if a value is missing, is no parameter, or would be rounded
 */
export function parameterRow(use: ParameterUse, given: Parameters = []): RecordBatch | undefined {
  const { fields } = use.parameters;
  const values = valuesOf(fields, given);
  if (values.length === 0) return undefined;
  const untyped = new Set(use.untyped);
  const columns = fields.map((field, i) => {
    try {
      const value = checkedValue(values[i]);
      const operand = use.divided.has(field.name) ? asOperand(field.name, value) : undefined;
      return operand ?? columnFor(value, field, untyped.has(field.name), use.stored.get(field.name));
    } catch (error) {
      if (error instanceof NoParameter) throw invalid(`The parameter $${field.name} ${error.message}.`);
      if (!(error instanceof CellError)) throw error;
      throw invalid(
        error.message.replace(`column ${JSON.stringify(field.name)}`, () => `parameter $${field.name}`),
      );
    }
  });
  const typed = fields.map(({ name }, i) => new Field(name, columns[i]!.type, true));
  return batchOfColumns(new Schema(typed), columns);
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

function columnFor(
  value: Checked,
  field: Field,
  isUntyped: boolean,
  stored: StoredParameter | undefined,
): Data {
  const { name } = field;
  if (value === null) return buildColumn(field, [null]);
  if (!isUntyped) return inTypeOf(field, value, stored !== undefined) ?? inOwnType(name, value);
  for (const target of stored?.targets ?? []) inTypeOf(target, value, true);
  const { operandOf = "" } = stored ?? {};
  if (operandOf === "JSON" && membersOf(value) !== undefined) return inOwnType(name, jsonOf(value));
  return (
    (operandOf.startsWith("DECIMAL") && typeof value === "number" ? asDecimal(name, value) : undefined) ??
    inOwnType(name, value)
  );
}

/** Undefined if the engine has to cast the value, or compare it in its own type. */
function inTypeOf(field: Field, value: Checked, isStored: boolean): Data | undefined {
  if (isStored && hasBytesType(field.type)) checkHex(value);
  if (!isConvertible(value, field)) return undefined;
  try {
    return buildColumn(field, [plain(value, field)]);
  } catch (error) {
    if (!(error instanceof CellError) || (isStored && canRound(field.type, value))) throw error;
    return undefined;
  }
}

function inOwnType(name: string, value: Checked): Data {
  // As text, the items of an empty list could not be compared with a number.
  const own = itemsOf(value)?.every((item) => item === null)
    ? new List(new Field("item", new Null(), true))
    : ownType([value]);
  return buildColumn(new Field(name, own, true), [plain(value)]);
}

/** As a double, 1.1 would make `price * ?` a double too, which can round to another cent than the decimal. */
function asDecimal(name: string, value: Checked): Data | undefined {
  const digits = typeof value === "number" || typeof value === "string" ? digitsOf(String(value)) : undefined;
  if (digits === undefined || digits.decimals === 0 || digits.decimals > NUMERIC_SCALE) return undefined;
  const type = new Decimal(digits.decimals, digits.whole + digits.decimals, 128);
  return buildColumn(new Field(name, type, true), [value as number | string]);
}

/** Drivers pass decimals and large integers as text, which the macro for `/` does not take for a number. */
function asOperand(name: string, value: Checked): Data | undefined {
  if (typeof value !== "string") return undefined;
  const [, integer] = /^([+-]?\d+)(?:\.0*)?$/.exec(value) ?? [];
  return integer === undefined ? asDecimal(name, value) : inOwnType(name, BigInt(integer));
}

function checkHex(value: Checked): void {
  if (typeof value === "string" && isHexOfBytes(value)) throw hexRefused(value);
  itemsOf(value)?.forEach(checkHex);
}

/** Whether the plain form of a value means the same in the type of the field. */
function isConvertible(value: Checked, field: Field): boolean {
  const logical = logicalTypeOf(field);
  if (logical === "JSON" && !isUint8Array(value)) return true;
  // Plain values have bytes in base64, which cannot be distinguished from text.
  if (hasBytes(value) || hasBytesType(field.type)) return false;
  // As a decimal, an integer would be divided with a fraction.
  if (logical === "HUGEINT") return false;
  return !isText(field.type) || typeof value === "string" || typeof value === "object";
}

/**
 * Whether the engine's cast would round the value. Text is read as a literal is, except that PostgreSQL takes
 * no fraction for an integer.
 */
function canRound(type: DataType, value: Checked): boolean {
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

function hasBytes(value: Checked): boolean {
  return isUint8Array(value) || (itemsOf(value) ?? Object.values(membersOf(value) ?? {})).some(hasBytes);
}

function hasBytesType(type: DataType): boolean {
  return isBytes(type) || (type.children ?? []).some((child) => hasBytesType(child.type));
}

function itemsOf(value: Checked): readonly Checked[] | undefined {
  return Array.isArray(value) ? value : undefined;
}

function membersOf(value: Checked): { readonly [name: string]: Checked } | undefined {
  const isOther = Array.isArray(value) || isUint8Array(value) || isDate(value);
  return typeof value !== "object" || value === null || isOther ? undefined : (value as never);
}

/** @param field has the type that the value will get. Default: its own. */
function plain(value: Checked, field?: Field): Plain {
  if (value === null) return null;
  const isJson = field !== undefined && logicalTypeOf(field) === "JSON";
  const isForText = field !== undefined && isText(field.type);
  if (isDate(value) && !isJson) return isForText ? value.toISOString() : value.toISOString().slice(0, -1);
  // A string for JSON is its text.
  if (isJson ? typeof value !== "string" : isForText && typeof value === "object") return jsonOf(value);
  if (isUint8Array(value)) return Buffer.from(value).toString("base64");
  const children = (field?.type.children ?? []) as readonly Field[];
  const members = membersOf(value);
  const item = DataType.isMap(field?.type) ? undefined : children[0];
  if (members === undefined) return itemsOf(value)?.map((each) => plain(each, item)) ?? (value as Plain);
  const ofMember = (name: string) => children.find((child) => child.name === name);
  return Object.fromEntries(
    Object.entries(members).map(([name, member]) => [name, plain(member, ofMember(name))]),
  );
}

/** The type of a value, or the common type of the items of a list. */
function ownType(all: readonly Checked[]): DataType {
  const values = all.filter((value) => value !== null);
  const every = (test: (value: Checked) => unknown) => values.length > 0 && values.every(test);
  if (every(isUint8Array)) return new Binary();
  if (every(isDate)) return new TimestampMicrosecond();
  if (every(itemsOf))
    return new List(new Field("item", ownType(values.flatMap((each) => itemsOf(each)!)), true));
  const objects = every(membersOf) ? values.map((value) => membersOf(value)!) : [];
  const names = [...new Set(objects.flatMap(Object.keys))];
  const memberOf = (name: string) =>
    new Field(name, ownType(objects.map((each) => each[name] ?? null)), true);
  if (names.length > 0) return new Struct(names.map(memberOf));
  if (values.some(hasBytes)) throw new NoParameter("has a list that mixes bytes with other values");
  const kindOf = (value: Checked) => (typeof value === "bigint" ? "number" : typeof value);
  if (values.some((value) => typeof value === "object" || kindOf(value) !== kindOf(values[0]!)))
    throw new NoParameter(
      "has an empty object, or a list of values of several types. Cast it, as in ?::json",
    );
  const isHuge = (value: Checked) => typeof value === "bigint" && BigInt.asIntN(64, value) !== value;
  if (values.some(isHuge) && every((value) => typeof value === "bigint")) return new Decimal(0, 38, 128);
  return inferRows([null, ...values].map((value) => ({ value: plain(value) }))).fields[0]!.type;
}

function invalid(message: string): SqlError {
  return new SqlError("KHONSU_SQL_INVALID", message);
}
