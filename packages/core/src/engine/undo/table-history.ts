/**
 * The commits of a table, for those who read it as of a commit without holding a snapshot: watches, storages
 * and the copy that SQL keeps.
 *
 * The commits form a chain of segments with the old cells of their rows. So a commit leads to everything that
 * a view of it needs, and the garbage collector frees what no view leads to. While views exist, the chain
 * ends now and then at a frozen copy of the rows, so that a view never holds more than about two tables
 * (RW-16).
 */

import type { Data, Schema } from "apache-arrow";
import { columnSize } from "../../arrow/logical-size.ts";
import {
  byteString,
  bytesOfCell,
  type Cell,
  type CellRow,
  type Cells,
  cheapCopy,
  sizeOfCell,
} from "../../cells/cell.ts";
import type { TableDefinition } from "../../table/definition.ts";
import type { KeyColumns } from "../../table/key-column.ts";
import type { OrderedValues } from "../../table/ordered-values.ts";
import { ByteReader, ByteWriter } from "../cells/cell-codec.ts";
import { type ChangeRecord, newCells } from "../change-record.ts";
import { CHUNK_ROWS } from "../rows/chunk.ts";
import type { OldCells } from "../rows/column.ts";
import { SAVED_BYTES_MAX } from "../rows/heap-column.ts";
import type { RowStore } from "../rows/row-store.ts";
import { ChainWeight } from "./chain-weight.ts";

/** A row before a commit updated or deleted it. */
export interface OldRow {
  readonly rowId: number;
  readonly isDeleted: boolean;
  /** At least those that have changed. All of a deleted row. */
  readonly cells: Cells;
}

/** How a table differs from an earlier state with the same columns and row ids. */
export interface Derivation {
  /** Undefined if no row was updated or deleted. */
  readonly lastStep: DerivationStep | undefined;
  /** All rows with this id or a higher one were added. */
  readonly addedFrom: number;
  /** Whether an ordered dictionary has changed. */
  readonly hasNewOrder: boolean;
}

/** A linked list, because the tables of a transaction share their earlier steps. */
interface DerivationStep {
  /** Only the deleted ones need their cells. */
  readonly oldRows: readonly OldRow[];
  readonly previous: DerivationStep | undefined;
}

/** What views need of a `Table`. They may outlive it, and must not keep its indexes in memory. */
export interface CommittedTable {
  readonly rows: RowStore;
  readonly schema: Schema;
  readonly definition: TableDefinition | undefined;
  keyColumn: string;
  readonly keyColumns: KeyColumns;
  readonly storedChunkRows: number;
}

/** What the history needs of its `Table`. */
interface HistoryOwner extends CommittedTable {
  readonly timestamp: number;
  derivation: Derivation | undefined;
}

function withoutIndexes(table: HistoryOwner): CommittedTable {
  const { rows, schema, definition, keyColumn, keyColumns, storedChunkRows } = table;
  return { rows, schema, definition, keyColumn, keyColumns, storedChunkRows };
}

/** A commit to a table, and the state after it. `addedFrom` is -1 if the whole table is new. */
export class TableCommit {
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

  /** Those of `oldRows`, without decoding their cells. */
  get changedRowIds(): number[] {
    return this.segment.rowIdsOf(this.number);
  }
}

/** The first old cells of each row that consecutive segments have changed. See `later-changes.ts`. */
export interface SegmentSummary {
  readonly oldRows: Map<number, Cells>;
  /** The numbers of the chunks with these rows. */
  readonly chunks: Set<number>;
  readonly last: HistorySegment;
}

type CommitState = Pick<TableCommit, "addedFrom" | "hasNewOrder" | "nextRowId" | "numRows">;

const COMMITS_MAX = 32;
/** A commit has its timestamp, the end of its entries, and then the next row id and the number of rows. */
const COMMIT_SLOTS = 4;
/** The entries follow the commits. */
const FIRST_ENTRY = COMMIT_SLOTS * COMMITS_MAX;
/** An entry has a row id, a tag and a value. The tag is a kind, and above it the position of a column. */
const ENTRY_SLOTS = 3;
/** A segment with this many entries takes no further commit. */
const ENTRIES_MAX = 64;
const SLOTS_MAX = FIRST_ENTRY + ENTRIES_MAX * ENTRY_SLOTS;

const KIND_BITS = 3;
const KIND_MASK = (1 << KIND_BITS) - 1;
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
/** Like `OTHER`, for the bytes of a nested cell. Its arrays would take several times the memory. */
const ENCODED = 5;
/** The value has the position of an Arrow column in `#others`, and a row of it. */
const ARROW = 6;
const ENCODED_SIZE_MIN = 256;

