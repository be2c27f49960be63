/** Makes a column whose rows are all null, for any type. */

import { Data, type DataType, type Dictionary, type Field, type Union, Vector } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import { newBitmap } from "./bitmap.ts";
import { newArray } from "./build-data.ts";
import { OFFSET_MAX } from "./copy-buffers.ts";
import { bufferLayoutOf, childTypes, hasLargeOffsets, strideOf, VIEW_BYTES } from "./layout.ts";
import { memoize } from "./memoize.ts";
import { typeText } from "./type-text.ts";

/** @throws KhonsuError `KHONSU_UNSUPPORTED_TYPE` if the type is too wide, or is a malformed union */
export function nullColumn(type: DataType, length: number): Data {
  // This depends on the type alone, because replicas split a table's rows differently.
  if (length > 0 && nullBytes(type) > OFFSET_MAX) throw unsupported(type, "one value takes over 2 GiB");
  const offsets = () => (hasLargeOffsets(type) ? new BigInt64Array(length + 1) : new Int32Array(length + 1));
  const children = (rows: number) => childTypes(type).map((child) => nullColumn(child, rows));
  const make = (valueOffsets: unknown, values: unknown, inner: Data[] = [], dictionary?: Vector) =>
    new Data(type, 0, length, length, [valueOffsets, values, newBitmap(length)] as never, inner, dictionary);
  const empty = new Data(type, 0, 0);
  const layout = bufferLayoutOf(type);
  switch (layout) {
    case "null":
      return new Data(type, 0, length, length);
    case "bits":
      return make(undefined, newBitmap(length));
    case "fixed":
      return make(undefined, newArray(type, length * empty.stride));
    case "bytes":
      return make(offsets(), new Uint8Array(0));
    case "view":
      return make(undefined, new Uint8Array(length * VIEW_BYTES));
    case "list":
      return make(offsets(), undefined, children(0));
    case "fixed-size-list":
      return make(undefined, undefined, children(length * strideOf(type, empty)));
    case "struct":
      return make(undefined, undefined, children(length));
    case "dictionary": {
      const { indices, dictionary } = type as Dictionary;
      return make(undefined, newArray(indices, length), [], new Vector([nullColumn(dictionary, 0)]));
    }
    case "sparse-union":
    case "dense-union": {
      // A union has no validity bitmap. Each row is a null of its first child.
      const typeIds = new Int8Array(length).fill((type as Union).typeIds[0]!);
      if (length > 0 && childTypes(type)[(type as Union).typeIdToChildIndex[typeIds[0]!]!] === undefined)
        throw unsupported(type, "its first child needs a type id from 0 to 127");
      const at = layout === "dense-union" ? Int32Array.from({ length }, (_, row) => row) : undefined;
      return new Data(type, 0, length, 0, [at, undefined, undefined, typeIds] as never, children(length));
    }
  }
}

/** About the bytes that `nullColumn` takes for one row of all these columns. @internal */
export const nullRowBytes: (fields: readonly Field[]) => number = memoize((fields) =>
  fields.reduce((sum, { type }) => sum + nullBytes(type), 0),
);

function nullBytes(type: DataType): number {
  const layout = bufferLayoutOf(type);
  const { stride } = new Data(type, 0, 0);
  if (layout === "fixed") return stride * (type.ArrayType as Uint8ArrayConstructor).BYTES_PER_ELEMENT;
  if (layout === "view") return VIEW_BYTES;
  if (layout === "bytes" || layout === "list" || layout === "dictionary") return Int32Array.BYTES_PER_ELEMENT;
  return type.children ? stride * Math.max(1, nullRowBytes(type.children)) : 1;
}

function unsupported(type: DataType, why: string): KhonsuError {
  return new KhonsuError(
    "KHONSU_UNSUPPORTED_TYPE",
    `Cannot make nulls of the type ${typeText(type)}: ${why}`,
  );
}
