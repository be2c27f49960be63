/**
 * Recent keys that were strings, with what is known about them. A character of a string costs V8 several
 * times as much as a byte, and a transaction checks, hashes and compares each key repeatedly.
 */
import { bytesKey } from "../arrow/key-value.ts";

/** The bytes of a longer key are not kept. */
const BYTES_MAX = 64;
export const KEY_BYTES_MAX = BYTES_MAX;
const FNV_PRIME = 0x01000193;
/** See `engine/cells/cell.ts`. */
const { charCodeAt } = String.prototype;

export class TextKey {
  text = "";
  hash = 0;
  isAscii = true;
  /** Whether `bytes` begins with the characters of `text`. */
  hasBytes = true;
  readonly bytes = new Uint8Array(BYTES_MAX);
  /** The index that has found the key last, as a number that keeps no table in memory, and its result. */
  foundBy = 0;
  rowId = -1;

  load(text: string): void {
    const { bytes } = this;
    const { length } = text;
    let hash = length;
    let bits = 0;
    for (let i = 0; i < length; i++) {
      const code = charCodeAt.call(text, i);
      bytes[i & (BYTES_MAX - 1)] = code;
      bits |= code;
      hash = Math.imul(hash ^ code, FNV_PRIME);
    }
    this.text = text;
    this.hash = hash ^ (hash >>> 15);
    this.isAscii = bits < 128;
    this.hasBytes = bits < 256 && length <= BYTES_MAX;
    this.foundBy = 0;
  }

  /** Like `load`, unless it has this text already. */
  loadBytes(source: Uint8Array, length: number, hash: number): void {
    const { bytes } = this;
    let differences = hash === this.hash && this.hasBytes ? length ^ this.text.length : 1;
    let bits = 0;
    for (let i = 0; i < length; i++) {
      const byte = source[i]!;
      differences |= bytes[i]! ^ byte;
      bits |= byte;
      bytes[i] = byte;
    }
    if (differences === 0) return;
    this.text = bytesKey(source, 0, length);
    this.hash = hash;
    this.isAscii = bits < 128;
    this.hasBytes = true;
    this.foundBy = 0;
  }
}

/** `TextKey.hash` of the text with these characters. */
export function hashOfBytes(bytes: Uint8Array, from: number, to: number): number {
  let hash = to - from;
  for (let i = from; i < to; i++) hash = Math.imul(hash ^ bytes[i]!, FNV_PRIME);
  return hash ^ (hash >>> 15);
}

const recent = [new TextKey(), new TextKey()];
const newest = { position: 0 };
/** By hash. There are enough for the keys of several open transactions. */
const madeOfBytes = Array.from({ length: 128 }, () => new TextKey());

/** The result is valid until this function or `keyOfBytes` is called for another text. */
export function textKeyOf(text: string): TextKey {
  const last = recent[newest.position]!;
  if (last.text === text) return last;
  newest.position ^= 1;
  const other = recent[newest.position]!;
  if (other.text !== text) other.load(text);
  return other;
}

/**
 * The string of up to `KEY_BYTES_MAX` bytes. For a recent key it is the same string as before, which V8
 * compares by its address.
 */
export function keyOfBytes(bytes: Uint8Array, length: number): string {
  const hash = hashOfBytes(bytes, 0, length);
  const key = madeOfBytes[hash & (madeOfBytes.length - 1)]!;
  key.loadBytes(bytes, length, hash);
  if (recent[newest.position] !== key) {
    newest.position ^= 1;
    recent[newest.position] = key;
  }
  return key.text;
}
