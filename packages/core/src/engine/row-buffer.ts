/**
 * The changes of one transaction to the rows of one table. They wait in a `RowBuffer`, which the commit turns
 * into a `TableWrite`. Only then does the table change.
 */

import type { Field, RecordBatch, Schema } from "apache-arrow";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { OFFSET_MAX } from "../arrow/copy-buffers.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { memoize } from "../arrow/memoize.ts";
import { nullColumn } from "../arrow/null-column.ts";
import { columnMismatch, doRowsFit, fieldsNotIn } from "../arrow/schema.ts";
import { type Cells, withMissingCells } from "../cells/cell.ts";
import { batchForIpc } from "../ipc/ipc-input.ts";
import { writeConflict } from "../isolation/commit-conflict.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import type { RowReads, RowTracker, RowWrites } from "../isolation/row-tracker.ts";
import type { WriteResult } from "../isolation/write-set.ts";
import { isInferredKey, isSameKeyName, keyNameAfter } from "../row-codec/composite-key.ts";
import { isSameRowKey, keyValueOf, type RowKey } from "../row-codec/row-key.ts";
import type { SomeRowType } from "../schema/row-type.ts";
import { conformColumn } from "../table/conform.ts";
import { measureSize } from "./capacity.ts";
import type { ChangeRecord, NewOrder, RowChange, WideColumns } from "./change-record.ts";
import { HashIndex, type KeyedRows } from "./indexes/hash-index.ts";
import type { RowIndex } from "./indexes/row-index.ts";
import { PREFETCHED_ROWS_MAX, ROW_IDS_MAX, type RowStore } from "./rows/row-store.ts";
import { newRowOf, sqlDefaultOf, sqlDefaultPositions } from "./sql-defaults.ts";
import type { Table } from "./table.ts";
import type { TableReads } from "./table-reads.ts";
import type { HistorySegment } from "./undo/table-history.ts";
import type { Value } from "./value.ts";
import { type BatchRow, completeChanges, gatherWide, sizeOfWide } from "./wide-columns.ts";

export type RowResolution = "fail" | "ignore" | "replace" | "append";

/** Records how to undo a write, while a savepoint is open. */
export interface Savepoints {
  readonly savepoints: number;
  onRollback(undo: () => void): void;
  /** Reports a write within an entry to the transaction's write set. */
  noteRow?(buffer: RowBuffer, row: PendingRow): void;
  /** Reports the rollback of such a write. */
  noteUndone?(key: string): void;
}

export const NO_SAVEPOINTS: Savepoints = { savepoints: 0, onRollback: () => {} };

/** The newest commits that a write may replace under read committed (RW-11). */
export interface Baselines {
  /** Of the row. */
  readonly row: number;
  /** Of the whole table. */
  readonly table: number;
  /** Whether the row conflicts with an earlier version of the table only by a summary (RW-19). */
  readonly isSuspected?: boolean | undefined;
}

export class PendingRow implements RowChange {
  declare readonly rowKey: RowKey | null;
  /** Undefined for a deletion. An existing row keeps the missing cells, and a new one gets defaults. */
  declare cells: Cells | undefined;
  /** The id under which the transaction has found the row in the table of its buffer, or -1. */
  declare seenRowId: number;
  /** Set by `resolveChanges`. */
  declare rowId: number;
  declare onConflict: RowResolution;
  /** "insert": no conflict resolution applies to it (TB-6). "append": the commit refuses an existing key. */
  declare origin: "insert" | "append" | "other";
  /** Whether the transaction has read the row after this write. */
  declare isReadBack: boolean;
  /** Whether the transaction has deleted the row before, so that it keeps no cell of the committed one. */
  declare isNew: boolean;
  /** Whether it was appended after that deletion, so that it does not keep the row's id either (RW-8). */
  declare isMoved: boolean;
  /** Whether the resolution of a conflict has dropped the change. */
  declare isIgnored: boolean;
  declare baselines: Baselines | undefined;
  declare position: number;
  /** The revision of the buffer at the first write of the key, or at its last move. */
  declare sequence: number;
  /**
   * Columns that it sets to null, and that the table lacks. A concurrent commit may add and fill them (TB-3).
   * Few rows have the property.
   */
  declare nullFields?: readonly Field[] | undefined;

  constructor(key: RowKey | null, cells: Cells | undefined, seenRowId: number, onConflict: RowResolution) {
    this.rowKey = key;
    this.cells = cells;
    this.seenRowId = seenRowId;
    this.onConflict = onConflict;
    this.rowId = -1;
    this.origin = "other";
    this.isReadBack = false;
    this.isNew = false;
    this.isMoved = false;
    this.isIgnored = false;
    this.baselines = undefined;
    this.position = 0;
    this.sequence = 0;
  }

