/**
 * Numbers that sort like index entries, so that most comparisons read no row. A smaller number means a
 * smaller entry, but equal numbers decide nothing (TB-10).
 *
 * An entry has two prefixes, for the beginning of its values. Its abbreviated key is their distance from the
 * prefixes of a nearby entry, rounded to 32 bits.
 */
import type { SortValue } from "../../table/sort-value.ts";

export interface Prefixes {
  first: number;
  second: number;
}

/** This many digits of base 257 fit into a number. The digit 0 means that the text has ended. */
const PREFIX_BYTES = 6;

/** @param isAfter whether missing values sort last, as in a `Bound` */
export function setPrefixes(target: Prefixes, values: readonly SortValue[], isAfter: boolean): void {
  const beyond = isAfter ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
  const first = values[0];
  target.first = first === undefined ? beyond : prefixOf(first, 0);
  if (first !== undefined && !isWholePrefix(first))
    target.second = typeof first === "string" ? prefixOf(first, 1) : 0;
  else target.second = values.length > 1 ? prefixOf(values[1]!, 0) : beyond;
}

/** A number that never decreases if the value increases. @param piece which bytes of a text */
function prefixOf(value: SortValue, piece: number): number {
  return typeof value === "number" && value < Number.MAX_VALUE ? value : prefixOfOther(value, piece);
}

function prefixOfOther(value: SortValue, piece: number): number {
  if (typeof value === "string") {
    let prefix = 0;
    for (let at = piece * PREFIX_BYTES; at < (piece + 1) * PREFIX_BYTES; at++)
      prefix = prefix * 257 + (at < value.length ? value.charCodeAt(at) + 1 : 0);
    return prefix;
  }
  if (value === null) return Number.POSITIVE_INFINITY;
  const number = Number(value);
  return Number.isNaN(number) ? Number.MAX_VALUE : Math.min(number, Number.MAX_VALUE);
}

/** Whether no other value has the same prefix, so that the second prefix can be that of the next column. */
export function isWholePrefix(value: SortValue): boolean {
  if (typeof value === "number") return Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (typeof value === "string") return value.length < PREFIX_BYTES;
  return value === null || Math.abs(Number(value)) <= Number.MAX_SAFE_INTEGER;
}

const floats = new Float32Array(2);
const words = new Int32Array(floats.buffer);
const LOW_HALF = 0xffff;

/**
 * Each half of the key is the upper half of a 32-bit float, so any distance fits, with eight significant bits.
 * Of all first prefixes that round alike, only the one that loses nothing is ordered by the second.
 *
 * @param bases has the prefixes of the nearby entry at `at`
 */
export function abbreviate({ first, second }: Prefixes, bases: Float64Array, at: number): number {
  const base = bases[at]!;
  const secondBase = bases[at + 1]!;
  // The difference of equal infinities would be NaN.
  floats[0] = first === base ? 0 : first - base;
  floats[1] = second === secondBase ? 0 : second - secondBase;
  const high = sortableBits(words[0]!) & ~LOW_HALF;
  words[0]! &= ~LOW_HALF;
  const exact = base + floats[0];
  if (first === exact) return high | ((sortableBits(words[1]!) >> 16) + 0x8000);
  return first < exact ? high : high | LOW_HALF;
}

/** The bits of negative floats sort in reverse. */
function sortableBits(bits: number): number {
  return bits ^ ((bits >> 31) >>> 1);
}
