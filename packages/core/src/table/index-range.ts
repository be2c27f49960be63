/** Ranges of an index, and their forms as lock names, cursors and messages. */
import { bytesKey } from "../arrow/key-value.ts";
import { KhonsuError } from "../errors.ts";
import { comparePrefixes, orderedText, type SortValue } from "./sort-value.ts";

/** The position before or after all entries that start with some values. @internal */
export interface Bound {
  readonly values: readonly SortValue[];
  readonly isAfter: boolean;
}

/** @internal */
export interface IndexRange {
  /** The name of a secondary index, or "" for the primary key. */
  readonly index: string;
  readonly low: Bound;
  readonly high: Bound;
}

/** @internal */
export interface IndexQuery extends IndexRange {
  readonly isReverse: boolean;
  /** The maximum number of rows. It may be infinite. */
  readonly limit: number;
}

/** @internal */
export const FIRST: Bound = { values: [], isAfter: false };
/** @internal */
export const LAST: Bound = { values: [], isAfter: true };

export function compareBounds(a: Bound, b: Bound): number {
  const order = comparePrefixes(a.values, b.values);
  if (order !== 0) return order;
  if (a.values.length === b.values.length) return Number(a.isAfter) - Number(b.isAfter);
  if (a.values.length < b.values.length) return a.isAfter ? 1 : -1;
  return b.isAfter ? -1 : 1;
}

export function isBefore(entry: readonly SortValue[], bound: Bound): boolean {
  const order = comparePrefixes(entry, bound.values);
  return order < 0 || (order === 0 && bound.isAfter);
}

export function isInRange(entry: readonly SortValue[], { low, high }: IndexRange): boolean {
  return !isBefore(entry, low) && isBefore(entry, high);
}

/**
 * The part of the range that a page has read. It ends at the last row only if the page is full (TB-8).
 * @internal
 */
export function rangeRead(query: IndexQuery, last: readonly SortValue[] | undefined): IndexRange {
  const { index, low, high, isReverse } = query;
  if (last === undefined) return { index, low, high };
  const end = { values: last, isAfter: !isReverse };
  return isReverse ? { index, low: end, high } : { index, low, high: end };
}

/** Entries and bounds of one index sort like these strings. */
export function orderedName(index: string, values: readonly SortValue[], isAfter = false): string {
  let name = `${index.length}:${index}`;
  for (const value of values) name += orderedText(value);
  return isAfter ? `${name}\uffff` : name;
}

/** A value as JSON, which cannot represent bigints or all numbers. */
function toJson(value: SortValue): unknown {
  if (typeof value === "bigint") return { integer: String(value) };
  return typeof value === "number" && !Number.isFinite(value) ? { number: String(value) } : value;
}

/** @throws TypeError, SyntaxError if the list does not hold results of `toJson` */
function fromJson(values: unknown): SortValue[] {
  return (values as unknown[]).map((value) => {
    if (value === null || typeof value !== "object") return value as SortValue;
    const { integer, number } = value as { integer?: string; number?: string };
    return number === undefined ? BigInt(integer!) : Number(number);
  });
}

/** A cursor holds the entry of the last row, so it stays valid when that row is deleted (TB-9). */
export function encodeCursor(index: string, entry: readonly SortValue[]): string {
  if (index !== last.index) last = { index, start: `["${encodeURIComponent(index)}"` };
  // `JSON.stringify` of the whole list would cost as much as reading several rows.
  let json = last.start;
  for (const value of entry) json += `,${Number.isFinite(value) ? value : JSON.stringify(toJson(value))}`;
  return base64Url(`${json}]`);
}

/** The index of the last cursor, and the beginning of its JSON. */
let last = { index: "", start: '[""' };

const DIGITS = new TextEncoder().encode("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");
const digits = new Uint8Array(64);

/** Without padding. For a short text, `btoa` alone costs as much as reading several rows. */
function base64Url(bytes: string): string {
  const length = Math.ceil((4 * bytes.length) / 3);
  if (length > digits.length)
    return btoa(bytes).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
  for (let i = 0, at = 0; i < bytes.length; i += 3, at += 4) {
    const second = i + 1 < bytes.length ? bytes.charCodeAt(i + 1) : 0;
    const bits =
      (bytes.charCodeAt(i) << 16) | (second << 8) | (i + 2 < bytes.length ? bytes.charCodeAt(i + 2) : 0);
    digits[at] = DIGITS[bits >> 18]!;
    digits[at + 1] = DIGITS[(bits >> 12) & 63]!;
    digits[at + 2] = DIGITS[(bits >> 6) & 63]!;
    digits[at + 3] = DIGITS[bits & 63]!;
  }
  return bytesKey(digits, 0, length);
}

/** @throws KhonsuError `KHONSU_INVALID_RANGE` unless it is a cursor of this index, with `length` values */
export function decodeCursor(index: string, cursor: string, length: number): SortValue[] {
  try {
    const [name, ...values] = JSON.parse(atob(cursor.replaceAll("-", "+").replaceAll("_", "/")));
    if (name === encodeURIComponent(index) && values.length === length) return fromJson(values);
  } catch {
    // Reported below.
  }
  throw new KhonsuError(
    "KHONSU_INVALID_RANGE",
    "Cannot continue: after or until is not a cursor of this index",
  );
}

/** @internal */
export function encodeQuery({ index, low, high, isReverse, limit }: IndexQuery): string {
  const bounds = [low, high].map(({ values, isAfter }) => [isAfter, values.map(toJson)]);
  return JSON.stringify([index, ...bounds, isReverse, Number.isFinite(limit) ? limit : null]);
}

/** @throws KhonsuError `KHONSU_INVALID_RANGE` if the text is not a result of `encodeQuery` @internal */
export function decodeQuery(text: string): IndexQuery {
  try {
    const [index, low, high, isReverse, limit] = JSON.parse(text);
    const bound = ([isAfter, values]: unknown[]): Bound => ({
      values: fromJson(values),
      isAfter: isAfter === true,
    });
    if (typeof index === "string" && (limit === null || (Number.isInteger(limit) && limit >= 0))) {
      const most = limit ?? Number.POSITIVE_INFINITY;
      return { index, low: bound(low), high: bound(high), isReverse: isReverse === true, limit: most };
    }
  } catch {
    // Reported below.
  }
  throw new KhonsuError("KHONSU_INVALID_RANGE", "Cannot read a range of an index: it is malformed");
}
