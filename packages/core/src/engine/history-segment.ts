/**
 * Consecutive commits of a table, with the old cells of their rows. A store keeps its last 1,024 commits, and
 * each young collection of the heap copies them. So they are slots of two arrays, and a commit becomes an
 * object only for a watch or a storage.
 */
import type { Schema } from "apache-arrow";
import type { TableDefinition } from "../table/definition.ts";
import type { KeyColumns } from "../table/key-column.ts";
import type { OrderedValues } from "../table/ordered-values.ts";
import { byteString, type Cell, type CellRow, type Cells, sizeOfCell } from "./cells/cell.ts";
import { type OldBytes, SAVED_BYTES_MAX } from "./rows/columns.ts";
import type { RowStore } from "./rows/row-store.ts";

/** A row before a commit updated or deleted it. */
export interface OldRow {
  readonly rowId: number;
  readonly isDeleted: boolean;
  /** At least those that have changed. All of a deleted row. */
  readonly cells: Cells;
}

/** How a table differs from an earlier state with the same columns and row ids. */
export interface Derivation {
  readonly oldRows: readonly OldRow[];
  /** All rows with this id or a higher one were added. */
  readonly addedFrom: number;
  /** Whether an ordered dictionary has changed. */
  readonly hasNewOrder: boolean;
}

/** What commits and their views need of a `Table`. */
export interface CommittedTable {
  readonly rows: RowStore;
  readonly schema: Schema;
  readonly definition: TableDefinition | undefined;
  readonly keyColumn: string;
  readonly keyColumns: KeyColumns;
  readonly timestamp: number;
  readonly storedChunkRows: number;
  derivation: Derivation | undefined;
  noCells(): (Cell | undefined)[];
}

/** A commit to a table, and the state after it. `addedFrom` is -1 if the whole table is new. */
export class TableCommit implements Derivation {
  readonly segment: HistorySegment;
  /** Its position in the segment. */
  readonly number: number;
  readonly addedFrom: number;
  readonly hasNewOrder: boolean;
  readonly nextRowId: number;
  readonly numRows: number;

  constructor(segment: HistorySegment, number: number, state: CommitState) {
    this.segment = segment;
    this.number = number;
    this.addedFrom = state.addedFrom;
    this.hasNewOrder = state.hasNewOrder;
    this.nextRowId = state.nextRowId;
    this.numRows = state.numRows;
  }

  get table(): CommittedTable {
    return this.segment.table;
  }

  get ordered(): OrderedValues | undefined {
    return this.segment.ordered;
  }

  /** In the order of their changes. */
  get oldRows(): readonly OldRow[] {
    return this.segment.oldRowsOf(this.number, this.number + 1);
  }
}

type CommitState = Pick<TableCommit, "addedFrom" | "hasNewOrder" | "nextRowId" | "numRows">;

/** In place of a column's position: the value is the whole row. */
const DELETED = -1;
/** In place of a column's position: an update has left all cells as they were. */
const UNCHANGED = -2;

const COMMITS_MAX = 32;
/** A commit has its timestamp, its end in `#cells`, and then the next row id and the number of rows. */
const COMMIT_SLOTS = 4;
/**
 * An old cell has its row id, the position of its column, and its value. Short text has the complement of the
 * row id, the position and its length, and then its bytes in words of four.
 */
const CELL_SLOTS = 3;
/** A segment with this many cells takes no further commit. */
const CELLS_MAX = 64;
/** Copying an array is much faster than filling one. */
const NO_CELLS: readonly Cell[] = Array.from({ length: CELL_SLOTS * CELLS_MAX }, () => null);

const scratch = new Uint8Array(SAVED_BYTES_MAX);

export class HistorySegment implements OldBytes {
  readonly table: CommittedTable;
  /** The ordered dictionaries after each of the commits. */
  readonly ordered: OrderedValues | undefined;
  commits = 0;
  /** The size of the old cells that are not numbers or words. */
  size = 0;
  next: HistorySegment | undefined = undefined;
  /** The rows after the last commit, if the chain ends here. */
  frozen: RowStore | undefined = undefined;
  /** Whether a view of one of its commits, or of an earlier one, may need it and `next`. */
  isViewed = false;
  /** These two describe the first commit. */
  #addedFrom: number;
  #hasNewOrder: boolean;
  readonly #commitSlots: number[] = new Array(COMMIT_SLOTS * COMMITS_MAX);
  #cells: Cell[] = NO_CELLS.slice();
  #end = 0;

  constructor(
    table: CommittedTable,
    addedFrom: number,
    hasNewOrder: boolean,
    ordered: OrderedValues | undefined,
  ) {
    this.table = table;
    this.ordered = ordered;
    this.#addedFrom = addedFrom;
    this.#hasNewOrder = hasNewOrder;
  }

  get isFull(): boolean {
    return this.commits === COMMITS_MAX || this.#end >= CELL_SLOTS * CELLS_MAX;
  }

  /** The cells of a row must follow each other. */
  addCell(rowId: number, position: number, old: Cell): void {
    this.#add(rowId, position, old);
    if (typeof old !== "number") this.size += sizeOfCell(old);
  }

