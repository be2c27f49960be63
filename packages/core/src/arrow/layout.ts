/**
 * The physical layout behind each Arrow type: how its buffers and children are arranged in a `Data`. The
 * kernels (gather, validation, capacity) branch on the layout; the meaning of a value matters only to key
 * equality. Source: the Arrow columnar format, "Physical memory layout". The types are those of apache-arrow
 * 21.
 */
import {
  type Data,
  type DataType,
  type Dictionary,
  type Field,
  type FixedSizeList,
  Type,
  type Union,
  UnionMode,
} from "apache-arrow";
import { KhonsuError } from "../errors.ts";

/** @internal */
export type Layout =
  /** no buffers at all */
  | "null"
  /** one bit per row, starting at the bit `Data.offset` */
  | "bits"
  /** `stride` elements of the type's array per row */
  | "fixed"
  /** offsets into a buffer of bytes */
  | "bytes"
  /** sixteen bytes per row that hold the value or point into one of several buffers */
  | "view"
  /** offsets into one child */
  | "list"
  /** `stride` rows of one child per row */
  | "fixed-size-list"
  /** children as long as the parent */
  | "struct"
  /** one type id per row, children as long as the parent, no validity bitmap */
  | "sparse-union"
  /** one type id and one offset into that type's child per row, no validity bitmap */
  | "dense-union"
  /** indices into a dictionary that is stored separately from the column */
  | "dictionary";

export const VIEW_BYTES = 16;
/** A view holds a value of up to this size itself. */
export const INLINE_BYTES = 12;

const LAYOUTS: ReadonlyMap<Type, Layout> = new Map<Type, Layout>([
  [Type.Null, "null"],
  [Type.Bool, "bits"],
  [Type.Int, "fixed"],
  [Type.Float, "fixed"],
  [Type.Decimal, "fixed"],
  [Type.Date, "fixed"],
  [Type.Time, "fixed"],
  [Type.Timestamp, "fixed"],
  [Type.Interval, "fixed"],
  [Type.Duration, "fixed"],
  [Type.FixedSizeBinary, "fixed"],
  [Type.Binary, "bytes"],
  [Type.LargeBinary, "bytes"],
  [Type.Utf8, "bytes"],
  [Type.LargeUtf8, "bytes"],
  [Type.BinaryView, "view"],
  [Type.Utf8View, "view"],
  [Type.List, "list"],
  [Type.LargeList, "list"],
  [Type.Map, "list"],
  [Type.FixedSizeList, "fixed-size-list"],
  [Type.Struct, "struct"],
  [Type.Dictionary, "dictionary"],
]);

/**
 * The layout of a type.
 *
 * @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` for a type that apache-arrow 21 does not have
 * @internal
 */
export function bufferLayoutOf(type: DataType): Layout {
  if (type.typeId === Type.Union)
    return (type as Union).mode === UnionMode.Dense ? "dense-union" : "sparse-union";
  const layout = LAYOUTS.get(type.typeId);
  if (layout === undefined) throw unknownType(type);
  return layout;
}

export function unknownType(type: DataType): KhonsuError {
  const message = `Cannot handle the Arrow type ${type} (type id ${type.typeId})`;
  return new KhonsuError("KHONSU_UNSUPPORTED_TYPE", message);
}

/** Whether the type's offsets are 64 bits wide. @internal */
export function hasLargeOffsets(type: DataType): boolean {
  return type.typeId === Type.LargeBinary || type.typeId === Type.LargeUtf8 || type.typeId === Type.LargeList;
}

/** None for a dictionary, whose values are stored separately. */
export function childFields(type: DataType): readonly Field[] {
  return type.typeId === Type.Dictionary ? [] : (type.children ?? []);
}

/**
 * The types of the children, in order; none for a dictionary, whose values are stored separately.
 * @internal
 */
export function childTypes(type: DataType): readonly DataType[] {
  return childFields(type).map((field) => field.type);
}

/** The buffer elements per row of the fixed layout, or the child rows per row of a fixed-size list. */
export function strideOf(type: DataType, data: Data): number {
  return type.typeId === Type.FixedSizeList ? (type as FixedSizeList).listSize : data.stride;
}

/** Whether the type or any nested type, dictionary values included, satisfies `test`. */
export function someType(type: DataType, test: (type: DataType) => boolean): boolean {
  if (test(type)) return true;
  if (type.typeId === Type.Dictionary) return someType((type as Dictionary).dictionary, test);
  return childTypes(type).some((child) => someType(child, test));
}

/** A copy of a type with some other properties. It keeps the class, whose constructors all differ. */
export function typeWith(type: DataType, properties: object): DataType {
  return Object.assign(Object.create(Object.getPrototypeOf(type)), type, properties);
}
