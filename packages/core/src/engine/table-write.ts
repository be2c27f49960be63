/**
 * Turns the buffered rows of a transaction into a change record for one state of a table. Everything that can
 * refuse them is checked here, after conflicts were resolved, so that applying the record cannot fail.
 */
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import { OFFSET_MAX } from "../arrow/copy-buffers.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import { columnMismatch, doRowsFit } from "../arrow/schema.ts";
import { writeConflict } from "../isolation/commit-conflict.ts";
import type { RowReads, RowTracker, RowWrites } from "../isolation/row-tracker.ts";
import type { WriteResult } from "../isolation/write-set.ts";
import { isInferredKey, keyNameAfter } from "../row-codec/composite-key.ts";
import { conformColumn } from "../table/conform.ts";
import { measureSize } from "./capacity.ts";
import type { Cells } from "./cells/cell.ts";
import type { ChangeRecord, NewOrder, RowChange } from "./change-record.ts";
import type { HistorySegment } from "./history-segment.ts";
import type { RowIndex } from "./indexes/row-index.ts";
import { PendingRow, type RowBuffer } from "./row-buffer.ts";
import { PREFETCHED_ROWS_MAX, ROW_IDS_MAX, type RowStore } from "./rows/row-store.ts";
import type { Table } from "./table.ts";
import type { TableReads } from "./table-reads.ts";
import type { Value } from "./value.ts";

/** Beyond this many comparisons of rows with ranges, a write counts as affecting them. */
const COMPARISONS_MAX = 2 ** 20;

