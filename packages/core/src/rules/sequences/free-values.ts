/**
 * Draws values of a sequence that no row has in a unique index (TB-20). Explicit values raise the sequence,
 * so one is taken only after the sequence was set back, in a block that was reserved before the explicit
 * value was written, or beside a client of an earlier release.
 */

import { each, type Flow, wait } from "../../access/flow.ts";
import { typeText } from "../../arrow/type-text.ts";
import type { Cells } from "../../cells/cell.ts";
import { ROW_WRITES_MAX } from "../../engine/batch-rows.ts";
import { KhonsuError } from "../../errors.ts";
import { orderedName } from "../../table/index-range.ts";
import type { SortValue } from "../../table/sort-value.ts";
import type { RuleStore } from "../rule-store.ts";
import type { RuledTable, SequenceFiller } from "../ruled-table.ts";
import { largestAfter } from "./largest-values.ts";

/** A client looks up this many ranges of an index for a batch. The commit refuses any other duplicate. */
const RANGES_MAX = 256;

/** The rows that need values, with at least their cells in the unique indexes. */
export type NewRows = () => Iterable<Cells>;

/** The entries of a unique index that have these values before the column. */
interface Run {
  readonly index: number;
  readonly prefix: readonly SortValue[];
}

/** @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` if the column cannot hold the value */
export function withinRange(table: RuledTable, filler: SequenceFiller, value: number): number {
  if (Number.isSafeInteger(value) && filler.cellType.accepts(value)) return value;
  const { type } = table.schema.fields[filler.position]!;
  const what = `the sequence of the column ${JSON.stringify(filler.column)} of ${JSON.stringify(table.name)}`;
  throw new KhonsuError(
    "KHONSU_CONSTRAINT_VIOLATED",
    `Cannot add the row: ${what} has left the range of ${typeText(type)}`,
  );
}

/**
 * The first of `count` consecutive values that are free for the rows.
 *
 * @param rows undefined if they are not known yet. Then only indexes that begin with the column count.
 */
export function* drawFree(
  store: RuleStore,
  table: RuledTable,
  filler: SequenceFiller,
  count: number,
  rows?: NewRows,
): Flow<number> {
  // A test for each batch of a load would index all earlier batches again.
  const runs = store.sequences.areAllKnown(filler) ? [] : runsOf(store, table, filler, rows);
  // As an insert does, a few rows run again if another commit takes a value first. A load is not repeated.
  const isGuarded = rows !== undefined && count <= ROW_WRITES_MAX && runs.length < RANGES_MAX;
  const [row] = rows?.() ?? [];
  for (;;) {
    const drawn = yield* wait(store.sequences.draw(store, table, filler, count, row));
    const first = withinRange(table, filler, drawn);
    const last = withinRange(table, filler, first + count - 1);
    const areTaken = yield* each(runs, ({ index, prefix }) => {
      const low = { values: [...prefix, first], isAfter: false };
      const high = { values: [...prefix, last], isAfter: true };
      const query = { index: table.indexes[index]!.definition.name, low, high, isReverse: false, limit: 1 };
      return store.hasRowIn(table, index, query, isGuarded);
    });
    if (!areTaken.includes(true)) return first;
    yield* skipRuns(store, table, filler, runs, row);
  }
}

/**
 * Makes the sequence continue above the stored values with which these rows could collide.
 *
 * @param row the one for which the values were drawn
 */
export function skipTaken(
  store: RuleStore,
  table: RuledTable,
  filler: SequenceFiller,
  rows: NewRows,
  row: Cells | undefined,
): Flow<void> {
  return skipRuns(store, table, filler, runsOf(store, table, filler, rows), row);
}

function* skipRuns(
  store: RuleStore,
  table: RuledTable,
  filler: SequenceFiller,
  runs: readonly Run[],
  row: Cells | undefined,
): Flow<void> {
  for (const { index, prefix } of runs) {
    const largest = yield* largestAfter(store, table, filler, index, prefix);
    if (largest !== undefined) store.sequences.skipTo(store, table, filler, largest + 1, row);
  }
}

/** A row with a null collides with none. A column that has no value yet is tested when it gets one. */
function runsOf(store: RuleStore, table: RuledTable, filler: SequenceFiller, rows?: NewRows): Run[] {
  return filler.inIndexes.flatMap(({ index, depth, isUnique }) => {
    if (!isUnique) return [];
    if (depth === 0) return [{ index, prefix: [] }];
    const runs = new Map<unknown, Run>();
    for (const cells of rows?.() ?? []) {
      const prefix = table.indexes[index]!.entryOf(cells, cells, depth);
      const name = depth === 1 ? prefix[0] : orderedName("", prefix);
      if (!prefix.includes(null) && !runs.has(name)) runs.set(name, { index, prefix });
      if (runs.size === RANGES_MAX && !store.stored.isLocal) break;
    }
    return [...runs.values()];
  });
}
