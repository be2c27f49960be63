/** Maps the types of the engine to Arrow types. `values/sql-type.ts` is the inverse. */
import duckdb, { type LogicalType } from "@duckdb/node-bindings";
import {
  Binary,
  Bool,
  type DataType,
  DateDay,
  Decimal,
  Field,
  FixedSizeList,
  Float32,
  Float64,
  Int8,
  Int16,
  Int32,
  Int64,
  IntervalMonthDayNano,
  List,
  Map_,
  Null,
  Struct,
  TimeMicrosecond,
  TimeNanosecond,
  Timestamp,
  TimestampMicrosecond,
  TimestampMillisecond,
  TimestampNanosecond,
  TimestampSecond,
  TimeUnit,
  Uint8,
  Uint16,
  Uint32,
  Uint64,
  Utf8,
} from "@khonsu/core/apache-arrow";
import { LOGICAL_TYPE } from "@khonsu/core/internal";
import { withoutScaleChecks } from "../../values/exact-numeric.ts";
import type { LogicalTypeName } from "../../values/sql-type.ts";
import { TypeUnsupported } from "./fault.ts";

const { Type } = duckdb;

/** The engine's 128-bit integers are returned as decimals, as in its other clients. */
const HUGE_DIGITS = 38;

const SIMPLE: ReadonlyMap<number, () => DataType> = new Map<number, () => DataType>([
  [Type.SQLNULL, () => new Null()],
  [Type.BOOLEAN, () => new Bool()],
  [Type.TINYINT, () => new Int8()],
  [Type.SMALLINT, () => new Int16()],
  [Type.INTEGER, () => new Int32()],
  [Type.BIGINT, () => new Int64()],
  [Type.UTINYINT, () => new Uint8()],
  [Type.USMALLINT, () => new Uint16()],
  [Type.UINTEGER, () => new Uint32()],
  [Type.UBIGINT, () => new Uint64()],
  [Type.HUGEINT, () => new Decimal(0, HUGE_DIGITS, 128)],
  [Type.FLOAT, () => new Float32()],
  [Type.DOUBLE, () => new Float64()],
  [Type.VARCHAR, () => new Utf8()],
  [Type.UUID, () => new Utf8()],
  [Type.ENUM, () => new Utf8()],
  [Type.BLOB, () => new Binary()],
  [Type.DATE, () => new DateDay()],
  [Type.TIME, () => new TimeMicrosecond()],
  [Type.TIME_NS, () => new TimeNanosecond()],
  [Type.TIMESTAMP_S, () => new TimestampSecond()],
  [Type.TIMESTAMP_MS, () => new TimestampMillisecond()],
  [Type.TIMESTAMP, () => new TimestampMicrosecond()],
  [Type.TIMESTAMP_NS, () => new TimestampNanosecond()],
  [Type.TIMESTAMP_TZ, () => new Timestamp(TimeUnit.MICROSECOND, "UTC")],
  [Type.INTERVAL, () => new IntervalMonthDayNano()],
]);

/** @throws TypeUnsupported */
export function arrowFieldOf(name: string, type: LogicalType, isNullable = true): Field {
  const logical = logicalNameOf(type);
  return new Field(name, arrowTypeOf(type), isNullable, new Map(logical && [[LOGICAL_TYPE, logical]]));
}

function logicalNameOf(type: LogicalType): LogicalTypeName | undefined {
  const id = duckdb.get_type_id(type);
  if (id === Type.UUID) return "UUID";
  if (id === Type.HUGEINT) return "HUGEINT";
  return id === Type.VARCHAR && duckdb.logical_type_get_alias(type) === "JSON" ? "JSON" : undefined;
}

function arrowTypeOf(type: LogicalType): DataType {
  const id = duckdb.get_type_id(type);
  const simple = SIMPLE.get(id);
  if (simple !== undefined) return simple();
  switch (id) {
    case Type.DECIMAL:
      return new Decimal(duckdb.decimal_scale(type), duckdb.decimal_width(type), 128);
    case Type.LIST:
      return new List(arrowFieldOf("item", duckdb.list_type_child_type(type)));
    case Type.ARRAY: {
      const item = arrowFieldOf("item", duckdb.array_type_child_type(type));
      return new FixedSizeList(duckdb.array_type_array_size(type), item);
    }
    case Type.MAP: {
      const key = arrowFieldOf("key", duckdb.map_type_key_type(type), false);
      const value = arrowFieldOf("value", duckdb.map_type_value_type(type));
      return new Map_(new Field("entries", new Struct([key, value]), false) as never, false);
    }
    case Type.STRUCT: {
      const length = duckdb.struct_type_child_count(type);
      // The members of `row(1, 2)` all have the empty name.
      const names = distinctNames(Array.from({ length }, (_, i) => duckdb.struct_type_child_name(type, i)));
      return new Struct(names.map((name, i) => arrowFieldOf(name, duckdb.struct_type_child_type(type, i))));
    }
    default:
      throw new TypeUnsupported(`A result cannot have the type ${Type[id]}: cast it to VARCHAR`);
  }
}

/** The names for a result. apache-arrow merges columns of one name, so the second one gets a number. */
export function distinctNames(all: readonly string[]): readonly string[] {
  const names = all.map(withoutScaleChecks);
  const given = new Set(names);
  const taken = new Set<string>();
  return names.map((own) => {
    let name = own;
    for (let i = 1; taken.has(name) || (name !== own && given.has(name)); i++) name = `${own}_${i}`;
    taken.add(name);
    return name;
  });
}
