/**
 * Encodes and decodes whole messages, and has the functions that the codecs in each `gen/` call.
 * tools/codec-generator generates those from `proto/khonsu`. They reject all that they do not know (WIRE-11).
 */

import { messageOf } from "@khonsu/core/errors";
import { KEY_LENGTH_MAX, pooledCopy } from "@khonsu/core/internal";
import { ClusterError, type ClusterErrorCode } from "../errors.ts";
import { NO_ITEMS } from "./lists.ts";
import { WireReader } from "./wire-reader.ts";
import { WireWriter } from "./wire-writer.ts";

export type { CommitTimestamp } from "@khonsu/core/isolation";
export { append, NO_ITEMS } from "./lists.ts";

export interface Codec<T> {
  write(writer: WireWriter, value: T): void;
  read(reader: WireReader): T;
}

export const NO_BYTES: Uint8Array = new Uint8Array();

export type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** A writer that has grown beyond this many bytes is not kept. */
const KEPT_BYTES_MAX = 256 * 1024;

let writer = new WireWriter(4096);

/** The bytes of `value` after those of `prefix`, in a separate buffer. */
export function encode<T>(codec: Codec<T>, value: NoInfer<T>, prefix?: Uint8Array): Uint8Array {
  write(codec, value, prefix);
  return writer.length <= KEPT_BYTES_MAX ? writer.copy() : written();
}

/** Like `encode`, for a message that is dropped once it has been sent. It may share its buffer. */
export function encodePooled<T>(codec: Codec<T>, value: NoInfer<T>): Uint8Array {
  const bytes = encodeBriefly(codec, value);
  return bytes.length <= KEPT_BYTES_MAX ? pooledCopy(bytes) : bytes;
}

/** Like `encode`, but the next call overwrites the result. A new buffer costs more than encoding. */
export function encodeBriefly<T>(codec: Codec<T>, value: NoInfer<T>, prefix?: Uint8Array): Uint8Array {
  write(codec, value, prefix);
  return written();
}

function write<T>(codec: Codec<T>, value: T, prefix: Uint8Array | undefined): void {
  writer.reset();
  if (prefix !== undefined) writer.raw(prefix);
  codec.write(writer, value);
}

function written(): Uint8Array {
  const bytes = writer.finish();
  if (bytes.length > KEPT_BYTES_MAX) writer = new WireWriter(4096);
  return bytes;
}

/**
 * Decodes `bytes`. Byte arrays in it are views of `bytes`.
 *
 * @throws ClusterError `KHONSU_ENTRY_MALFORMED`, `KHONSU_ENTRY_UNSUPPORTED`
 */
export function decode<T>(codec: Codec<T>, bytes: Uint8Array): T {
  return codec.read(new WireReader(bytes, malformed, unsupported));
}

/**
 * Like `decode`, for bytes that came over a network: every error has the same code.
 *
 * @param what the kind of message that is expected, for errors
 * @throws ClusterError with `code`; nothing else
 */
export function decodeSent<T>(
  what: string,
  codec: Codec<T>,
  bytes: Uint8Array,
  code: ClusterErrorCode = "KHONSU_REQUEST_MALFORMED",
): T {
  try {
    return decode(codec, bytes);
  } catch (cause) {
    throw new ClusterError(code, `Cannot decode ${bytes.length} bytes as ${what}: ${messageOf(cause)}`, {
      cause,
    });
  }
}

export function malformed(what: string): ClusterError {
  return new ClusterError("KHONSU_ENTRY_MALFORMED", `Cannot decode: ${what}`);
}

function unsupported(what: string): ClusterError {
  return new ClusterError("KHONSU_ENTRY_UNSUPPORTED", `Cannot decode: ${what}`);
}

/** @throws RangeError if the text is not well-formed, because UTF-8 cannot represent it */
export function assertWellFormed(text: string): void {
  if (!text.isWellFormed())
    throw new RangeError(`Cannot encode text that is not well-formed: ${JSON.stringify(text)}`);
}

export function checkKey(key: string): string {
  if (key.length < 1 || key.length > KEY_LENGTH_MAX) throw malformed(`a key has ${key.length} code units`);
  return key;
}

export function writeText(writer: WireWriter, number: number, text: string): void {
  assertWellFormed(text);
  writer.presentString(number, text);
}

