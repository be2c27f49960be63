/**
 * INSERT with ON CONFLICT, OR IGNORE, or OR REPLACE of some columns. The statement runs on the stored rows
 * that are known to collide with its own. If it then returns a row that collides with another one, it runs
 * again with that one too (SQ-6).
 */
import { concatBatches, isKhonsuError } from "@khonsu/core";
import { type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import type { IndexDefinition } from "@khonsu/core/tables";
import { concatWidening, type KeyValue } from "@khonsu/core/values";
import { columnsAt, fitted } from "../batches/fitted.ts";
import { changingRows, takeRows } from "../batches/merge-rows.ts";
import { inSlices } from "../batches/slices.ts";
import { valueOfRows } from "../query/inputs.ts";
import { type PlannedTarget, positionsOf } from "../query/planned-table.ts";
import { SqlError } from "../sql-error.ts";
import { hasHiddenKey } from "../tables/hidden-key.ts";
import { positionsIn, type TableShape, visibleConstraints } from "../tables/table-shape.ts";
import type { TableValue } from "../tables/table-value.ts";
import { engineTokens } from "../text/change-target.ts";
import { conflictClause } from "../text/conflict-clause.ts";
import { quotedName } from "../values/quote.ts";
import { newRows } from "./generated-values.ts";
import { keepingKey, withKeyRefusal } from "./own-key.ts";
import type { TableWriter } from "./table-writer.ts";

/** After this many runs, the statement runs on the whole table. */
const ROUNDS_MAX = 3;
/** After this many attempts, a violation stands. */
const ATTEMPTS_MAX = 3;

type Run = (value: TableValue | undefined, target: PlannedTarget) => Promise<RecordBatch>;

/** Whether the statement is an INSERT OR REPLACE that leaves some columns of a stored row as they are. */
export function replacesSomeColumns({ table: { columns }, listed }: PlannedTarget): boolean {
  return listed !== undefined && positionsOf(columns, listed).length < columns.length;
}

/**
 * Rewrites such a statement with ON CONFLICT. The engine gets only the key: the store checks unique indexes,
 * as for an INSERT OR REPLACE of whole rows.
 *
 * @param shape must have a key
 */
export function asOnConflict(target: PlannedTarget, shape: TableShape): PlannedTarget {
  const { columns, constraints, schemaOfRows } = shape;
  const namesAt = (positions: readonly number[]) => positions.map((i) => quotedName(columns[i]!.name));
  const key = namesAt(positionsIn(schemaOfRows, constraints[0]!.on));
  const updates = namesAt(positionsOf(columns, target.listed!)).map((name) => `${name} = excluded.${name}`);
  const { table } = target;
  return {
    ...target,
    text: `${target.text} ON CONFLICT (${key.join(", ")}) DO UPDATE SET ${updates.join(", ")}`,
    resolves: true,
    assigned: target.listed!,
    table: {
      ...table,
      // An inferred key allows null, as UNIQUE does.
      constraints: [table.constraints[0] ?? { ...constraints[0]!, name: "inferred" }],
    },
  };
}

/** @returns the rows that the statement has returned */
export async function insertResolving(
  writer: TableWriter,
  target: PlannedTarget,
  run: Run,
  readAll: () => Promise<TableValue>,
): Promise<RecordBatch> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await insertOnce(writer, target, run, readAll);
    } catch (error) {
      // Under read committed the colliding row may have been committed after the statement looked for it.
      // That shows before the write. The rules are verified within it, and would fail again.
      const isCollision = isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED") && !writer.hasBegunWrite;
      if (attempt === ATTEMPTS_MAX || !isCollision) throw withKeyRefusal(error);
    }
  }
}