  /** `rowKey` as a primitive. */
  get key(): KeyValue | null {
    return keyValueOf(this.rowKey);
  }

  /** Defined while reading `cells` would copy wide values out of a batch. */
  get inBatch(): BatchRow | undefined {
    return undefined;
  }

  copyWith(changes: Partial<Pick<PendingRow, "cells" | "seenRowId" | "isNew">>): PendingRow {
    return Object.assign(new PendingRow(this.rowKey, this.cells, -1, "fail"), this, changes);
  }
}

/** Data derived from the rows of a buffer, which learns the position of each row that changes. */
export interface BufferIndex {
  invalidate(position: number): void;
}

/** Up to this many rows are searched one by one. */
const SEARCHED_MAX = 16;
/** A hash table has room for at least this many, since allocating one costs as much as dozens of lookups. */
const HASHED_MIN = 128;

/** One net change for each key, in the order of their first writes. */
export class RowBuffer implements KeyedRows {
  /** The table that the transaction saw. The cells have the positions of its columns. */
  declare readonly table: Table;
  /** `RowStore.deletions` of the table when the buffer was made. */
  declare readonly deletionsSeen: number;
  declare keyColumn: string;
  declare rows: readonly PendingRow[];
  /** The batches that rows came from, if their ordered dictionaries matter (AV-24). */
  declare sources: readonly RecordBatch[];
  /** Increases with each write and each rollback. */
  declare revision: number;
  /** The keys that have left the buffer by a rollback, in that order. They may have returned since. */
  declare undoneKeys: readonly KeyValue[];
  declare inserts: number;
  /** Whether a row was written with the policy `ignore`. */
  declare mayIgnore: boolean;
  /** Whether a range was read through the buffer. That marks no row as read back until `mayIgnore`. */
  declare hasRangeReads: boolean;
  /** Whether the resolution of a conflict has dropped one of the rows. */
  declare hasIgnored: boolean;
  declare mayHaveMoved: boolean;
  /** Whether a new row gets the defaults of SQL for the cells that it lacks, and not nulls (TB-30). */
  declare takesDefaults: boolean;
  /** The columns of the first row that was put, unless the transaction had found the table by then. */
  declare newTableSchema?: Schema | undefined;
  /** Those through which rows were written whose conflicts may be resolved (RW-23). */
  declare rowTypes: readonly Pick<SomeRowType, "schema">[];
  /** Whether a serializable transaction has given some of the rows as a batch (RW-23). */
  declare hasBatches: boolean;
  /** The entries of the rows by index, once ranges are read among many rows. */
  declare entries: (BufferIndex | undefined)[] | undefined;
  /** The writes since the last source. Undefined before the first. */
  declare private laterWrites: PendingRow[] | undefined;
  /** The positions of the rows. */
  declare private byKey: HashIndex | undefined;

  /** @param first a row that no savepoint will take back without the whole buffer */
  constructor(table: Table, keyColumn: string, first?: PendingRow) {
    this.table = table;
    this.deletionsSeen = table.rows.deletions;
    this.keyColumn = keyColumn;
    this.rows = first === undefined ? NONE : [first];
    this.sources = NONE;
    this.revision = 0;
    this.undoneKeys = NONE;
    this.inserts = 0;
    this.mayIgnore = first !== undefined && first.onConflict === "ignore";
    this.hasRangeReads = false;
    this.hasIgnored = false;
    this.mayHaveMoved = false;
    this.takesDefaults = true;
    this.rowTypes = NONE;
    this.hasBatches = false;
    this.entries = undefined;
    this.laterWrites = undefined;
    this.byKey = undefined;
    if (first !== undefined && first.origin === "insert") this.countInsert(first);
  }

  get schema(): Schema {
    return this.table.schema;
  }

  /** The rows that are not ignored, in the order in which new ones get their ids. */
  get finalRows(): readonly PendingRow[] {
    const rows = this.hasIgnored ? this.rows.filter(isKept) : this.rows;
    return this.mayHaveMoved ? rows.toSorted(bySequence) : rows;
  }

  /** Whether the cells and keys are those of this table. */
  fits(table: Table): boolean {
    return (
      table === this.table || (table.schema === this.schema && isSameKeyName(table.keyColumn, this.keyColumn))
    );
  }

