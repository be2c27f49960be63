/** Finds a type for the values of two types that differ harmlessly, as the files of one table often do. */
import {
  Binary,
  type DataType,
  DateMillisecond,
  Decimal,
  Dictionary,
  type Field,
  Float64,
  Int,
  Int32,
  LargeBinary,
  LargeUtf8,
  List,
  Struct,
  Timestamp,
  type TimeUnit,
  Type,
  DataType as Types,
  Utf8,
} from "@khonsu/core/apache-arrow";
import { isTextType } from "./build-column.ts";
import { isBytesType } from "./fit-batch.ts";
import { fieldsOf, withFields } from "./map-columns.ts";
import { typeText } from "./type-text.ts";

/**
 * Conversions to the result are still checked: a `uint64` may not fit `int64`, nor an `int64` a `float64`.
 *
 * @param finest the finest unit for timestamps of different units
 * @returns undefined if there is no such type
 */
export function commonType(a: DataType, b: DataType, finest: TimeUnit): DataType | undefined {
  if (Types.isNull(a) || Types.isNull(b)) return Types.isNull(a) ? b : a;
  if (Types.isDictionary(a) || Types.isDictionary(b)) {
    const valuesOf = (type: DataType): DataType => (Types.isDictionary(type) ? type.dictionary : type);
    const values = commonType(valuesOf(a), valuesOf(b), finest);
    if (values === undefined || !Types.isDictionary(a) || !Types.isDictionary(b)) return values;
    return new Dictionary(
      values,
      a.indices.bitWidth < 32 ? new Int32() : a.indices,
      a.id,
      a.isOrdered && b.isOrdered,
    );
  }
  if (fieldsOf(a).length > 0 || fieldsOf(b).length > 0) return commonNested(a, b, finest);
  if (typeText(a) === typeText(b)) return a;
  return commonNumber(a, b) ?? commonBytes(a, b) ?? commonTime(a, b, finest);
}

export function commonField(a: Field, b: Field, finest: TimeUnit): Field | undefined {
  const type = commonType(a.type, b.type, finest);
  if (type === undefined) return undefined;
  // Metadata, such as the name of an extension type, describes the values of the field's own type.
  const model = [a, b].find((field) => typeText(field.type) === typeText(type));
  return a.clone({ type, nullable: a.nullable || b.nullable, metadata: model?.metadata ?? new Map() });
}

function commonNested(a: DataType, b: DataType, finest: TimeUnit): DataType | undefined {
  if (Types.isStruct(a) && Types.isStruct(b)) {
    const named = (type: DataType, name: string) => fieldsOf(type).find((field) => field.name === name);
    const all = [...a.children, ...b.children.filter(({ name }) => named(a, name) === undefined)];
    const fields = all.map((field) => {
      const [left, right] = [named(a, field.name), named(b, field.name)];
      return left && right ? commonField(left, right, finest) : field.clone({ nullable: true });
    });
    return fields.includes(undefined) ? undefined : new Struct(fields as Field[]);
  }
  if (Types.isMap(a) && Types.isMap(b)) {
    // Programs name the key and the value differently.
    const [left, right] = [a, b].map((type) => fieldsOf(type.children[0]!.type));
    const parts = left!.map((field, i) => commonField(field, right![i]!, finest));
    if (parts.includes(undefined)) return undefined;
    return withFields(a, [fieldsOf(a)[0]!.clone({ type: new Struct(parts as Field[]) })]);
  }
  const isList = ({ typeId }: DataType) => [Type.List, Type.LargeList, Type.FixedSizeList].includes(typeId);
  const item = isList(a) && isList(b) ? commonField(fieldsOf(a)[0]!, fieldsOf(b)[0]!, finest) : undefined;
  if (item === undefined) return undefined;
  return typeText(withFields(a, [item])) === typeText(withFields(b, [item]))
    ? withFields(a, [item])
    : new List(item);
}

function commonNumber(a: DataType, b: DataType): DataType | undefined {
  const isExact = (type: DataType) => Types.isInt(type) || Types.isDecimal(type);
  if (![a, b].every((type) => isExact(type) || Types.isFloat(type))) return undefined;
  if (!isExact(a) || !isExact(b)) return new Float64();
  if (Types.isInt(a) && Types.isInt(b)) {
    const isSigned = a.isSigned || b.isSigned;
    const bits = ({ bitWidth, ...type }: Int): number =>
      isSigned && !type.isSigned ? 2 * bitWidth : bitWidth;
    return new Int(isSigned, Math.min(64, Math.max(bits(a), bits(b))) as Int["bitWidth"]);
  }
  const scaleOf = (type: DataType) => (Types.isDecimal(type) ? type.scale : 0);
  const wholeOf = (type: DataType) =>
    Types.isDecimal(type) ? type.precision - type.scale : Math.ceil((type as Int).bitWidth * Math.log10(2));
  const scale = Math.max(scaleOf(a), scaleOf(b));
  const precision = Math.min(76, Math.max(wholeOf(a), wholeOf(b)) + scale);
  return new Decimal(scale, precision, precision > 38 ? 256 : 128);
}

function commonBytes(a: DataType, b: DataType): DataType | undefined {
  if (![a, b].every((type) => isTextType(type) || isBytesType(type))) return undefined;
  const isLarge = [a, b].some(({ typeId }) => typeId === Type.LargeUtf8 || typeId === Type.LargeBinary);
  if (isTextType(a) || isTextType(b)) return isLarge ? new LargeUtf8() : new Utf8();
  return isLarge ? new LargeBinary() : new Binary();
}

function commonTime(a: DataType, b: DataType, finest: TimeUnit): DataType | undefined {
  if ((Types.isTime(a) && Types.isTime(b)) || (Types.isDuration(a) && Types.isDuration(b)))
    return a.unit > b.unit ? a : b;
  if (![a, b].every((type) => Types.isDate(type) || Types.isTimestamp(type))) return undefined;
  const times = [a, b].filter((type) => Types.isTimestamp(type));
  if (times.length === 0) return new DateMillisecond();
  const [left, right] = [a, b].map((type) => (Types.isTimestamp(type) && type.timezone) || null);
  // A time without a zone is not a point in time.
  if ((left === null) !== (right === null)) return undefined;
  return new Timestamp(
    Math.min(finest, Math.max(...times.map(({ unit }) => unit))),
    left === right ? left : "UTC",
  );
}
