/**
 * Writes and reads IPC streams of flat batches, several times faster than apache-arrow. It writes them with
 * the schema message and the template of `FlatSchema`, and reads only streams of exactly this form. For
 * anything else the functions return undefined, and the caller uses apache-arrow.
 *
 *     schema message | for each batch: metadata, body | end marker
 */
import { Data, type DataType, type RecordBatch, type Schema, Struct } from "apache-arrow";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { makeBatch } from "../arrow/make-batch.ts";
import { memoize } from "../arrow/memoize.ts";
import { sameSchema } from "../arrow/same-schema.ts";
import { type FlatBatch, flatBatch, writeFlatBatch } from "./flat-batch.ts";
import { bufferCount, type FlatLayout, type FlatSchema, flatSchemaOf } from "./flat-schema.ts";
import { isEndOfStream, PREFIX_BYTES, writePrefix } from "./message-prefix.ts";
import { ROWS_MAX } from "./verify-stream.ts";

const EMPTY = new Uint8Array(0);

/**
 * The stream of the batches that have rows.
 *
 * @returns undefined if apache-arrow has to write one of the batches, or if none has rows
 */
export function writeFlatStream(
  batches: readonly RecordBatch[],

  allocate?: (bytes: number) => Uint8Array,
): Uint8Array | undefined {
  const schema = batches[0]?.schema;
  const flat = schema && flatSchemaOf(schema);
  if (flat === undefined) return undefined;
  const parts: FlatBatch[] = [];
  let bytes = flat.message.length + PREFIX_BYTES;
  for (const batch of batches) {
    if (batch.numRows === 0) continue;
    if (batch.schema !== schema && !sameSchema(batch.schema, flat.schema)) return undefined;
    const part = flatBatch(batch, flat);
    if (part === undefined) return undefined;
    parts.push(part);
    bytes += flat.metadata.bytes + part.bytes;
  }
  if (parts.length === 0) return undefined;
  const stream = allocate?.(bytes) ?? new Uint8Array(bytes);
  const view = new DataView(stream.buffer);
  stream.set(flat.message);
  let at = flat.message.length;
  for (const part of parts) at = writeFlatBatch(flat, part, stream, view, at);
  writePrefix(stream, at);
  return stream;
}

interface ReadSchema {
  readonly message: Uint8Array;
  readonly flat: FlatSchema;
  /** The last stream without rows, whose metadata has no template. A search for an absent row returns one. */
  empty?: { readonly stream: Uint8Array; readonly columns: readonly Data[] };
}

/** The schemas that apache-arrow has read, with their messages; most recently used first. */
const read: ReadSchema[] = [];
const READ_MAX = 8;

/** Caches `schema`, which apache-arrow has read from the first message of `stream`. */
export function rememberSchema(stream: Uint8Array, schema: RecordBatch["schema"]): void {
  const flat = ownFlatSchemaOf(schema);
  if (flat === null || !beginsWith(stream, flat.message)) return;
  if (read.some(({ message }) => beginsWith(stream, message))) return;
  read.unshift({ message: flat.message, flat });
  read.length = Math.min(read.length, READ_MAX);
}

/** Like `rememberSchema`, with all batches that apache-arrow has read from `stream`. */
export function rememberStream(stream: Uint8Array, batches: readonly RecordBatch[]): void {
  const { schema, numRows, metadata } = batches[0]!;
  rememberSchema(stream, schema);
  if (batches.length > 1 || numRows > 0 || metadata.size > 0) return;
  const known = read.find(({ message }) => beginsWith(stream, message));
  if (known === undefined) return;
  known.empty = { stream: new Uint8Array(stream), columns: emptyBatchOf(known.flat.schema).data.children };
}

/**
 * The batches of a stream, over its bytes. The stream is copied only if it does not begin at a multiple of 8
 * bytes.
 *
 * @returns undefined unless the whole stream has the form of `writeFlatStream` and its schema is known
 */
export function readFlatStream(stream: Uint8Array): RecordBatch[] | undefined {
  const index = read.findIndex(({ message }) => beginsWith(stream, message));
  if (index < 0) return undefined;
  if (index > 0) read.unshift(read.splice(index, 1)[0]!);
  const { flat, empty } = read[0]!;
  if (empty?.stream.length === stream.length && beginsWith(stream, empty.stream))
    return [makeBatch(flat.schema, flat.struct, 0, [...empty.columns])];
  const end = stream.length - PREFIX_BYTES;
  return isEndOfStream(stream, end) ? batchesIn(flat, stream, flat.message.length, end) : undefined;
}

