/**
 * The tree of one index in one version of a table. A commit only records which entries it has outdated. The
 * tree catches up when it is read, or after `PENDING_MAX` changes, so many commits share the copying of its
 * branches. No result depends on when that happens (TB-11).
 */
import type { IndexEntries } from "./index-entries.ts";
import { type IndexTree, TreeEdit } from "./index-tree.ts";
import type { SortValue } from "./sort-value.ts";

/** This many changes are applied in a few milliseconds. */
const PENDING_MAX = 2048;

/** The entry that a row had before it was changed or deleted. */
export interface OutdatedEntry {
  readonly place: number;
  readonly entry: readonly SortValue[];
}

export class DeferredTree {
  /** Invariant: exactly one of `#tree` and `#previous` is set. */
  #tree: IndexTree | undefined;
  #previous: DeferredTree | undefined = undefined;
  #outdated: readonly OutdatedEntry[] | undefined = undefined;
  /** The changes since the last version that has its tree. */
  #pending = 0;
  /** The number of row ids of the table. Higher ids belong to rows that were added afterwards. */
  readonly #places: number;

  constructor(tree: IndexTree | undefined, places: number) {
    this.#tree = tree;
    this.#places = places;
  }

  /** The tree of the next version. @param entries those of that version */
  after(outdated: readonly OutdatedEntry[], entries: IndexEntries): DeferredTree {
    const count = outdated.length + entries.places - this.#places;
    if (count === 0) return this;
    const next = new DeferredTree(undefined, entries.places);
    next.#previous = this;
    next.#outdated = outdated;
    next.#pending = this.#pending + count;
    if (next.#pending >= PENDING_MAX) next.current(entries);
    return next;
  }

  /** @param entries those of a version that has this tree */
  current(entries: IndexEntries): IndexTree {
    if (this.#tree !== undefined) return this.#tree;
    // The tree has the oldest entry of each row, which is the last one that this loop meets.
    const outdated = new Map<number, readonly SortValue[]>();
    let base: DeferredTree = this;
    for (; base.#tree === undefined; base = base.#previous!) {
      for (const { place, entry } of base.#outdated!) outdated.set(place, entry);
    }
    const edit = new TreeEdit(base.#tree, entries);
    for (const [place, entry] of outdated) if (place < base.#places) edit.remove(entry, place);
    for (const place of outdated.keys()) if (place < base.#places && entries.has(place)) edit.add(place);
    for (let place = base.#places; place < this.#places; place++) if (entries.has(place)) edit.add(place);
    this.#tree = edit.result;
    this.#previous = this.#outdated = undefined;
    this.#pending = 0;
    return this.#tree;
  }
}