  find(key: RowKey): PendingRow | undefined {
    const { rows } = this;
    if (rows.length > SEARCHED_MAX) return this.findByHash(key);
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i]!;
      if (isSameRowKey(row.rowKey, key)) return row;
    }
    return undefined;
  }

  private findByHash(key: RowKey): PendingRow | undefined {
    this.byKey ??= this.hashRows();
    const position = this.byKey.find(this.table.primary.layout.hashOf(key), key, this);
    return position < 0 ? undefined : this.rows[position];
  }

  hasKey(position: number, key: RowKey): boolean {
    return isSameRowKey(this.rows[position]!.rowKey, key);
  }

  /** Adds a change, and combines it with an earlier one of the same row. */
  write(row: PendingRow, savepoints: Savepoints): void {
    const { rows } = this;
    const earlier = row.rowKey === null || rows.length === 0 ? undefined : this.find(row.rowKey);
    // Only a second write needs them, and they may still be in a batch.
    const cells = earlier && row.cells;
    row.sequence = this.revision;
    if (earlier === undefined) {
      row.position = rows.length;
      this.rows = appended(rows, row);
      if (row.rowKey !== null) this.byKey?.add(this.hashOf(row), row.position);
    } else {
      follow(row, earlier, this.schema);
      (rows as PendingRow[])[row.position] = row;
      if (earlier.origin === "insert") this.inserts--;
    }
    this.laterWrites?.push(row);
    if (row.isMoved) this.mayHaveMoved = true;
    if (row.origin === "insert") this.countInsert(row);
    if (row.onConflict === "ignore") this.noteIgnoring(row, earlier);
    this.changed(row.position);
    savepoints.noteRow?.(this, row);
    if (savepoints.savepoints > 0) this.undoLater(savepoints, row, earlier, cells?.includes(undefined));
  }

  /** Like `write` of each row, for an empty buffer and rows with distinct keys. */
  fill(rows: readonly PendingRow[]): void {
    for (let i = 0; i < rows.length; i++) rows[i]!.position = i;
    this.rows = rows;
    this.revision++;
  }

  ignore(row: PendingRow): void {
    row.isIgnored = this.hasIgnored = true;
    this.revision++;
  }

  useKey(keyColumn: string, savepoints: Savepoints): void {
    const former = this.keyColumn;
    this.keyColumn = keyNameAfter(former, keyColumn);
    if (savepoints.savepoints > 0) savepoints.onRollback(() => (this.keyColumn = former));
  }

  addSource(batch: RecordBatch, savepoints: Savepoints): void {
    const { laterWrites } = this;
    // Other threads get it in this form, in which columns with one dictionary id share their values.
    this.sources = appended(this.sources, batchForIpc(batch));
    this.laterWrites = [];
    if (savepoints.savepoints === 0) return;
    savepoints.onRollback(() => {
      (this.sources as RecordBatch[]).pop();
      this.laterWrites = laterWrites;
    });
  }

  /** Called before the rows of a source are written, whose values must follow those of earlier rows. */
  addRowsAsSource(savepoints: Savepoints): void {
    const written = this.laterWrites?.filter((row) => this.rows[row.position] === row) ?? this.rows;
    const batch = batchOfWritten(this.table.rows, written);
    if (batch !== undefined) this.addSource(batch, savepoints);
  }

  /**
   * A separate method, because its closure would make each call of `write` allocate a context.
   *
   * @param isPartial whether the row was written without some cells, which it took from `earlier`
   */
  private undoLater(
    savepoints: Savepoints,
    row: PendingRow,
    earlier: PendingRow | undefined,
    isPartial = false,
  ): void {
    savepoints.onRollback(() => {
      if (earlier === undefined && row.key !== null) {
        this.undoneKeys = appended(this.undoneKeys, row.key);
        this.byKey?.remove(this.hashOf(row), row.position);
      }
      // IS-5: a rollback does not undo reads.
      if (earlier !== undefined && isPartial) earlier.isReadBack ||= row.isReadBack;
      if (earlier === undefined) (this.rows as PendingRow[]).pop();
      else (this.rows as PendingRow[])[row.position] = earlier;
      this.inserts += Number(earlier?.origin === "insert") - Number(row.origin === "insert");
      this.changed(row.position);
      savepoints.noteUndone?.(this.table.name);
    });
  }

  private noteIgnoring(row: PendingRow, earlier: PendingRow | undefined): void {
    this.mayIgnore = true;
    if (this.hasRangeReads && earlier !== undefined && earlier.onConflict !== "ignore") row.isReadBack = true;
  }

  private countInsert(row: PendingRow): void {
    row.onConflict = "fail";
    this.inserts++;
  }

  private changed(position: number): void {
    this.revision++;
    if (this.entries !== undefined) for (const entries of this.entries) entries?.invalidate(position);
  }

  private hashOf({ rowKey }: PendingRow): number {
    return this.table.primary.layout.hashOf(rowKey!);
  }

  private hashRows(): HashIndex {
    const byKey = new HashIndex(Math.max(HASHED_MIN, this.rows.length));
    for (const row of this.rows) if (row.rowKey !== null) byKey.add(this.hashOf(row), row.position);
    return byKey;
  }
}

