/** Maps Arrow types to the types of the engine. `engine/process/result-type.ts` is the inverse. */

import {
  DataType,
  type Decimal,
  type Dictionary,
  type Field,
  type FixedSizeList,
  type Float,
  type Int,
  type Map_,
  Precision,
  type Time,
  type Timestamp,
  TimeUnit,
  Type,
} from "@khonsu/core/apache-arrow";
import { holdsUuidBytes, LOGICAL_TYPE, textTypeOf } from "@khonsu/core/internal";
import { quotedName } from "./quote.ts";
import { DECIMAL_DIGITS_MAX, valueTypeOf } from "./scalar.ts";

export type LogicalTypeName = "UUID" | "JSON" | "HUGEINT";

const TIMESTAMPS = {
  [TimeUnit.SECOND]: "_S",
  [TimeUnit.MILLISECOND]: "_MS",
  [TimeUnit.MICROSECOND]: "",
  [TimeUnit.NANOSECOND]: "_NS",
};

/** Metadata can come from any client, so it counts only where it matches the Arrow type. */
export function logicalTypeOf(field: Field): LogicalTypeName | undefined {
  if (field.metadata.size === 0) return undefined;
  if (holdsUuidBytes(field)) return "UUID";
  const type = valueTypeOf(field.type);
  const isInteger = DataType.isDecimal(type) && type.scale === 0 && type.bitWidth === 128;
  return isInteger && field.metadata.get(LOGICAL_TYPE) === "HUGEINT" ? "HUGEINT" : textTypeOf(field);
}

/** @returns undefined if the engine has no such type */
export function sqlTypeOf(field: Field): string | undefined {
  return logicalTypeOf(field) ?? typeText(field.type);
}

function typeText(type: DataType): string | undefined {
  switch (type.typeId) {
    case Type.Null:
      return "INTEGER";
    case Type.Bool:
      return "BOOLEAN";
    case Type.Int:
      return intText(type as Int);
    case Type.Float:
      return (type as Float).precision === Precision.DOUBLE ? "DOUBLE" : "FLOAT";
    case Type.Utf8:
    case Type.LargeUtf8:
    case Type.Utf8View:
      return "VARCHAR";
    case Type.Binary:
    case Type.LargeBinary:
    case Type.BinaryView:
    case Type.FixedSizeBinary:
      return "BLOB";
    case Type.Decimal:
      return decimalText(type as Decimal);
    case Type.Date:
      return "DATE";
    case Type.Time:
      return (type as Time).unit === TimeUnit.NANOSECOND ? "TIME_NS" : "TIME";
    case Type.Timestamp:
      return (type as Timestamp).timezone
        ? "TIMESTAMP WITH TIME ZONE"
        : `TIMESTAMP${TIMESTAMPS[(type as Timestamp).unit]}`;
    case Type.Interval:
    case Type.Duration:
      return "INTERVAL";
    case Type.Dictionary:
      return typeText((type as Dictionary).dictionary);
    case Type.List:
    case Type.LargeList:
      return suffixed(type.children[0]!, "[]");
    case Type.FixedSizeList:
      return suffixed(type.children[0]!, `[${(type as FixedSizeList).listSize}]`);
    case Type.Map: {
      const [key, value] = (type as Map_).children[0]!.type.children.map(sqlTypeOf);
      return key === undefined || value === undefined ? undefined : `MAP(${key}, ${value})`;
    }
    case Type.Struct: {
      const members = type.children.map((child: Field) => [child.name, sqlTypeOf(child)] as const);
      const names = new Set(members.map(([name]) => name.toLowerCase()));
      // The engine allows no empty names, and ignores their case.
      if (names.size < members.length || names.has("")) return undefined;
      if (members.length === 0 || members.some(([, text]) => text === undefined)) return undefined;
      return `STRUCT(${members.map(([name, text]) => `${quotedName(name)} ${text}`).join(", ")})`;
    }
    default:
      return undefined;
  }
}

function intText({ bitWidth, isSigned }: Int): string {
  const name = { 8: "TINYINT", 16: "SMALLINT", 32: "INTEGER", 64: "BIGINT" }[bitWidth];
  return isSigned ? name : `U${name}`;
}

function decimalText({ precision, scale }: Decimal): string | undefined {
  const isKnown = precision <= DECIMAL_DIGITS_MAX && scale >= 0 && scale <= precision;
  return isKnown ? `DECIMAL(${precision}, ${scale})` : undefined;
}

function suffixed(item: Field, suffix: string): string | undefined {
  const inner = sqlTypeOf(item);
  return inner === undefined ? undefined : `${inner}${suffix}`;
}
