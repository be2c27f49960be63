/** Ranges of an index, and their forms as lock names and messages. */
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

/** The query for the first entry that starts with the values. */
export function firstWith(index: string, values: readonly SortValue[]): IndexQuery {
  return {
    index,
    low: { values, isAfter: false },
    high: { values, isAfter: true },
    isReverse: false,
    limit: 1,
  };
}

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
export function toJson(value: SortValue): unknown {
  if (typeof value === "bigint") return { integer: String(value) };
  return typeof value === "number" && !Number.isFinite(value) ? { number: String(value) } : value;
}

/** @throws TypeError, SyntaxError if the list does not hold results of `toJson` */
export function fromJson(values: unknown): SortValue[] {
  return (values as unknown[]).map((value) => {
    if (value === null || typeof value !== "object") return value as SortValue;
    const { integer, number } = value as { integer?: string; number?: string };
    return number === undefined ? BigInt(integer!) : Number(number);
  });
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