function follow(row: PendingRow, earlier: PendingRow, schema: Schema): void {
  // After a deletion the row inherits nothing.
  if (row.cells !== undefined)
    row.cells =
      earlier.cells === undefined ? newRowOf(row.cells, schema) : withMissingCells(row.cells, earlier.cells);
  if (earlier.nullFields !== undefined && row.cells !== undefined) addNullFields(row, earlier.nullFields);
  row.position = earlier.position;
  if (row.seenRowId < 0) row.seenRowId = earlier.seenRowId;
  row.isReadBack = earlier.isReadBack;
  row.isNew = earlier.isNew || earlier.cells === undefined;
  const moves = row.origin === "append" && earlier.cells === undefined;
  row.isMoved = moves || earlier.isMoved;
  if (!moves) row.sequence = earlier.sequence;
  if (moves || earlier.origin !== "other") row.origin = earlier.origin;
}

function addNullFields(row: PendingRow, fields: readonly Field[]): void {
  const own = row.nullFields ?? [];
  const added = fields.filter(({ name }) => !own.some((field) => field.name === name));
  if (added.length > 0) row.nullFields = [...own, ...added];
}

/** Beyond this many comparisons of rows with ranges, a write counts as affecting them. */
const COMPARISONS_MAX = 2 ** 20;
/** For fewer rows, requesting all their columns costs more than the overlap saves. */
const PREFETCHED_CHANGES_MIN = 4;

/** A change record on its way into a table, and what certification and publication need to know of it. */
export class TableWrite implements ChangeRecord, RowWrites {
  declare readonly table: Table;
  declare readonly changes: readonly RowChange[];
  declare wide: WideColumns | undefined;
  declare readonly keyColumn: string;
  declare readonly ordered: NewOrder | undefined;
  declare size: number;
  declare readonly hasEffect: boolean;
  /** Set by `apply`, if the record has an effect. */
  declare segment: HistorySegment | undefined;
  declare private keys: Set<RowChange["key"]> | undefined;
  declare private rowIds: Set<number> | undefined;

  constructor(
    table: Table,
    changes: readonly RowChange[],
    keyColumn: string,
    ordered: NewOrder | undefined,
    size: number,
    hasEffect: boolean,
  ) {
    this.table = table;
    this.changes = changes;
    this.wide = undefined;
    this.keyColumn = keyColumn;
    this.ordered = ordered;
    this.size = size;
    this.hasEffect = hasEffect;
    this.segment = undefined;
    this.keys = undefined;
    this.rowIds = undefined;
  }

  /** The loop is not in the constructor, because V8 would then construct the object in a generic way. */
  static of(table: Table, changes: readonly RowChange[], keyColumn: string, ordered?: NewOrder): TableWrite {
    const prefetched = changes.length < PREFETCHED_CHANGES_MIN ? 0 : PREFETCHED_ROWS_MAX;
    let size = 0;
    let hasEffect = false;
    for (let i = 0; i < changes.length; i++) {
      const { cells, rowId } = changes[i]!;
      if (cells !== undefined || rowId >= 0) hasEffect = true;
      if (cells !== undefined) size += table.rows.sizeOf(cells);
      // No transaction has read these rows here, so their cache misses would follow each other in `apply`.
      if (rowId >= 0 && i < prefetched) table.rows.prefetch(rowId);
    }
    return new TableWrite(table, changes, keyColumn, ordered, size, hasEffect);
  }

  /** Adds the cells that the changes lack. */
  addWide(wide: WideColumns): this {
    this.wide = wide;
    this.size += sizeOfWide(wide);
    return this;
  }

  apply(timestamp: number, earliestOut: number, tracker: RowTracker | undefined): void {
    this.segment = this.table.apply(this, timestamp, earliestOut, tracker);
  }

