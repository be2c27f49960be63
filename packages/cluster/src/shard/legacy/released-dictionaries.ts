/**
 * Decides which rows a dictionary refuses before `WIDENING_VERSION`, so that older logs replay to the
 * outcomes that clients received, and old and new nodes vote the same way (TX-43).
 *
 * Those releases refused rows once the dictionaries that a table referred to had more values together than
 * the index type can address. Unused values counted. A changed row referred to the dictionary of its own
 * batch until the table was compacted, which merged all of these permanently. Reads compacted a table too, so
 * replicas could disagree. This class models a replica that serves no reads, as every replay of a log does.
 */

import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import {
  addSizeBounds,
  doAllValuesFit,
  fits,
  gatherRows,
  type KeyValue,
  keysIn,
  type SizeBounds,
  sizeBoundsOf,
} from "@khonsu/core/values";
import { findRows } from "../../values/rows-by-key.ts";
import type { StoredValue } from "../../values/stored-value.ts";

/** A table was compacted once one row in this many had changed, and at least `CHANGES_MIN` rows. */
const ROWS_PER_CHANGE = 32;
const CHANGES_MIN = 16;

const FIRST_ROW = [{ source: 0, start: 0, length: 1 }] as const;

/** Rows that one step has put or deleted. */
interface Step {
  readonly keys: readonly (KeyValue | null)[];
  /** A row that has the dictionaries of the batch. Undefined: the rows were deleted. */
  readonly carrier: RecordBatch | undefined;
  /** The number of rows by which the table grows. */
  readonly growth: number;
}

/** The steps since the last compaction, the newest first. */
interface Pending extends Step {
  readonly before: Pending | undefined;
}

interface State {
  readonly model: Pick<RecordBatch, "schema" | "metadata">;
  /** A row that has the dictionaries of the last compaction. Undefined: there were no rows. */
  readonly settled: RecordBatch | undefined;
  readonly pending: Pending | undefined;
  /** The sum of all dictionaries. A table was compacted, and measured again, when it exceeded a limit. */
  readonly sizeBounds: SizeBounds;
  /**
   * Changed rows that still count towards the next compaction, although one has happened for another reason.
   */
  readonly settledChanges: number;
  /** An upper bound on the number of changed rows in `pending`. */
  readonly pendingChanges: number;
  readonly keyColumn: string | undefined;
  readonly rowCount: number;
  readonly isOverflowed: boolean;
}

export class ReleasedDictionaries {
  readonly #state: State;

  private constructor(state: State) {
    this.#state = state;
  }

  /** @param first the first rows of a value */
  static of(first: RecordBatch): ReleasedDictionaries {
    const settled = first.numRows === 0 ? undefined : first.slice(0, 1);
    return new ReleasedDictionaries({
      model: { schema: first.schema, metadata: first.metadata },
      settled,
      pending: undefined,
      sizeBounds: sizeBoundsOf(settled ?? first),
      settledChanges: 0,
      pendingChanges: 0,
      keyColumn: undefined,
      rowCount: first.numRows,
      isOverflowed: false,
    });
  }

  /** Rows must have exactly these index types. */
  get schema(): Schema {
    return this.#state.model.schema;
  }

  /** Whether the rows that were put last would have been refused. */
  get isOverflowed(): boolean {
    return this.#state.isOverflowed;
  }

  /** A row that has the dictionaries of the last compaction. Undefined if there were no rows. */
  get carrier(): RecordBatch | undefined {
    return this.#state.settled;
  }

