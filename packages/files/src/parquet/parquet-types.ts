/**
 * Replaces types that Parquet does not have by others, and restores them when a file is read. Times in
 * seconds are stored in milliseconds, and dates in milliseconds are stored in days. Without this, other
 * programs would read them as plain numbers.
 */
import {
  Binary,
  type Data,
  type DataType,
  DateDay,
  DateUnit,
  Dictionary,
  Field,
  Int32,
  Precision,
  type RecordBatch,
  Schema,
  TimeMillisecond,
  Timestamp,
  TimeUnit,
  Type,
  DataType as Types,
  Utf8,
  Vector,
} from "@khonsu/core/apache-arrow";
import { FileError } from "../file-error.ts";
import { buildColumn } from "../values/build-column.ts";
import { isNarrow, withIndices } from "../values/dictionaries.ts";
import { fieldsOf, type Mapping, mapColumns, mapType } from "../values/map-columns.ts";
import { readerOf } from "../values/read-value.ts";
import { typeText } from "../values/type-text.ts";
import { isMonthDayNano, toInterval, withValues } from "./legacy-types.ts";

/** @throws FileError `KHONSU_FILE_INVALID` that names a column whose type Parquet cannot hold */
export function checkStorable({ fields }: Schema): void {
  for (const { name, type } of fields) {
    const lost = findLost(type);
    if (lost === undefined) continue;
    throw new FileError(
      "KHONSU_FILE_INVALID",
      `Parquet cannot hold column ${JSON.stringify(name)} of type ${typeText(type)}: write Arrow instead`,
    );
  }
}

function findLost(type: DataType): DataType | undefined {
  if (Types.isUnion(type)) return type;
  if (Types.isDictionary(type)) return isStorableInDictionary(type.dictionary) ? undefined : type;
  return fieldsOf(type).find((field) => findLost(field.type) !== undefined)?.type;
}

function isStorableInDictionary(type: DataType): boolean {
  const isPlain = fieldsOf(type).length === 0 && !Types.isDictionary(type);
  const isHalf = Types.isFloat(type) && type.precision === Precision.HALF;
  const isOther =
    Types.isBool(type) || Types.isDecimal(type) || Types.isFixedSizeBinary(type) || isMonthDayNano(type);
  return isPlain && !isHalf && !isOther && findLost(type) === undefined;
}

/**
 * Converts rows to types that Parquet has.
 * @throws FileError `KHONSU_FILE_INVALID` for a value that the new type cannot hold
 */
export function toStored(batch: RecordBatch): RecordBatch {
  return convertBatch(batch, undefined, (data) => {
    const { type } = data;
    if (isMonthDayNano(type)) return toInterval(data);
    if (!Types.isDictionary(type)) return withType(data, storedAs(type));
    // Row groups may differ in the width of their indices, and the file has one schema.
    const wide = isNarrow(type) ? withIndices(data, new Int32()) : data;
    return withDictionaryOf(wide, withoutView(type.dictionary));
  });
}

/**
 * The recorded types in a form in which the library can decode them. It fails on some dictionaries, and on
 * narrow indices if a row group has more values than they can address.
 */
export function decodableSchema({ fields }: Schema): Schema {
  const decodable = (type: DataType): DataType => {
    if (!Types.isDictionary(type)) return type;
    if (!isStorableInDictionary(type.dictionary) || Types.isNull(type.dictionary)) return type.dictionary;
    const indices = type.indices.bitWidth < 32 ? new Int32() : type.indices;
    return new Dictionary(withoutView(type.dictionary), indices, type.id, type.isOrdered);
  };
  return new Schema(fields.map((field) => field.clone({ type: mapType(field.type, decodable) })));
}

/**
 * Converts the rows of a file back to the types that its writer recorded.
 *
 * @param isOwn whether this module chose the types in the file. If not, times keep their units, as in
 *   pyarrow.
 */
