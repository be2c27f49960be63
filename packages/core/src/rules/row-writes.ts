/** The writes of `tx.table` under the rules of a table. Each changes nothing if it fails. */

import { type Flow, run, wait } from "../access/flow.ts";
import { changeOf, checkUnique, tryInsert } from "../access/row-writes.ts";
import type { TableAccess } from "../access/table-access.ts";
import { columnMismatch } from "../arrow/schema.ts";
import { type Cell, type CellRow, type Cells, withMissingCells } from "../cells/cell.ts";
import { PendingRow, type RowResolution } from "../engine/row-buffer.ts";
import { cellsOf, type Found, someCells } from "../engine/table-reader.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import type { RowKey } from "../row-codec/row-key.ts";
import { constraintViolated, PRIMARY_KEY } from "../table/definition.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import { cascade } from "./cascades.ts";
import type { Obligations } from "./references.ts";
import { atomically, type RuleStore } from "./rule-store.ts";
import type { Filler, RuledTable, SequenceFiller } from "./ruled-table.ts";
import { drawFree, skipTaken, withinRange } from "./sequences/free-values.ts";

/** What the writes of one call have in common. */
export interface RowWrite {
  readonly store: RuleStore;
  readonly obligations: Obligations;
  readonly table: RuledTable;
  /** The key with its rows: the partition, if the call has found one, and else the table. */
  readonly holder: string;
  readonly policy: ConflictPolicy;
  /** As in `PendingRow`. */
  readonly nullFields: PendingRow["nullFields"];
}

/**
 * Adds a row, with defaults for the cells that it lacks. Returns its cells.
 *
 * @param given receives the defaults
 * @param open saves opening the table of an embedded store again
 * @param isInsert false if the caller has found that no row has its key, and the commit checks unique indexes
 */
export function addRow(
  write: RowWrite,
  given: Cells,
  fillers: readonly Filler[],
  isInsert: boolean,
  open?: TableAccess,
): MaybePromise<Cells> {
  const cells = given as (Cell | undefined)[];
  let inKey: SequenceFiller | undefined;
  let others: readonly SequenceFiller[] = NONE;
  for (let i = 0; i < fillers.length; i++) {
    const filler = fillers[i]!;
    const { position } = filler;
    if (cells[position] !== undefined) continue;
    if (filler.sequence === undefined) cells[position] = filler.make();
    else if (inKey === undefined && filler.isOnlyInKey) inKey = filler;
    else others = appended(others, filler);
  }
  const row: NewRow = { write, cells, inKey, isInsert, open };
  return others.length === 0 ? drawAndAdd(row) : run(addAfterDrawing(row, others));
}

/** The usual steps of adding a row are plain functions, because a flow costs a tenth of an insert. */
interface NewRow {
  readonly write: RowWrite;
  readonly cells: (Cell | undefined)[];
  /** The sequence of a key column that has no value yet. Adding the row shows whether its value is free. */
  readonly inKey: SequenceFiller | undefined;
  readonly isInsert: boolean;
  readonly open: TableAccess | undefined;
}

function* addAfterDrawing(row: NewRow, fillers: readonly SequenceFiller[]): Flow<Cells> {
  const { store, table } = row.write;
  const { cells } = row;
  for (const filler of fillers)
    cells[filler.position] = yield* drawFree(store, table, filler, 1, () => [cells]);
  return yield* wait(drawAndAdd(row));
}

function drawAndAdd(row: NewRow): MaybePromise<Cells> {
  const { store, table } = row.write;
  const drawn = row.inKey && store.sequences.draw(store, table, row.inKey, 1, row.cells);
  return drawn instanceof Promise ? drawn.then(addWith.bind(undefined, row)) : addWith(row, drawn);
}

function addWith(row: NewRow, drawn: number | undefined): MaybePromise<Cells> {
  const { write, cells, inKey, open } = row;
  const { holder, store, table } = write;
  if (inKey !== undefined) cells[inKey.position] = withinRange(table, inKey, drawn!);
  checkComplete(table, cells);
  table.check(cells);
  const adding =
    open?.isCurrent === true
      ? tryAdding(row, open)
      : store.use(table, tryAdding.bind(undefined, row), holder);
  return adding instanceof Promise ? adding.then(endAdding.bind(undefined, row)) : endAdding(row, adding);
}

