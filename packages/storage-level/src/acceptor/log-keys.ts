/**
 * Builds the keys of records in an acceptor log. A key has the kind of the record, the group, escaped as in
 * `key-codec.ts`, and big-endian numbers. So all records of one kind and group are adjacent, in the order of
 * their numbers.
 */
import { escapeKey, KEY_END } from "../key-codec.ts";

/** The kinds of records: the first byte of their keys. 1 and 2 are the format and the head, as in a store. */
export const LOG_TAG = { base: 5, log: 6, checkpointData: 7 } as const;

const INTEGER_BYTES = 8;

/** The key of the group's base record, which replaces the trimmed beginning of the stream. */
export function baseKey(group: string): Uint8Array {
  return keyOf(LOG_TAG.base, group);
}

/** Builds the keys of the group's writes from their sequence numbers. */
export function logKeysOf(group: string): (sequence: number) => Uint8Array {
  const prefix = keyOf(LOG_TAG.log, group);
  return (sequence) => {
    const key = Buffer.allocUnsafe(prefix.byteLength + INTEGER_BYTES);
    key.set(prefix, 0);
    writeInteger(key, sequence, prefix.byteLength);
    return key;
  };
}

/** The key of the piece at `offset` of the group's checkpoint at `slot`. */
export function checkpointKey(group: string, slot: number, offset: number): Uint8Array {
  return keyOf(LOG_TAG.checkpointData, group, slot, offset);
}

/** The range of all keys of one kind and group. */
export function rangeOf(tag: number, group: string): { gte: Uint8Array; lt: Uint8Array } {
  const gte = keyOf(tag, group);
  const lt = Uint8Array.from(gte);
  lt[lt.length - 1]!++; // increments the group's end marker, which gives a key after all of its keys
  return { gte, lt };
}

/** A string that is equal for the keys of all writes and checkpoints of one group. */
export function groupIn(key: Uint8Array): string {
  const integers = key[0] === LOG_TAG.checkpointData ? 2 : 1;
  const view = Buffer.from(key.buffer, key.byteOffset, key.byteLength);
  return view.toString("latin1", 1, key.byteLength - integers * INTEGER_BYTES);
}

/** The result of `groupIn` for the keys of this group. */
export function nameInKeys(group: string): string {
  return groupIn(logKeysOf(group)(0));
}

/** The last `count` numbers in a key. */
export function integersIn(key: Uint8Array, count: number): number[] {
  const view = Buffer.from(key.buffer, key.byteOffset, key.byteLength);
  const start = key.byteLength - count * INTEGER_BYTES;
  return Array.from({ length: count }, (_, index) =>
    Number(view.readBigUInt64BE(start + index * INTEGER_BYTES)),
  );
}

/** The number at the end of a key of a write. */
export function integerIn(key: Uint8Array): number {
  const view = Buffer.from(key.buffer, key.byteOffset, key.byteLength);
  const start = key.byteLength - INTEGER_BYTES;
  return view.readUInt32BE(start) * 2 ** 32 + view.readUInt32BE(start + 4);
}

function keyOf(tag: number, group: string, ...integers: number[]): Uint8Array {
  const name = escapeKey(group);
  const key = Buffer.allocUnsafe(1 + name.byteLength + KEY_END.byteLength + integers.length * INTEGER_BYTES);
  key[0] = tag;
  key.set(name, 1);
  key.set(KEY_END, 1 + name.byteLength);
  let at = 1 + name.byteLength + KEY_END.byteLength;
  for (const integer of integers) at = writeInteger(key, integer, at);
  return key;
}

/** Writes a safe integer at `at`, big-endian. @returns the end position */
function writeInteger(key: Buffer, integer: number, at: number): number {
  key.writeUInt32BE(Math.floor(integer / 2 ** 32), at);
  return key.writeUInt32BE(integer % 2 ** 32, at + 4);
}