/** V8 keeps an array that starts with fractions unboxed. Most last commits fit into the room at its end. */
const BLANK_SLOTS: readonly number[] = Array.from({ length: SLOTS_MAX + 32 }, () => 0.5);
const RELEASED_SLOTS = [0.5];
const SPARE_SLOTS_MAX = 32;
const KEPT_SIZE_MAX = 65_536;
const PACKED_SLOTS_MIN = 8192;
const spareSlots: number[][] = [];

const scratch = new Uint8Array(SAVED_BYTES_MAX);
const writer = new ByteWriter();

/**
 * Consecutive commits of a table, with the old cells of their rows. A store keeps its last 1,024 commits, and
 * each young collection of the heap would copy them. So they are numbers in an array that is used again, and
 * a commit becomes an object only for a watch or a storage.
 */
export class HistorySegment implements OldCells {
  readonly table: CommittedTable;
  /** The ordered dictionaries after each of the commits. */
  readonly ordered: OrderedValues | undefined;
  /** Its position in the chain, from 1. */
  ordinal = 1;
  commits = 0;
  /** The size of the old cells that are not numbers or words. */
  size = 0;
  next: HistorySegment | undefined = undefined;
  /** The rows after the last commit, if the chain ends here. */
  frozen: RowStore | undefined = undefined;
  /** Whether a view of one of its commits, or of an earlier one, may need it and `next`. */
  isViewed = false;
  /** Those that start here, from the shortest. Only views make them. */
  summaries: SegmentSummary[] | undefined = undefined;
  /** These two describe the first commit. */
  #addedFrom: number;
  #hasNewOrder: boolean;
  #slots: number[] | Float64Array = spareSlots.pop() ?? BLANK_SLOTS.slice();
  #end = FIRST_ENTRY;
  #takenBytes = 0;
  #others: (Cell | Data)[] | undefined = undefined;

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

  /** The table keeps its last segment while it is idle, and each view decodes it. So it must not be large. */
  get isLarge(): boolean {
    return this.size > KEPT_SIZE_MAX || this.#end > BLANK_SLOTS.length;
  }

