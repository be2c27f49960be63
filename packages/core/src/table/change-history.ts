/**
 * The recent changes of tables of which a reader keeps a copy, such as the SQL engine. A history begins when
 * such a reader first sees a version, and each later version adds the ids of the rows that it changes. It
 * holds no rows and no earlier version, so it keeps none of them in memory.
 */
import type { ChangedRowIds } from "./row-table.ts";

/** A history restarts after this many changed rows and versions. Readers then read the whole table. */
const WEIGHT_MAX = 16_384;

/** One version in a history: a linked list from the newest version to the first one that was read. */
export class Step {
  readonly before: Step | undefined;
  /** The ids of the rows that differ from the previous version. */
  readonly changed: readonly number[];
  /** The number of row ids, or of rows in a value without a key. */
  readonly nextRowId: number;
  /** The number of changed rows and versions since the history began, for `WEIGHT_MAX`. */
  readonly weight: number;
  /**
   * The store, commit timestamp and key under which a reader saw this version. The next read walks back to
   * this label to collect the changed rows.
   */
  label: string | undefined = undefined;

  constructor(nextRowId: number, before?: Step, changed: readonly number[] = []) {
    this.before = before;
    this.changed = changed;
    this.nextRowId = nextRowId;
    this.weight = before === undefined ? 0 : before.weight + changed.length + 1;
  }
}

const steps = new WeakMap<object, Step>();

/** The last step of a value. If it has no history, one begins here. */
export function stepOf(value: object, nextRowId: number): Step {
  if (!steps.has(value)) steps.set(value, new Step(nextRowId));
  return steps.get(value)!;
}

/** @param changes undefined if the rows have new ids */
export function continueHistory(
  base: object,
  next: object,
  nextRowId: number,
  changes: Pick<ChangedRowIds, "changed"> | undefined,
): void {
  const before = steps.get(base);
  if (before === undefined || next === base) return;
  const continues = changes !== undefined && before.weight + changes.changed.length < WEIGHT_MAX;
  steps.set(next, continues ? new Step(nextRowId, before, changes.changed) : new Step(nextRowId));
}

/** Gives a value the history that `later` had this many versions ago. */
export function rewindHistory(later: object, value: object, versions: number): void {
  let step = steps.get(later);
  for (let i = 0; i < versions && step !== undefined; i++) step = step.before;
  if (step !== undefined) steps.set(value, step);
}
