/**
 * Checks that apache-arrow can safely read an Arrow IPC stream or file. The messages must be within the
 * bytes, their metadata complete, their buffers within their bodies, and a batch must not claim more rows
 * than its body can hold. apache-arrow checks none of it, and a forged length could exhaust the process's
 * memory. `checkBatch` and `checkRows` check the columns afterwards. Source: the Arrow columnar format,
 * "Serialization and Interprocess Communication", and its Message.fbs and Schema.fbs.
 */
import { DEPTH_MAX } from "../arrow/checks/check-type.ts";
import { FlatBuffer, FlatBufferError, type FlatTable } from "./flatbuffer.ts";
import { prefixBytesAt } from "./message-prefix.ts";

/** Message header types, as numbered in Message.fbs. */
export const SCHEMA = 1;
export const DICTIONARY_BATCH = 2;
const RECORD_BATCH = 3;
/** The supported metadata version, V5, as numbered in Schema.fbs. */
export const VERSION_5 = 4;
const BIG_ENDIAN = 1;
/** Type ids, as numbered in Schema.fbs. */
const TIMESTAMP = 10;
const UNION = 14;
const TYPE_LAST = 26;
/**
 * The largest number of rows that a batch may have without at least one byte per row, as in a column of
 * nulls.
 */
const ROWS_WITHOUT_BYTES = 2 ** 20;
export const ROWS_MAX = 2 ** 31 - 1;
/** The size of a file's trailer: the length of the footer, and the magic bytes. */
const FILE_END_BYTES = 10;

/** Checks a stream. @throws FlatBufferError that describes the problem */
export function verifyStream(bytes: Uint8Array, freeRowsMax = ROWS_WITHOUT_BYTES): void {
  for (let at = 0, messages = 0; at < bytes.length; messages++) {
    const message = messageAt(bytes, at);
    if (message === undefined) return;
    const type = verifyMessage(message, freeRowsMax);
    if ((type === SCHEMA) !== (messages === 0)) throw new FlatBufferError("the schema does not come first");
    at = message.end;
  }
}

/**
 * Checks a file, which has its schema and the positions of its messages at the end. @throws FlatBufferError
 */
export function verifyFile(bytes: Uint8Array): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const end = bytes.length - FILE_END_BYTES;
  const size = end < 0 ? -1 : view.getInt32(end, true);
  if (size <= 0 || size > end) throw new FlatBufferError("the file has no end");
  const buffer = new FlatBuffer(bytes.subarray(end - size, end));
  const footer = buffer.root();
  const schema = buffer.child(footer, 1);
  if (schema === undefined) throw new FlatBufferError("the file has no schema");
  verifySchema(buffer, schema);
  verifyMetadata(buffer, footer, 4);
  // Messages must not overlap, or a small file could become a very large number of rows.
  let left = bytes.length;
  for (const [index, type] of [[2, DICTIONARY_BATCH] as const, [3, RECORD_BATCH] as const]) {
    for (const at of blocksOf(buffer, footer, index)) {
      const message = messageAt(bytes, at);
      if (message === undefined || verifyMessage(message) !== type)
        throw new FlatBufferError("a block is not a batch");
      left -= message.end - at;
      if (left < 0) throw new FlatBufferError("blocks share their bytes");
    }
  }
}

export interface Message {
  readonly buffer: FlatBuffer;
  readonly table: FlatTable;
  /** The size of the body. */
  readonly body: number;
  /** The position after the body. */
  readonly end: number;
}

/** The message that begins at `at`; undefined at the end of the stream. */
function messageAt(bytes: Uint8Array, at: number): Message | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const start = at + prefixBytesAt(bytes, at);
  if (start > bytes.length) throw new FlatBufferError("a message is cut short");
  const length = view.getInt32(start - 4, true);
  if (length === 0) return undefined;
  if (length < 0 || start + length > bytes.length) throw new FlatBufferError("a message is beyond the end");
  const buffer = new FlatBuffer(bytes.subarray(start, start + length));
  const table = buffer.root();
  const body = buffer.int64(table, 3);
  const end = start + length + body;
  if (end > bytes.length) throw new FlatBufferError("the body of a message is beyond the end");
  return { buffer, table, body, end };
}

/** The positions of the messages that field `index` of a file's footer lists. */
export function blocksOf(buffer: FlatBuffer, footer: FlatTable, index: number): number[] {
  const blocks = buffer.vector(footer, index, 24);
  return Array.from({ length: blocks?.length ?? 0 }, (_, i) => buffer.int64At(blocks!.at + 24 * i));
}

