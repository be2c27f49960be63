/**
 * Measures rows by their values alone. The result does not depend on buffers, slices, index types or unused
 * dictionary values, so replicas that store the same rows differently split them identically.
 */
import { type Data, DataType, type RecordBatch, type Union } from "apache-arrow";
import { bufferLayoutOf, strideOf } from "./layout.ts";
import { dictionaryIdentities, type Identity } from "./value-identity.ts";

/** Consecutive rows of a batch, and their logical size in bytes. @internal */
export interface SizedRange {
  readonly start: number;
  readonly length: number;
  readonly bytes: number;
}

/** The bytes of the rows `from` to `to`. */
type Measure = (from: number, to: number) => number;

/** The size charged for an offset, an index or a type id. */
const REFERENCE_BYTES = 4;
const BLOCK_ROWS = 64;

/**
 * Splits the rows into one or more ranges of at most `bytesMax`. Only a single row may be larger. A
 * dictionary value counts once in each range that uses it.
 * @internal
 */
export function rangesOfSize(batch: RecordBatch, bytesMax: number): SizedRange[] {
  if (batch.numRows === 0) return [{ start: 0, length: 0, bytes: 0 }];
  const counted: Set<Identity>[] = [];
  const columns = batch.data.children.map((column) => measureOf(column, counted));
  const bytesOf = (from: number, to: number) => columns.reduce((sum, measure) => sum + measure(from, to), 0);
  const ranges: SizedRange[] = [];
  // Measuring a dictionary marks its values as counted, so its rows cannot be tried in blocks.
  const block = counted.length === 0 ? BLOCK_ROWS : 1;
  let [start, bytes, step] = [0, 0, block];
  for (let row = 0; row < batch.numRows;) {
    const end = Math.min(batch.numRows, row + step);
    const added = bytesOf(row, end);
    if (bytes + added <= bytesMax || (row === start && step === 1)) {
      [row, bytes] = [end, bytes + added];
    } else if (step > 1) {
      step = 1;
    } else {
      ranges.push({ start, length: row - start, bytes });
      for (const values of counted) values.clear();
      [start, bytes, step] = [row, 0, block];
    }
  }
  ranges.push({ start, length: batch.numRows - start, bytes });
  return ranges;
}

/** The size of the rows if a dictionary value counts in each row that has it. */
export function plainSize({ data, numRows }: RecordBatch): number {
  if (numRows === 0) return 0;
  return data.children.reduce((sum, column) => sum + measureOf(column, undefined)(0, numRows), 0);
}

/**
 * About the bytes that rows take in the buffers of a column without dictionaries, also under nulls.
 * It visits the rows only of views and unions.
 */
export function columnSize(column: Data, from = 0, to = column.length): number {
  if (from === to) return 0;
  const { type, valueOffsets: offsets, children } = column;
  const references = (to - from) * REFERENCE_BYTES;
  switch (bufferLayoutOf(type)) {
    case "bytes":
      return references + Number(offsets[to]) - Number(offsets[from]);
    case "list":
      return references + columnSize(children[0]!, Number(offsets[from]), Number(offsets[to]));
    case "fixed-size-list":
      return columnSize(children[0]!, from * strideOf(type, column), to * strideOf(type, column));
    case "struct":
      return children.reduce((sum, child) => sum + columnSize(child, from, to), 0);
    default:
      return measureOf(column, undefined)(from, to);
  }
}

/** The bytes of the buffers that a column refers to, with those of its dictionaries. It visits no rows. */
export function bufferBytes(column: Data): number {
  const { values, valueOffsets, children, dictionary, variadicBuffers } = column;
  let bytes = (values?.byteLength ?? 0) + (valueOffsets?.byteLength ?? 0);
  for (let i = 0; i < children.length; i++) bytes += bufferBytes(children[i]!);
  if (dictionary !== undefined) for (const chunk of dictionary.data) bytes += bufferBytes(chunk);
  for (let i = 0; i < variadicBuffers.length; i++) bytes += variadicBuffers[i]!.byteLength;
  return bytes;
}

/** @param counted gets a set for each dictionary, with the values that have been counted */
function measureOf(data: Data, counted: Set<Identity>[] | undefined): Measure {
  const { type } = data;
  const layout = bufferLayoutOf(type);
  // Readers limit the number of values that occupy no bytes, so each counts as one byte.
  if (layout === "null" || layout === "bits") return (from, to) => to - from;
  if (layout === "fixed") {
    const width = data.stride * (type.ArrayType as Uint8ArrayConstructor).BYTES_PER_ELEMENT;
    return (from, to) => (to - from) * Math.max(width, 1);
  }
  const bytesAt = variableSizeOf(data, counted);
  // The bytes of a null value are arbitrary.
  const hasNulls = !DataType.isUnion(type) && data.nullCount > 0;
  if (layout === "bytes" && !hasNulls) {
    const offsets = data.valueOffsets;
    // The child of an empty list may have no offsets.
    return (from, to) =>
      from === to ? 0 : (to - from) * REFERENCE_BYTES + Number(offsets[to]) - Number(offsets[from]);
  }
  return (from, to) => {
    let bytes = (to - from) * REFERENCE_BYTES;
    for (let row = from; row < to; row++) if (!hasNulls || data.getValid(row)) bytes += bytesAt(row);
    return bytes;
  };
}

function variableSizeOf(data: Data, counted: Set<Identity>[] | undefined): (row: number) => number {
  const { type, valueOffsets, values } = data;
  const children = data.children.map((child) => measureOf(child, counted));
  const childOf = (row: number): Measure =>
    children[(type as Union).typeIdToChildIndex[data.typeIds[row]!]!]!;
  switch (bufferLayoutOf(type)) {
    case "bytes":
      return (row) => Number(valueOffsets[row + 1]) - Number(valueOffsets[row]);
    case "view": {
      const views = values && new DataView(values.buffer, values.byteOffset, values.byteLength);
      return (row) => 3 * REFERENCE_BYTES + views.getInt32(16 * row, true);
    }
    case "list":
      return (row) => children[0]!(Number(valueOffsets[row]), Number(valueOffsets[row + 1]));
    case "fixed-size-list":
      return (row) => children[0]!(row * strideOf(type, data), (row + 1) * strideOf(type, data));
    case "sparse-union":
      return (row) => childOf(row)(row, row + 1);
    case "dense-union":
      return (row) => childOf(row)(valueOffsets[row], valueOffsets[row] + 1);
    case "dictionary":
      return dictionarySizeOf(data, counted);
    default:
      return (row) => children.reduce((sum, measure) => sum + measure(row, row + 1), 0);
  }
}

function dictionarySizeOf(
  { dictionary, values }: Data,
  counted: Set<Identity>[] | undefined,
): (row: number) => number {
  const seen = new Set<Identity>();
  counted?.push(seen);
  const identities: Identity[] = [];
  const identityAt = dictionary && dictionaryIdentities(dictionary);
  return (row) => {
    const index = Number(values[row]);
    const identity = identities[index] ?? identityAt!(index);
    identities[index] = identity;
    // A null value costs as much as a null index.
    if (identity === null || seen.has(identity)) return 0;
    if (counted === undefined) return typeof identity === "string" ? identity.length : 0;
    seen.add(identity);
    return typeof identity === "string" ? REFERENCE_BYTES + identity.length : 8;
  };
}