export function fromStored(batch: RecordBatch, noted: Schema, isOwn: boolean): RecordBatch {
  return convertBatch(batch, noted, (data, wanted) => {
    const { type } = data;
    if (wanted === undefined || wanted.typeId !== type.typeId || fieldsOf(type).length > 0) return data;
    if (!Types.isDictionary(wanted)) return withType(data, restored(type, isOwn ? wanted : storedAs(wanted)));
    const isView = withoutView(wanted.dictionary) !== wanted.dictionary;
    return withIndices(isView ? withDictionaryOf(data, wanted.dictionary) : data, wanted.indices);
  });
}

function restored(type: DataType, target: DataType): DataType {
  if (typeText(target) === typeText(type)) return type;
  if (Types.isTimestamp(type) && Types.isTimestamp(target))
    return (storedAs(target) as Timestamp).unit === type.unit ? target : type;
  return typeText(storedAs(target)) === typeText(type) ? target : type;
}

function withoutView(type: DataType): DataType {
  if (type.typeId === Type.Utf8View) return new Utf8();
  return type.typeId === Type.BinaryView ? new Binary() : type;
}

/** A dictionary column whose values have another layout of text or bytes. */
function withDictionaryOf(data: Data, type: DataType): Data {
  const { dictionary, indices, id, isOrdered } = data.type as Dictionary;
  if (dictionary === type) return data;
  const values = data.dictionary!.data.flatMap((chunk) => {
    const read = readerOf(chunk);
    return Array.from({ length: chunk.length }, (_, row) => read(row));
  });
  const changed = data.clone(new Dictionary(type, indices, id, isOrdered));
  changed.dictionary = new Vector([buildColumn(new Field("", type, true), values)]);
  return changed;
}

function storedAs(type: DataType): DataType {
  if (Types.isTimestamp(type) && type.unit === TimeUnit.SECOND)
    return new Timestamp(TimeUnit.MILLISECOND, type.timezone);
  if (Types.isTime(type) && type.unit === TimeUnit.SECOND) return new TimeMillisecond();
  return Types.isDate(type) && type.unit === DateUnit.MILLISECOND ? new DateDay() : type;
}

function convertBatch(batch: RecordBatch, noted: Schema | undefined, mapping: Mapping): RecordBatch {
  const explained: Mapping = (data, wanted, column) => {
    try {
      return mapping(data, wanted, column);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      const which = `column ${JSON.stringify(column.name)} of type ${typeText(column.type)}`;
      throw new FileError("KHONSU_FILE_INVALID", `Parquet cannot hold ${which}: ${error.message}`, error);
    }
  };
  return mapColumns(batch, explained, noted);
}

function withType(data: Data, target: DataType): Data {
  return target === data.type ? data : withValues(data, target, convertValues(data, target));
}

/** @throws RangeError for a value that the other type cannot hold */
function convertValues(data: Data, target: DataType): ArrayLike<number | bigint> {
  const from = ticksPerDay(data.type);
  const to = ticksPerDay(target);
  if (from === to) return data.values;
  const converted = new (target.ArrayType as BigInt64ArrayConstructor | Int32ArrayConstructor)(data.length);
  const isLong = converted instanceof BigInt64Array;
  for (let row = 0; row < data.length; row++) {
    if (!data.getValid(row)) continue;
    const ticks = BigInt(data.values[row]) * to;
    const value = ticks / from;
    if (value * from !== ticks || BigInt.asIntN(isLong ? 64 : 32, value) !== value)
      throw new RangeError(`the value of a row, ${data.values[row]}, does not fit ${typeText(target)}`);
    converted[row] = isLong ? value : Number(value);
  }
  return converted;
}

function ticksPerDay(type: DataType): bigint {
  if (Types.isDate(type)) return type.unit === DateUnit.DAY ? 1n : 86_400_000n;
  return 86_400n * 1000n ** BigInt((type as Timestamp).unit);
}