/** @returns its type */
export function verifyMessage({ buffer, table, body }: Message, freeRowsMax = ROWS_WITHOUT_BYTES): number {
  verifyVersion(buffer.uint16(table, 0));
  const type = buffer.uint8(table, 1);
  const header = buffer.child(table, 2);
  verifyMetadata(buffer, table, 4);
  if (header === undefined) throw new FlatBufferError("a message has no header");
  switch (type) {
    case SCHEMA:
      verifySchema(buffer, header);
      break;
    case RECORD_BATCH:
      verifyRecordBatch(buffer, header, body, freeRowsMax);
      break;
    case DICTIONARY_BATCH: {
      buffer.int64(header, 0);
      const data = buffer.child(header, 1);
      if (data === undefined) throw new FlatBufferError("a dictionary has no data");
      verifyRecordBatch(buffer, data, body, freeRowsMax);
      break;
    }
    default:
      throw new FlatBufferError(`a message is of type ${type}`);
  }
  return type;
}

/** In earlier versions a union has one more buffer, which apache-arrow does not expect. */
export function verifyVersion(version: number): void {
  if (version === VERSION_5) return;
  throw new FlatBufferError(
    `its metadata is of version V${version + 1}, from Arrow before 1.0: only V5 is supported, which newer programs write`,
  );
}

function verifySchema(buffer: FlatBuffer, schema: FlatTable): void {
  if (buffer.uint16(schema, 0) === BIG_ENDIAN)
    throw new FlatBufferError("its numbers are big-endian: only little-endian data is supported");
  for (const field of buffer.children(schema, 1)) verifyField(buffer, field, 0);
  verifyMetadata(buffer, schema, 2);
  buffer.vector(schema, 3, 8);
}

function verifyField(buffer: FlatBuffer, field: FlatTable, depth: number): void {
  if (depth > DEPTH_MAX) throw new FlatBufferError(`fields are nested deeper than ${DEPTH_MAX} levels`);
  buffer.vector(field, 0, 1);
  const type = buffer.uint8(field, 2);
  if (type < 1 || type > TYPE_LAST) throw new FlatBufferError(`a field is of type ${type}`);
  verifyType(buffer, field, type);
  const dictionary = buffer.child(field, 4);
  if (dictionary !== undefined) {
    buffer.int64(dictionary, 0);
    buffer.child(dictionary, 1);
  }
  for (const child of buffer.children(field, 5)) verifyField(buffer, child, depth + 1);
  verifyMetadata(buffer, field, 6);
}

/**
 * Checks the parameters of types that are not numbers: the time zone of a timestamp, and the type ids of a
 * union.
 */
function verifyType(buffer: FlatBuffer, field: FlatTable, kind: number): void {
  const type = buffer.child(field, 3);
  if (type !== undefined && kind === TIMESTAMP) buffer.vector(type, 1, 1);
  if (type !== undefined && kind === UNION) buffer.vector(type, 1, 4);
}

function verifyMetadata(buffer: FlatBuffer, owner: FlatTable, index: number): void {
  for (const pair of buffer.children(owner, index)) {
    buffer.vector(pair, 0, 1);
    buffer.vector(pair, 1, 1);
  }
}

function verifyRecordBatch(buffer: FlatBuffer, batch: FlatTable, body: number, freeRowsMax: number): void {
  const length = buffer.int64(batch, 0);
  const nodes = buffer.vector(batch, 1, 16);
  const offsets = Array.from({ length: nodes?.length ?? 0 }, (_, i) => nodes!.at + 16 * i);
  const ordinary = 8 * body + ROWS_WITHOUT_BYTES;
  // apache-arrow allocates memory for the rows that a column lacks, but none if all columns have the same
  // length.
  const isEven = offsets.every((at) => buffer.int64At(at) === length);
  const most = isEven ? 8 * body + freeRowsMax : ordinary;
  const check = (count: number, limit: number) => {
    if (count > Math.min(ROWS_MAX, limit))
      throw new FlatBufferError(`there are ${count} rows in ${body} bytes`);
  };
  check(length, most);
  for (const at of offsets) {
    check(buffer.int64At(at), most);
    // -1 means that the nulls were not counted.
    if (!buffer.isAllOnes(at + 8)) check(buffer.int64At(at + 8), Math.max(ordinary, length));
  }
  const buffers = buffer.vector(batch, 2, 16);
  for (let i = 0; i < (buffers?.length ?? 0); i++) {
    const at = buffers!.at + 16 * i;
    if (buffer.int64At(at) + buffer.int64At(at + 8) > body)
      throw new FlatBufferError("a buffer is outside of the body");
  }
  if (buffer.child(batch, 3) !== undefined) throw new FlatBufferError("compressed buffers are not supported");
  buffer.vector(batch, 4, 8);
}
