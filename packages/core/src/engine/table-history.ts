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
import type { Cell, Cells } from "./cells/cell.ts";
import type { ChangeRecord } from "./change-record.ts";
import type { RowStore } from "./rows/row-store.ts";

/**
 * A row before a commit updated or deleted it. The last 1,024 commits survive each young collection, so they
 * have few objects: their rows form a list, and an update of one cell has no array.
 */
export class OldRow {
  declare readonly rowId: number;
  /** The row that the commit has changed before this one. */
  declare readonly previous: OldRow | undefined;
  /** The position of the only cell, `SEVERAL` or `DELETED`. */
  declare private readonly position: number;
  declare private readonly value: Cell | Cells;

  constructor(rowId: number, position: number, value: Cell | Cells, previous: OldRow | undefined) {
    this.rowId = rowId;
    this.previous = previous;
    this.position = position;
    this.value = value;
  }

  get isDeleted(): boolean {
    return this.position === DELETED;
  }

  /** At least those that have changed. All of a deleted row. */
  cellsOf(columns: number): Cells {
    if (this.position < 0) return this.value as Cells;
    return Array.from({ length: columns }, (_, i) =>
      i === this.position ? (this.value as Cell) : undefined,
    );
  }
}

/** In place of a position, for an update of any other number of cells, and for a deletion. */
export const SEVERAL = -1;
export const DELETED = -2;

/** In the order of their changes. */
export function oldRowsUpTo(last: OldRow | undefined): OldRow[] {
  const rows: OldRow[] = [];
  for (let row = last; row !== undefined; row = row.previous) rows.push(row);
  return rows.reverse();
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
  declare readonly table: CommittedTable;
  /** The last of a list, unless the table was derived. */
  declare private old: OldRow | readonly OldRow[] | undefined;
  /** -1 if the whole table is new. */
  declare readonly addedFrom: number;
  declare readonly hasNewOrder: boolean;
  declare readonly nextRowId: number;
  declare readonly numRows: number;
  declare readonly ordered: OrderedValues | undefined;
  declare next: TableCommit | undefined;
  /** The rows after this commit, if the chain ends here. */
  declare frozen: RowStore | undefined;
  /** Whether a view of this commit or an earlier one may need `next`. */
  declare isViewed: boolean;
  /** Whether `release` has to be called. It is enough to cut the chain now and then. */
  declare needsRelease: boolean;

  constructor(
    table: CommittedTable,
    old: OldRow | readonly OldRow[] | undefined,
    addedFrom: number,
    hasNewOrder: boolean,
  ) {
    this.table = table;
    this.old = old;
    this.addedFrom = addedFrom;
    this.hasNewOrder = hasNewOrder;
    this.next = undefined;
    this.frozen = undefined;
    this.isViewed = false;
    this.needsRelease = true;
    this.nextRowId = table.rows.nextRowId;
    this.numRows = table.rows.numRows;
    this.ordered = table.rows.ordered;
  }

  get oldRows(): readonly OldRow[] {
    const { old } = this;
    return old === undefined || old instanceof OldRow ? oldRowsUpTo(old) : old;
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
    this.old = undefined;
  }
}

const RELEASE_INTERVAL = 128;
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
      oldRows,
      addedFrom = -1,
      hasNewOrder = false,
    } = (isDerived ? this.#table.derivation : undefined) ?? {};
    this.#table.derivation = undefined;
    this.#last = new TableCommit(this.#table, oldRows, addedFrom, hasNewOrder);
    return this.#last;
  }

  /** The commit that has just applied a record. */
  changed(record: ChangeRecord, lastOld: OldRow | undefined, addedFrom: number): TableCommit {
    const table = this.#table;
    const commit = new TableCommit(table, lastOld, addedFrom, record.ordered !== undefined);
    if (record.changes.length < RELEASE_INTERVAL && ++this.#commits % RELEASE_INTERVAL > 0)
      commit.needsRelease = false;
    const last = this.#last;
    this.#last = commit;
    if (last !== undefined) {
      last.next = commit;
      if (last.isViewed) this.#extendChain(commit, record);
    }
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
