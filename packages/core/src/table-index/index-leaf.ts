/**
 * A leaf of an index tree. It holds only row ids, so an entry takes 8 bytes, and every comparison reads a
 * row, which usually misses the CPU cache. A new row id is therefore appended without a search, and the leaf
 * is sorted only when it is read or split.
 */
import type { Bound } from "./index-range.ts";
import { comparePrefixes, type SortValue } from "./sort-value.ts";

/** The entries of one index in one version of a table. */
export interface Entries {
  /** The values of the indexed columns and the key. They differ from row to row. */
  at(place: number): SortValue[];
  /** Compares the entry with as many values as are given. */
  compare(place: number, values: readonly SortValue[]): number;
}

/** With more unsorted row ids, reading every row once is cheaper than a binary search for each. */
const SEARCHED_MAX = 8;

/**
 * Its set of row ids never changes. Sorting is safe, since all versions with the leaf agree on its entries.
 */
export class Leaf {
  readonly #places: number[];
  /** The row ids before this position are in order. */
  #sorted: number;

  private constructor(places: number[], sorted: number) {
    this.#places = places;
    this.#sorted = sorted;
  }

  /** A leaf with part of a sorted list of row ids. */
  static of(sorted: ArrayLike<number> = [], from = 0, to: number = sorted.length): Leaf {
    const places = new Array<number>(to - from);
    for (let i = from; i < to; i++) places[i - from] = sorted[i]!;
    return new Leaf(places, places.length);
  }

  get size(): number {
    return this.#places.length;
  }

  with(place: number): Leaf {
    const old = this.#places;
    // `push` would reserve half as much again.
    const places = new Array<number>(old.length + 1);
    for (let i = 0; i < old.length; i++) places[i] = old[i]!;
    places[old.length] = place;
    return new Leaf(places, this.#sorted);
  }

  without(place: number): Leaf {
    const old = this.#places;
    const at = old.indexOf(place);
    if (at < 0) throw new Error(`Invariant TB-11: the index has an entry for the row ${place}`);
    const places = new Array<number>(old.length - 1);
    for (let i = 0; i < at; i++) places[i] = old[i]!;
    for (let i = at; i < places.length; i++) places[i] = old[i + 1]!;
    return new Leaf(places, at < this.#sorted ? this.#sorted - 1 : this.#sorted);
  }

  /** The row ids in index order. */
  ordered(entries: Entries): readonly number[] {
    const places = this.#places;
    if (places.length - this.#sorted > SEARCHED_MAX) {
      const rows = places.map((place) => ({ place, entry: entries.at(place) }));
      rows.sort((a, b) => comparePrefixes(a.entry, b.entry));
      for (let i = 0; i < rows.length; i++) places[i] = rows[i]!.place;
      this.#sorted = places.length;
    }
    for (; this.#sorted < places.length; this.#sorted++) {
      const place = places[this.#sorted]!;
      const at = search(places, this.#sorted, { values: entries.at(place), isAfter: true }, entries);
      for (let i = this.#sorted; i > at; i--) places[i] = places[i - 1]!;
      places[at] = place;
    }
    return places;
  }

  /** The number of entries before the bound. */
  rankOf(bound: Bound, entries: Entries): number {
    return search(this.ordered(entries), this.size, bound, entries);
  }
}

function search(places: readonly number[], end: number, bound: Bound, entries: Entries): number {
  const { values, isAfter } = bound;
  let low = 0;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const order = entries.compare(places[middle]!, values);
    if (order < 0 || (order === 0 && isAfter)) low = middle + 1;
    else high = middle;
  }
  return low;
}