function endAdding(row: NewRow, isAdded: boolean): MaybePromise<Cells> {
  const { store, table, obligations } = row.write;
  const { cells, inKey } = row;
  if (isAdded) {
    for (let i = 0; i < table.sequences.length; i++) {
      const filler = table.sequences[i]!;
      if (filler !== inKey) store.sequences.note(filler, cells[filler.position]);
    }
    obligations.addRow(table, cells, undefined);
    return cells;
  }
  if (inKey !== undefined) return run(addAboveTaken(row, inKey));
  throw constraintViolated(table.name, PRIMARY_KEY, table.show(table.primary.positions, cells));
}

function* addAboveTaken(row: NewRow, inKey: SequenceFiller): Flow<Cells> {
  yield* skipTaken(row.write.store, row.write.table, inKey, () => [row.cells], row.cells);
  return yield* wait(drawAndAdd(row));
}

function checkComplete({ name, schema: { fields }, primary }: RuledTable, cells: Cells): void {
  for (let i = 0; i < cells.length; i++)
    if (cells[i] === undefined && (!fields[i]!.nullable || primary.positions.includes(i)))
      throw columnMismatch(name, fields[i], undefined);
}

/** Returns false if the key is taken. */
function tryAdding({ write, cells, isInsert }: NewRow, open: TableAccess): boolean {
  const row = pendingRow(write, write.table.primary.rowKeyOf(cells)!, cells);
  if (isInsert) return tryInsert(open, row, write.policy);
  open.write(row, write.policy);
  return true;
}

function pendingRow({ policy, nullFields }: RowWrite, key: RowKey, cells: Cells | undefined): PendingRow {
  const row = new PendingRow(key, cells, -1, policy.onConflict as RowResolution);
  if (nullFields !== undefined) row.nullFields = nullFields;
  return row;
}

/**
 * A write of the row conflicts with any later commit of it, so that these cells are certified too (TB-21).
 */
export function storedRow(
  { holder, store, table }: RowWrite,
  key: RowKey,
): MaybePromise<CellRow | undefined> {
  const find = (open: TableAccess) => {
    const found = open.find(key, true);
    return found === undefined ? undefined : cellsOf(open.table, found);
  };
  return store.use(table, find, holder);
}

/** A row with a generated key is always new. A constant in the key finds the row as a given value does. */
export function* upsertRow(write: RowWrite, given: Cells, fillers: readonly Filler[]): Flow<void> {
  const { store, table } = write;
  const cells = given as (Cell | undefined)[];
  for (const filler of fillers)
    if (filler.isConstant && cells[filler.position] === undefined && table.isInKey(filler))
      cells[filler.position] = filler.make();
  const hasKey = table.primary.positions.every((position) => cells[position] !== undefined);
  // A complete row depends on the stored one only if it may take a value that another table refers to.
  const isBlind = !cells.includes(undefined) && !table.mayLoseValues;
  if (hasKey && isBlind) store.sequences.noteOverwrite(table);
  const key = hasKey && !isBlind ? table.primary.rowKeyOf(cells)! : undefined;
  const old = key === undefined ? undefined : yield* wait(storedRow(write, key));
  if (old === undefined) yield* wait(addRow(write, cells, fillers, !hasKey));
  else yield* changeRow({ write, key: key!, cells, checksUnique: false }, old);
}

/**
 * Returns whether the row exists.
 *
 * @param open the table or the row's partition. Unlike an insert, which may draw a value first, an update
 *   can start again if a read of it is missing, so it uses that of a client too.
 */
export function updateRow(
  write: RowWrite,
  key: RowKey,
  cells: Cells,
  open: TableAccess,
): MaybePromise<boolean> {
  const { holder, store, table } = write;
  const change: RowChange = { write, key, cells, checksUnique: true };
  if (table.mayLoseValues && assignsAny(cells, table.uniquePositions)) return run(updateWithCascade(change));
  return open.isCurrent
    ? tryChanging(change, open)
    : store.use(table, tryChanging.bind(undefined, change), holder);
}

interface RowChange {
  readonly write: RowWrite;
  readonly key: RowKey;
  /** Those that it assigns. */
  readonly cells: Cells;
  /** False if the commit checks the unique indexes. */
  readonly checksUnique: boolean;
}

function* updateWithCascade(change: RowChange): Flow<boolean> {
  const old = yield* wait(storedRow(change.write, change.key));
  if (old !== undefined) yield* changeRow(change, old);
  return old !== undefined;
}