  /** The state after the table was written in new chunks. */
  compacted(): ReleasedDictionaries {
    return new ReleasedDictionaries(renewed(this.#state));
  }

  /** The state after rows were appended to `table`, or put by a key column. */
  put(table: StoredValue, rows: RecordBatch, keyColumn: string | undefined): ReleasedDictionaries {
    let state = keyedBy({ ...this.#state, isOverflowed: false }, keyColumn);
    if (rows.numRows === 0) return new ReleasedDictionaries(state);
    const carrier = rows.slice(0, 1);
    if (state.keyColumn === undefined) {
      const carriers = state.settled === undefined ? [carrier] : [state.settled, carrier];
      return new ReleasedDictionaries({
        ...merged(state, carriers),
        rowCount: state.rowCount + rows.numRows,
      });
    }
    const replaced = keyColumn === undefined ? [] : presentKeys(table, rows, keyColumn);
    const present = new Set(replaced);
    const added = keysIn(rows, state.keyColumn, "").filter((key) => !present.has(key));
    const sizeBounds = addSizeBounds(state.sizeBounds, sizeBoundsOf(carrier));
    state = after(state, { keys: replaced, carrier, growth: 0 }, sizeBounds);
    return new ReleasedDictionaries(after(state, { keys: added, carrier, growth: added.length }, sizeBounds));
  }

  /** The state after rows were deleted from `table`. */
  deleted(table: StoredValue, rows: RecordBatch, keyColumn: string): ReleasedDictionaries {
    const state = keyedBy(this.#state, keyColumn);
    const keys = [...new Set(presentKeys(table, rows, keyColumn))];
    return new ReleasedDictionaries(
      after(state, { keys, carrier: undefined, growth: -keys.length }, state.sizeBounds),
    );
  }
}

function presentKeys(table: StoredValue, rows: RecordBatch, keyColumn: string): (KeyValue | null)[] {
  return keysIn(findRows(table, rows, keyColumn, ""), keyColumn, "");
}

/** A change by another column built a new table from the rows. */
function keyedBy(state: State, keyColumn: string | undefined): State {
  if (keyColumn === undefined || keyColumn === state.keyColumn) return state;
  return { ...measured(renewed(state)), settledChanges: 0, keyColumn };
}

function after(before: State, step: Step, sizeBounds: SizeBounds): State {
  if (step.keys.length === 0) return before;
  let state: State = {
    ...before,
    pending: { ...step, before: before.pending },
    pendingChanges: before.pendingChanges + step.keys.length,
    rowCount: before.rowCount + step.growth,
    sizeBounds,
  };
  const changesMax = Math.max(CHANGES_MIN, state.rowCount / ROWS_PER_CHANGE);
  const isDue = (): boolean => state.settledChanges + state.pendingChanges >= changesMax;
  if (isDue()) state = { ...state, pendingChanges: lastChanges(state.pending).length };
  if (isDue()) state = { ...renewed(state), settledChanges: 0 };
  return fits(state.model.schema, sizeBounds) ? state : measured(renewed(state));
}

/** The state with the dictionaries that live rows refer to merged into one. */
function renewed(state: State): State {
  const changes = lastChanges(state.pending);
  const live = changes.filter((carrier) => carrier !== undefined);
  const carriers = [...new Set(live)].reverse();
  if (state.settled !== undefined && state.rowCount > live.length) carriers.unshift(state.settled);
  const settledChanges = state.settledChanges + changes.length;
  return { ...merged(state, carriers), pending: undefined, pendingChanges: 0, settledChanges };
}

function merged(state: State, carriers: readonly RecordBatch[]): State {
  const { isOverflowed, model } = state;
  if (carriers.length === 0) return { ...state, settled: undefined };
  const settled = gatherRows(model, carriers, FIRST_ROW);
  return { ...state, settled, isOverflowed: isOverflowed || !doAllValuesFit(model.schema, carriers) };
}

function measured(state: State): State {
  return {
    ...state,
    sizeBounds: state.settled === undefined ? state.sizeBounds.map(() => 0) : sizeBoundsOf(state.settled),
  };
}

/** For each changed row, the carrier of its last change, the newest first. */
function lastChanges(pending: Pending | undefined): (RecordBatch | undefined)[] {
  const seen = new Set<KeyValue>();
  const carriers: (RecordBatch | undefined)[] = [];
  for (let step = pending; step !== undefined; step = step.before) {
    for (const key of step.keys) {
      if (key !== null && seen.has(key)) continue;
      if (key !== null) seen.add(key);
      carriers.push(step.carrier);
    }
    // Before a key was added, it belonged to another row.
    if (step.growth > 0) for (const key of step.keys) seen.delete(key!);
  }
  return carriers;
}
