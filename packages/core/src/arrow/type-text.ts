/**
 * Names Arrow types and schemas for errors and listings, with the names of pyarrow: `id: int64, at:
 * timestamp[us, UTC], tags: list<utf8> not null`. `@khonsu/files` parses this text. apache-arrow's own
 * `toString` is no substitute, because other users of Arrow do not know its names, and it omits nullability.
 */
import { DataType, type Dictionary, type Field, type Schema, Type } from "apache-arrow";

/** By `TimeUnit`. */
const TIME_UNITS = ["s", "ms", "us", "ns"];
/** By `IntervalUnit`. */
const INTERVALS = ["month_interval", "day_time_interval", "month_day_nano_interval"];

/** @param isExact see `typeText` */
export function schemaText({ fields }: Schema, isExact = false): string {
  return fieldsText(fields, isExact);
}

/** @param isExact see `typeText` */
export function fieldText({ name, type, nullable }: Field, isExact = false): string {
  return `${quoted(name)}: ${typeText(type, isExact)}${nullable ? "" : " not null"}`;
}

/**
 * @param isExact whether to add the details in which two types of one name can differ, such as the
 *   nullability of a list's items. An error that contrasts two types needs them. They cannot be parsed.
 */
export function typeText(type: DataType, isExact = false): string {
  if (DataType.isTimestamp(type))
    return `timestamp[${TIME_UNITS[type.unit]}${type.timezone ? `, ${quoted(type.timezone)}` : ""}]`;
  if (DataType.isTime(type)) return `time[${TIME_UNITS[type.unit]}]`;
  if (DataType.isDuration(type)) return `duration[${TIME_UNITS[type.unit]}]`;
  if (DataType.isInterval(type)) return INTERVALS[type.unit] ?? "interval";
  if (DataType.isDecimal(type))
    return `decimal${type.bitWidth === 128 ? "" : type.bitWidth}(${type.precision}, ${type.scale})`;
  if (DataType.isDate(type)) return type.unit === 0 ? "date32" : "date64";
  if (DataType.isFixedSizeBinary(type)) return `fixed_size_binary(${type.byteWidth})`;
  if (DataType.isDictionary(type)) return dictionaryText(type, isExact);
  return (
    nestedText(type, isExact) ??
    String(type)
      .replace(/(?<=[a-z\d])(?=[A-Z])/g, "_")
      .toLowerCase()
  );
}

/** Undefined for a type without children. */
function nestedText(type: DataType, isExact: boolean): string | undefined {
  const item = (field: Field) =>
    `${typeText(field.type, isExact)}${isExact && !field.nullable ? " not null" : ""}`;
  if (DataType.isList(type)) return `list<${item(type.valueField)}>`;
  if (type.typeId === Type.LargeList) return `large_list<${item(type.children[0]!)}>`;
  if (DataType.isFixedSizeList(type)) return `fixed_size_list<${item(type.valueField)}>(${type.listSize})`;
  if (DataType.isStruct(type)) return `struct<${fieldsText(type.children, isExact)}>`;
  if (DataType.isMap(type)) {
    const [key, value] = type.childType.children;
    const sorted = isExact && type.keysSorted ? ", keys_sorted" : "";
    return `map<${typeText(key!.type, isExact)}, ${item(value!)}${sorted}>`;
  }
  if (!DataType.isUnion(type)) return undefined;
  if (!isExact) return `union<${fieldsText(type.children, false)}>`;
  const members = type.children.map((field, i) => `${fieldText(field, true)}=${type.typeIds[i]}`);
  return `${DataType.isDenseUnion(type) ? "dense" : "sparse"}_union<${members.join(", ")}>`;
}

function dictionaryText({ dictionary, indices, isOrdered }: Dictionary, isExact: boolean): string {
  const details = isExact ? `, indices=${typeText(indices)}${isOrdered ? ", ordered" : ""}` : "";
  return `dictionary<${typeText(dictionary, isExact)}${details}>`;
}

function fieldsText(fields: readonly Field[], isExact: boolean): string {
  return fields.map((field) => fieldText(field, isExact)).join(", ");
}

function quoted(name: string): string {
  return /^[\w./+-]+$/.test(name) ? name : JSON.stringify(name);
}
