/**
 * The key of a row as the engine compares it. A composite key is its parts and their hash. It makes its text,
 * which logs and messages hold, only when that is asked for. The text stands for the same key everywhere.
 */
import { isSameKey, type KeyValue } from "../arrow/key-value.ts";
import { joinKey } from "./composite-key.ts";
import { hashOfChars, textKeyOf } from "./text-key.ts";

export type RowKey = KeyValue | CompositeKey;

export class CompositeKey {
  declare readonly parts: readonly KeyValue[];
  declare readonly hash: number;
  declare private joined: string | undefined;

  /** @param parts are kept, so the caller must not change them */
  constructor(parts: readonly KeyValue[], hash: number) {
    this.parts = parts;
    this.hash = hash;
    this.joined = undefined;
  }

  get text(): string {
    this.joined ??= joinKey(this.parts) as string;
    return this.joined;
  }
}

/** Null if a part is null. @param parts at least two, which the caller must not change */
export function compositeKeyOf(parts: readonly (KeyValue | null)[]): CompositeKey | null {
  let hash = NO_PARTS;
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i]!;
    if (part === null) return null;
    hash = withPart(hash, hashOfPart(part), i === parts.length - 1);
  }
  return new CompositeKey(parts as readonly KeyValue[], hash);
}

/** The key as a primitive, for a `Map`, a log or a message. */
export function keyValueOf(key: RowKey): KeyValue;
export function keyValueOf(key: RowKey | null): KeyValue | null;
export function keyValueOf(key: RowKey | null): KeyValue | null {
  return typeof key === "object" && key !== null ? key.text : key;
}

export function isSameRowKey(a: RowKey | null | undefined, b: RowKey): boolean {
  if (a === b) return true;
  if (a === null || a === undefined) return false;
  if (typeof a !== "object") return typeof b === "object" ? a === b.text : isSameKey(a, b);
  return typeof b === "object" ? a.hash === b.hash && haveSameParts(a, b) : a.text === b;
}

/** Equal parts may have different types, or be NaN. Only their texts show that. */
function haveSameParts(a: CompositeKey, b: CompositeKey): boolean {
  for (let i = 0; i < a.parts.length; i++) if (a.parts[i] !== b.parts[i]) return a.text === b.text;
  return true;
}

const float = new Float64Array(1);
const words = new Int32Array(float.buffer);

/**
 * Equal keys have equal hashes, also 0 and -0. A 32-bit integer is its own hash. No format contains these.
 *
 * @param isComposite whether a string is the text of a composite key
 */
export function hashOf(key: RowKey, isComposite: boolean): number {
  if (typeof key === "object") return key.hash;
  if (typeof key === "number") {
    if ((key | 0) === key || Number.isNaN(key)) return key | 0;
    float[0] = key;
    return mix(words[0]!, words[1]!);
  }
  if (typeof key === "string") return isComposite ? hashOfJoined(key) : textKeyOf(key).hash;
  if (typeof key === "boolean") return key ? 1 : 0;
  return mix(Number(BigInt.asIntN(32, key)), Number(BigInt.asIntN(32, key >> 32n)));
}

function mix(low: number, high: number): number {
  const hash = Math.imul(high ^ (high >>> 16), 0x85ebca6b) ^ low;
  return hash ^ (hash >>> 15);
}

const SIGN = 1 << 31;
/** V8 folds a constant into the code only if it is not exported. */
const HIGHEST_BIT = 1 << 30;
/** The first argument of `withPart` for the first part. */
export const NO_PARTS = HIGHEST_BIT;
const LENGTH_BITS = 4;

/**
 * The hash of the parts so far and one more. Small natural numbers are packed into it, for as long as they
 * fit. Each but the last has its length and then its digits after the leading one, and a further one marks
 * the first free bit. Such a hash is not negative, and no other key of integers has it. So most lookups by
 * numbers, such as those of a shop and an article, need not compare the row.
 *
 * @param part the result of `hashOfPart`
 */
export function withPart(hash: number, part: number, isLast: boolean): number {
  if ((hash | part) >= 0) {
    const mark = hash & -hash;
    if (isLast && part >>> 1 < mark) return hash - mark + part;
    const length = 32 - Math.clz32(part);
    const digits = Math.max(0, length - 1);
    const next = mark >> (LENGTH_BITS + digits);
    if (!isLast && length < 1 << LENGTH_BITS && next > 0) {
      const code = (length << digits) | (part & ((1 << digits) - 1));
      return hash - mark + Math.imul(2 * code + 1, next);
    }
  }
  // The last part is only added, so that consecutive keys stay near each other in a `HashIndex`.
  const mixed = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35) + part) | SIGN;
}

/** `hashOfPart` of a text that is no integer, from its `hashOfBytes`. */
export function hashOfTextPart(ofBytes: number): number {
  return ofBytes | SIGN;
}

/** A longer part is no safe integer. */
export const INTEGER_LENGTH_MAX = 17;
const WORD = 2 ** 32;
const [MINUS, ZERO, COLON] = [45, 48, 58];
/** See `cells/cell.ts`. */
const { charCodeAt } = String.prototype;

/**
 * A part has the same hash as its text, since a joined key has nothing else. The hash is negative unless the
 * part is that number.
 */
export function hashOfPart(part: KeyValue): number {
  return typeof part === "number" && (part | 0) === part ? part | 0 : hashOfOtherPart(part);
}

function hashOfOtherPart(part: KeyValue): number {
  if (Number.isSafeInteger(part)) return hashOfInteger(part as number);
  const text = String(part);
  return hashOfPartText(text, 0, text.length);
}

function hashOfInteger(part: number): number {
  return (part | 0) === part ? part | 0 : mix(part | 0, Math.floor(part / WORD) | 0) | SIGN;
}

function hashOfPartText(text: string, from: number, to: number): number {
  const isNegative = to > from && charCodeAt.call(text, from) === MINUS;
  const start = isNegative ? from + 1 : from;
  // "007" and "-0" are other keys than 7 and 0, which an index of integers finds by their hashes alone.
  if (
    start === to ||
    to - from > INTEGER_LENGTH_MAX ||
    (to - from > 1 && charCodeAt.call(text, start) === ZERO)
  )
    return hashOfTextPart(hashOfChars(text, from, to));
  let value = 0;
  for (let at = start; at < to; at++) {
    const digit = charCodeAt.call(text, at) - ZERO;
    if (digit < 0 || digit > 9) return hashOfTextPart(hashOfChars(text, from, to));
    value = 10 * value + digit;
  }
  if (value > Number.MAX_SAFE_INTEGER) return hashOfTextPart(hashOfChars(text, from, to));
  return hashOfInteger(isNegative ? 0 - value : value);
}

/** The hash of the composite key with this text. Any other text gets some hash. */
function hashOfJoined(text: string): number {
  const end = text.length;
  let hash = NO_PARTS;
  for (let at = 0; at < end;) {
    let length = 0;
    for (; at < end && charCodeAt.call(text, at) !== COLON; at++)
      length = 10 * length + (charCodeAt.call(text, at) & 15);
    const start = Math.min(end, at + 1);
    at = Math.min(end, start + length);
    hash = withPart(hash, hashOfPartText(text, start, at), at === end);
  }
  return hash;
}