  /** The bytes of the old cells that were added since the last call. */
  takeBytes(): number {
    const bytes = this.size + 8 * (this.#end - FIRST_ENTRY) - this.#takenBytes;
    this.#takenBytes += bytes;
    return bytes;
  }

  /** The cells of a row must follow each other. */
  addCell(rowId: number, position: number, old: Cell): void {
    if (typeof old === "number") this.#add(rowId, (position << KIND_BITS) | NUMBER, old);
    else if (isLargeNested(old)) this.addEncoded(rowId, position, encode(old));
    else this.#add(rowId, (position << KIND_BITS) | OTHER, this.#keep(old, sizeOfCell(old)));
  }

  addEncoded(rowId: number, position: number, encoded: string | Uint8Array): void {
    this.#add(rowId, (position << KIND_BITS) | ENCODED, this.#keep(encoded, encoded.length));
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

  /** Keeps the old cells of rows of one chunk. Returns their number, for `addKeptCell`. */
  keepColumn(old: Data): number {
    return this.#keep(old, columnSize(old));
  }

  addKeptCell(rowId: number, position: number, kept: number, row: number): void {
    this.#add(rowId, (position << KIND_BITS) | ARROW, kept * CHUNK_ROWS + row);
  }

  /** Notes an update without its old cells. */
  addRow(rowId: number): void {
    this.#add(rowId, UNCHANGED, 0);
  }

  /** @param cells undefined if the caller adds each of them next */
  addDeleted(rowId: number, cells: CellRow | undefined): void {
    const isWhole = cells !== undefined && !cells.some(isLargeNested);
    this.#add(rowId, DELETED, isWhole ? this.#keep(cells, sizeOfCell(cells) - cells.length) : -1);
    if (isWhole || cells === undefined) return;
    for (let position = 0; position < cells.length; position++)
      this.addCell(rowId, position, cells[position]!);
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
    const columns = this.table.rows.types.length;
    for (let number = from, at = this.#endOf(from - 1); number < to; number++) {
      let cells: (Cell | undefined)[] = [];
      for (let last = -1; at < this.#endOf(number);) {
        const rowId = slots[at++]! | 0;
        const tag = slots[at++]!;
        const value = slots[at++]!;
        const [position, kind] = [tag >> KIND_BITS, tag & KIND_MASK];
        if (rowId !== last) {
          cells = kind === DELETED && value >= 0 ? (this.#others![value] as Cell[]) : newCells(columns);
          rows.push({ rowId, isDeleted: kind === DELETED, cells });
          last = rowId;
        }
        if (kind === NUMBER) cells[position] = value;
        else if (kind === OTHER) cells[position] = this.#others![value] as Cell;
        else if (kind === ARROW) cells[position] = this.#arrowCell(position, value);
        else if (kind === ENCODED) cells[position] = decode(this.#others![value] as string | Uint8Array);
        else if (kind === BYTES) {
          cells[position] = this.#bytesAt(at, value | 0);
          at += (value + 3) >> 2;
        }
      }
    }
    return rows;
  }

  /** The rows that a commit has updated or deleted. */
  rowIdsOf(number: number): number[] {
    const rowIds: number[] = [];
    const slots = this.#slots;
    for (let at = this.#endOf(number - 1); at < this.#endOf(number); at += ENTRY_SLOTS) {
      if (slots[at] !== rowIds.at(-1)) rowIds.push(slots[at]! | 0);
      if ((slots[at + 1]! & KIND_MASK) === BYTES) at += (slots[at + 2]! + 3) >> 2;
    }
    return rowIds;
  }

  /** For a table outside a store: the old rows of the last commit. The segment then forgets its commits. */
  takeOldRows(): readonly OldRow[] {
    const rows = this.oldRowsOf(this.commits - 1, this.commits);
    this.release(Number.POSITIVE_INFINITY);
    return rows;
  }

  /** Moves the slots of a large segment, which takes no further commit, out of the heap and its limit. */
  pack(): void {
    if (this.#end > PACKED_SLOTS_MIN) this.#slots = new Float64Array(this.#slots);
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
      if (!hasGrown && spareSlots.length < SPARE_SLOTS_MAX) spareSlots.push(slots as number[]);
      this.#slots = RELEASED_SLOTS;
    }
    this.#addedFrom = slots[last + 2]! | 0;
    this.#hasNewOrder = false;
    this.next = this.#others = undefined;
    this.commits = this.size = this.#takenBytes = 0;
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
  #keep(value: Cell | Data, size: number): number {
    this.size += size;
    this.#others ??= [];
    return this.#others.push(value) - 1;
  }

  #arrowCell(position: number, number: number): Cell {
    const column = this.#others![Math.floor(number / CHUNK_ROWS)] as Data;
    return this.table.rows.types[position]!.read(column, number % CHUNK_ROWS);
  }

  #bytesAt(start: number, length: number): string {
    for (let i = 0; i < length; i++) scratch[i] = this.#slots[start + (i >>> 2)]! >>> (8 * (i & 3));
    return byteString(scratch, 0, length);
  }

  #endOf(number: number): number {
    return number < 0 ? FIRST_ENTRY : this.#slots[COMMIT_SLOTS * number + 1]! | 0;
  }
}

function encode(cell: Cell): string | Uint8Array {
  writer.cell(cell);
  const encoded = cheapCopy(writer.bytes, 0, writer.length);
  writer.clear();
  return encoded;
}

function decode(encoded: string | Uint8Array): Cell {
  return new ByteReader(typeof encoded === "string" ? bytesOfCell(encoded) : encoded).cell() as Cell;
}

function isLargeNested(cell: Cell): boolean {
  return Array.isArray(cell) && sizeOfCell(cell) >= ENCODED_SIZE_MIN;
}

/** A feed restarts after this many rows and commits. Its reader then reads the whole table. */
const FEED_WEIGHT_MAX = 16_384;

/** A change record without its cells, which a reader such as SQL's copy takes from its snapshot. */
export interface FeedEntry {
  readonly timestamp: number;
  readonly rowIds: readonly number[];
  readonly addedFrom: number;
}

export class TableHistory {
  readonly #table: HistoryOwner;
  /** Undefined before the first commit, and after the chain has ended. */
  #last: HistorySegment | undefined = undefined;
  /** The size of the chain since its first view. */
  readonly #chainWeight = new ChainWeight();
  /** All commits after `#feedStart`. Undefined until a reader asks. */
  #feed: FeedEntry[] | undefined = undefined;
  #feedStart = 0;
  #feedWeight = 0;

  constructor(table: HistoryOwner) {
    this.#table = table;
  }

