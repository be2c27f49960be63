/**
 * Runs a change without the engine. A few rows are written as `tx.table` writes them. Many rows, and those
 * whose order would matter for a constraint, become batches and take the way of the engine's results.
 */
import { concatBatches, isKhonsuError } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { andThen, type CellRow, type Cells, withMissingCells } from "@khonsu/core/internal";
import { type BatchTable, batchOfProjected, type Flow, type RowEdit, wait } from "@khonsu/core/tables";
import { differIn, type Effect } from "../direct/assignments.ts";
import type { DirectInsert, NewRow } from "../direct/direct-insert.ts";
import type { DirectModify } from "../direct/direct-modify.ts";
import { ROWS_MAX, UNCERTAIN } from "../direct/needs-engine.ts";
import { pause, type Runs } from "../direct/runs.ts";
import type { OpenPlan } from "../query/open-plan.ts";
import type { PlannedTable } from "../query/planned-table.ts";
import { positionsIn } from "../tables/table-shape.ts";
import type { ChangeSnapshot } from "../transaction/guarded-writes.ts";
import { GeneratedValues } from "./generated-values.ts";
import { TableWriter, writeUnlessTaken } from "./table-writer.ts";

export interface DirectChange {
  readonly count: number;
  /** Empty without RETURNING. */
  readonly returned: readonly CellRow[];
}

/** Evaluating this many cells takes a few milliseconds. They then leave the heap as a batch. */
const SLICE_CELLS = 50_000;

/** @throws NeedsEngine */
export function* writeDirect(
  snapshot: ChangeSnapshot,
  { plan, tables }: OpenPlan,
  direct: DirectInsert | DirectModify,
  runs: Runs,
): Flow<DirectChange> {
  const { table, returns } = plan.target!;
  const { batches, cells } = tables![0]!;
  const returnedBy = (rows: readonly Cells[]) => (returns ? rows.map(direct.returned) : []);
  if (direct.kind === "insert" && !needsStoredRows(direct, table, batches!, runs.count * direct.rowsPerRun))
    return yield* addInSlices(new BatchWrite(snapshot, table, batches!), direct, runs, returnedBy);
  const effect: Effect = yield* direct.run(tables!, runs);
  const { edits, count } = effect;
  if (edits.length === 0) return { count, returned: [] };
  const batchWrite = isByRow(table, batches!, edits) ? undefined : new BatchWrite(snapshot, table, batches!);
  try {
    if (batchWrite !== undefined)
      yield* wait(batchWrite.edit(edits, direct.kind === "insert" ? direct.drawn : []));
    else {
      const write = () => andThen(cells!.write(edits), requireWritten);
      yield* wait(snapshot.write([cells!.overwrittenBy(edits)], write));
      snapshot.written.add(table.ref.key!);
    }
  } catch (error) {
    // Under read committed the colliding row may have been committed after the statement looked for it.
    const isDuplicate = isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED") && "index" in error;
    const isNew = direct.kind === "insert" && direct.resolves && edits.at(-1)!.old === undefined;
    throw isDuplicate && isNew && !batchWrite?.writer.hasBegunWrite ? UNCERTAIN : error;
  }
  return { count, returned: returnedBy(effect.affected) };
}

function requireWritten(isWritten: boolean): void {
  if (!isWritten) throw UNCERTAIN;
}

/** Whether an INSERT is evaluated together with the stored rows that collide with its own. */
function needsStoredRows(
  direct: DirectInsert,
  table: PlannedTable,
  batches: BatchTable,
  rows: number,
): boolean {
  if (table.constraints.length === 0) return false;
  if (direct.replacesRows) return rows === 1;
  return direct.resolves || takesRows(table, batches, rows);
}

/** A client would need a request for each new row. */
function takesRows({ metadata }: PlannedTable, { isLocal }: BatchTable, rows: number): boolean {
  return rows === 1 || (isLocal && rows <= ROWS_MAX && metadata!.definition !== undefined);
}

function isByRow(table: PlannedTable, batches: BatchTable, edits: readonly RowEdit[]): boolean {
  if (!takesRows(table, batches, edits.length)) return false;
  const { constraints, schemaOfRows } = table;
  for (let i = 0; i < (edits.length > 1 ? constraints.length : Math.min(constraints.length, 1)); i++) {
    const positions = positionsIn(schemaOfRows, constraints[i]!.on);
    const needsBatch = ({ old, cells }: RowEdit) =>
      old === undefined
        ? i === 0 && positions.some((at) => cells![at] === null)
        : cells !== undefined && differIn(old, cells, positions);
    if (edits.some(needsBatch)) return false;
  }
  return true;
}

function* addInSlices(
  write: BatchWrite,
  direct: DirectInsert,
  runs: Runs,
  returnedBy: (rows: readonly Cells[]) => readonly CellRow[],
): Flow<DirectChange> {
  const { writer, generated } = write;
  const count = runs.count * direct.rowsPerRun;
  const step = Math.ceil(SLICE_CELLS / (direct.rowsPerRun * writer.shape.columns.length));
  for (;;) {
    const draw = yield* wait(write.drawing(direct.drawn, count));
    const [slices, returned]: [RecordBatch[], (readonly CellRow[])[]] = [[], []];
    for (let from = 0; from < runs.count; from += step) {
      if (from > 0) yield* pause(runs);
      const rows = direct.newRows(runs, from, from + step);
      for (const row of rows) draw(row);
      slices.push(write.batchOf(rows));
      returned.push(returnedBy(rows));
    }
    const rows = concatBatches(slices);
    const add = () => (direct.replacesRows ? writer.upsert(rows) : writer.insert(rows));
    if (yield* wait(writeUnlessTaken(writer, generated, rows, add)))
      return { count, returned: returned.flat() };
  }
}

class BatchWrite {
  readonly writer: TableWriter;
  readonly generated: GeneratedValues;

  constructor(snapshot: ChangeSnapshot, table: PlannedTable, batches: BatchTable) {
    this.writer = new TableWriter(snapshot, table.ref.key!, table);
    this.generated = new GeneratedValues(batches, table);
  }

  batchOf(rows: readonly Cells[]): RecordBatch {
    return batchOfProjected({ schema: this.writer.shape.schemaOfRows, rows: rows as CellRow[], sources: [] });
  }

  /** Returns a function that gives each of `count` rows the next values of the sequences of some columns. */
  async drawing(positions: readonly number[], count: number): Promise<(row: NewRow) => void> {
    const next: number[] = [];
    for (const position of positions) next.push(await this.generated.first(position, count));
    return (row) => {
      for (const [i, position] of positions.entries()) row[position] = next[i]!++;
    };
  }

  /** @param edits the new rows come last @param drawn the positions of their cells that sequences fill */
  async edit(edits: readonly RowEdit[], drawn: readonly number[]): Promise<void> {
    const { writer, generated } = this;
    const stored = edits.filter(({ old }) => old !== undefined);
    const added = edits.slice(stored.length).map(({ cells }) => cells as NewRow);
    const before = this.batchOf(stored.map(({ old }) => old!));
    const changed = stored.flatMap(({ old, cells }) =>
      cells === undefined ? [] : [withMissingCells(cells, old!)],
    );
    const replace = () => writer.replace(before, this.batchOf([...changed, ...added]));
    if (added.length === 0) return replace();
    do added.forEach(await this.drawing(drawn, added.length));
    while (!(await writeUnlessTaken(writer, generated, this.batchOf(added), replace)));
  }
}