/** A change record on its way into a table, and what certification and publication need to know of it. */
export class TableWrite implements ChangeRecord, RowWrites {
  declare readonly table: Table;
  declare readonly changes: readonly RowChange[];
  declare readonly keyColumn: string;
  declare readonly ordered: NewOrder | undefined;
  declare readonly size: number;
  declare readonly hasEffect: boolean;
  /** Set by `apply`, if the record has an effect. */
  declare segment: HistorySegment | undefined;
  declare private keys: Set<RowChange["key"]> | undefined;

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
    this.keyColumn = keyColumn;
    this.ordered = ordered;
    this.size = size;
    this.hasEffect = hasEffect;
    this.segment = undefined;
    this.keys = undefined;
  }

  /** The loop is not in the constructor, because V8 would then construct the object in a generic way. */
  static of(table: Table, changes: readonly RowChange[], keyColumn: string, ordered?: NewOrder): TableWrite {
    let size = 0;
    let hasEffect = false;
    for (let i = 0; i < changes.length; i++) {
      const { cells, rowId } = changes[i]!;
      if (cells !== undefined || rowId >= 0) hasEffect = true;
      if (cells !== undefined) size += table.rows.sizeOf(cells);
      // No transaction has read these rows here, so their cache misses would follow each other in `apply`.
      if (rowId >= 0 && i < PREFETCHED_ROWS_MAX) table.rows.prefetch(rowId);
    }
    return new TableWrite(table, changes, keyColumn, ordered, size, hasEffect);
  }

  apply(timestamp: number, earliestOut: number, tracker: RowTracker | undefined): void {
    this.segment = this.table.apply(this, timestamp, earliestOut, tracker);
  }

  /** Whether resolving a buffer again has given the same record, for rows that are as in the snapshot. */
  repeats(earlier: TableWrite, snapshot: number): boolean {
    const { table, changes, keyColumn } = this;
    if (table !== earlier.table || changes !== earlier.changes) return false;
    if (keyColumn !== earlier.keyColumn || keyColumn !== table.keyColumn) return false;
    if (this.ordered !== undefined || earlier.ordered !== undefined) return false;
    for (let i = 0; i < changes.length; i++) {
      const key = changes[i]!.key as KeyValue | null;
      if (key !== null && table.log.newestAfter(key, snapshot) !== undefined) return false;
    }
    return true;
  }

  overwrites(rowReads: RowReads): boolean {
    const reads = rowReads as TableReads;
    const { overwrittenKeys, ranges, hasAllRows, hasCount } = reads;
    const { changes } = this;
    if (hasAllRows || ranges.length * changes.length > COMPARISONS_MAX) return true;
    this.keys ??= new Set(changes.map(({ key }) => key));
    for (let i = 0; i < reads.keyCount; i++) {
      const key = reads.keyAt(i);
      if (this.keys!.has(key) && overwrittenKeys?.has(key) !== true) return true;
    }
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
 * The record for the newest state of a table with the key of the buffer.
 *
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`, `KHONSU_KEY_COLUMN_DUPLICATE`, `KHONSU_SCHEMA_MISMATCH`,
 * `KHONSU_UNSUPPORTED_TYPE`; CommitConflict if the transaction relied on a row that has come or gone
 */
export function resolveChanges(buffer: RowBuffer, table: Table): TableWrite {
  let { rows } = buffer;
  if (buffer.hasIgnored) rows = rows.filter(isKept);
  const isSameTable = table === buffer.table;
  if (!isSameTable && !hasColumnsOf(buffer, table.rows)) rows = convertRows(rows, buffer.table, table);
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
    row.rowId = isKnown ? row.seenRowId : row.key === null ? -1 : table.primary.find(row.key);
    if (!isKnown || row.origin === "append") checkRow(table, row, keyColumn);
    const { cells } = row;
    if (cells !== undefined || row.rowId >= 0) hasEffect = true;
    if (cells === undefined) continue;
    size += table.rows.sizeOf(cells);
    if (table.hasUniqueCell(cells)) hasUniqueCells = true;
  }
  if (hasUniqueCells)
    for (const number of table.uniqueIndexes) checkUnique(table, table.indexes[number]!, rows);
  const ordered = table.rows.ordered === undefined ? undefined : newOrderOf(table.rows, rows, buffer);
  const record = new TableWrite(table, rows, keyColumn, ordered, size, hasEffect);
  checkCapacity(table, record);
  return record;
}

function hasColumnsOf({ schema }: RowBuffer, rows: RowStore): boolean {
  return doRowsFit(rows.schema, schema);
}

function isKept({ isIgnored }: PendingRow): boolean {
  return !isIgnored;
}

/** The rows that a snapshot sees with the changes of its transaction, whether or not these could commit. */
export function rowsWithChanges(buffer: RowBuffer, table: Table, snapshot: number): RowStore {
  const rows = table.rowsAt(snapshot).copy();
  const ordered = rows.ordered && newOrderOf(rows, buffer.rows, buffer);
  for (const { key, cells, origin } of buffer.rows) {
    const rowId = key === null ? -1 : table.rowIdAt(key, snapshot);
    if (rowId >= 0 && origin === "append") throw table.violation(table.primary, rows.row(rowId));
    if (rowId >= 0 || cells !== undefined) rows.restore(rowId < 0 ? rows.nextRowId : rowId, cells);
  }
  rows.ordered = ordered?.values ?? rows.ordered;
  return rows;
}

function checkRow(table: Table, { key, rowId, cells, origin }: PendingRow, keyColumn: string): void {
  if (rowId >= 0 && origin === "append") {
    // The transaction saw no such row. Its next attempt will, and then gives up the inferred key.
    if (isInferredKey(keyColumn)) throw writeConflict(table.name, key!);
    throw table.violation(table.primary, table.primary.cellsAt(rowId));
  }
  if (cells === undefined) return;
  if (key === null && table.definition !== undefined) throw table.violation(table.primary, cells);
  if (rowId >= 0) return;
  // An update has no cells of the key. Its row is gone only after a conflict of the whole table was resolved.
  if (cells[table.primary.layout.positions[0]!] === undefined) throw writeConflict(table.name, key!);
  const { fields } = table.schema;
  for (let i = 0; i < cells.length; i++) {
    if (cells[i] === undefined && !fields[i]!.nullable)
      throw columnMismatch(table.name, fields[i], undefined);
  }
}

/** AV-14: the rows must fit into one batch after the changes. */
function checkCapacity(table: Table, record: ChangeRecord): void {
  if (record.size === 0 || (table.sizeBound !== undefined && table.sizeBound + record.size <= OFFSET_MAX))
    return;
  checkMeasured(table, record);
}

function checkMeasured(table: Table, record: ChangeRecord): void {
  // The bound includes rows that were replaced or deleted, so the rows themselves may fit.
  table.sizeBound = measureSize(table.rows);
  if (table.sizeBound + record.size <= OFFSET_MAX) return;
  const after = table.rows.copy();
  for (const { rowId, cells } of record.changes) after.restore(rowId < 0 ? after.nextRowId : rowId, cells);
  measureSize(after);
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
  const written = rows.flatMap(({ cells }) => (cells === undefined ? [] : [cells]));
  if (written.length === 0) return undefined;
  const columns = store.types.map((type, i) => type.build(written.map((cells) => cells[i] ?? null)));
  const sources = hasColumnsOf(buffer, store) ? buffer.sources : [];
  const batches = [...sources, batchOfColumns(store.schema, columns)];
  const values = store.orderedWith(batches)!;
  return values === store.ordered ? undefined : { values, batches };
}

/** Copies of rows for another table than the one that the transaction saw. Columns match by name (TB-3). */
export function convertRows(rows: readonly PendingRow[], from: Table, to: Table): PendingRow[] {
  const all = rows.map(({ cells }) => cells);
  const converted = doRowsFit(to.schema, from.schema) ? all : convertCells(all, from, to);
  return rows.map((row, i) =>
    Object.assign(new PendingRow(row.key, undefined, -1, "fail"), row, {
      cells: row.isNew ? converted[i] && withNulls(converted[i], to) : converted[i],
      seenRowId: -1,
    }),
  );
}

function withNulls(cells: Cells, { name, schema }: Table): Cells {
  const missing = schema.fields.find(({ nullable }, i) => !nullable && cells[i] === undefined);
  if (missing !== undefined) throw columnMismatch(name, missing, undefined);
  return cells.map((cell) => cell ?? null);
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