  #add(rowId: number, position: number, old: Cell): void {
    const cells = this.#cells;
    const at = this.#end;
    cells[at] = rowId;
    cells[at + 1] = position;
    cells[at + 2] = old;
    this.#end = at + CELL_SLOTS;
  }

  /** Like `addCell`, for text or bytes. Making a string of them would cost a tenth of a small transaction. */
  addBytes(rowId: number, position: number, bytes: Uint8Array, from: number, to: number): void {
    this.#add(~rowId, position, to - from);
    const cells = this.#cells;
    let at = this.#end;
    // The last word may take bytes of the next cell, which are never read.
    for (let i = from; i < to; i += 4)
      cells[at++] = bytes[i]! | (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16) | (bytes[i + 3]! << 24);
    this.#end = at;
  }

  /** Notes an update without its old cells. */
  addRow(rowId: number): void {
    this.#add(rowId, UNCHANGED, null);
  }

  addDeleted(rowId: number, cells: CellRow): void {
    this.#add(rowId, DELETED, cells);
    const { sizedPositions } = this.table.rows;
    for (let i = 0; i < sizedPositions.length; i++) this.size += sizeOfCell(cells[sizedPositions[i]!]);
  }

  /** Ends a commit that has the cells since the one before, and the table's present state. */
  addCommit(timestamp: number): void {
    const { rows } = this.table;
    const slots = this.#commitSlots;
    const at = COMMIT_SLOTS * this.commits++;
    slots[at] = timestamp;
    slots[at + 1] = this.#end;
    slots[at + 2] = rows.nextRowId;
    slots[at + 3] = rows.numRows;
  }

  commitAt(timestamp: number): TableCommit {
    const slots = this.#commitSlots;
    let number = this.commits - 1;
    while (number >= 0 && slots[COMMIT_SLOTS * number] !== timestamp) number--;
    if (number < 0) throw new Error("Invariant RW-16: a commit is kept while a view can be made of it");
    const at = COMMIT_SLOTS * number;
    return new TableCommit(this, number, {
      addedFrom: number === 0 ? this.#addedFrom : slots[at - COMMIT_SLOTS + 2]!,
      hasNewOrder: number === 0 && this.#hasNewOrder,
      nextRowId: slots[at + 2]!,
      numRows: slots[at + 3]!,
    });
  }

  /** The old rows of the commits from one position up to another, in the order of their changes. */
  oldRowsOf(from: number, to: number): OldRow[] {
    const rows: OldRow[] = [];
    const slots = this.#cells;
    for (let number = from, at = this.#endOf(from - 1); number < to; number++) {
      let cells: (Cell | undefined)[] = [];
      for (let last = -1; at < this.#endOf(number); at += CELL_SLOTS) {
        const first = slots[at] as number;
        const rowId = first < 0 ? ~first : first;
        const position = slots[at + 1] as number;
        const value = slots[at + 2] as Cell;
        if (rowId !== last) {
          cells = position === DELETED ? (value as Cell[]) : this.table.noCells();
          rows.push({ rowId, isDeleted: position === DELETED, cells });
          last = rowId;
        }
        if (position >= 0)
          cells[position] = first < 0 ? this.#bytesAt(at + CELL_SLOTS, value as number) : value;
        if (first < 0) at += Math.ceil((value as number) / 4);
      }
    }
    return rows;
  }

  /** For a table outside a store: the old rows of the last commit. The segment then forgets its commits. */
  takeOldRows(): readonly OldRow[] {
    const rows = this.oldRowsOf(this.commits - 1, this.commits);
    this.release(Number.POSITIVE_INFINITY);
    return rows;
  }

  /** Called before a view is made. */
  keepForView(): void {
    for (let each: HistorySegment | undefined = this; each?.isViewed === false; each = each.next)
      each.isViewed = true;
  }

  /**
   * Called once no new view can be made of the commits up to a timestamp. The table keeps its last segment,
   * and a dead one in the old generation of the heap would keep all later ones from being collected young.
   */
  release(upTo: number): void {
    const last = COMMIT_SLOTS * (this.commits - 1);
    if (this.isViewed || last < 0 || this.#commitSlots[last]! > upTo) return;
    if (this.next !== undefined) {
      this.next = undefined;
      this.commits = 0;
      return;
    }
    if (this.#cells.length > NO_CELLS.length) this.#cells = NO_CELLS.slice();
    else for (let at = 0; at < this.#end; at++) this.#cells[at] = null;
    this.#addedFrom = this.#commitSlots[last + 2]!;
    this.#hasNewOrder = false;
    this.commits = this.size = this.#end = 0;
  }

  #bytesAt(start: number, length: number): string {
    for (let i = 0; i < length; i++)
      scratch[i] = (this.#cells[start + (i >>> 2)] as number) >>> (8 * (i & 3));
    return byteString(scratch, 0, length);
  }

  #endOf(number: number): number {
    return number < 0 ? 0 : this.#commitSlots[COMMIT_SLOTS * number + 1]!;
  }
}
