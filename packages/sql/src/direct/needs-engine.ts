/** The direct path gives up by throwing, and always before it has an effect (SQ-8). */

/** It is no `Error`, since a stack trace would cost more than most statements. */
export class NeedsEngine {
  /** For EXPLAIN. */
  readonly what: string;

  constructor(what: string) {
    this.what = what;
  }
}

/** The engine's copy of the table serves such a statement better than its keys do. */
export const TOO_MANY_ROWS: NeedsEngine = new NeedsEngine("too many rows");
export const UNCERTAIN: NeedsEngine = new NeedsEngine("a value that could be rounded or refused");

/** For one run of a statement, the rows of a table or the values of a list may be at most this many. */
export const ROWS_MAX = 4096;
/** For all runs together, at most this many cells stay in the heap. */
export const HELD_CELLS_MAX = 200_000;

export function certain<T>(value: T | undefined): T {
  if (value === undefined) throw UNCERTAIN;
  return value;
}
