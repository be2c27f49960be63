/**
 * Encodes and decodes the keys of records in LevelDB. The first byte is the kind of the record. A key of the
 * store is in UTF-8, with the byte 0 escaped as 00 FF, and ends with 00 01. So no key is a prefix of another
 * one. The segments of a key are adjacent and in order, and the keys are in the order of their code points
 * (SF-3).
 */
import { Buffer } from "./buffer.ts";

/** The kinds of records: the first byte of their keys. The check at open reads them in this order. */
export const TAG = {
  format: 1,
  head: 2,
  schema: 3,
  segment: 4,
  table: 5,
  chunk: 6,
  row: 7,
  log: 8,
  logWithChunks: 9,
  image: 10,
  pack: 11,
} as const;

/** The records that belong to a key of the store. */
export type KeyTag = (typeof TAG)[Exclude<keyof typeof TAG, "format" | "head" | "schema">];

/** The record with the format of the database. */
export const FORMAT_KEY: Uint8Array = Uint8Array.of(TAG.format);
/** The record with the last commit and the totals of all records. */
export const HEAD_KEY: Uint8Array = Uint8Array.of(TAG.head);

const ESCAPE = 0xff;
/**
 * Ends an escaped key. It is less than an escaped 0, so that a key comes before the longer keys that begin
 * with it.
 */
export const KEY_END: Uint8Array = Uint8Array.of(0, 1);

/** The size of the number that follows `KEY_END`. Those of packs are never used again, so they need more. */
function numberBytesOf(tag: number): number {
  return tag === TAG.pack ? 6 : 4;
}

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** The key of the schema record `id`. */
export function schemaKey(id: number): Uint8Array {
  const bytes = new Uint8Array(5);
  bytes[0] = TAG.schema;
  new DataView(bytes.buffer).setUint32(1, id);
  return bytes;
}

/** The id in the key of a schema record; undefined if it is not one. */
export function schemaIdOf(recordKey: Uint8Array): number | undefined {
  return recordKey.length === 5 ? viewOf(recordKey).getUint32(1) : undefined;
}

/** The key of segment `number` of the store's key `key`. */
export function segmentKey(key: string, number: number): Uint8Array {
  return numberedKey(TAG.segment, key, number);
}

/** The record of one kind with a number that belongs to the store's key `key`. */
export function numberedKey(tag: KeyTag, key: string, number: number): Uint8Array {
  const body = escapeKey(key);
  const bytes = Buffer.allocUnsafe(1 + body.length + KEY_END.length + numberBytesOf(tag));
  bytes[0] = tag;
  bytes.set(body, 1);
  bytes.set(KEY_END, body.length + 1);
  bytes.writeUIntBE(number, body.length + 3, numberBytesOf(tag));
  return bytes;
}

/** The store's key and the number in the key of a record; undefined if it has none. */
export function parseNumberedKey(recordKey: Uint8Array): { key: string; number: number } | undefined {
  const end = recordKey.length - KEY_END.length - numberBytesOf(recordKey[0]!);
  if (end < 1 || recordKey[end] !== KEY_END[0] || recordKey[end + 1] !== KEY_END[1]) return undefined;
  const body = unescaped(recordKey.subarray(1, end));
  if (body === undefined) return undefined;
  try {
    const number = recordKey.subarray(end + KEY_END.length).reduce((sum, byte) => 256 * sum + byte, 0);
    return { key: decoder.decode(body), number };
  } catch {
    return undefined; // not UTF-8
  }
}

/** A key as UTF-8, with each byte 0 as 00 FF. */
export function escapeKey(key: string): Uint8Array {
  const plain = Buffer.from(key, "utf8");
  if (plain.indexOf(0) < 0) return plain;
  const bytes: number[] = [];
  for (const byte of plain) {
    bytes.push(byte);
    if (byte === 0) bytes.push(ESCAPE);
  }
  return Uint8Array.from(bytes);
}

function unescaped(body: Uint8Array): Uint8Array | undefined {
  if (body.indexOf(0) < 0) return body;
  const bytes: number[] = [];
  for (let i = 0; i < body.length; i++) {
    bytes.push(body[i]!);
    if (body[i] === 0 && body[++i] !== ESCAPE) return undefined;
  }
  return Uint8Array.from(bytes);
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
