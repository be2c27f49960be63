/**
 * Numbers that sort like index entries, so that most comparisons read no row. A smaller number means a
 * smaller entry, but equal numbers decide nothing (TB-10).
 *
 * An entry has two prefixes, for the beginning of its values. Its abbreviated key is their distance from the
 * prefixes of a nearby entry, rounded to 32 bits. If the entries begin with several integers, such as the
 * numbers of a shop, a till and a sale, the first prefix holds as many of these as fit.
 */
import type { SortValue } from "../../table/sort-value.ts";

export interface Prefixes {
  first: number;
  second: number;
}

/** This many bytes fit into a number, followed by three bits for their count. */
const PREFIX_BYTES = 6;

/** For each of the first two parts of an entry, what most of its texts begin with, as in `customer-`. */
export type Stems = readonly [string, string];

export const NO_STEMS: Stems = ["", ""];

/** A stem has no digits, so that it outlasts the dates and counters in new keys. */
export function stemOf(a: SortValue, b: SortValue): string {
  if (typeof a !== "string" || typeof b !== "string") return "";
  let length = 0;
  while (length < a.length && a[length] === b[length] && !/\d/.test(a[length]!)) length++;
  return a.slice(0, length);
}

/** @param isAfter whether missing values sort last, as in a `Bound` */
export function setPrefixes(
  target: Prefixes,
  values: readonly SortValue[],
  isAfter: boolean,
  stems: Stems,
): void {
  const beyond = isAfter ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
  const first = values[0];
  if (typeof first === "string") {
    const start = startOf(first, stems[0]);
    target.first = prefixOfText(first, stems[0], start);
    if (first.length - start >= PREFIX_BYTES) {
      target.second = prefixAt(first, start + PREFIX_BYTES);
      return;
    }
  } else target.first = first === undefined ? beyond : prefixOf(first);
  const second = values.length > 1 ? values[1] : undefined;
  if (first !== undefined && typeof first !== "string" && !isWholePrefix(first, "")) target.second = 0;
  else if (typeof second === "string")
    target.second = prefixOfText(second, stems[1], startOf(second, stems[1]));
  else target.second = second === undefined ? beyond : prefixOf(second);
}

/** A packed integer has six bits for its length, and then its digits after the leading one. */
const LENGTH_BITS = 6;
const PACKED_BITS = 52;
const PACKED_MAX = 2 ** (PACKED_BITS - LENGTH_BITS + 1);
const POWERS = Float64Array.from({ length: PACKED_BITS + 1 }, (_, i) => 2 ** i);

/**
 * Like `setPrefixes`, for entries that begin with `count` integers. The second prefix is that of the first
 * value which is not packed. In its place, the first prefix has only zeros if it sorts before all values that
 * would fit, and else only ones.
 */
export function setPackedPrefixes(
  target: Prefixes,
  values: readonly SortValue[],
  isAfter: boolean,
  count: number,
): void {
  let packed = 0;
  let free = PACKED_BITS;
  let part = 0;
  for (const end = Math.min(count, values.length); part < end; part++) {
    const value = values[part];
    if (typeof value !== "number" || !(value >= 0 && value < PACKED_MAX)) break;
    const length = value < 2 ** 31 ? 32 - Math.clz32(value) : 63 - Math.clz32(value / 2 ** 31);
    const digits = Math.max(0, length - 1);
    if (LENGTH_BITS + digits > free) break;
    free -= LENGTH_BITS + digits;
    // The leading one of the value adds to the length, so no code is zero.
    packed += (value === 0 ? 1 : length * POWERS[digits]! + value) * POWERS[free]!;
  }
  const beyond = isAfter ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
  const second = part < values.length ? prefixOf(values[part]!) : beyond;
  target.first = part === count || second < 0 ? packed : packed + POWERS[free]! - 1;
  target.second = second;
}

/** A number that never decreases if the value increases. */
function prefixOf(value: SortValue): number {
  return typeof value === "number" && value < Number.MAX_VALUE ? value : prefixOfOther(value);
}

/** Above each result of `prefixAt`. */
const TEXT_PREFIXES = 2 ** (8 * PREFIX_BYTES + 3);
/** See `cells/cell.ts`. */
const { charCodeAt } = String.prototype;

/** Where the prefix of a text begins. */
function startOf(text: string, stem: string): number {
  if (text.length < stem.length) return 0;
  for (let i = 0; i < stem.length; i++) if (charCodeAt.call(text, i) !== charCodeAt.call(stem, i)) return 0;
  return stem.length;
}

/** A text without the stem sorts before or after all that have it, and keeps as many bytes as without one. */
function prefixOfText(text: string, stem: string, start: number): number {
  const prefix = prefixAt(text, start);
  return start === stem.length ? prefix : prefix + (text < stem ? -TEXT_PREFIXES : TEXT_PREFIXES);
}

function prefixAt(text: string, start: number): number {
  const count = Math.min(PREFIX_BYTES, text.length - start);
  let prefix = 0;
  for (let i = 0; i < PREFIX_BYTES; i++)
    prefix = prefix * 256 + (i < count ? charCodeAt.call(text, start + i) : 0);
  return 8 * prefix + count;
}

function prefixOfOther(value: SortValue): number {
  if (typeof value === "string") return prefixAt(value, 0);
  if (value === null) return Number.POSITIVE_INFINITY;
  const number = Number(value);
  return Number.isNaN(number) ? Number.MAX_VALUE : Math.min(number, Number.MAX_VALUE);
}

/** Whether no other value has the same prefix, so that the second prefix can be that of the next column. */
export function isWholePrefix(value: SortValue, stem: string): boolean {
  if (typeof value === "number") return Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (typeof value === "string") return value.length - startOf(value, stem) < PREFIX_BYTES;
  return value === null || Math.abs(Number(value)) <= Number.MAX_SAFE_INTEGER;
}

const floats = new Float32Array(2);
const words = new Int32Array(floats.buffer);
const LOW_HALF = 0xffff;
/** The keys nearer to zero would be those of distances below 2^-63. */
const SAME_FIRST_MAX = 2 ** 29;

/**
 * The distances are 32-bit floats, so any of them fits. If the first is zero, the key has 30 bits of the
 * second. Otherwise it has the upper half of the first. Of all first prefixes that share that half, the one
 * that loses nothing is ordered by 15 bits of the second, and the others by 15 more of their own.
 *
 * @param bases has the prefixes of the nearby entry at `at`
 */
export function abbreviate({ first, second }: Prefixes, bases: Float64Array, at: number): number {
  const base = bases[at]!;
  const secondBase = bases[at + 1]!;
  // The difference of equal infinities would be NaN.
  floats[1] = second === secondBase ? 0 : second - secondBase;
  const secondBits = sortableBits(words[1]!);
  if (first === base) return secondBits >> 2;
  floats[0] = first - base;
  const firstBits = sortableBits(words[0]!);
  const finer = (firstBits & LOW_HALF) >> 1;
  let key = firstBits & ~LOW_HALF;
  words[0]! &= ~LOW_HALF;
  const exact = base + floats[0];
  // The exact one is nearest to the base.
  if (first === exact) key |= (secondBits >> 17) + (first > base ? 0x4000 : 0xc000);
  else if (first > exact) key |= first > base ? 0x8000 | finer : LOW_HALF;
  else if (first < base) key |= finer;
  return first > base ? Math.max(key, SAME_FIRST_MAX) : Math.min(key, -SAME_FIRST_MAX);
}

/** The bits of negative floats sort in reverse. */
function sortableBits(bits: number): number {
  return bits ^ ((bits >> 31) >>> 1);
}
