/**
 * Runs of index entries that a reader does not see, because it or a later commit has changed their rows. A
 * reader that repeatedly deletes the first row would otherwise pass over all its deletions each time.
 *
 * A run stays hidden, since any entry that a later commit adds to it is hidden too.
 */
import { comparePrefixes, type SortValue } from "../table/sort-value.ts";
import { firstFailing } from "./indexes/entry-list.ts";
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
  #rollbacks = 0;

  /** Forgets the runs if rows may have become visible. */
  validFor(snapshot: number, buffer: RowBuffer | undefined): this {
    const rollbacks = buffer?.rollbacks ?? 0;
    if (snapshot !== this.#snapshot || buffer !== this.#buffer || rollbacks !== this.#rollbacks)
      this.#runs = [];
    [this.#snapshot, this.#buffer, this.#rollbacks] = [snapshot, buffer, rollbacks];
    return this;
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