  /**
   * Whether the checks of `resolveChanges` still hold, given that only other rows have changed since, and
   * that at most so much is added to the table first.
   */
  holdsAfterOtherRows(addedRows: number, addedSize: number): boolean {
    const { table, changes, keyColumn } = this;
    if (keyColumn !== table.keyColumn || table.rows.ordered !== undefined) return false;
    if (!canChangeInPlace(table, keyColumn, addedRows + changes.length)) return false;
    if (!fitsSizeBound(table, this, addedSize)) return false;
    for (let i = 0; i < changes.length; i++) {
      const { cells } = changes[i]!;
      if (cells !== undefined && table.hasUniqueCell(cells)) return false;
    }
    return true;
  }

  /** Whether resolving a buffer again has given the same record, for rows that are as in the snapshot. */
  repeats(earlier: TableWrite, snapshot: number): boolean {
    const { table, changes, keyColumn } = this;
    if (table !== earlier.table || changes !== earlier.changes) return false;
    if (keyColumn !== earlier.keyColumn || keyColumn !== table.keyColumn) return false;
    if (this.ordered !== undefined || earlier.ordered !== undefined) return false;
    if (table.log.summaryAfter(snapshot) !== undefined) return false;
    for (let i = 0; i < changes.length; i++) {
      const key = changes[i]!.rowKey ?? (changes[i]!.key as KeyValue | null);
      if (key !== null && table.log.newestAfter(key, snapshot) !== undefined) return false;
    }
    return true;
  }

  takesFreedValue(snapshot: number): boolean {
    const { table, changes } = this;
    if (table.log.lastChange <= snapshot) return false;
    return table.uniqueIndexes.some((number) => {
      const index = table.indexes[number]!;
      const { layout } = index;
      return changes.some(({ rowId, cells }) => {
        if (cells === undefined || !layout.isAffectedBy(cells)) return false;
        const lookup = layout.lookupOf(cells, rowId < 0 ? cells : index.cellsAt(rowId));
        if (lookup === undefined) return false;
        if (!table.log.scan(number, lookup, "before", snapshot, false, () => false)) return true;
        return table.log.suspectsConflict(snapshot);
      });
    });
  }

  overwrites(rowReads: RowReads): boolean {
    const reads = rowReads as TableReads;
    const { ranges, hasAllRows, hasCount } = reads;
    const { changes } = this;
    if (hasAllRows || ranges.length * changes.length > COMPARISONS_MAX) return true;
    if (this.overwritesRows(reads) || this.overwritesKeys(reads)) return true;
    if (hasCount && changes.some(({ rowId, cells }) => rowId < 0 !== (cells === undefined))) return true;
    return ranges.some((range) => {
      const index = this.table.indexes[this.table.indexNumber(range.index)]!;
      return changes.some(({ rowId, cells }) => {
        const before = rowId < 0 ? undefined : index.cellsAt(rowId);
        const wasInRange = before !== undefined && index.layout.isInRange(range, before);
        return wasInRange || (cells !== undefined && index.layout.isInRange(range, cells, before));
      });
    });
  }

  private overwritesRows(reads: TableReads): boolean {
    for (let i = 0; i < reads.rowCount; i++) {
      const rowId = reads.rowIdAt(i);
      this.rowIds ??= new Set(this.changes.map((change) => change.rowId));
      if (this.rowIds.has(rowId) && reads.overwrittenRows?.has(rowId) !== true) return true;
    }
    return false;
  }

  private overwritesKeys({ keys, overwrittenKeys }: TableReads): boolean {
    for (let i = 0; i < keys.length; i++) {
      const key = keyValueOf(keys[i]!);
      this.keys ??= new Set(this.changes.map((change) => change.key));
      if (this.keys.has(key) && overwrittenKeys?.has(key) !== true) return true;
    }
    return false;
  }
}

export function canChangeInPlace(table: Table, keyColumn: string, rows: number): boolean {
  return table.rows.nextRowId + rows <= ROW_IDS_MAX && table.isKeyedBy(keyColumn);
}

/** Makes the rows of a buffer the outcome of a write. @throws as `resolveChanges` */
export function writeInPlace(outcome: WriteResult<Value>, table: Table, buffer: RowBuffer): void {
  const record = resolveChanges(buffer, table);
  outcome.result = table;
  if (record.changes.length > 0) outcome.rows = record;
  if (!record.hasEffect) outcome.isDropped = true;
}

/**
 * The record for the newest state of a table with the key of the buffer. Everything that can refuse the rows
 * is checked here, after conflicts were resolved, so that applying the record cannot fail.
 *
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`, `KHONSU_KEY_COLUMN_DUPLICATE`, `KHONSU_SCHEMA_MISMATCH`,
 * `KHONSU_UNSUPPORTED_TYPE`; CommitConflict if the transaction relied on a row that has come or gone
 */
