/**
 * The rows of one table that a transaction changes: one net change for each key, in the order of their first
 * writes. The table changes only when the transaction commits.
 */
import type { RecordBatch, Schema } from "apache-arrow";
import { isSameKey, type KeyValue } from "../arrow/key-value.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import { LargeMap } from "../isolation/large-map.ts";
import { isSameKeyName, keyNameAfter } from "../row-codec/composite-key.ts";
import { type Cells, withMissingCells } from "./cells/cell.ts";
import type { RowChange } from "./change-record.ts";
import type { Table } from "./table.ts";

export type RowResolution = "fail" | "ignore" | "replace" | "append";

/** Records how to undo a write, while a savepoint is open. */
export interface Savepoints {
  readonly savepoints: number;
  onRollback(undo: () => void): void;
}

export const NO_SAVEPOINTS: Savepoints = { savepoints: 0, onRollback: () => {} };

/** The newest commits that a write may replace under read committed (RW-11). */
export interface Baselines {
  /** Of the row. */
  readonly row: number;
  /** Of the whole table. */
  readonly table: number;
}

export class PendingRow implements RowChange {
  declare readonly key: KeyValue | null;
  /** Undefined for a deletion. An existing row keeps the missing cells, and a new one gets nulls. */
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
  /** Whether the resolution of a conflict has dropped the change. */
  declare isIgnored: boolean;
  declare baselines: Baselines | undefined;
  declare position: number;

  constructor(key: KeyValue | null, cells: Cells | undefined, seenRowId: number, onConflict: RowResolution) {
    this.key = key;
    this.cells = cells;
    this.seenRowId = seenRowId;
    this.onConflict = onConflict;
    this.rowId = -1;
    this.origin = "other";
    this.isReadBack = false;
    this.isNew = false;
    this.isIgnored = false;
    this.baselines = undefined;
    this.position = 0;
  }
}

/** Data derived from the rows of a buffer, which learns the position of each row that changes. */
export interface BufferIndex {
  invalidate(position: number): void;
}

/** Up to this many rows are searched one by one. */
const SEARCHED_MAX = 8;

export class RowBuffer {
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
  /** Increases with each write that is undone. */
  declare rollbacks: number;
  declare inserts: number;
  /** Whether the resolution of a conflict has dropped one of the rows. */
  declare hasIgnored: boolean;
  /** The entries of the rows by index, once ranges are read among many rows. */
  declare entries: (BufferIndex | undefined)[] | undefined;
  declare private byKey: LargeMap<KeyValue, PendingRow> | undefined;

  /** @param first a row that no savepoint will take back without the whole buffer */
  constructor(table: Table, keyColumn: string, first?: PendingRow) {
    this.table = table;
    this.deletionsSeen = table.rows.deletions;
    this.keyColumn = keyColumn;
    this.rows = first === undefined ? NONE : [first];
    this.sources = NONE;
    this.revision = 0;
    this.rollbacks = 0;
    this.inserts = 0;
    this.hasIgnored = false;
    this.entries = undefined;
    this.byKey = undefined;
    if (first !== undefined && first.origin === "insert") this.countInsert(first);
  }

  get schema(): Schema {
    return this.table.schema;
  }

  /** Whether the cells and keys are those of this table. */
  fits(table: Table): boolean {
    return (
      table === this.table || (table.schema === this.schema && isSameKeyName(table.keyColumn, this.keyColumn))
    );
  }

  find(key: KeyValue): PendingRow | undefined {
    if (this.byKey === undefined && this.rows.length > SEARCHED_MAX) this.hashRows();
    if (this.byKey !== undefined) return this.byKey.get(key);
    const { rows } = this;
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i]!;
      if (isSameKey(row.key, key)) return row;
    }
    return undefined;
  }

  /** Adds a change, and combines it with an earlier one of the same row. */
  write(row: PendingRow, savepoints: Savepoints): void {
    const { rows } = this;
    const earlier = row.key === null || rows.length === 0 ? undefined : this.find(row.key);
    if (earlier === undefined) {
      row.position = rows.length;
      this.rows = appended(rows, row);
    } else {
      follow(row, earlier);
      (rows as PendingRow[])[row.position] = row;
      if (earlier.origin === "insert") this.inserts--;
    }
    if (row.origin === "insert") this.countInsert(row);
    this.changed(row.key, row.position, row);
    if (savepoints.savepoints > 0) this.undoLater(savepoints, row, earlier);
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
    this.sources = appended(this.sources, batch);
    if (savepoints.savepoints > 0) savepoints.onRollback(() => (this.sources as RecordBatch[]).pop());
  }

  /** A separate method, because its closure would make each call of `write` allocate a context. */
  private undoLater(savepoints: Savepoints, row: PendingRow, earlier: PendingRow | undefined): void {
    savepoints.onRollback(() => {
      this.rollbacks++;
      if (earlier === undefined) (this.rows as PendingRow[]).pop();
      else (this.rows as PendingRow[])[row.position] = earlier;
      this.inserts += Number(earlier?.origin === "insert") - Number(row.origin === "insert");
      this.changed(row.key, row.position, earlier);
    });
  }

  private countInsert(row: PendingRow): void {
    row.onConflict = "fail";
    this.inserts++;
  }

  private changed(key: KeyValue | null, position: number, row: PendingRow | undefined): void {
    this.revision++;
    if (this.byKey !== undefined || this.entries !== undefined) this.reindex(key, position, row);
  }

  private reindex(key: KeyValue | null, position: number, row: PendingRow | undefined): void {
    if (this.byKey !== undefined && key !== null) {
      if (row === undefined) this.byKey.delete(key);
      else this.byKey.set(key, row);
    }
    if (this.entries !== undefined) for (const entries of this.entries) entries?.invalidate(position);
  }

  private hashRows(): void {
    this.byKey = new LargeMap();
    for (const row of this.rows) if (row.key !== null) this.byKey.set(row.key, row);
  }
}

function follow(row: PendingRow, earlier: PendingRow): void {
  // After a deletion the row inherits nothing.
  if (row.cells !== undefined)
    row.cells =
      earlier.cells === undefined
        ? row.cells.map((cell) => cell ?? null)
        : withMissingCells(row.cells, earlier.cells);
  row.position = earlier.position;
  if (row.seenRowId < 0) row.seenRowId = earlier.seenRowId;
  row.isReadBack = earlier.isReadBack;
  row.isNew = earlier.isNew || earlier.cells === undefined;
  if (earlier.origin !== "other") row.origin = earlier.origin;
}
