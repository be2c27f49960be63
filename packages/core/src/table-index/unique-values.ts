/**
 * Finds the row that has given values in a unique index, by hashing. This enforces uniqueness (TB-6) without
 * the index tree. All versions of a table share the hash tables, as they do for the primary key.
 */
import type { KeyValue } from "../arrow/key-value.ts";
import { type KeyedPlaces, KeyPlaces } from "../table/key-places.ts";
import { orderedText, type SortValue } from "./sort-value.ts";

const SLICE_ROWS = 1 << 13;

/** The rows of one version, with the values of the unique columns as their keys. */
export interface UniqueRows extends KeyedPlaces {
  readonly places: number;
  readonly numRows: number;
}

/** One primitive for the values of the unique columns. Null if one of them is null: nulls are distinct. */
export function uniqueKeyOf(values: readonly SortValue[]): KeyValue | null {
  if (values.length === 1) return values[0] as SortValue;
  return values.includes(null) ? null : values.map(orderedText).join("");
}

/**
 * Hashes all rows, and yields periodically.
 *
 * @returns the hash index, or the id of the first row that repeats the values of an earlier one
 */
export function* hashAll(rows: UniqueRows): Generator<void, KeyPlaces | number, void> {
  let index = KeyPlaces.for(rows.numRows);
  for (let place = 0; place < rows.places; place += SLICE_ROWS) {
    const result = hashRange(index, rows, place, Math.min(rows.places, place + SLICE_ROWS));
    if (typeof result === "number") return result;
    index = result;
    yield;
  }
  return index;
}

function hashRange(start: KeyPlaces, rows: UniqueRows, from: number, to: number): KeyPlaces | number {
  let index = start;
  for (let place = from; place < to; place++) {
    const key = rows.keyAt(place);
    if (key === null || key === undefined) continue;
    if (index.hasOther(key, place, rows)) return place;
    index = index.add(key, place, rows);
  }
  return index;
}

/**
 * Hashes the rows that are new or have new values. Their old values do not count, so one operation may swap
 * two values (TB-7).
 *
 * @returns as `hashAll`
 */
export function hashChanged(
  start: KeyPlaces,
  rows: UniqueRows,
  places: readonly number[],
): KeyPlaces | number {
  // A transaction that did not commit may have hashed a later row of the list already. It must stay
  // invisible until its turn, or the reported duplicate would depend on the history of a replica.
  const waiting = places.length > 1 ? new Set(places) : undefined;
  const hashed: KeyedPlaces =
    waiting === undefined ? rows : { keyAt: (place) => (waiting.has(place) ? undefined : rows.keyAt(place)) };
  let index = start;
  for (const place of places) {
    waiting?.delete(place);
    const key = rows.keyAt(place);
    if (key === null || key === undefined) continue;
    if (index.hasOther(key, place, hashed)) return place;
    index = index.add(key, place, hashed);
  }
  return index;
}