function* changeRow(change: RowChange, old: CellRow): Flow<void> {
  const { holder, store, obligations, table } = change.write;
  function* steps(): Flow<void> {
    yield* wait(store.use(table, (open) => writeChange(change, open, old), holder));
    if (table.mayLoseValues)
      yield* cascade(store, obligations, table, [{ old, now: withMissingCells(change.cells, old) }]);
  }
  yield* table.mayLoseValues ? atomically(store, steps()) : steps();
}

function tryChanging(change: RowChange, open: TableAccess): boolean {
  const found = open.find(change.key, true);
  if (found !== undefined) writeChange(change, open, found);
  return found !== undefined;
}

/** The rules cost nothing unless the change assigns one of their columns, and then read only those. */
function writeChange({ write, key, cells, checksUnique }: RowChange, open: TableAccess, found: Found): void {
  const { store, obligations, table, policy } = write;
  const isChecked = assignsAny(cells, table.checkedPositions);
  const needsOld =
    assignsAny(cells, table.comparedPositions) || (isChecked && !assignsAll(cells, table.checkedPositions));
  const old = needsOld ? someCells(open.table, found, table.testedPositions) : undefined;
  const now = old === undefined ? cells : withMissingCells(cells, old);
  // The message shows the key too.
  if (isChecked && !table.passesChecks(now)) table.check(withMissingCells(cells, cellsOf(open.table, found)));
  if (checksUnique && open.table.hasUniqueCell(cells)) checkUnique(open, key, cells, found);
  const row = changeOf(open, key, cells, found, policy);
  if (write.nullFields !== undefined) row.nullFields = write.nullFields;
  open.write(row, policy);
  if (old === undefined) return;
  obligations.addRow(table, now, old);
  store.sequences.noteChange(table, now, old);
}

function assignsAny(cells: Cells, positions: readonly number[]): boolean {
  for (let i = 0; i < positions.length; i++) if (cells[positions[i]!] !== undefined) return true;
  return false;
}

function assignsAll(cells: Cells, positions: readonly number[]): boolean {
  for (let i = 0; i < positions.length; i++) if (cells[positions[i]!] === undefined) return false;
  return true;
}

export function* deleteRow(write: RowWrite, key: RowKey): Flow<void> {
  const { holder, store, table, policy } = write;
  store.sequences.noteRemoval(table);
  if (table.rules.referrers.length === 0)
    return yield* wait(
      store.use(table, (open) => open.write(pendingRow(write, key, undefined), policy), holder),
    );
  const old = yield* wait(storedRow(write, key));
  if (old !== undefined) yield* atomically(store, deleteRows(write, [old]));
}

/** Call it above a savepoint. @param rows that the transaction has read */
export function* deleteRows(write: RowWrite, rows: readonly CellRow[]): Flow<void> {
  const { holder, store, obligations, table, policy } = write;
  store.sequences.noteRemoval(table);
  const deleteAll = (open: TableAccess) => {
    for (const old of rows) open.write(pendingRow(write, table.primary.rowKeyOf(old)!, undefined), policy);
  };
  yield* wait(store.use(table, deleteAll, holder));
  const moves = rows.map((old) => ({ old, now: "deleted" }) as const);
  yield* cascade(store, obligations, table, moves);
}

/** The change that a statement of SQL makes to one row. @internal */
export interface RowEdit {
  /** The row as the transaction has read it. Undefined for a new one. */
  readonly old: CellRow | undefined;
  /** Those that are assigned. Undefined deletes the row. */
  readonly cells: Cells | undefined;
}

/** Call it above a savepoint. Either all edits are deletions, or none is. */
export function* editRows(write: RowWrite, edits: readonly RowEdit[]): Flow<void> {
  const { holder, store, table } = write;
  if (edits[0]!.cells === undefined)
    return yield* deleteRows(
      write,
      edits.map(({ old }) => old!),
    );
  for (const { old, cells } of edits) {
    if (old === undefined) {
      yield* wait(addRow(write, cells!, table.fillers, true));
      continue;
    }
    const change: RowChange = { write, key: table.primary.rowKeyOf(old)!, cells: cells!, checksUnique: true };
    if (table.mayLoseValues && assignsAny(cells!, table.uniquePositions)) yield* changeRow(change, old);
    else yield* wait(store.use(table, (open) => writeChange(change, open, old), holder));
  }
}
