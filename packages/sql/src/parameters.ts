/** The values that a program passes for the parameters of a statement, as the row that statements take. */
import { FileError } from "@khonsu/files";
import { batchOf, CellError, inferRows, type Plain } from "@khonsu/files/values";
import { type Field, Float64, type RecordBatch, Schema, Type } from "apache-arrow";
import { SqlError } from "./sql-error.ts";
import type { Constant } from "./text/constants.ts";
import type { Scalar } from "./values/scalar.ts";
import { scalarAt } from "./values/scalar-column.ts";

export type Parameter = Plain | Date | Uint8Array | Float32Array | Float64Array;

/** In the order of `?`, or by name for `$name`. */
export type Parameters = readonly Parameter[] | { readonly [name: string]: Parameter };

/**
 * @param schema the parameters of the statement
 * @param storesValues whether a fraction for a whole number is refused, since a column would round it
 * @returns one row; undefined if the statement has no parameters
 * @throws SqlError `KHONSU_SQL_INVALID` if a value is missing or does not fit
 */
export function parameterRow(
  schema: Schema,
  given: Parameters = [],
  storesValues = false,
): RecordBatch | undefined {
  const values = valuesOf(schema.fields, given);
  if (values.length === 0) return undefined;
  const fields = schema.fields.map((field, i) => fieldFor(field, values[i]!, storesValues));
  try {
    return batchOf(
      new Schema(fields),
      values.map((value) => [value]),
    );
  } catch (error) {
    if (error instanceof CellError || error instanceof FileError) throw invalid(error.message);
    throw error;
  }
}

/**
 * @param schema the parameters of the statement
 * @returns undefined for a value that only the engine handles
 */
export function resolveConstant(
  constant: Constant,
  schema: Schema,
  values: RecordBatch | undefined,
  row: number,
): Scalar | null | undefined {
  if ("literal" in constant) return constant.literal;
  const data = values?.data.children[schema.fields.findIndex(({ name }) => name === constant.parameter)];
  return data && scalarAt(data, row);
}

function valuesOf(fields: readonly Field[], given: Parameters): readonly Plain[] {
  const names = fields.map(({ name }) => name);
  const all: ReadonlyMap<string, Parameter> = new Map(
    isList(given) ? given.map((value, i) => [names[i] ?? `${i + 1}`, value] as const) : Object.entries(given),
  );
  const missing = names.filter((name) => !all.has(name));
  if (missing.length > 0 || all.size !== names.length)
    throw invalid(`The statement has ${names.length} parameters, and ${all.size} values are given`);
  return names.map((name) => plain(all.get(name)!));
}

function isList(given: Parameters): given is readonly Parameter[] {
  return Array.isArray(given);
}

function plain(value: Parameter): Plain {
  if (value instanceof Date) return value.toISOString().slice(0, -1);
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  if (value instanceof Float32Array || value instanceof Float64Array) return [...value];
  return value;
}

/** Where the engine takes any type, the value tells it. */
function fieldFor(field: Field, value: Plain, storesValues: boolean): Field {
  const isFraction = field.type.typeId === Type.Int && typeof value === "number" && !Number.isInteger(value);
  if (isFraction && !storesValues) return field.clone({ type: new Float64() });
  const isOpen = field.type.typeId === Type.Utf8 && typeof value !== "string" && value !== null;
  return isOpen ? inferRows([{ [field.name]: value }]).fields[0]! : field;
}

function invalid(message: string): SqlError {
  return new SqlError("KHONSU_SQL_INVALID", message);
}