export function resolveChanges(buffer: RowBuffer, table: Table): TableWrite {
  let rows = buffer.finalRows;
  const isSameTable = table === buffer.table;
  if (!isSameTable && !hasColumnsOf(buffer, table.rows)) rows = convertRows(rows, buffer.table, table);
  // Another table may have an index on a wide column.
  const wide = isSameTable && rows[0]?.inBatch !== undefined ? gatherWide(rows, table.rows.types) : undefined;
  if (wide !== undefined) rows = rows.map(withoutWideCells);
  if (buffer.takesDefaults && table.hasSqlDefaults) rows = withNewestDefaults(rows, table, wide);
  const keyColumn =
    buffer.keyColumn === table.keyColumn ? table.keyColumn : keyNameAfter(table.keyColumn, buffer.keyColumn);
  let hasUniqueCells = false;
  let hasEffect = false;
  let size = 0;
  const hasLostRows = table.rows.deletions !== buffer.deletionsSeen;
  for (let i = 0; i < rows.length; i++) {
    const row = rows[i]!;
    // A row id is never reused, and the key of a row never changes.
    const isKnown = row.seenRowId >= 0 && isSameTable && (!hasLostRows || table.rows.has(row.seenRowId));
    row.rowId = isKnown ? row.seenRowId : row.rowKey === null ? -1 : table.primary.find(row.rowKey);
    if (!isKnown || row.origin === "append" || row.isNew) checkRow(table, row, keyColumn, wide);
    const { cells } = row;
    if (cells !== undefined || row.rowId >= 0) hasEffect = true;
    if (cells === undefined) continue;
    size += table.rows.sizeOf(cells);
    if (table.hasUniqueCell(cells)) hasUniqueCells = true;
  }
  if (hasUniqueCells)
    for (const number of table.uniqueIndexes) checkUnique(table, table.indexes[number]!, rows);
  const ordered = table.rows.ordered === undefined ? undefined : newOrderOf(table.rows, rows, buffer);
  const changes = buffer.mayHaveMoved ? rows.flatMap(changesOf) : rows;
  const record = new TableWrite(table, changes, keyColumn, ordered, size, hasEffect);
  if (wide !== undefined) record.addWide(wide);
  return fitsSizeBound(table, record) ? record : checkMeasured(table, record);
}

/** A separate function, because its closure would make each commit allocate a context. */
function withNewestDefaults(
  rows: readonly PendingRow[],
  table: Table,
  wide: WideColumns | undefined,
): readonly PendingRow[] {
  return withDefaults(rows, table, (key) => table.primary.find(key), wide);
}

/** New rows are copied to get their defaults, since the table may have them when they are resolved again. */
function withDefaults(
  rows: readonly PendingRow[],
  { primary, schema }: Table,
  rowIdOf: (key: RowKey) => number,
  wide?: WideColumns,
): readonly PendingRow[] {
  const positions = sqlDefaultPositions(schema).filter((at) => wide?.[at] === undefined);
  // An update has no cells of the key.
  const needsAny = ({ cells, rowKey: key }: PendingRow) =>
    cells?.[primary.layout.positions[0]!] !== undefined &&
    positions.some((at) => cells[at] === undefined) &&
    (key === null || rowIdOf(key) < 0);
  if (!rows.some(needsAny)) return rows;
  return rows.map((row) => {
    if (!needsAny(row)) return row;
    const cells = row.cells!.slice();
    for (const at of positions) if (cells[at] === undefined) cells[at] = sqlDefaultOf(schema.fields[at]!);
    return row.copyWith({ cells });
  });
}

function hasColumnsOf({ schema }: RowBuffer, rows: RowStore): boolean {
  return doRowsFit(rows.schema, schema);
}

/** Such a row is the only write of its key, so it has no other state that the commit needs. */
function withoutWideCells({ rowKey, inBatch, origin }: PendingRow): PendingRow {
  const row = new PendingRow(rowKey, inBatch!.cells, -1, "fail");
  row.origin = origin;
  return row;
}

function isKept({ isIgnored }: PendingRow): boolean {
  return !isIgnored;
}

function bySequence(a: PendingRow, b: PendingRow): number {
  return a.sequence - b.sequence;
}

/** A row gets a new id by a deletion and an insert. */
function changesOf({ key, rowId, cells, isMoved }: PendingRow): RowChange[] {
  if (!isMoved || rowId < 0 || cells === undefined) return [{ rowId, cells, key }];
  return [
    { rowId, cells: undefined, key },
    { rowId: -1, cells, key },
  ];
}

