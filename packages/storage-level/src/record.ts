/**
 * The values of records. Each begins with its checksum. Numbers are little-endian, as in Arrow.
 * `docs/internals/spec/storage-format.md` shows the layouts. The checksum is checked before any field is read
 * (SF-2).
 */

import { writeVarint } from "@khonsu/core/internal";
import { Buffer } from "./buffer.ts";
import { checksumOf } from "./checksum.ts";
import { VarintReader } from "./varint-reader.ts";
import type { WriteBatch } from "./write-batch.ts";

/**
 * The size of the header before the Arrow messages of a segment. A multiple of 8 lets Arrow read them in
 * place.
 */
export const SEGMENT_HEADER_BYTES = 32;
/** The size of the header before the Arrow message of a schema record. */
export const SCHEMA_HEADER_BYTES = 8;
export const CHECKSUM_BYTES = 4;
const HEAD_BYTES = 40;
const TABLE_HEADER_BYTES = 16;

/** How the batches of a segment are written. */
export const SEGMENT_KIND = {
  /** A row record of format 3 or 4 whose row was deleted. */
  none: 0,
  /** Record batch messages; the schema message is in the schema record. */
  messages: 1,
  /** A length-prefixed Arrow stream for each batch. For schemas with dictionaries. */
  streams: 2,
} as const;

/** The header of a segment record. */
export interface SegmentHeader {
  readonly kind: number;
  /** The commit whose rows the segment has, or the last one if it was merged from several segments. */
  readonly timestamp: number;
  /** The number of the schema record; 0 for kind `streams`. */
  readonly schema: number;
  readonly batches: number;
  readonly rows: number;
}

/** The record of a table: its key and definition as of its last commit. */
export interface TableHeader {
  /** A commit that changed the table. Its other records may have later ones. */
  readonly timestamp: number;
  /** The number of row ids in each chunk record of formats 3 to 6. */
  readonly chunkRows: number;
  readonly keyColumn: string;
  /** The definition of a declared table, since format 4. */
  readonly definition?: string | undefined;
}

/** The head record: the last commit, and the totals of all schema and segment records. */
export interface Head {
  readonly timestamp: number;
  readonly records: number;
  readonly digest: number;
  /** The size of the values of all records. */
  readonly bytes: number;
}

/** Writes the checksum into the first four bytes of `value`, and returns it. */
export function seal(recordKey: Uint8Array, value: Uint8Array): number {
  const checksum = checksumOf(recordKey, value);
  setUint32(value, 0, checksum);
  return checksum;
}

/** The checksum of a record; undefined if the record is damaged. */
export function unseal(recordKey: Uint8Array, value: Uint8Array): number | undefined {
  if (value.byteLength < SCHEMA_HEADER_BYTES) return undefined;
  const checksum = viewOf(value).getUint32(0, true);
  return checksum === checksumOf(recordKey, value) ? checksum : undefined;
}

/** A segment record without its checksum. `content` is copied after the header. */
export function encodeSegment(
  header: SegmentHeader,
  content: readonly Uint8Array[],
  contentBytes: number,
  batch?: WriteBatch,
): Uint8Array {
  const size = SEGMENT_HEADER_BYTES + contentBytes;
  const value = batch?.allocate(size) ?? Buffer.allocUnsafe(size);
  setUint32(value, 4, header.kind);
  setUint64(value, 8, header.timestamp);
  setUint32(value, 16, header.schema);
  setUint32(value, 20, header.batches);
  setUint64(value, 24, header.rows);
  copyInto(value, SEGMENT_HEADER_BYTES, content);
  return value;
}

/** The header of a segment record with a valid checksum; undefined if the record is too short. */
export function decodeSegmentHeader(value: Uint8Array): SegmentHeader | undefined {
  if (value.byteLength < SEGMENT_HEADER_BYTES) return undefined;
  const view = viewOf(value);
  return {
    kind: view.getUint32(4, true),
    timestamp: getUint64(view, 8),
    schema: view.getUint32(16, true),
    batches: view.getUint32(20, true),
    rows: getUint64(view, 24),
  };
}

/** Separates the key column from the definition. UTF-8 has no such byte. */
const DEFINITION_MARK = 0xff;

/** The record of a table, without its checksum. */
export function encodeTable({ timestamp, chunkRows, keyColumn, definition }: TableHeader): Uint8Array {
  const declared =
    definition === undefined ? [] : [Uint8Array.of(DEFINITION_MARK), Buffer.from(definition, "utf8")];
  const value = Buffer.concat([
    new Uint8Array(TABLE_HEADER_BYTES),
    Buffer.from(keyColumn, "utf8"),
    ...declared,
  ]);
  setUint32(value, 4, chunkRows);
  setUint64(value, 8, timestamp);
  return value;
}

