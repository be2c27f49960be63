/**
 * Recent keys that were strings, with what is known about them. A character of a string costs V8 several
 * times as much as a byte, and a transaction checks, hashes and compares each key repeatedly.
 */

/** The bytes of a longer key are not kept. */
const BYTES_MAX = 64;
const FNV_PRIME = 0x01000193;
/** See `cells/cell.ts`. */
const { charCodeAt } = String.prototype;

export class TextKey {
  text = "";
  hash = 0;
  /** False if it is not known. */
  isAscii = false;
  /** Whether `bytes` begins with the characters of `text`. */
  hasBytes = false;
  readonly bytes: Uint8Array = new Uint8Array(BYTES_MAX);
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
}

/** `TextKey.hash` of the text with these characters. */
export function hashOfBytes(bytes: Uint8Array, from: number, to: number): number {
  let hash = to - from;
  for (let i = from; i < to; i++) hash = Math.imul(hash ^ bytes[i]!, FNV_PRIME);
  return hash ^ (hash >>> 15);
}

/** Like `hashOfBytes`, of a part of a text. */
export function hashOfChars(text: string, from: number, to: number): number {
  let hash = to - from;
  for (let i = from; i < to; i++) hash = Math.imul(hash ^ charCodeAt.call(text, i), FNV_PRIME);
  return hash ^ (hash >>> 15);
}

const recent = [new TextKey(), new TextKey()];
const newest = { position: 0 };

/** The result is valid until this function is called for another text. */
export function textKeyOf(text: string): TextKey {
  const last = recent[newest.position]!;
  if (last.text === text) return last;
  newest.position ^= 1;
  const other = recent[newest.position]!;
  if (other.text !== text) other.load(text);
  return other;
}
