/**
 * The commits of a table, for those who read it as of a commit without holding a snapshot: watches, storages
 * and the copy that SQL keeps.
 *
 * The commits form a chain of segments with the old cells of their rows. So a commit leads to everything that
 * a view of it needs, and the garbage collector frees what no view leads to. While views exist, the chain
 * ends now and then at a frozen copy of the rows, so that a view never holds more than about two tables
 * (RW-16).
 */
import type { CellRow } from "./cells/cell.ts";
import type { ChangeRecord } from "./change-record.ts";
import { type CommittedTable, HistorySegment } from "./history-segment.ts";

/** A chain is not cut before it has this many rows and commits. */
export const CHAIN_WEIGHT_MIN = 4096;
/** Cells of this size weigh as much as a row. */
export const BYTES_PER_WEIGHT = 256;
/** The table keeps its last segment for as long as it is idle, so a larger one gets a successor at once. */
const KEPT_SIZE_MAX = 65_536;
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
  /** Undefined before the first commit, and after the chain has ended. */
  #last: HistorySegment | undefined = undefined;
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
   * Adds the commit that has made a private table the value of its key.
   *
   * @param isDerived whether the table was computed from the committed value
   */
  installed(timestamp: number, isDerived: boolean): HistorySegment {
    const table = this.#table;
    const { oldRows = [], addedFrom = -1, hasNewOrder = false } = (isDerived && table.derivation) || {};
    table.derivation = undefined;
    const segment = new HistorySegment(table, addedFrom, hasNewOrder, table.rows.ordered);
    for (const { rowId, isDeleted, cells } of oldRows) {
      if (isDeleted) segment.addDeleted(rowId, cells as CellRow);
      else segment.addRow(rowId);
    }
    segment.addCommit(timestamp);
    this.#last = segment;
    return segment;
  }

  /** The segment that takes the old cells of a record, which has an effect and is about to be applied. */
  segmentFor({ ordered }: ChangeRecord): HistorySegment {
    const last = this.#last;
    return last !== undefined && ordered === undefined && !last.isFull ? last : this.#extend(ordered);
  }

  /** Called once the record has been applied. */
  committed(segment: HistorySegment, record: ChangeRecord, timestamp: number): void {
    segment.addCommit(timestamp);
    if (this.#feed !== undefined || segment.isViewed || segment.size > KEPT_SIZE_MAX)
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
    if (this.#feed !== undefined) this.#extendFeed(this.#feed, segment, timestamp);
    if (segment.isViewed) this.#weigh(segment, record);
    if (segment.size > KEPT_SIZE_MAX && segment === this.#last) this.#extend(undefined);
  }

  #extend(newOrder: ChangeRecord["ordered"]): HistorySegment {
    const { rows } = this.#table;
    const ordered = newOrder?.values ?? rows.ordered;
    const segment = new HistorySegment(this.#table, rows.nextRowId, newOrder !== undefined, ordered);
    const last = this.#last;
    if (last !== undefined) {
      last.next = segment;
      segment.isViewed = last.isViewed;
      if (last.isViewed) this.#chainWeight += last.size / BYTES_PER_WEIGHT;
    }
    this.#last = segment;
    return segment;
  }

  #weigh(segment: HistorySegment, record: ChangeRecord): void {
    const { rows } = this.#table;
    this.#chainWeight += 1 + record.changes.length + record.size / BYTES_PER_WEIGHT;
    if (this.#chainWeight < CHAIN_WEIGHT_MIN + rows.numRows) return;
    segment.frozen = rows.copy();
    this.#last = undefined;
    this.#chainWeight = 0;
  }

  #extendFeed(feed: FeedEntry[], segment: HistorySegment, timestamp: number): void {
    const { oldRows, addedFrom } = segment.commitAt(timestamp);
    this.#feedWeight += 1 + oldRows.length;
    if (this.#feedWeight > FEED_WEIGHT_MAX) this.#feed = undefined;
    else feed.push({ timestamp, rowIds: oldRows.map(({ rowId }) => rowId), addedFrom });
  }

  #restartFeed(): void {
    this.#feed = [];
    this.#feedStart = this.#table.timestamp;
    this.#feedWeight = 0;
  }
}