  /**
   * Adds the commit that has made a private table the value of its key.
   *
   * @param isDerived whether the table was computed from the committed value
   */
  installed(timestamp: number, isDerived: boolean): HistorySegment {
    const table = this.#table;
    const { lastStep, addedFrom = -1, hasNewOrder = false } = (isDerived && table.derivation) || {};
    table.derivation = undefined;
    const segment = new HistorySegment(withoutIndexes(table), addedFrom, hasNewOrder, table.rows.ordered);
    for (const { rowId, isDeleted, cells } of lastChangesIn(lastStep)) {
      if (isDeleted) segment.addDeleted(rowId, cells as CellRow);
      else segment.addRow(rowId);
    }
    segment.addCommit(timestamp);
    this.#last = segment;
    return segment;
  }

  /** The segment that takes the old cells of a record, which has an effect and is about to be applied. */
  segmentFor({ changes, ordered }: ChangeRecord): HistorySegment {
    const last = this.#last;
    if (last === undefined || ordered !== undefined || last.isFull) return this.#extend(ordered);
    // The view of each earlier commit in a segment decodes the rest of it.
    return changes.length > ENTRIES_MAX && last.commits > 0 ? this.#extend(undefined) : last;
  }

  /** Called once the record has been applied. */
  committed(segment: HistorySegment, record: ChangeRecord, timestamp: number): void {
    segment.addCommit(timestamp);
    segment.table.keyColumn = record.keyColumn;
    if (this.#feed !== undefined || segment.isViewed || segment.isLarge)
      this.#follow(segment, record, timestamp);
  }

  /**
   * The commits after `since`, if they are known. From the first call on, the table remembers them.
   *
   * @param since a timestamp at which this table was the value of its key
   */
  feedAfter(since: number | undefined): readonly FeedEntry[] | undefined {
    if (this.#feed === undefined) this.#restartFeed();
    if (since === undefined || since < this.#feedStart) return undefined;
    const feed = this.#feed!;
    return feed.slice(feed.findLastIndex(({ timestamp }) => timestamp <= since) + 1);
  }

  /** What most commits do not need. */
  #follow(segment: HistorySegment, record: ChangeRecord, timestamp: number): void {
    if (this.#feed !== undefined) this.#extendFeed(this.#feed, record, timestamp);
    if (segment.isViewed) this.#weigh(segment, record);
    if (!segment.isLarge) return;
    segment.pack();
    if (segment === this.#last) this.#extend(undefined);
  }

  #extend(newOrder: ChangeRecord["ordered"]): HistorySegment {
    const { rows } = this.#table;
    const ordered = newOrder?.values ?? rows.ordered;
    const last = this.#last;
    const table = last?.table ?? withoutIndexes(this.#table);
    const segment = new HistorySegment(table, rows.nextRowId, newOrder !== undefined, ordered);
    if (last !== undefined) {
      last.next = segment;
      segment.ordinal = last.ordinal + 1;
      segment.isViewed = last.isViewed;
      if (last.isViewed) this.#chainWeight.add(0, last.size);
    }
    this.#last = segment;
    return segment;
  }

  #weigh(segment: HistorySegment, record: ChangeRecord): void {
    const { rows } = this.#table;
    this.#chainWeight.add(1 + record.changes.length, record.size);
    if (!this.#chainWeight.exceeds(rows)) return;
    segment.frozen = rows.copy();
    this.#last = undefined;
    this.#chainWeight.reset();
  }

  #extendFeed(feed: FeedEntry[], { changes }: ChangeRecord, timestamp: number): void {
    const rowIds: number[] = [];
    let addedFrom = this.#table.rows.nextRowId;
    for (const { rowId, cells } of changes) {
      if (rowId >= 0) rowIds.push(rowId);
      else if (cells !== undefined) addedFrom--;
    }
    this.#feedWeight += 1 + rowIds.length;
    if (this.#feedWeight > FEED_WEIGHT_MAX) this.#feed = undefined;
    else feed.push({ timestamp, rowIds, addedFrom });
  }

  #restartFeed(): void {
    this.#feed = [];
    this.#feedStart = this.#table.timestamp;
    this.#feedWeight = 0;
  }
}

/** The last change of each row, in the order of their first changes. */
function lastChangesIn(last: DerivationStep | undefined): Iterable<OldRow> {
  if (last?.previous === undefined) return last?.oldRows ?? [];
  const steps: (readonly OldRow[])[] = [];
  for (let step: DerivationStep | undefined = last; step !== undefined; step = step.previous)
    steps.push(step.oldRows);
  const byRowId = new Map<number, OldRow>();
  for (const oldRows of steps.reverse()) for (const row of oldRows) byRowId.set(row.rowId, row);
  return byRowId.values();
}
