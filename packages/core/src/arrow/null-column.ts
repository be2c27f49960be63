/** Makes a column whose rows are all null, for any type. */
import { Data, type DataType, type Dictionary, type Union, Vector } from "apache-arrow";
import { newBitmap } from "./bitmap.ts";
import { newArray } from "./build-data.ts";
import { childTypes, hasLargeOffsets, layoutOf, strideOf, VIEW_BYTES } from "./layout.ts";

export function nullColumn(type: DataType, length: number): Data {
  const offsets = () => (hasLargeOffsets(type) ? new BigInt64Array(length + 1) : new Int32Array(length + 1));
  const children = (rows: number) => childTypes(type).map((child) => nullColumn(child, rows));
  const make = (valueOffsets: unknown, values: unknown, inner: Data[] = [], dictionary?: Vector) =>
    new Data(type, 0, length, length, [valueOffsets, values, newBitmap(length)] as never, inner, dictionary);
  const empty = new Data(type, 0, 0);
  const layout = layoutOf(type);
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
      const at = layout === "dense-union" ? Int32Array.from({ length }, (_, row) => row) : undefined;
      return new Data(type, 0, length, 0, [at, undefined, undefined, typeIds] as never, children(length));
    }
  }
}
