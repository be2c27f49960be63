/**
 * Converts columns between encodings of the same values: plain or dictionary, offsets of 32 or 64 bits, or
 * views (TB-3).
 */
import { type Data, DataType, Field, Type } from "apache-arrow";
import { withChildFields } from "../arrow/dictionaries/index-types.ts";
import { childFields, childTypes } from "../arrow/layout.ts";
import { doesTypeFit } from "../arrow/schema.ts";
import { columnCodec } from "./column-codec.ts";

const FAMILIES: ReadonlyMap<Type, Type> = new Map([
  [Type.LargeUtf8, Type.Utf8],
  [Type.Utf8View, Type.Utf8],
  [Type.LargeBinary, Type.Binary],
  [Type.BinaryView, Type.Binary],
  [Type.LargeList, Type.List],
]);

/** Whether two types hold the same values, regardless of their encodings and nullable flags. */
export function haveSameValues(a: DataType, b: DataType): boolean {
  if (DataType.isDictionary(a)) return haveSameValues(a.dictionary, b);
  if (DataType.isDictionary(b)) return haveSameValues(a, b.dictionary);
  const family = FAMILIES.get(a.typeId) ?? a.typeId;
  if (family !== (FAMILIES.get(b.typeId) ?? b.typeId)) return false;
  if (family === Type.Utf8 || family === Type.Binary) return true;
  const [left, right] = [childTypes(a), childTypes(b)];
  const hasSameNames = () => left.every((_, i) => a.children[i]!.name === b.children[i]!.name);
  const isSameShape =
    family === Type.List ||
    (DataType.isFixedSizeList(a) && DataType.isFixedSizeList(b) && a.listSize === b.listSize) ||
    (family === Type.Struct && left.length === right.length && hasSameNames());
  return isSameShape ? left.every((child, i) => haveSameValues(child, right[i]!)) : hasSameLayout(a, b);
}

/**
 * The column in a layout from which `gatherColumns` can make one of `field`. Undefined if a value would
 * change. Its type has the same values as that of the field.
 */
export function recode(column: Data, field: Field): Data | undefined {
  if (hasSameLayout(field.type, column.type)) return column;
  const source = columnCodec(new Field(field.name, column.type, true));
  const values = Array.from({ length: column.length }, (_, row) => source.read(column, row));
  return values.every(source.isExact) ? columnCodec(allNullable(field)).write(values) : undefined;
}

/** Whether the column, or one of its children, has a null that the field does not allow. */
export function hasForbiddenNull(column: Data, field: Field): boolean {
  const nulls = DataType.isUnion(field.type) ? 0 : column.nullCount;
  if (!field.nullable && nulls > 0) return true;
  const children = childFields(field.type);
  const declared: Field[] = column.type.children ?? [];
  // The children of a null row may be null, so the values are only checked where the flags differ.
  if (children.every((child, i) => doesFieldFit(child, declared[i]!))) return false;
  const [source, target] = [columnCodec(new Field(field.name, column.type, true)), columnCodec(field)];
  try {
    target.write(Array.from({ length: column.length }, (_, row) => source.read(column, row)));
    return false;
  } catch {
    return true;
  }
}

function doesFieldFit(committed: Field, incoming: Field): boolean {
  return (committed.nullable || !incoming.nullable) && doesTypeFit(committed.type, incoming.type);
}

function hasSameLayout(committed: DataType, incoming: DataType): boolean {
  return doesTypeFit(allNullable(new Field("", committed)).type, incoming);
}

function allNullable(field: Field): Field {
  const children = childFields(field.type);
  return withChildFields(new Field(field.name, field.type, true, field.metadata), children.map(allNullable));
}