/** The rows that a snapshot sees with the changes of its transaction, whether or not these could commit. */
export function rowsWithChanges(buffer: RowBuffer, table: Table, snapshot: number): RowStore {
  const rows = table.rowsAt(snapshot).copyToRead();
  const finalRows = table.hasSqlDefaults
    ? withDefaults(buffer.finalRows, table, (key) => table.rowIdAt(key, snapshot))
    : buffer.finalRows;
  const ordered = rows.ordered && newOrderOf(rows, finalRows, buffer);
  for (const { rowKey: key, cells, origin, isMoved } of finalRows) {
    const rowId = key === null ? -1 : table.rowIdAt(key, snapshot);
    if (rowId >= 0 && origin === "append") throw table.violation(table.primary, rows.row(rowId));
    if (rowId >= 0 && isMoved) rows.delete(rowId);
    rows.restore(rowId < 0 || isMoved ? rows.nextRowId : rowId, cells);
  }
  rows.ordered = ordered?.values ?? rows.ordered;
  return rows;
}

function checkRow(
  table: Table,
  { rowKey: key, rowId, cells, origin, isNew }: PendingRow,
  keyColumn: string,
  wide: WideColumns | undefined,
): void {
  if (rowId >= 0 && origin === "append") {
    // The transaction saw no such row. Its next attempt will, and then gives up the inferred key.
    if (isInferredKey(keyColumn)) throw writeConflict(table.name, keyValueOf(key!));
    throw table.violation(table.primary, table.primary.cellsAt(rowId));
  }
  if (cells === undefined) return;
  if (key === null && table.definition !== undefined) throw table.violation(table.primary, cells);
  if (rowId >= 0 && !isNew) return;
  // An update has no cells of the key. Its row is gone only after a conflict of the whole table was resolved.
  if (cells[table.primary.layout.positions[0]!] === undefined)
    throw writeConflict(table.name, keyValueOf(key!));
  const { fields } = table.schema;
  for (let i = 0; i < cells.length; i++) {
    // `follow` has given nulls to a row that replaces a deleted one.
    const isMissing =
      cells[i] === undefined || (isNew && cells[i] === null && table.definition !== undefined);
    if (isMissing && !fields[i]!.nullable && wide?.[i] === undefined)
      throw columnMismatch(table.name, fields[i], undefined);
  }
}

/** AV-14: the rows must fit into one batch after the changes. */
function fitsSizeBound({ sizeBound }: Table, { size }: ChangeRecord, addedSize = 0): boolean {
  return size === 0 || (sizeBound !== undefined && sizeBound + addedSize + size <= OFFSET_MAX);
}

/** Returns the record that has passed. */
function checkMeasured(table: Table, record: TableWrite): TableWrite {
  // The bound includes rows that were replaced or deleted, so the rows themselves may fit.
  table.sizeBound = measureSize(table.rows);
  if (table.sizeBound + record.size <= OFFSET_MAX) return record;
  // Arrow columns could overflow between two runs, or by the bytes under their nulls.
  const changes = completeChanges(record, table.rows.types);
  const after = table.rows.copy();
  for (const { rowId, cells } of changes) after.restore(rowId < 0 ? after.nextRowId : rowId, cells);
  measureSize(after);
  return TableWrite.of(table, changes, record.keyColumn, record.ordered);
}

/** TB-6, TB-7: the values are checked among the final rows, and against the rows that keep theirs. */
function checkUnique(table: Table, index: RowIndex, rows: readonly PendingRow[]): void {
  const { layout } = index;
  let firstKey: KeyValue | undefined;
  let keys: Set<KeyValue> | undefined;
  let vacated: ReadonlySet<number> | undefined;
  for (let i = 0; i < rows.length; i++) {
    const { rowId, cells } = rows[i]!;
    if (cells === undefined || !layout.isAffectedBy(cells)) continue;
    const others = rowId < 0 || layout.width === 1 ? cells : index.cellsAt(rowId);
    const key = layout.keyOf(cells, others);
    if (key === null) continue;
    if (firstKey !== undefined) keys ??= new Set([firstKey]);
    firstKey ??= key;
    const holder = index.find(key);
    if (holder >= 0 && holder !== rowId) vacated ??= vacatedRows(index, rows);
    const isTaken = holder >= 0 && holder !== rowId && !vacated!.has(holder);
    if (isTaken || (keys !== undefined && keys.size === keys.add(key).size))
      throw table.violation(index, cells, others);
  }
}

