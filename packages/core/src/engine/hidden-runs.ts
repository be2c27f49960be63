/**
 * Runs of index entries that a reader does not see, because it or a later commit has changed their rows. A
 * reader that repeatedly deletes the first row would otherwise pass over all its deletions each time.
 *
 * A run stays hidden, since any entry that a later commit adds to it is hidden too. Only a rollback of the
 * reader's own change makes an entry visible again.
 */
import { comparePrefixes, type SortValue } from "../table/sort-value.ts";
import { firstFailing } from "./indexes/entry-list.ts";
import type { RowIndex } from "./indexes/row-index.ts";
import type { RowBuffer } from "./row-buffer.ts";

type Entry = readonly SortValue[];

/** Both entries are part of the run. */
export interface Run {
  readonly low: Entry;
  readonly high: Entry;
}

export class HiddenRuns {
  /** Ascending and disjoint. */
  #runs: Run[] = [];
  #snapshot = 0;
  #buffer: RowBuffer | undefined = undefined;
  /** How many of the buffer's undone keys the runs account for. */
  #undone = 0;

  /** Forgets the runs of another snapshot or buffer, in which other rows are visible. */
  validFor(snapshot: number, buffer: RowBuffer | undefined): this {
    if (snapshot === this.#snapshot && buffer === this.#buffer) return this;
    this.#runs = [];
    [this.#snapshot, this.#buffer, this.#undone] = [snapshot, buffer, buffer?.undoneKeys.length ?? 0];
    return this;
  }

  /** Takes the rows out of the runs whose changes were rolled back since the last call. */
  revealUndone(primary: RowIndex, index: RowIndex): void {
    const buffer = this.#buffer;
    while (buffer !== undefined && this.#undone < buffer.undoneKeys.length) {
      const key = buffer.undoneKeys[this.#undone++]!;
      const rowId = buffer.find(key) === undefined ? primary.find(key) : -1;
      if (rowId >= 0) this.#split(index, index.entryAt(rowId));
    }
  }

  #split(index: RowIndex, entry: Entry): void {
    const runs = this.#runs;
    const at = firstFailing(0, runs.length, (i) => comparePrefixes(runs[i]!.high, entry) < 0);
    const run = runs[at];
    if (run === undefined || comparePrefixes(run.low, entry) > 0) return;
    const { name } = index.layout.definition;
    const parts: Run[] = [];
    const before = {
      index: name,
      low: { values: run.low, isAfter: false },
      high: { values: entry, isAfter: false },
    };
    const after = {
      index: name,
      low: { values: entry, isAfter: true },
      high: { values: run.high, isAfter: true },
    };
    index.scan(before, true, (rowId) => {
      parts.push({ low: run.low, high: index.entryAt(rowId) });
      return false;
    });
    index.scan(after, false, (rowId) => {
      parts.push({ low: index.entryAt(rowId), high: run.high });
      return false;
    });
    runs.splice(at, 1, ...parts);
  }

  /** Adds a run, joins it with those that it overlaps, and returns the result. */
  add(low: Entry, high: Entry): Run {
    const runs = this.#runs;
    const first = firstFailing(0, runs.length, (i) => comparePrefixes(runs[i]!.high, low) < 0);
    let end = first;
    while (end < runs.length && comparePrefixes(runs[end]!.low, high) <= 0) end++;
    const run = {
      low: end > first && comparePrefixes(runs[first]!.low, low) < 0 ? runs[first]!.low : low,
      high: end > first && comparePrefixes(runs[end - 1]!.high, high) > 0 ? runs[end - 1]!.high : high,
    };
    runs.splice(first, end - first, run);
    return run;
  }
}

export type RunsByIndex = WeakMap<object, HiddenRuns>;

export function hiddenRunsIn(
  known: RunsByIndex,
  index: object,
  snapshot: number,
  buffer: RowBuffer | undefined,
): HiddenRuns {
  if (!known.has(index)) known.set(index, new HiddenRuns());
  return known.get(index)!.validFor(snapshot, buffer);
}
