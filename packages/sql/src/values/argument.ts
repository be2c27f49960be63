/** The value of a parameter as the direct path takes it. */
import { types } from "node:util";
import { type Data, DataType, type Field, TimeUnit } from "@khonsu/core/apache-arrow";
import { columnValue } from "./column-value.ts";
import { parseNumber, type Scalar, timeScalar } from "./scalar.ts";
import { scalarAt } from "./scalar-column.ts";

/** Undefined stands for a value that only the engine handles. */
export type Argument = Scalar | null | readonly (Scalar | null)[] | undefined;

export function argumentAt(data: Data, row: number): Argument {
  if (!DataType.isList(data.type) || !data.getValid(row)) return scalarAt(data, row);
  const [from, to] = [data.valueOffsets[row]!, data.valueOffsets[row + 1]!];
  return ifAllKnown(Array.from({ length: to - from }, (_, i) => scalarAt(data.children[0]!, from + i)));
}

/**
 * What `argumentAt` would give for the column that `parameterRow` builds. It is undefined for all but the
 * usual values, which are worth saving that column for.
 *
 * @param field has the type that the engine has inferred, if any
 */
export function argumentOf(value: unknown, field: Field | undefined): Argument {
  if (!Array.isArray(value)) return scalarOf(value, field);
  if (field !== undefined && !DataType.isList(field.type)) return undefined;
  const items = ifAllKnown(value.map((item) => scalarOf(item, field?.type.children[0])));
  const kinds = new Set(items?.flatMap((item) => item?.kind ?? []));
  return kinds.size > 1 ? undefined : items;
}

function ifAllKnown(items: readonly (Scalar | null | undefined)[]): readonly (Scalar | null)[] | undefined {
  return items.includes(undefined) ? undefined : (items as readonly (Scalar | null)[]);
}

function scalarOf(value: unknown, field: Field | undefined): Scalar | null | undefined {
  if (value === null) return null;
  const own =
    typeof value === "number" && DataType.isDecimal(field?.type)
      ? parseNumber(String(value))
      : inOwnType(value);
  return own === undefined || field === undefined ? own : columnValue(own, field);
}

function inOwnType(value: unknown): Scalar | undefined {
  switch (typeof value) {
    case "string":
      return { kind: "text", value };
    case "boolean":
      return { kind: "boolean", value };
    case "bigint":
      return BigInt.asIntN(64, value) === value ? { kind: "integer", value } : undefined;
    case "number":
      if (Object.is(value, -0) || !Number.isFinite(value)) return undefined;
      return Number.isSafeInteger(value)
        ? { kind: "integer", value: BigInt(value) }
        : { kind: "float", value };
  }
  if (types.isUint8Array(value)) return { kind: "bytes", value: Buffer.from(value).toString("latin1") };
  if (!types.isDate(value) || Number.isNaN(value.getTime())) return undefined;
  return timeScalar(BigInt(value.getTime()) * 1_000_000n, TimeUnit.MICROSECOND);
}