async function insertOnce(
  writer: TableWriter,
  target: PlannedTarget,
  run: Run,
  readAll: () => Promise<TableValue>,
): Promise<RecordBatch> {
  const { schemaOfRows: schema, columns } = writer.shape;
  const assigned = positionsOf(columns, target.assigned);
  const key = identifying(target, writer.shape);
  const checked = target.kind === "upsert" ? target : keepingKey(target, positionsIn(schema, key.on));
  let found = target.table.isRead ? undefined : await runOnColliding(writer, checked, run);
  if (found === undefined) {
    const value = await readAll();
    found = { known: concatBatches(value.batches), ...(await runOnAll(value, checked, run)) };
  }
  const { known, rows, isInserted } = found;
  if (rows.numRows === 0) return rows;
  const all = newRows(rows, schema);
  // A null collides with nothing, so beside a hidden key each row with a null counts as new.
  const identities = (batch: RecordBatch) =>
    writer.keysOf(batch, key).map((each) => each ?? (hasHiddenKey(schema) ? Symbol() : null));
  const positionOf = new Map<unknown, number>(known && identities(known).map((each, row) => [each, row]));
  const lastRows = new Map<unknown, number>();
  for (const [row, each] of identities(all).entries()) {
    const isDuplicate = isInserted?.(row) && (positionOf.has(each) || lastRows.has(each));
    lastRows.set(isDuplicate ? Symbol() : each, row);
  }
  const last = [...lastRows];
  const added = takeRows(
    [all],
    last.flatMap(([each, row]) => (positionOf.has(each) ? [] : [row])),
  );
  const updates = last.filter(([each]) => positionOf.has(each));
  if (updates.length === 0) await writer.replace(all.slice(0, 0), added);
  else {
    // Columns that are not assigned keep their exact bits.
    const own = new Schema(assigned.map((i) => schema.fields[i]!));
    const values = fitted(
      columnsAt(
        takeRows(
          [all],
          updates.map(([, row]) => row),
        ),
        assigned,
      ),
      own,
    );
    const changed = await inSlices(
      changingRows(
        [known!],
        updates.map(([each]) => positionOf.get(each)!),
        values,
      ),
    );
    await writer.replace(changed.old, concatWidening([changed.rows, added]));
  }
  return rows;
}

/** The key, or in place of a hidden one, which the engine does not return, the constraint of the clause. */
function identifying(target: PlannedTarget, shape: TableShape): IndexDefinition {
  if (!hasHiddenKey(shape.schemaOfRows)) return shape.constraints[0]!;
  const named = positionsOf(shape.columns, conflictClause(engineTokens(target).tokens).columns).join();
  const all = visibleConstraints(shape);
  return (
    all.find(
      ({ on }) =>
        positionsIn(shape.schemaOfRows, on)
          .toSorted((a, b) => a - b)
          .join() === named,
    ) ?? all[0]!
  );
}

interface Outcome {
  /** The stored rows that the engine had. */
  readonly known: RecordBatch | undefined;
  readonly rows: RecordBatch;
  /** Set if a new row may have the key of another one. */
  readonly isInserted?: (row: number) => boolean;
}

/**
 * The engine does not say which constraint a duplicate breaks. The statement then runs without constraints,
 * so that the store finds the duplicate, as it does for any other change.
 */
async function runOnAll(value: TableValue, target: PlannedTarget, run: Run): Promise<Omit<Outcome, "known">> {
  try {
    return { rows: await run(value, target) };
  } catch (error) {
    if (!(error instanceof SqlError) || !/duplicate key "/i.test(error.message)) throw error;
  }
  const rows = await run(value, { ...target, isUnconstrained: true });
  const actions = rows.getChildAt(rows.numCols - 1)!;
  return {
    rows: columnsAt(rows, [...rows.schema.fields.keys()].slice(0, -1)),
    isInserted: (row) => actions.get(row) === "INSERT",
  };
}

/** @returns undefined if the statement needs the whole table */
async function runOnColliding(
  writer: TableWriter,
  target: PlannedTarget,
  run: Run,
): Promise<Outcome | undefined> {
  const parts: RecordBatch[] = [];
  const keys = new Set<KeyValue | null>();
  const unknownIn = (rows: RecordBatch) =>
    takeRows(
      [rows],
      writer.keysOf(rows).flatMap((key, row) => (keys.has(key) ? [] : [row])),
    );
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const known = parts.length === 0 ? undefined : concatWidening(parts);
    let rows: RecordBatch;
    try {
      rows = await run(known && valueOfRows(known), target);
    } catch (error) {
      // The failing row may collide with a stored row, and would then have been skipped.
      if (error instanceof SqlError && error.code === "KHONSU_SQL_INVALID") return undefined;
      throw error;
    }
    const added = unknownIn(newRows(rows, writer.shape.schemaOfRows));
    const count = keys.size;
    for (const index of writer.shape.constraints) {
      const colliding = unknownIn(await writer.matching(index, added));
      if (colliding.numRows > 0) parts.push(colliding);
      for (const key of writer.keysOf(colliding)) keys.add(key);
    }
    if (keys.size === count) return { known, rows };
  }
  return undefined;
}