/**
 * Records that a property was read, which may happen only once.
 *
 * @param seen the bits of the properties that were read before
 * @returns those bits plus this one
 */
export function once(reader: WireReader, seen: number, bit: number, what: string): number {
  if ((seen & bit) !== 0) throw reader.malformed(`${what} occurs twice`);
  return seen | bit;
}

export function writeNested<T>(writer: WireWriter, number: number, codec: Codec<T>, value: T): void {
  const start = writer.begin(number);
  codec.write(writer, value);
  writer.end(start);
}

/** The longest message whose length takes two bytes. */
const WITH_ROWS_BYTES = 0x3fff;

/**
 * Like `writeNested`, for a message that usually has rows. They need not be moved to make room for its
 * length.
 */
export function writeWithRows<T>(writer: WireWriter, number: number, codec: Codec<T>, value: T): void {
  const start = writer.begin(number, WITH_ROWS_BYTES);
  codec.write(writer, value);
  writer.end(start, WITH_ROWS_BYTES);
}

/** @param values from number 1 on. 0 means no value in protobuf, and is left unused. */
export function writeEnum<T>(writer: WireWriter, number: number, values: readonly T[], value: T): void {
  const position = values.indexOf(value);
  if (position < 0) throw new Error(`Invariant: ${value} has a number in the protocol`);
  writer.presentUint(number, position + 1);
}

export function readEnum<T>(reader: WireReader, values: readonly T[]): T {
  const number = reader.uint();
  const value = values[number - 1];
  if (value === undefined) throw reader.unsupported(`value ${number} of ${values.join(", ")}`);
  return value;
}

export function writePacked(writer: WireWriter, number: number, values: readonly number[]): void {
  if (values.length === 0) return;
  const start = writer.begin(number);
  for (const value of values) writer.uintItem(value);
  writer.end(start);
}

export function writeFixed64s(writer: WireWriter, number: number, values: readonly number[]): void {
  if (values.length === 0) return;
  const start = writer.begin(number);
  for (const value of values) writer.fixed64Item(value);
  writer.end(start);
}

/** Adds the items of a packed list to the list that is being read. */
export function readUints<T extends number>(reader: WireReader, before: readonly T[]): readonly T[] {
  const items = before === NO_ITEMS ? [] : (before as T[]);
  reader.uints(items);
  return items;
}

/** Like `readUints`, for 32-bit integers. */
export function readUint32s(reader: WireReader, before: readonly number[]): readonly number[] {
  const items = before === NO_ITEMS ? [] : (before as number[]);
  reader.uint32s(items);
  return items;
}

/** Like `readUints`, for fixed 64-bit integers. */
export function readFixed64s(reader: WireReader, before: readonly number[]): readonly number[] {
  const items = before === NO_ITEMS ? [] : (before as number[]);
  reader.fixed64s(items);
  return items;
}

/** A bound of a range: big-endian UTF-16 code units, because half a surrogate pair may end a range. */
export function writeBound(writer: WireWriter, number: number, bound: string): void {
  const bytes = new Uint8Array(bound.length * 2);
  for (let i = 0; i < bound.length; i++) {
    const unit = bound.charCodeAt(i);
    bytes[2 * i] = unit >>> 8;
    bytes[2 * i + 1] = unit & 0xff;
  }
  writer.presentBytes(number, bytes);
}

export function readBound(reader: WireReader): string {
  const bytes = reader.bytes();
  if (bytes.length % 2 !== 0) throw malformed(`a bound has ${bytes.length} bytes`);
  let bound = "";
  for (let i = 0; i < bytes.length; i += 2) bound += String.fromCharCode((bytes[i]! << 8) | bytes[i + 1]!);
  return bound;
}

/** Checks that the keys of the items are strictly ascending. */
export function rising<T>(items: readonly T[], keyOf: (item: T) => string | number, what: string): void {
  for (let i = 1; i < items.length; i++) {
    if (!(keyOf(items[i - 1]!) < keyOf(items[i]!))) throw malformed(`${what} are not ascending`);
  }
}

export function itself<T>(item: T): T {
  return item;
}

/** Later versions may have other error codes, so only the form is checked. */
export function checkErrorCode(code: string): void {
  if (!/^KHONSU_[A-Z_]{1,64}$/.test(code)) throw malformed(`an error code is ${JSON.stringify(code)}`);
}