/** Like `readFlatStream`, for the messages of `encodeFlatBatch` with this schema. @internal */
export function readFlatBatches(schema: Schema, messages: Uint8Array): RecordBatch[] | undefined {
  const flat = ownFlatSchemaOf(schema);
  return flat === null ? undefined : batchesIn(flat, messages, 0, messages.length);
}

/** Equal schemas share a `FlatSchema`, but batches that are read must have this very one. */
const ownFlatSchemaOf = memoize((schema: Schema): FlatSchema | null => {
  const flat = flatSchemaOf(schema);
  return flat === undefined ? null : { ...flat, schema, struct: new Struct(schema.fields) };
});

function batchesIn(
  flat: FlatSchema,
  bytes: Uint8Array,
  start: number,
  end: number,
): RecordBatch[] | undefined {
  // A Node `Buffer` overrides `slice` with one that copies nothing.
  const aligned = bytes.byteOffset % 8 === 0 ? bytes : Uint8Array.prototype.slice.call(bytes);
  const view = new DataView(aligned.buffer, aligned.byteOffset, aligned.byteLength);
  const batches: RecordBatch[] = [];
  const numbers: number[] = [];
  let at = start;
  while (at < end) {
    if (!flat.metadata.read(aligned, view, at, numbers)) return undefined;
    const body = at + flat.metadata.bytes;
    at = body + numbers[1]!;
    if (at > end) return undefined;
    const batch = batchIn(flat, aligned, body, numbers);
    if (batch === undefined) return undefined;
    batches.push(batch);
  }
  return at === end && batches.length > 0 ? batches : undefined;
}

export function beginsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  if (bytes.length < prefix.length) return false;
  for (let i = prefix.length - 1; i >= 0; i--) if (bytes[i] !== prefix[i]) return false;
  return true;
}

/** @returns undefined unless the numbers describe a batch whose body begins at `body` */
function batchIn(
  { schema, struct, layouts }: FlatSchema,
  stream: Uint8Array,
  body: number,
  numbers: readonly number[],
): RecordBatch | undefined {
  const rows = numbers[0]!;
  if (rows === 0 || rows > ROWS_MAX) return undefined;
  const firstBuffer = 2 + 2 * layouts.length;
  for (let i = firstBuffer; i < numbers.length; i += 2) {
    const isAligned = numbers[i]! % 8 === 0 && numbers[i + 1]! % 8 === 0;
    if (!isAligned || numbers[i]! + numbers[i + 1]! > numbers[1]!) return undefined;
  }
  const columns: Data[] = [];
  for (let i = 0, at = firstBuffer; i < layouts.length; i++) {
    const nulls = numbers[3 + 2 * i]!;
    const hasBitmap = numbers[at + 1]! > 0;
    if (numbers[2 + 2 * i] !== rows || nulls > rows || hasBitmap !== nulls > 0) return undefined;
    const { type } = schema.fields[i]!;
    const buffers = buffersAt(type, layouts[i]!, stream, body, numbers, at);
    columns.push(new Data(type, 0, rows, nulls, buffers as never));
    at += 2 * bufferCount(layouts[i]!);
  }
  return makeBatch(schema, struct, rows, columns);
}

/** The offsets, values and bitmap of a column. The numbers of its buffers begin at `numbers[at]`. */
function buffersAt(
  type: DataType,
  layout: FlatLayout,
  { buffer, byteOffset }: Uint8Array,
  body: number,
  numbers: readonly number[],
  at: number,
) {
  const start = byteOffset + body;
  const view = <T>(of: Viewer<T>, index: number): T =>
    new of(buffer, start + numbers[index]!, numbers[index + 1]! / of.BYTES_PER_ELEMENT);
  const bitmap = numbers[at + 1] === 0 ? EMPTY : view(Uint8Array, at);
  if (layout === "bytes") return [view(Int32Array, at + 2), view(Uint8Array, at + 4), bitmap];
  if (layout === "large-bytes") return [view(BigInt64Array, at + 2), view(Uint8Array, at + 4), bitmap];
  return [undefined, view(type.ArrayType as Viewer<unknown>, at + 2), bitmap];
}

interface Viewer<T> {
  readonly BYTES_PER_ELEMENT: number;
  new (buffer: ArrayBufferLike, at: number, length: number): T;
}
