/**
 * The types of fields that only the shard's messages have, and the functions that encode and decode a whole
 * message. `proto/khonsu/shard` defines the messages. The tests compare each of them with the generated code.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { ClusterError } from "../errors.ts";
import { type Codec, type Field, presentString, presentUint, repeated, required } from "./codec.ts";
import { WireReader } from "./wire-reader.ts";
import { WireWriter } from "./wire-writer.ts";

/** The maximum key length, in UTF-16 code units, as in `@khonsu/core`. */
const KEY_LENGTH_MAX = 4096;
/** A writer that has grown beyond this many bytes is not kept. */
const KEPT_BYTES_MAX = 256 * 1024;

let writer = new WireWriter(4096);

/** The bytes of `value` after those of `prefix`, in a separate buffer. */
export function encode<T>(codec: Codec<T>, value: T, prefix?: Uint8Array): Uint8Array {
  writer.reset();
  if (prefix !== undefined) writer.raw(prefix);
  codec.write(writer, value);
  if (writer.length <= KEPT_BYTES_MAX) return writer.copy();
  const bytes = writer.finish();
  writer = new WireWriter(4096);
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
 * @throws ClusterError `KHONSU_REQUEST_MALFORMED`; nothing else
 */
export function decodeSent<T>(what: string, codec: Codec<T>, bytes: Uint8Array): T {
  try {
    return decode(codec, bytes);
  } catch (cause) {
    const why = cause instanceof Error ? `: ${cause.message}` : "";
    const message = `Cannot decode ${bytes.length} bytes as ${what}${why}`;
    throw new ClusterError("KHONSU_REQUEST_MALFORMED", message, { cause });
  }
}

export function malformed(what: string, cause?: unknown): ClusterError {
  return new ClusterError("KHONSU_ENTRY_MALFORMED", `Cannot decode: ${what}`, { cause });
}

export function unsupported(what: string): ClusterError {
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

export function writeTexts(writer: WireWriter, number: number, texts: readonly string[]): void {
  for (const each of texts) {
    assertWellFormed(each);
    writer.presentString(number, each);
  }
}

/**
 * For hand-written codecs: records that a non-repeated field was read.
 *
 * @param seen the fields that were read before, as bits
 * @returns those fields plus this one
 */
export function once(reader: WireReader, seen: number, field: number, what: string): number {
  const bit = 1 << field;
  if (field < 32 && (seen & bit) !== 0) throw reader.malformed(`${what} has field ${field} twice`);
  return seen | bit;
}

/** A string that is written even if it is empty. */
export function text(number: number): Field<string> {
  return {
    ...presentString(number),
    write: (writer, value) => {
      assertWellFormed(value);
      writer.presentString(number, value);
    },
  };
}

/** A boolean that is undefined unless it is true. */
export function flag(number: number): Field<boolean | undefined> {
  return {
    numbers: [number],
    absent: undefined,
    write: (writer, value) => writer.bool(number, value === true),
    read: (reader) => reader.bool() || undefined,
  };
}

/** A key. It is never empty, so that an absent field is an error. */
export function key(number: number): Field<string> {
  return required({
    ...text(number),
    write: (writer, value) => {
      assertWellFormed(value);
      writer.string(number, value);
    },
    read: (reader) => checkKey(reader.string()),
  });
}

export function keys(number: number): Field<readonly string[]> {
  return repeated({ ...text(number), read: (reader) => checkKey(reader.string()) });
}

/** A bound of a range: any string, as UTF-16 code units, because half a surrogate pair may end a range. */
export function bound(number: number): Field<string> {
  return {
    numbers: [number],
    absent: "",
    write: (writer, value) => writer.bytes(number, toBoundBytes(value)),
    read: (reader) => readBound(reader),
  };
}

/** A bound that is written even if it is empty. */
export function presentBound(number: number): Field<string> {
  return {
    ...bound(number),
    write: (writer, value) => writer.presentBytes(number, toBoundBytes(value)),
  };
}

/** Big-endian code units. */
export function toBoundBytes(bound: string): Uint8Array {
  const bytes = new Uint8Array(bound.length * 2);
  for (let i = 0; i < bound.length; i++) {
    const unit = bound.charCodeAt(i);
    bytes[2 * i] = unit >>> 8;
    bytes[2 * i + 1] = unit & 0xff;
  }
  return bytes;
}

function readBound(reader: WireReader): string {
  const bytes = reader.bytes();
  if (bytes.length % 2 !== 0) throw malformed(`a bound has ${bytes.length} bytes`);
  let bound = "";
  for (let i = 0; i < bytes.length; i += 2) bound += String.fromCharCode((bytes[i]! << 8) | bytes[i + 1]!);
  return bound;
}

/** A timestamp that is written even if it is 0. */
export const presentTimestamp: (number: number) => Field<CommitTimestamp> = presentUint;

/** The items, whose keys must be strictly ascending. */
export function rising<T>(
  items: readonly T[],
  keyOf: (item: T) => string | number,
  what: string,
): readonly T[] {
  for (let i = 1; i < items.length; i++) {
    if (!(keyOf(items[i - 1]!) < keyOf(items[i]!))) throw malformed(`${what} are not ascending`);
  }
  return items;
}

export function itself<T>(item: T): T {
  return item;
}