/** The record of a table with a valid checksum; undefined if it is too short. */
export function decodeTable(value: Uint8Array): TableHeader | undefined {
  if (value.byteLength < TABLE_HEADER_BYTES) return undefined;
  const view = viewOf(value);
  const text = Buffer.from(value.subarray(TABLE_HEADER_BYTES));
  const mark = text.indexOf(DEFINITION_MARK);
  const keyColumn = text.toString("utf8", 0, mark < 0 ? text.length : mark);
  const header = { chunkRows: view.getUint32(4, true), timestamp: getUint64(view, 8), keyColumn };
  return mark < 0 ? header : { ...header, definition: text.toString("utf8", mark + 1) };
}

/**
 * The unused row ids at the beginning of a chunk record of formats 3 to 6, and the remaining bytes. Their
 * count is followed by two bytes for each.
 */
export function decodeMissing(content: Uint8Array): { missing: number[]; rest: Uint8Array } {
  const view = viewOf(content);
  const count = view.getUint32(0, true);
  const missing = Array.from({ length: count }, (_, i) => view.getUint16(8 + 2 * i, true));
  return { missing, rest: content.subarray(missingBytes(count)) };
}

/** A multiple of 8, so that Arrow can read the rows in place. */
function missingBytes(count: number): number {
  return 8 + 8 * Math.ceil(count / 4);
}

/** A schema record with the Arrow message `message`, without its checksum. */
export function encodeSchemaRecord(message: Uint8Array): Uint8Array {
  const value = Buffer.alloc(SCHEMA_HEADER_BYTES + message.byteLength);
  value.set(message, SCHEMA_HEADER_BYTES);
  return value;
}

/** The head record with its checksum. */
export function encodeHead(recordKey: Uint8Array, head: Head): Uint8Array {
  const value = Buffer.alloc(HEAD_BYTES);
  setUint64(value, 8, head.timestamp);
  setUint64(value, 16, head.records);
  setUint64(value, 24, head.digest);
  setUint64(value, 32, head.bytes);
  seal(recordKey, value);
  return value;
}

/** The head record since store format 6. Its varints make it shorter than `HEAD_BYTES`. */
export function encodeShortHead(recordKey: Uint8Array, head: Head): Uint8Array {
  const buffer = Buffer.allocUnsafe(HEAD_BYTES);
  let end = CHECKSUM_BYTES;
  for (const field of [head.timestamp, head.records, head.digest, head.bytes])
    end = writeVarint(buffer, end, field);
  const value = buffer.subarray(0, end);
  seal(recordKey, value);
  return value;
}

/** The head in a record with a valid checksum; undefined if the record has another length. */
export function decodeHead(value: Uint8Array): Head | undefined {
  if (value.byteLength !== HEAD_BYTES) return decodeShortHead(value);
  const view = viewOf(value);
  return {
    timestamp: getUint64(view, 8),
    records: getUint64(view, 16),
    digest: getUint64(view, 24),
    bytes: getUint64(view, 32),
  };
}

function decodeShortHead(value: Uint8Array): Head | undefined {
  const reader = new VarintReader(value, CHECKSUM_BYTES);
  const head = {
    timestamp: reader.next(),
    records: reader.next(),
    digest: reader.next(),
    bytes: reader.next(),
  };
  return reader.position === value.length && Object.values(head).every(Number.isSafeInteger)
    ? head
    : undefined;
}

export function encodeJson(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value), "utf8");
}

/** @param bytes have a valid checksum, so they are what `encodeJson` has made of a `T` */
export function decodeJson<T>(bytes: Uint8Array): T {
  return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("utf8"));
}

function copyInto(target: Uint8Array, offset: number, pieces: readonly Uint8Array[]): void {
  let at = offset;
  for (const piece of pieces) {
    target.set(piece, at);
    at += piece.byteLength;
  }
}

/** Writes a safe integer. */
function setUint64(bytes: Uint8Array, offset: number, value: number): void {
  setUint32(bytes, offset, value % 2 ** 32);
  setUint32(bytes, offset + 4, Math.floor(value / 2 ** 32));
}

/** Reads byte by byte, because a `DataView` for each record would cost more than the record. */
function setUint32(bytes: Uint8Array, offset: number, value: number): void {
  bytes[offset] = value;
  bytes[offset + 1] = value >>> 8;
  bytes[offset + 2] = value >>> 16;
  bytes[offset + 3] = value >>> 24;
}

function getUint64(view: DataView, offset: number): number {
  return view.getUint32(offset, true) + view.getUint32(offset + 4, true) * 2 ** 32;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
