/**
 * Replaces types of another copy of apache-arrow by types of this copy. A process has two copies if, for
 * example, an app runs in the command, which bundles its own. The visitors of apache-arrow skip a type of
 * another copy without an error, so its writer would write nothing and its vectors would read null.
 */
import {
  Binary,
  BinaryView,
  Bool,
  type Data,
  DataType,
  Date_,
  Decimal,
  Dictionary,
  Duration,
  Field,
  FixedSizeBinary,
  FixedSizeList,
  Float,
  Int,
  Interval,
  LargeBinary,
  LargeList,
  LargeUtf8,
  List,
  Map_,
  Null,
  type RecordBatch,
  Schema,
  Struct,
  Time,
  Timestamp,
  Type,
  Union,
  Utf8,
  Utf8View,
} from "apache-arrow";
import { DEPTH_MAX } from "./checks/check-type.ts";
import { unknownType } from "./layout.ts";
import { memoize } from "./memoize.ts";

/** Not `instanceof`, which another copy of this package may have widened (AV-27). */
function isOwn(type: DataType): boolean {
  return Object.prototype.isPrototypeOf.call(DataType.prototype, type);
}

/** Whether a type, or any type nested in it, comes from another copy of apache-arrow. */
function isForeign(type: DataType, depth = 0): boolean {
  if (!isOwn(type)) return true;
  // `checkType` refuses deeper types, which could overflow the stack here.
  if (depth > DEPTH_MAX) return false;
  if (DataType.isDictionary(type))
    return isForeign(type.indices, depth + 1) || isForeign(type.dictionary, depth + 1);
  return (type.children as Field[] | null)?.some((child) => isForeign(child.type, depth + 1)) === true;
}

/** Whether the schema or any column has a foreign type. A column carries its own type object. */
export function isForeignBatch({ schema, data }: RecordBatch): boolean {
  return (
    !isOwn(data.type) ||
    schema.fields.some(({ type }) => isForeign(type)) ||
    data.children.some((column) => isForeignData(column, 0))
  );
}

function isForeignData(data: Data | undefined, depth: number): boolean {
  // `checkBatch` refuses a missing column and one that is nested too deeply.
  if (data === undefined || data === null || depth > DEPTH_MAX) return false;
  const parts = data.dictionary?.data ?? data.children;
  return isForeign(data.type) || parts.some((part) => isForeignData(part, depth + 1));
}

/**
 * Returns the schema itself, or an equal one of this copy if it comes from another copy of apache-arrow.
 *
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` for a type that this version of apache-arrow does not have
 * @internal
 */
export function ownSchema(schema: Schema): Schema {
  const isUsable = schema instanceof Schema && !schema.fields.some(({ type }) => isForeign(type));
  return isUsable ? schema : adoptSchema(schema);
}

/**
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` for a type that this version of apache-arrow does not have
 */
export function adoptSchema(schema: Schema): Schema {
  return new Schema(schema.fields.map(adoptField), new Map(schema.metadata));
}

function adoptField(field: Field): Field {
  return new Field(field.name, adoptType(field.type), field.nullable, new Map(field.metadata));
}

/** A `Schema` refuses two dictionaries with one id, unless their values have the same type object. */
const adoptType: (type: DataType) => DataType = memoize(ownTypeFor);

function ownTypeFor(type: DataType): DataType {
  const { typeId } = type;
  const simple = SIMPLE.get(typeId);
  if (simple !== undefined) return new simple();
  const children = (): Field[] => (type.children as Field[]).map(adoptField);
  const same = <T extends DataType>() => type as T;
  switch (typeId) {
    case Type.Int:
      return new Int(same<Int>().isSigned, same<Int>().bitWidth);
    case Type.Float:
      return new Float(same<Float>().precision);
    case Type.Decimal:
      return new Decimal(same<Decimal>().scale, same<Decimal>().precision, same<Decimal>().bitWidth);
    case Type.Date:
      return new Date_(same<Date_>().unit);
    case Type.Time:
      return new Time(same<Time>().unit, same<Time>().bitWidth);
    case Type.Timestamp:
      return new Timestamp(same<Timestamp>().unit, same<Timestamp>().timezone);
    case Type.Interval:
      return new Interval(same<Interval>().unit);
    case Type.Duration:
      return new Duration(same<Duration>().unit);
    case Type.FixedSizeBinary:
      return new FixedSizeBinary(same<FixedSizeBinary>().byteWidth);
    case Type.FixedSizeList:
      return new FixedSizeList(same<FixedSizeList>().listSize, children()[0]!);
    case Type.List:
      return new List(children()[0]!);
    case Type.LargeList:
      return new LargeList(children()[0]!);
    case Type.Struct:
      return new Struct(children());
    case Type.Map:
      return new Map_(children()[0] as Map_["children"][0], same<Map_>().keysSorted);
    case Type.Union:
      return new Union(same<Union>().mode, same<Union>().typeIds, children());
    case Type.Dictionary: {
      const { dictionary, indices, id, isOrdered } = same<Dictionary>();
      return new Dictionary(
        adoptType(dictionary),
        adoptType(indices) as Dictionary["indices"],
        id,
        isOrdered,
      );
    }
  }
  throw unknownType(type);
}

/** Types without parameters. */
const SIMPLE: ReadonlyMap<Type, new () => DataType> = new Map<Type, new () => DataType>([
  [Type.Null, Null],
  [Type.Bool, Bool],
  [Type.Binary, Binary],
  [Type.LargeBinary, LargeBinary],
  [Type.BinaryView, BinaryView],
  [Type.Utf8, Utf8],
  [Type.LargeUtf8, LargeUtf8],
  [Type.Utf8View, Utf8View],
]);
