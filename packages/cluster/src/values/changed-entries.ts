/**
 * The index entries that rows had before and after the changes between two revisions. A shard tests the range
 * of each waiting live query against the same changes, so the entries of the newest revision are kept, and
 * sorted once many ranges have been tested.
 */

import { comparePrefixes, firstFailing, type IndexLayout, isBefore, isInRange } from "@khonsu/core/internal";
import type { IndexRange, SortValue } from "@khonsu/core/tables";
import type { Revision } from "./revision.ts";

/** Sorting costs about as much as this many scans. */
const SCANS_MAX = 8;

export class ChangedEntries {
  readonly #entries: (readonly SortValue[])[];
  #scanCount = 0;
  /** Whether each column holds text; undefined if it has only nulls. Empty until the entries are sorted. */
  #isText: (boolean | undefined)[] = [];

  constructor(entries: (readonly SortValue[])[]) {
    this.#entries = entries;
  }

  /** TX-41: the result does not depend on the ranges that were tested before. */
  hasAnyIn(range: IndexRange): boolean {
    const entries = this.#entries;
    if (++this.#scanCount === SCANS_MAX + 1) this.#sort();
    if (this.#scanCount <= SCANS_MAX || !this.#fits(range.low.values) || !this.#fits(range.high.values))
      return entries.some((entry) => isInRange(entry, range));
    const low = firstFailing(0, entries.length, (i) => isBefore(entries[i]!, range.low));
    return low < entries.length && isBefore(entries[low]!, range.high);
  }

  #sort(): void {
    const entries = this.#entries.sort(comparePrefixes);
    this.#isText = Array.from(entries[0] ?? [], (_, column) => {
      const value = entries.find((entry) => entry[column] !== null)?.[column];
      return value === undefined ? value : typeof value === "string";
    });
  }

  /** A bound comes from a client, and one with values of the wrong type has no position among the entries. */
  #fits(bound: readonly SortValue[]): boolean {
    return bound.every((value, column) => {
      const isText = typeof value === "string";
      const isNumeric = typeof value === "number" || typeof value === "bigint";
      return value === null || ((isText || isNumeric) && isText === (this.#isText[column] ?? isText));
    });
  }
}

/** Has one key: the revision of the last call. Its value is by earlier revision, and then by index. */
let kept = new WeakMap<Revision, WeakMap<Revision, Map<IndexLayout, ChangedEntries>>>();

/** Undefined if the undo log does not reach the earlier revision. */
export function changedEntries(
  earlier: Revision,
  later: Revision,
  layout: IndexLayout,
): ChangedEntries | undefined {
  if (!kept.has(later)) kept = new WeakMap([[later, new WeakMap()]]);
  const byIndex = kept.get(later)!.get(earlier) ?? new Map<IndexLayout, ChangedEntries>();
  const known = byIndex.get(layout);
  if (known !== undefined) return known;
  const records = later.recordsSince(earlier);
  if (records === undefined) return undefined;
  const entries: (readonly SortValue[])[] = [];
  for (const { before, after } of records) {
    if (before !== undefined) entries.push(layout.entryOf(before));
    if (after !== undefined) entries.push(layout.entryOf(after, before));
  }
  const changed = new ChangedEntries(entries);
  kept.get(later)!.set(earlier, byIndex.set(layout, changed));
  return changed;
}
