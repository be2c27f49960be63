/**
 * A table as of one commit, for a watch or a storage. It copies nothing until it is read, and may be read at
 * any later time (RW-16): it corrects newer rows by the old cells of the commits in between.
 */
import type { Data, RecordBatch, Schema } from "apache-arrow";
import { type CellRow, withMissingCells } from "../cells/cell.ts";
import { codecsOf } from "../row-codec/plain-columns.ts";
import { encodeDefinition } from "../table/definition.ts";
import { keysReader, positionsOf } from "../table/key-column.ts";
import type { ChangedRowIds, RowTable, TableChunk } from "../table/row-table.ts";
import { CHUNK_ROWS } from "./rows/chunk.ts";
import type { RowStore } from "./rows/row-store.ts";
import { LaterChanges } from "./undo/later-changes.ts";
import type { TableCommit } from "./undo/table-history.ts";

export class TableView implements RowTable {
  readonly keyColumn: string;
  readonly #commit: TableCommit;
  #later: LaterChanges | undefined = undefined;

  constructor(commit: TableCommit) {
    commit.segment.keepForView();
    this.keyColumn = commit.table.keyColumn;
    this.#commit = commit;
  }

  get schema(): Schema {
    return this.#commit.table.schema;
  }

  get definition(): string | undefined {
    const { definition } = this.#commit.table;
    return definition && encodeDefinition(definition);
  }

  get numRows(): number {
    return this.#commit.numRows;
  }

  get places(): number {
    return this.#commit.nextRowId;
  }

  get chunkPlaces(): number {
    return this.#commit.table.storedChunkRows;
  }

  /** Whether the commit has written the whole table. */
  get isNew(): boolean {
    return this.#commit.addedFrom < 0;
  }

  has(rowId: number): boolean {
    const later = this.#laterChanges();
    return rowId >= 0 && rowId < this.places && (later.rows.has(rowId) || later.hasRow(rowId));
  }

  rowsAt(rowIds: readonly number[]): RecordBatch {
    const later = this.#laterChanges();
    const { rows } = later;
    const rowAt = (rowId: number) => {
      if (!this.has(rowId)) throw new RangeError(`no row with the id ${rowId}`);
      const old = later.oldCellsOf(rowId);
      if (!rows.has(rowId)) return old as CellRow;
      return old === undefined ? rows.row(rowId) : (withMissingCells(old, rows.row(rowId)) as CellRow);
    };
    return rows.batchOfRows(rowIds.map(rowAt), this.#commit.ordered);
  }

  chunk(number: number): TableChunk | undefined {
    const size = this.chunkPlaces;
    const later = this.#laterChanges();
    const { rows } = later;
    const first = number * size;
    const chunk = rows.chunks[Math.floor(first / CHUNK_ROWS)];
    const isChanged = later.hasChunk(Math.floor(first / CHUNK_ROWS));
    if (chunk === undefined && !isChanged) return undefined;
    const [rowIds, missing]: [number[], number[]] = [[], []];
    for (let rowId = first; rowId < Math.min(this.places, first + size); rowId++) {
      if (isChanged ? this.has(rowId) : rows.has(rowId)) rowIds.push(rowId);
      else missing.push(rowId - first);
    }
    if (rowIds.length === 0) return undefined;
    missing.length = rowIds.at(-1)! - first + 1 - rowIds.length;
    if (!isChanged && rowIds.length === chunk!.numRows)
      return { number, rows: rows.batchOfChunk(chunk!, this.#commit.ordered), missing };
    if (isChanged || !chunk!.isCompact) return { number, rows: this.rowsAt(rowIds), missing };
    const start = chunk!.slotOf(rowIds[0]!);
    return {
      number,
      rows: rows.batchOfSlots(chunk!, start, start + rowIds.length, this.#commit.ordered),
      missing,
    };
  }

  /** All rows. The caller must read them at once, and must not change them. */
  rows(): RowStore {
    const later = this.#laterChanges();
    const newer = later.rows;
    if (later.isEmpty && newer.nextRowId === this.places && newer.ordered === this.#commit.ordered)
      return newer;
    const rows = newer.copyToRead();
    for (let rowId = this.places; rowId < newer.nextRowId; rowId++) rows.restore(rowId, undefined);
    later.undo(rows, this.places);
    rows.nextRowId = this.places;
    rows.ordered = this.#commit.ordered;
    return rows;
  }

  /** The rows that the commit has changed; undefined if the whole table is new. */
  changes(): ChangedRowIds | undefined {
    const { changedRowIds, addedFrom } = this.#commit;
    return addedFrom < 0 ? undefined : { changed: changedRowIds, addedFrom };
  }

  /** The rows that the commit has added or replaced. */
  putRows(): RecordBatch {
    const { oldRows, addedFrom } = this.#commit;
    const rowIds = oldRows.flatMap(({ rowId, isDeleted }) => (isDeleted ? [] : [rowId]));
    for (let rowId = addedFrom; rowId < this.places; rowId++) if (this.has(rowId)) rowIds.push(rowId);
    return this.rowsAt(rowIds);
  }

  /**
   * The keys that the commit has deleted and not added again, as plain values.
   *
   * @param put the result of `putRows`
   */
  deletedKeys(put: RecordBatch): unknown[] {
    const { table, oldRows } = this.#commit;
    const deleted = oldRows.flatMap(({ isDeleted, cells }) => (isDeleted ? [cells] : []));
    if (deleted.length === 0) return [];
    const positions = positionsOf(table.keyColumns);
    const columns: Data[] = [];
    for (const at of positions) columns[at] = table.rows.types[at]!.build(deleted.map((cells) => cells[at]!));
    const keyAt = keysReader(columns, table.keyColumns);
    const putKeyAt = keysReader(put.data.children, table.keyColumns);
    const rowsByKey = new Map(deleted.map((_, row) => [keyAt(row), row]));
    for (let row = 0; row < put.numRows; row++) rowsByKey.delete(putKeyAt(row));
    return Array.from(rowsByKey.values(), (row) => {
      const parts = positions.map((at) => codecsOf(table.schema)[at]!.read(columns[at]!, row));
      return parts.length === 1 ? parts[0] : parts;
    });
  }

  #laterChanges(): LaterChanges {
    if (this.#later?.isCurrent !== true) this.#later = new LaterChanges(this.#commit);
    return this.#later;
  }
}
