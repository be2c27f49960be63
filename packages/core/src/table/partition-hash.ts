/** The partition of a row's values (PT-1). Stored tables depend on it, so it can never change. */
import type { KeyValue } from "../arrow/key-value.ts";
import { signedXxHash32 } from "../ipc/checksum.ts";

const ZERO = 48;
const { charCodeAt } = String.prototype;
let bytes = new Uint8Array(64);

/**
 * XXH32 of an integer as decimal text, or of the bytes of a text. It is signed, so that V8 allocates no
 * number.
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
  return signedXxHash32(bytes, seed, length);
}

/** @param count a power of two up to 65,536 @internal */
export function partitionOfHash(hash: number, count: number): number {
  return ((hash >>> 16) * count) >>> 16;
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