function vacatedRows({ layout }: RowIndex, rows: readonly PendingRow[]): Set<number> {
  const leaving = rows.filter(({ cells }) => cells === undefined || layout.isAffectedBy(cells));
  return new Set(leaving.map(({ rowId }) => rowId));
}

/** The ordered dictionaries of a store that has some, after the changes; undefined if they stay (AV-24). */
function newOrderOf(store: RowStore, rows: readonly PendingRow[], buffer: RowBuffer): NewOrder | undefined {
  const written = batchOfWritten(store, rows);
  if (written === undefined) return undefined;
  const batches = [...sourcesFor(store, buffer), written];
  const values = store.orderedWith(batches)!;
  return values === store.ordered ? undefined : { values, batches };
}

/** The sources without the columns that the store lacks. None if their columns differ in any other way. */
function sourcesFor(store: RowStore, buffer: RowBuffer): readonly RecordBatch[] {
  const { schema, sources } = buffer;
  if (hasColumnsOf(buffer, store)) return sources;
  const positions = store.schema.names.map((name) => schema.names.indexOf(name));
  if (positions.includes(-1) || !doRowsFit(store.schema, schema.selectAt(positions))) return [];
  return sources.map(({ data }) =>
    batchOfColumns(
      store.schema,
      positions.map((at) => data.children[at]!),
    ),
  );
}

/** Undefined if all rows are deletions. */
function batchOfWritten(store: RowStore, rows: readonly PendingRow[]): RecordBatch | undefined {
  const written = rows.flatMap(({ cells }) => (cells === undefined ? [] : [cells]));
  return written.length === 0 ? undefined : store.batchOfCells(written);
}

/** Copies of rows for another table than the one that the transaction saw. Columns match by name (TB-3). */
export function convertRows(rows: readonly PendingRow[], from: Table, to: Table): PendingRow[] {
  const all = rows.map(({ cells }) => cells);
  const converted = doRowsFit(to.schema, from.schema) ? all : convertCells(all, from, to);
  const dropped = converted === all ? undefined : fieldsNotIn(to.schema, from.schema.fields);
  const positionOf = memoize((field: Field) => positionForNull(to, field));
  return rows.map((row, i) => {
    const copy = row.copyWith({
      cells: row.isNew ? converted[i] && completeNew(converted[i], to) : converted[i],
      seenRowId: -1,
    });
    if (copy.nullFields !== undefined) fillNullFields(copy, to, positionOf);
    if (dropped !== undefined)
      addNullFields(
        copy,
        dropped.filter((field) => row.cells?.[from.schema.fields.indexOf(field)] === null),
      );
    return copy;
  });
}

/** Turns the `nullFields` that a table has into cells. */
function fillNullFields(row: PendingRow, { schema }: Table, positionOf: (field: Field) => number): void {
  for (const position of row.nullFields!.map(positionOf))
    if (position >= 0) row.cells = row.cells!.with(position, null);
  row.nullFields = fieldsNotIn(schema, row.nullFields!);
}

/** -1 if the table lacks the column. @throws KhonsuError if its column cannot take a null of this field */
function positionForNull({ name, schema }: Table, field: Field): number {
  const position = schema.names.indexOf(field.name);
  if (position >= 0) conformColumn(schema.fields[position]!, field, nullColumn(field.type, 1), name);
  return position;
}

function completeNew(cells: Cells, { name, schema }: Table): Cells {
  const row = newRowOf(cells, schema);
  const missing = schema.fields.find(
    ({ nullable }, i) => !nullable && cells[i] === undefined && row[i] === null,
  );
  if (missing !== undefined) throw columnMismatch(name, missing, undefined);
  return row;
}

function convertCells(rows: readonly (Cells | undefined)[], from: Table, to: Table): (Cells | undefined)[] {
  const converted = rows.map((cells) => cells && to.noCells());
  for (const [i, field] of from.schema.fields.entries()) {
    const written = rows.flatMap((cells) => (cells?.[i] === undefined ? [] : [cells[i]]));
    const position = to.schema.fields.findIndex(({ name }) => name === field.name);
    if (position < 0 && written.some((cell) => cell !== null))
      throw columnMismatch(to.name, undefined, field);
    if (position < 0 || written.length === 0) continue;
    conformColumn(to.schema.fields[position]!, field, from.rows.types[i]!.build(written), to.name);
    for (const [row, cells] of converted.entries()) if (cells !== undefined) cells[position] = rows[row]![i];
  }
  return converted;
}
