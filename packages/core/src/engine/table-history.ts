/**
 * The commits of a table, for those who read it as of a commit without holding a snapshot: watches, storages
 * and the copy that SQL keeps.
 *
 * Each commit points to the next, which has the old cells of its rows. So a commit leads to everything that a
 * view of it needs, and the garbage collector frees what no view leads to. While views exist, the chain ends
 * now and then at a frozen copy of the rows, so that a view never holds more than about two tables (RW-16).
 */
import type { Schema } from "apache-arrow";
import type { TableDefinition } from "../table/definition.ts";
import type { KeyColumns } from "../table/key-column.ts";
import type { OrderedValues } from "../table/ordered-values.ts";
import type { Cells } from "./cells/cell.ts";
import type { ChangeRecord } from "./change-record.ts";
import type { RowStore } from "./rows/row-store.ts";

/** A row before a commit updated or deleted it. */
export class OldRow {
  readonly rowId: number;
  /** At least those that have changed. All of a deleted row. */
  readonly cells: Cells;
  readonly isDeleted: boolean;

  constructor(rowId: number, cells: Cells, isDeleted: boolean) {
    this.rowId = rowId;
    this.cells = cells;
    this.isDeleted = isDeleted;
  }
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
}

/** A commit to a table, and the state after it. */
export class TableCommit implements Derivation {
  readonly table: CommittedTable;
  oldRows: readonly OldRow[];
  /** -1 if the whole table is new. */
  readonly addedFrom: number;
  readonly hasNewOrder: boolean;
  readonly nextRowId: number;
  readonly numRows: number;
  readonly ordered: OrderedValues | undefined;
  next: TableCommit | undefined = undefined;
  /** The rows after this commit, if the chain ends here. */
  frozen: RowStore | undefined = undefined;
  /** Whether a view of this commit or an earlier one may need `next`. */
  isViewed = false;
  /** Whether `release` has to be called. It is enough to cut the chain now and then. */
  needsRelease = true;

  constructor(table: CommittedTable, oldRows: readonly OldRow[], addedFrom: number, hasNewOrder: boolean) {
    this.table = table;
    this.oldRows = oldRows;
    this.addedFrom = addedFrom;
    this.hasNewOrder = hasNewOrder;
    this.nextRowId = table.rows.nextRowId;
    this.numRows = table.rows.numRows;
    this.ordered = table.rows.ordered;
  }

  /** Called before a view is made. */
  keepForView(): void {
    for (let commit: TableCommit | undefined = this; commit?.isViewed === false; commit = commit.next) {
      commit.isViewed = true;
    }
  }

  /**
   * Called once no new view can be made. A dead commit in the old generation of the heap would otherwise keep
   * all later ones from being collected young.
   */
  release(): void {
    if (this.isViewed) return;
    this.next = undefined;
    this.oldRows = NO_ROWS;
  }
}

const NO_ROWS: readonly OldRow[] = [];
const RELEASE_INTERVAL = 16;
/** A chain is not cut before it has this many rows and commits. */
const CHAIN_WEIGHT_MIN = 4096;
/** A feed restarts after this many rows and commits. Its reader then reads the whole table. */
const FEED_WEIGHT_MAX = 16_384;

/** The ids of the rows that one commit has changed. */
export interface FeedEntry {
  readonly timestamp: number;
  readonly rowIds: readonly number[];
  readonly addedFrom: number;
}

export class TableHistory {
  readonly #table: CommittedTable;
  #last: TableCommit | undefined = undefined;
  #commits = 0;
  /** The size of the chain since its first view. */
  #chainWeight = 0;
  /** All commits after `#feedStart`. Undefined until a reader asks. */
  #feed: FeedEntry[] | undefined = undefined;
  #feedStart = 0;
  #feedWeight = 0;

  constructor(table: CommittedTable) {
    this.#table = table;
  }

  /**
   * The commit that has made a private table the value of its key.
   *
   * @param isDerived whether the table was computed from the committed value
   */
  installed(isDerived: boolean): TableCommit {
    const {
      oldRows = NO_ROWS,
      addedFrom = -1,
      hasNewOrder = false,
    } = (isDerived ? this.#table.derivation : undefined) ?? {};
    this.#table.derivation = undefined;
    this.#last = new TableCommit(this.#table, oldRows, addedFrom, hasNewOrder);
    return this.#last;
  }

  /** The commit that has just applied a record. */
  changed(record: ChangeRecord, oldRows: readonly OldRow[], addedFrom: number): TableCommit {
    const table = this.#table;
    const commit = new TableCommit(table, oldRows, addedFrom, record.ordered !== undefined);
    commit.needsRelease = oldRows.length > RELEASE_INTERVAL || ++this.#commits % RELEASE_INTERVAL === 0;
    const last = this.#last;
    if (last !== undefined) last.next = commit;
    this.#last = commit;
    if (last?.isViewed === true) this.#extendChain(commit, record);
    if (this.#feed !== undefined) this.#extendFeed(this.#feed, commit);
    return commit;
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

  #extendChain(commit: TableCommit, record: ChangeRecord): void {
    commit.isViewed = true;
    this.#chainWeight += 1 + record.changes.length + record.size / 256;
    if (this.#chainWeight < CHAIN_WEIGHT_MIN + commit.numRows) return;
    commit.frozen = this.#table.rows.copy();
    this.#last = undefined;
    this.#chainWeight = 0;
  }

  #extendFeed(feed: FeedEntry[], { oldRows, addedFrom }: TableCommit): void {
    this.#feedWeight += 1 + oldRows.length;
    if (this.#feedWeight > FEED_WEIGHT_MAX) this.#feed = undefined;
    else
      feed.push({ timestamp: this.#table.timestamp, rowIds: oldRows.map(({ rowId }) => rowId), addedFrom });
  }

  #restartFeed(): void {
    this.#feed = [];
    this.#feedStart = this.#table.timestamp;
    this.#feedWeight = 0;
  }
}
