/**
 * Checks whether the chunks of a value still fit into one batch. One column holds at most 2^31 - 1 bytes or
 * items, because of its 32-bit offsets, and a dictionary holds no more values than its index type can
 * address. Chunks are combined later, at a read, so an append that would exceed a limit has to be detected
 * immediately: too many bytes or items are rejected, and a dictionary gets wider indices.
 *
 * The check adds up the sizes of the chunks, which gives an upper bound: dictionaries may share values, or
 * have unused ones. If the bound is too large, the caller combines the chunks to find out.
 */
import {
  type Data,
  type DataType,
  type Dictionary,
  type RecordBatch,
  type Schema,
  Type,
  type Union,
} from "apache-arrow";
import { OFFSET_MAX } from "../arrow/copy-buffers.ts";
import { indexCapacity } from "../arrow/dictionaries/index-types.ts";
import { bufferLayoutOf, childTypes, hasLargeOffsets, strideOf } from "../arrow/layout.ts";
import { memoize } from "../arrow/memoize.ts";

/** The amount used in each size-limited part of a schema. */
export type SizeBounds = readonly number[];

/** A part of a column that has a limit: a buffer of bytes, the items of a list, or a dictionary. */
interface LimitedPart {
  readonly limit: number;
  /** Parts with the same dictionary id share one dictionary. */
  readonly dictionaryId: number | undefined;
}

const partsOf = memoize(({ fields }: Schema) => fields.flatMap(({ type }) => partsOfType(type)));

function partsOfType(type: DataType): LimitedPart[] {
  const inner = type.typeId === Type.Dictionary ? [(type as Dictionary).dictionary] : childTypes(type);
  const parts = inner.flatMap(partsOfType);
  const layout = bufferLayoutOf(type);
  if (layout === "dictionary") {
    parts.unshift({
      limit: indexCapacity((type as Dictionary).indices),
      dictionaryId: (type as Dictionary).id,
    });
  } else if (layout === "view" || ((layout === "bytes" || layout === "list") && !hasLargeOffsets(type))) {
    parts.unshift({ limit: OFFSET_MAX, dictionaryId: undefined });
  }
  return parts;
}

/**
 * The amounts that a chunk adds, or one of its rows.
 *
 * @param previous the chunk before this one, whose dictionaries are counted already
 * @internal
 */
export function sizeBoundsOf(chunk: RecordBatch, previous?: RecordBatch, row?: number): SizeBounds {
  // A batch without rows may have no buffers.
  if (chunk.numRows === 0) return partsOf(chunk.schema).map(() => 0);
  const from = row ?? 0;
  const to = row === undefined ? chunk.numRows : row + 1;
  return chunk.schema.fields.flatMap((field, i) =>
    measure(field.type, chunk.data.children[i]!, from, to, previous?.data.children[i]),
  );
}

/** The largest amount in any part of a column with rows. */
export function sizeBoundOf(column: Data): number {
  return Math.max(0, ...measure(column.type, column, 0, column.length, undefined));
}

/** The same amount in each part. */
export function uniformSizeBounds(schema: Schema, amount: number): SizeBounds {
  return partsOf(schema).map(() => amount);
}

/** Whether every part is within its limit. @internal */
export function fits(schema: Schema, sizeBounds: SizeBounds): boolean {
  const shared = new Map<number, number>();
  return partsOf(schema).every(({ limit, dictionaryId }, i) => {
    const amount = sizeBounds[i]! + (dictionaryId === undefined ? 0 : (shared.get(dictionaryId) ?? 0));
    if (dictionaryId !== undefined) shared.set(dictionaryId, amount);
    return amount <= limit;
  });
}

/** Whether bytes and items are within their limits. The number of dictionary values is ignored. */
export function fitsOffsets(schema: Schema, sizeBounds: SizeBounds): boolean {
  return partsOf(schema).every(
    ({ dictionaryId, limit }, i) => dictionaryId !== undefined || sizeBounds[i]! <= limit,
  );
}

/** @internal */
export function addSizeBounds(a: SizeBounds, b: SizeBounds): SizeBounds {
  return a.length === 0 ? a : a.map((amount, i) => amount + b[i]!);
}

/** The size bounds of rows `from` to `to`, in the order of `partsOfType`. */
function measure(
  type: DataType,
  data: Data,
  from: number,
  to: number,
  previous: Data | undefined,
): SizeBounds {
  const inner = childTypes(type);
  const children = (start: number, end: number) =>
    inner.flatMap((child, i) => measure(child, data.children[i]!, start, end, previous?.children[i]));
  switch (bufferLayoutOf(type)) {
    case "null":
    case "bits":
    case "fixed":
      return [];
    case "bytes":
      return hasLargeOffsets(type) ? [] : [offsetAt(data, to) - offsetAt(data, from)];
    case "view":
      return [viewedBytes(data, from, to)];
    case "list": {
      const [start, end] = [offsetAt(data, from), offsetAt(data, to)];
      return hasLargeOffsets(type) ? children(start, end) : [end - start, ...children(start, end)];
    }
    case "fixed-size-list":
      return children(from * strideOf(type, data), to * strideOf(type, data));
    case "struct":
    case "sparse-union":
      return children(from, to);
    case "dense-union":
      return inner.flatMap((child, i) => measureVariant(child, data, i, from, to, previous?.children[i]));
    case "dictionary":
      return measureDictionary(type as Dictionary, data, previous);
  }
}

/** Views may overlap, so a copy of them can be larger than their buffers. */
function viewedBytes(data: Data, from: number, to: number): number {
  if (from === to || data.variadicBuffers.length === 0) return 0;
  const views = new DataView(data.values.buffer, data.values.byteOffset, data.values.byteLength);
  let bytes = 0;
  for (let row = from; row < to; row++) if (data.getValid(row)) bytes += views.getInt32(16 * row, true);
  return bytes;
}

/** Several rows of a dense union may refer to one row of a child, which a copy then duplicates. */
function measureVariant(
  type: DataType,
  union: Data,
  child: number,
  from: number,
  to: number,
  previous: Data | undefined,
): SizeBounds {
  const data = union.children[child]!;
  let sizeBounds = measure(type, data, 0, 0, previous);
  const typeId = (union.type as Union).typeIds[child];
  for (let row = from; row < to && sizeBounds.length > 0; row++) {
    const at: number = union.valueOffsets[row];
    if (union.typeIds[row] !== typeId || !(at >= 0 && at < data.length)) continue;
    sizeBounds = addSizeBounds(sizeBounds, measure(type, data, at, at + 1, data));
  }
  return sizeBounds;
}

function measureDictionary(type: Dictionary, data: Data, previous: Data | undefined): SizeBounds {
  const nothing: SizeBounds = partsOfType(type).map(() => 0);
  const { dictionary } = data;
  if (dictionary === undefined || dictionary === previous?.dictionary) return nothing;
  return dictionary.data
    .map((chunk) => [chunk.length, ...measure(type.dictionary, chunk, 0, chunk.length, undefined)])
    .reduce<SizeBounds>(addSizeBounds, nothing);
}

/** The child of an empty list may have no offsets. */
function offsetAt(data: Data, row: number): number {
  return Number(data.valueOffsets?.[row] ?? 0);
}
