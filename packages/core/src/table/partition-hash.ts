/** The partition of a row's values (PT-1). Stored tables depend on it, so it can never change. */
import type { KeyValue } from "../arrow/key-value.ts";
import { xxHash32 } from "../ipc/checksum.ts";

const ZERO = 48;
const { charCodeAt } = String.prototype;
let bytes = new Uint8Array(64);

/**
 * XXH32 of an integer as decimal text, or of the bytes of a text.
 *
 * @param value as in a key, so text has one character for each byte of its UTF-8
 * @param seed the hash of the previous partition column, or 0 for the first
 * @internal
 */
export function hashOfPartitionValue(value: KeyValue, seed: number): number {
  const isSmall = typeof value === "number" && value >= 0 && (value | 0) === value;
  const length = isSmall
    ? writeDigits(value | 0)
    : writeText(typeof value === "string" ? value : String(value));
  return xxHash32(bytes, seed, length);
}

/** @internal */
export function partitionOfHash(hash: number, count: number): number {
  return Math.floor((hash * count) / 2 ** 32);
}

function writeDigits(number: number): number {
  let length = 1;
  for (let limit = 10; number >= limit; limit *= 10) length++;
  for (let at = length - 1, rest = number; at >= 0; at--) {
    const tens = (rest / 10) | 0;
    bytes[at] = ZERO + rest - 10 * tens;
    rest = tens;
  }
  return length;
}

function writeText(text: string): number {
  const { length } = text;
  if (length > bytes.length) bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = charCodeAt.call(text, i);
  return length;
}
