/** Binds the values of a row to the parameters of a statement, in order. */

import duckdb, { type PreparedStatement, type Value } from "@duckdb/node-bindings";
import {
  type Data,
  type Date_ as DateType,
  DateUnit,
  type Decimal,
  type Duration,
  type Field,
  type Int,
  type Interval,
  type RecordBatch,
  type Time,
  type Timestamp,
  TimeUnit,
  Type,
  Vector,
} from "@khonsu/core/apache-arrow";
import { typeText } from "@khonsu/core/internal";
import { scalarAt } from "../../values/scalar-column.ts";
import { EngineFault } from "./fault.ts";
import { intervalAt } from "./fixed-values.ts";
import { microsOf } from "./micros.ts";

const DAY_MS = 86_400_000;

export function bindParameters(prepared: PreparedStatement, parameters: RecordBatch, row: number): void {
  const wanted = duckdb.nparams(prepared);
  if (parameters.numCols !== wanted)
    throw invalid(`The statement has ${wanted} parameters, and ${parameters.numCols} values are given`);
  bindRow(prepared, parameters, row);
}

/** Binds the first parameters, as many as the batch has columns. */
export function bindRow(prepared: PreparedStatement, parameters: RecordBatch, row: number): void {
  for (const [i, data] of parameters.data.children.entries()) {
    const value = valueAt(data, row);
    if (value === null) duckdb.bind_null(prepared, i + 1);
    else duckdb.bind_value(prepared, i + 1, boundValue(data, value, row));
  }
}

/** apache-arrow cannot read every timestamp as a number, and `boundValue` takes its raw value. */
function valueAt(data: Data, row: number): unknown {
  if (data.typeId === Type.Timestamp) return data.getValid(row) ? data.values[row] : null;
  return new Vector([data]).get(row);
}

function boundValue(data: Data, value: unknown, row: number): Value {
  const { type } = data;
  // apache-arrow drops a byte order mark at the start of a text.
  if (typeof value === "string")
    return duckdb.create_varchar((scalarAt(data, row)?.value as string) ?? value);
  if (typeof value === "boolean") return duckdb.create_bool(value);
  switch (type.typeId) {
    case Type.Int:
      if (typeof value !== "bigint") return duckdb.create_int64(BigInt(value as number));
      return (type as Int).isSigned ? duckdb.create_int64(value) : duckdb.create_uint64(value);
    case Type.Float:
      return duckdb.create_double(value as number);
    case Type.Binary:
    case Type.LargeBinary:
    case Type.BinaryView:
    case Type.FixedSizeBinary:
      return duckdb.create_blob(value as Uint8Array);
    case Type.Decimal:
      return decimalValue(type as Decimal, value as Uint32Array);
    case Type.Date: {
      const number = Number(data.values[row]);
      return duckdb.create_date({
        days: (type as DateType).unit === DateUnit.DAY ? number : Math.floor(number / DAY_MS),
      });
    }
    case Type.Time:
      if ((type as Time).unit === TimeUnit.NANOSECOND)
        return duckdb.create_time_ns({ nanos: data.values[row] });
      return duckdb.create_time({ micros: rawMicros(data, (type as Time).unit, row) });
    case Type.Timestamp: {
      const { timezone, unit } = type as Timestamp;
      if (!timezone && unit === TimeUnit.NANOSECOND)
        return duckdb.create_timestamp_ns({ nanos: data.values[row] });
      const micros = rawMicros(data, unit, row);
      return timezone ? duckdb.create_timestamp_tz({ micros }) : duckdb.create_timestamp({ micros });
    }
    case Type.Duration:
      return duckdb.create_interval({
        months: 0,
        days: 0,
        micros: rawMicros(data, (type as Duration).unit, row),
      });
    case Type.Interval: {
      const [months, days, micros] = intervalAt(data.values, (type as Interval).unit, row);
      return duckdb.create_interval({ months, days, micros });
    }
    case Type.Struct:
      return structValue(data, row);
    case Type.List:
    case Type.LargeList:
    case Type.FixedSizeList:
      return listValue(value as Vector);
    default:
      throw invalid(`A parameter cannot have the type ${typeText(type)}`);
  }
}

function structValue({ type, children }: Data, row: number): Value {
  const members = children.map((data) => {
    const value = valueAt(data, row);
    return value === null ? duckdb.create_null_value() : boundValue(data, value, row);
  });
  const types = members.map((member) => duckdb.get_value_type(member));
  const names = type.children.map(({ name }: Field) => name);
  return duckdb.create_struct_value(duckdb.create_struct_type(types, names), members);
}

/** Lists without an item that shows their type. An outer list must not cast its other items to the guess. */
const guessedLists = new WeakSet<Value>();

function listValue(list: Vector): Value {
  const items = list.data.flatMap((data) => {
    return Array.from({ length: data.length }, (_, row) => {
      const item = valueAt(data, row);
      return item === null ? undefined : boundValue(data, item, row);
    });
  });
  const certain = items.find((item) => item !== undefined && !guessedLists.has(item));
  const known = certain ?? items.find((item) => item !== undefined);
  // The type of null compares with every other.
  const fallback =
    list.type.typeId === Type.Utf8
      ? duckdb.create_logical_type(duckdb.Type.VARCHAR)
      : duckdb.get_value_type(duckdb.create_null_value());
  const value = duckdb.create_list_value(
    known === undefined ? fallback : duckdb.get_value_type(known),
    items.map((item) => item ?? duckdb.create_null_value()),
  );
  if (certain === undefined) guessedLists.add(value);
  return value;
}

function rawMicros(data: Data, unit: TimeUnit, row: number): bigint {
  return microsOf(BigInt(data.values[row]), unit);
}

function decimalValue({ precision, scale }: Decimal, words: Uint32Array): Value {
  const unsigned = words.reduceRight((sum, word) => (sum << 32n) | BigInt(word), 0n);
  return duckdb.create_decimal({
    width: precision,
    scale,
    value: BigInt.asIntN(words.length * 32, unsigned),
  });
}

function invalid(message: string): EngineFault {
  return new EngineFault({ type: "Invalid Input", message });
}
