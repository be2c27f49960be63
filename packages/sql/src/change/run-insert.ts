/**
 * Writes an INSERT whose new rows the engine computes. With a conflict clause it has these steps (SQ-6):
 *
 * 1. The store finds the stored rows that collide with the new ones.
 * 2. `resolveConflicts` decides which new rows are skipped, inserted or update a stored row.
 * 3. Sequences give their values to the rows that need them, which so far had null and collided with none.
 * 4. The engine evaluates DO UPDATE on the pairs of a stored and a new row, and then RETURNING.
 * 5. One write stores all of it. If a generated value turns out to be taken, steps 3 to 5 run again.
 */
import { concatBatches, isKhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { concatWidening } from "@khonsu/core/values";
import { batchFromTyped, columnsAt } from "../batches/fitted.ts";
import { changingRows, takeRows, withColumns } from "../batches/merge-rows.ts";
import { inSlices } from "../batches/slices.ts";
import { SqlError } from "../sql-error.ts";
import { arbitersOf, resolveConflicts } from "../tables/conflicts.ts";
import { hasHiddenKey } from "../tables/hidden-key.ts";
import { needsKey } from "../text/check-statement.ts";
import { type AssignedValues, storable } from "./assigned-values.ts";
import { type Changed, type ChangeRun, DependentRuns } from "./change-run.ts";
import { excludedName } from "./query-writer.ts";
import { rowPositionsIn } from "./run-modify.ts";
import { TableWriter, writeUnlessTaken } from "./table-writer.ts";

/** After this many attempts, a violation stands. */
const ATTEMPTS_MAX = 3;

export async function runInsert(run: ChangeRun): Promise<Changed> {
  const { table, queries } = run;
  const { onConflict } = run.plan.target!;
  if (onConflict === "replace" && hasHiddenKey(table.schemaOfRows)) throw needsKey("INSERT OR REPLACE");
  const proposed = run.valuesIn(await run.compute(), 0, queries.columns);
  const writer = new TableWriter(run.context.snapshot, table.ref.key!, table);
  const replacesRows = onConflict === "replace" && queries.conflict!.copied!.length === table.columns.length;
  if (onConflict === undefined || replacesRows || proposed.rows.numRows === 0)
    return addRows(run, writer, proposed, replacesRows);
  const keyed = onConflict === "replace" ? writer.withKey() : writer;
  for (let attempt = 1; ; attempt++) {
    try {
      return await mergeRows(run, keyed, proposed);
    } catch (error) {
      // Under read committed the colliding row may have been committed after the statement looked for it.
      // Such a collision is found before the write begins. An error after that comes from the table's
      // rules, which another attempt would violate again.
      const isCollision = isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED") && !keyed.hasBegunWrite;
      if (attempt === ATTEMPTS_MAX || !isCollision) throw error;
    }
  }
}

/** Writes rows whose values depend on no stored row. */
async function addRows(
  run: ChangeRun,
  writer: TableWriter,
  proposed: AssignedValues,
  replaces: boolean,
): Promise<Changed> {
  const generated = run.newSequenceValues();
  for (;;) {
    const added = storable(run.table, proposed.positions, await proposed.drawn(generated));
    // A row must not replace a stored one because of a generated value (SQ-18).
    if (replaces && generated.mayCollide && (await generated.dropTaken(await writer.colliding(added))))
      continue;
    const changed = { count: added.numRows, rows: await run.returning(() => added) };
    run.checkSignal();
    const write = () => (replaces ? writer.upsert(added) : writer.insert(added));
    if (added.numRows === 0 || (await writeUnlessTaken(writer, generated, added, write))) return changed;
  }
}

/** The new rows that a conflict clause keeps, by their numbers in ascending order. */
interface Verdicts {
  readonly kept: readonly number[];
  readonly inserted: readonly number[];
  readonly updating: readonly number[];
  /** For each of `updating`, the row that it collides with. */
  readonly stored: RecordBatch;
}

async function verdictsOn(run: ChangeRun, writer: TableWriter, rows: RecordBatch): Promise<Verdicts> {
  const action = run.plan.target!.onConflict!;
  const arbiters = arbitersOf(writer.shape, action, run.queries.conflict!.on);
  if (arbiters === undefined)
    throw new SqlError("KHONSU_SQL_INVALID", "ON CONFLICT must name the columns of a key or a unique index");
  // Rows cannot be looked up by a key that the table does not have yet.
  const all =
    run.table.metadata!.keyColumn === undefined ? concatBatches((await run.readTarget()).batches) : undefined;
  const found: RecordBatch[] = [];
  for (const index of arbiters) found.push(all ?? (await writer.matching(index, rows)));
  const keys = arbiters.map((index) => writer.keysOf(rows, index));
  const positions = arbiters.map((index, i) => {
    const byKey = new Map(writer.keysOf(found[i]!, index).map((key, position) => [key, position]));
    byKey.delete(null);
    return byKey;
  });
  const isStored = (row: number) => positions.some((byKey, i) => byKey.has(keys[i]![row]!));
  const { kept, repeated } = resolveConflicts(action, keys, isStored);
  if (repeated !== undefined && run.hasSeveralRuns) throw new DependentRuns();
  if (repeated !== undefined && action === "update") throw affectedTwice(repeated, arbiters[0]!.on);
  const updating = kept.filter(isStored);
  const stored = takeRows(
    [found[0]!],
    updating.map((row) => positions[0]!.get(keys[0]![row]!)!),
  );
  return { kept, inserted: kept.filter((row) => !isStored(row)), updating, stored };
}

function affectedTwice([first, second]: readonly [number, number], columns: readonly string[]): SqlError {
  return new SqlError(
    "KHONSU_SQL_INVALID",
    `ON CONFLICT DO UPDATE cannot affect a row a second time: the new rows ${first + 1} and ${second + 1} have the same (${columns.join(", ")}). Combine them with GROUP BY, or insert them in separate statements.`,
  );
}

async function mergeRows(run: ChangeRun, writer: TableWriter, proposed: AssignedValues): Promise<Changed> {
  const { table } = run;
  const { kept, inserted, updating, stored } = await verdictsOn(run, writer, proposed.rows);
  const { copied, update } = run.queries.conflict!;
  const readOfNew = copied ?? update?.query.needed.map((position) => position - table.columns.length) ?? [];
  const generated = run.newSequenceValues();
  for (;;) {
    const all = await proposed.drawn(generated, proposed.draws(readOfNew) ? kept : inserted);
    const added = storable(table, proposed.positions, takeRows([all], inserted));
    const { at, values } = await updatesOf(run, stored, takeRows([all], updating));
    const rows = await run.returning(() => {
      const numbers = [...inserted, ...Array.from(at, (i) => updating[i]!)];
      const inOrder = [...numbers.keys()].sort((a, b) => numbers[a]! - numbers[b]!);
      return takeRows(values ? [added, withColumns(takeRows([stored], at), values)] : [added], inOrder);
    });
    run.checkSignal();
    const count = added.numRows + at.length;
    // Columns that are not assigned keep their exact bits.
    const changed = values && (await inSlices(changingRows([stored], at, values)));
    const after =
      changed && added.numRows > 0 ? concatWidening([changed.rows, added]) : (changed?.rows ?? added);
    const write = () => writer.replace(changed?.old ?? added.slice(0, 0), after);
    if (count === 0 || (await writeUnlessTaken(writer, generated, added, write))) return { count, rows };
  }
}

interface Updates {
  /** The positions of the stored rows that meet the condition of DO UPDATE. */
  readonly at: ArrayLike<number>;
  /** The assigned columns of the rows in `at`. Undefined if `at` is empty. */
  readonly values: RecordBatch | undefined;
}

/** @param excluded for each stored row, the new one that collides with it */
async function updatesOf(run: ChangeRun, stored: RecordBatch, excluded: RecordBatch): Promise<Updates> {
  const { table } = run;
  const { copied, update } = run.queries.conflict!;
  if (stored.numRows === 0) return { at: [], values: undefined };
  if (update === undefined) {
    const positions = copied!.toSorted((a, b) => a - b);
    const at = Array.from({ length: stored.numRows }, (_, row) => row);
    return { at, values: storable(table, positions, columnsAt(excluded, positions)) };
  }
  const { columns } = table;
  const pairs = batchFromTyped(
    [stored, excluded].flatMap(({ data }) => data.children.slice(0, columns.length)),
  );
  const ofNew = columns.map((column, i) => ({ ...column, name: excludedName(i) }));
  const result = await run.computeOn(update.query, pairs, [...columns, ...ofNew]);
  if (result.numRows === 0) return { at: [], values: undefined };
  const assigned = run.valuesIn(result, 1, update.columns);
  const values = storable(table, assigned.positions, await assigned.drawn(run.newSequenceValues()));
  return { at: await rowPositionsIn(result), values };
}
