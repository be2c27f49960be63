/**
 * Consecutive commits of a table, with the old cells of their rows. A store keeps its last 1,024 commits, and
 * each young collection of the heap would copy them. So they are numbers in an array that is used again, and
 * a commit becomes an object only for a watch or a storage.
 */
import type { Schema } from "apache-arrow";
import type { TableDefinition } from "../table/definition.ts";
import type { KeyColumns } from "../table/key-column.ts";
import type { OrderedValues } from "../table/ordered-values.ts";
import { byteString, type Cell, type CellRow, type Cells, sizeOfCell } from "./cells/cell.ts";
import { type OldCells, SAVED_BYTES_MAX } from "./rows/columns.ts";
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

const COMMITS_MAX = 32;
/** A commit has its timestamp, the end of its entries, and then the next row id and the number of rows. */
const COMMIT_SLOTS = 4;
/** The entries follow the commits. */
const FIRST_ENTRY = COMMIT_SLOTS * COMMITS_MAX;
/** An entry has a row id, a tag and a value. The tag is a kind, and above it the position of a column. */
const ENTRY_SLOTS = 3;
/** A segment that is this long takes no further commit. */
const SLOTS_MAX = FIRST_ENTRY + 64 * ENTRY_SLOTS;

const KIND_BITS = 3;
/** The value is the old cell. */
const NUMBER = 0;
/** The value is the position of the old cell in `#others`. */
const OTHER = 1;
/** The value is the length of the old cell. Its bytes follow the entry, in words of four. */
const BYTES = 2;
/** The value is the position of the row in `#others`, or -1 if its cells have the next entries. */
const DELETED = 3;
/** An update has left all cells as they were. */
const UNCHANGED = 4;

/** V8 keeps an array that starts with fractions unboxed. Most last commits fit into the room at its end. */
const BLANK_SLOTS: readonly number[] = Array.from({ length: SLOTS_MAX + 32 }, () => 0.5);
const RELEASED_SLOTS = [0.5];
const SPARE_SLOTS_MAX = 32;
const spareSlots: number[][] = [];

const scratch = new Uint8Array(SAVED_BYTES_MAX);

export class HistorySegment implements OldCells {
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
  #slots: number[] = spareSlots.pop() ?? BLANK_SLOTS.slice();
  #end = FIRST_ENTRY;
  #others: Cell[] | undefined = undefined;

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
    return this.commits === COMMITS_MAX || this.#end >= SLOTS_MAX;
  }

  /** The cells of a row must follow each other. */
  addCell(rowId: number, position: number, old: Cell): void {
    if (typeof old === "number") this.#add(rowId, (position << KIND_BITS) | NUMBER, old);
    else this.#add(rowId, (position << KIND_BITS) | OTHER, this.#keep(old, sizeOfCell(old)));
  }

  /** Like `addCell`, for text or bytes. Making a string of them would cost a tenth of a small transaction. */
  addBytes(rowId: number, position: number, bytes: DataView, from: number, to: number): void {
    this.#add(rowId, (position << KIND_BITS) | BYTES, to - from);
    const slots = this.#slots;
    let at = this.#end;
    // The last word may take bytes of the next cell, which are never read.
    for (let i = from; i < to; i += 4) slots[at++] = bytes.getInt32(i, true);
    this.#end = at;
  }

  /** Notes an update without its old cells. */
  addRow(rowId: number): void {
    this.#add(rowId, UNCHANGED, 0);
  }

  /** @param cells undefined if the caller adds each of them next */
  addDeleted(rowId: number, cells: CellRow | undefined): void {
    this.#add(rowId, DELETED, cells === undefined ? -1 : this.#keep(cells, sizeOfCell(cells) - cells.length));
  }

  /** Ends a commit that has the cells since the one before, and the table's present state. */
  addCommit(timestamp: number): void {
    const { rows } = this.table;
    const slots = this.#slots;
    const at = COMMIT_SLOTS * this.commits++;
    slots[at] = timestamp;
    slots[at + 1] = this.#end;
    slots[at + 2] = rows.nextRowId;
    slots[at + 3] = rows.numRows;
  }

  commitAt(timestamp: number): TableCommit {
    const slots = this.#slots;
    let number = this.commits - 1;
    while (number >= 0 && slots[COMMIT_SLOTS * number] !== timestamp) number--;
    if (number < 0) throw new Error("Invariant RW-16: a commit is kept while a view can be made of it");
    const at = COMMIT_SLOTS * number;
    return new TableCommit(this, number, {
      addedFrom: number === 0 ? this.#addedFrom : slots[at - COMMIT_SLOTS + 2]! | 0,
      hasNewOrder: number === 0 && this.#hasNewOrder,
      nextRowId: slots[at + 2]! | 0,
      numRows: slots[at + 3]! | 0,
    });
  }

  /** The old rows of the commits from one position up to another, in the order of their changes. */
  oldRowsOf(from: number, to: number): OldRow[] {
    const rows: OldRow[] = [];
    const slots = this.#slots;
    for (let number = from, at = this.#endOf(from - 1); number < to; number++) {
      let cells: (Cell | undefined)[] = [];
      for (let last = -1; at < this.#endOf(number); ) {
        const rowId = slots[at++]! | 0;
        const tag = slots[at++]!;
        const value = slots[at++]!;
        const [position, kind] = [tag >> KIND_BITS, tag & ((1 << KIND_BITS) - 1)];
        if (rowId !== last) {
          cells = kind === DELETED && value >= 0 ? (this.#others![value] as Cell[]) : this.table.noCells();
          rows.push({ rowId, isDeleted: kind === DELETED, cells });
          last = rowId;
        }
        if (kind === NUMBER) cells[position] = value;
        else if (kind === OTHER) cells[position] = this.#others![value];
        else if (kind === BYTES) {
          cells[position] = this.#bytesAt(at, value | 0);
          at += (value + 3) >> 2;
        }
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
    if (this.isViewed || last < 0 || this.#slots[last]! > upTo) return;
    const slots = this.#slots;
    const hasGrown = slots.length > BLANK_SLOTS.length;
    if (this.next === undefined) this.#slots = hasGrown ? BLANK_SLOTS.slice() : slots;
    else {
      if (!hasGrown && spareSlots.length < SPARE_SLOTS_MAX) spareSlots.push(slots);
      this.#slots = RELEASED_SLOTS;
    }
    this.#addedFrom = slots[last + 2]! | 0;
    this.#hasNewOrder = false;
    this.next = this.#others = undefined;
    this.commits = this.size = 0;
    this.#end = FIRST_ENTRY;
  }

  #add(rowId: number, tag: number, value: number): void {
    const slots = this.#slots;
    const at = this.#end;
    slots[at] = rowId;
    slots[at + 1] = tag;
    slots[at + 2] = value;
    this.#end = at + ENTRY_SLOTS;
  }

  /** Returns the position in `#others`. */
  #keep(value: Cell, size: number): number {
    this.size += size;
    this.#others ??= [];
    return this.#others.push(value) - 1;
  }

  #bytesAt(start: number, length: number): string {
    for (let i = 0; i < length; i++) scratch[i] = this.#slots[start + (i >>> 2)]! >>> (8 * (i & 3));
    return byteString(scratch, 0, length);
  }

  #endOf(number: number): number {
    return number < 0 ? FIRST_ENTRY : this.#slots[COMMIT_SLOTS * number + 1]! | 0;
  }
}
