/**
 * An immutable state of a table that changes in place, for those who hold a table as a value: the versions of
 * a shard, and the clients of a cluster.
 *
 * Revisions that derive from each other share one `Table`, which has the rows of the last one. Each points to
 * the next, which has the old cells of its rows, so the garbage collector frees what no revision needs. An
 * earlier revision is read through the table's undo log, which is filled from that chain on demand.
 *
 * Changing an earlier revision first reverts the later ones. These keep their changes, and apply them again
 * if they are used (Baker, "Shallow Binding Makes Functional Arrays Fast", 1991).
 */
import type { OrderedValues } from "../table/ordered-values.ts";
import { finish, type Steps } from "../table-rules/steps.ts";
import { type Cells, withMissingCells } from "./cells/cell.ts";
import type { ChangeRecord, RowChange } from "./change-record.ts";
import { HiddenRuns } from "./hidden-runs.ts";
import type { OldRow } from "./history-segment.ts";
import type { RowStore } from "./rows/row-store.ts";
import { Table } from "./table.ts";
import { BYTES_PER_WEIGHT, CHAIN_WEIGHT_MIN } from "./table-history.ts";
import type { TableReader } from "./table-reader.ts";
import { TableWrite } from "./table-write.ts";
import { CommitStamp, UndoRecord } from "./undo-log.ts";

/** A shorter undo log is not worth trimming. */
const LOGGED_RECORDS_MIN = 1024;

/** A state of a table. Unless it is reverted, it is the table's state or leads to that. */
class Link {
  /** The weight of the changes since the first link. It is the timestamp in the table's undo log. */
  readonly stamp: number;
  readonly nextRowId: number;
  readonly numRows: number;
  readonly ordered: OrderedValues | undefined;
  /** The rows that the change to this state has updated or deleted. */
  old: readonly OldRow[];
  next: Link | undefined = undefined;
  reverted: { readonly parent: Link; readonly changes: readonly RowChange[] } | undefined = undefined;

  constructor({ rows }: Table, stamp: number, old: readonly OldRow[]) {
    this.stamp = stamp;
    this.nextRowId = rows.nextRowId;
    this.numRows = rows.numRows;
    this.ordered = rows.ordered;
    this.old = old;
  }
}

/** A table and the states that it has had. */
class Chain {
  readonly table: Table;
  head: Link;
  /** Increases whenever the rows of the table change. */
  moves = 0;
  /** The undo log has the records after `#logStart`, up to this link. Undefined: it is empty. */
  #logged: Link | undefined = undefined;
  #logStart = 0;
  /** The oldest stamp that was read since the log was last trimmed. */
  #oldestRead = Number.POSITIVE_INFINITY;
  #trimmedAt = LOGGED_RECORDS_MIN;
  /** The link at which `isHeldBack` last checked, and its stamp. */
  #marker: WeakRef<Link> | undefined = undefined;
  #markedAt = 0;

  constructor(table: Table) {
    this.table = table;
    this.head = new Link(table, 0, []);
  }

  extend(record: ChangeRecord): Link {
    const { head, table } = this;
    const stamp = head.stamp + record.changes.length + Math.floor(record.size / BYTES_PER_WEIGHT);
    this.head = head.next = new Link(table, stamp, table.apply(record, stamp)!.takeOldRows());
    this.moves++;
    // The last logged link leads to all later ones, so a log that is no longer read has to let go of it.
    const unlogged = stamp - (this.#logged?.stamp ?? stamp);
    if (unlogged > LOGGED_RECORDS_MIN + table.log.size) this.#clearLog();
    return this.head;
  }

  /** Gives the table the rows of a link. */
  moveTo(link: Link): void {
    if (link === this.head) return;
    const { table } = this;
    const path: Link[] = [];
    let common = link;
    for (; common.reverted !== undefined; common = common.reverted.parent) path.push(common);
    this.#revertTo(common);
    for (const each of path.reverse()) {
      const record = new TableWrite(table, each.reverted!.changes, table.keyColumn, undefined);
      each.old = table.apply(record)!.takeOldRows();
      each.reverted = undefined;
      this.head = this.head.next = each;
    }
    table.rows.ordered = link.ordered;
    table.timestamp = link.stamp;
    this.moves++;
  }

  /** Makes the undo log reach from a link that is not reverted to the head. */
  logAfter(link: Link): void {
    const { log } = this.table;
    if (this.#logged === undefined || link.stamp < this.#logStart) {
      this.#clearLog();
      this.#logged = link;
      this.#logStart = link.stamp;
    }
    this.#oldestRead = Math.min(this.#oldestRead, link.stamp);
    if (this.#logged === this.head) return;
    for (const record of undoRecordsAfter(this.#logged, this.table)) log.add(record);
    this.#logged = this.head;
    if (log.size < this.#trimmedAt) return;
    this.#logStart = this.#oldestRead;
    log.expire(this.#logStart);
    this.#oldestRead = Number.POSITIVE_INFINITY;
    this.#trimmedAt = Math.max(LOGGED_RECORDS_MIN, 2 * log.size);
  }

  /**
   * Whether an old revision may be keeping more changes in memory than the table has rows. The answer depends
   * on the garbage collector, and decides only whether the table is copied.
   */
  isHeldBack(): boolean {
    const { head } = this;
    if (head.stamp - this.#markedAt < CHAIN_WEIGHT_MIN + head.numRows) return false;
    const isHeld = this.#marker?.deref() !== undefined;
    this.#marker = new WeakRef(head);
    this.#markedAt = head.stamp;
    return isHeld;
  }

  #revertTo(link: Link): void {
    if (link.stamp < this.#logStart) this.#clearLog();
    if (this.#logged !== undefined && link.stamp < this.#logged.stamp) {
      this.table.log.truncate(link.stamp);
      this.#logged = link;
    }
    const links = linksFrom(link);
    for (let i = links.length - 1; i > 0; i--) {
      const [parent, each] = [links[i - 1]!, links[i]!];
      each.reverted = { parent, changes: this.table.revert(each.old, parent.nextRowId) };
      each.old = [];
      parent.next = undefined;
    }
    this.head = link;
  }

  #clearLog(): void {
    this.table.log.expire(Number.POSITIVE_INFINITY);
    this.#logged = undefined;
    this.#logStart = 0;
    this.#oldestRead = Number.POSITIVE_INFINITY;
    this.#trimmedAt = LOGGED_RECORDS_MIN;
  }
}

export class Revision {
  #chain: Chain;
  #link: Link;
  /** The last result of `copyRows` that `rows` has returned. */
  #restored: WeakRef<RowStore> | undefined = undefined;

  private constructor(chain: Chain, link: Link) {
    this.#chain = chain;
    this.#link = link;
  }

  /** The present rows of a private table, which changes only through revisions from now on. */
  static of(table: Table): Revision {
    const chain = new Chain(table);
    return new Revision(chain, chain.head);
  }

  /** Only its columns and definition are those of this revision. Its rows may be those of another. */
  get table(): Table {
    return this.#chain.table;
  }

  get numRows(): number {
    return this.#link.numRows;
  }

  get nextRowId(): number {
    return this.#link.nextRowId;
  }

  get ordered(): OrderedValues | undefined {
    return this.#link.ordered;
  }

  /** It is valid until another revision is used. */
  reader(): TableReader {
    const [chain, link] = [this.#chain, this.#link];
    if (link.reverted !== undefined) chain.moveTo(link);
    else if (link !== chain.head) chain.logAfter(link);
    return { table: chain.table, snapshot: link.stamp, buffer: undefined, hiddenRunsOf };
  }

  /** The caller must read them at once, and must not change them. */
  rows(): RowStore {
    const [chain, link] = [this.#chain, this.#link];
    if (link === chain.head || link.reverted !== undefined) return this.current().rows;
    const rows = this.#restored?.deref() ?? this.copyRows();
    this.#restored = new WeakRef(rows);
    return rows;
  }

  /** The rows in a store that never changes. It shares the columns that are unchanged since. */
  copyRows(): RowStore {
    const link = this.#link;
    const rows = (link.reverted === undefined ? this.table : this.current()).rows.copy();
    const links = linksFrom(link);
    for (let rowId = link.nextRowId; rowId < rows.nextRowId; rowId++) rows.restore(rowId, undefined);
    for (let i = links.length - 1; i > 0; i--) {
      for (const { rowId, cells } of links[i]!.old) if (rowId < link.nextRowId) rows.restore(rowId, cells);
    }
    rows.nextRowId = link.nextRowId;
    rows.ordered = link.ordered;
    return rows;
  }

  /** The table with the rows of this revision, until another one is used. */
  current(): Table {
    this.#chain.moveTo(this.#link);
    return this.#chain.table;
  }

  /** The undo records from an earlier revision to this one; undefined if it has another table. */
  recordsSince(earlier: Revision): readonly UndoRecord[] | undefined {
    const [chain, link, first] = [this.#chain, this.#link, earlier.#link];
    if (earlier.#chain !== chain) return undefined;
    if (link.reverted !== undefined) chain.moveTo(link);
    if (first.reverted !== undefined || first.stamp > link.stamp) return undefined;
    if (first === link) return [];
    chain.logAfter(first);
    return chain.table.log.recordsAfter(first.stamp).filter(({ stamp }) => stamp.timestamp <= link.stamp);
  }

  /** @param resolve checks the changes against the table. If they have no effect, the result is `this`. */
  change(resolve: (table: Table) => ChangeRecord): Revision {
    const table = this.current();
    if (this.#chain.isHeldBack()) {
      // Earlier revisions keep the old table, so each holds at most a few times its size (RW-16).
      this.#chain = new Chain(copyOf(table));
      this.#link = this.#chain.head;
    }
    const record = resolve(this.#chain.table);
    return record.hasEffect ? new Revision(this.#chain, this.#chain.extend(record)) : this;
  }

  /** Like `change`, but on a copy of the table, which costs less than the old cells of many rows. */
  changeCopy(resolve: (table: Table) => ChangeRecord): Revision {
    const table = this.current();
    const record = resolve(table);
    if (!record.hasEffect) return this;
    const copy = copyOf(table);
    copy.apply(record)!.release(Number.POSITIVE_INFINITY);
    return Revision.of(copy);
  }

  /** Runs steps that build indexes. They start again, without a pause, if the rows change between two. */
  *building(build: (table: Table) => Steps<void>): Steps<void> {
    const chain = this.#chain;
    const { moves } = chain;
    for (const _ of build(chain.table)) {
      yield;
      if (chain.moves !== moves) break;
    }
    if (chain.moves !== moves || chain !== this.#chain) finish(build(this.table));
  }
}

function copyOf(table: Table): Table {
  const copy = new Table(table.name, table.rows.copy(), table.keyColumn, table.definition);
  copy.adopt(table, true);
  return copy;
}

/** A reader serves one request, so it has nothing to remember. */
function hiddenRunsOf(): HiddenRuns {
  return new HiddenRuns();
}

function linksFrom(first: Link): Link[] {
  const links: Link[] = [];
  for (let link: Link | undefined = first; link !== undefined; link = link.next) links.push(link);
  return links;
}

/** The records from a link to the head, in order. They are found backwards from the rows of the table. */
function undoRecordsAfter(first: Link, table: Table): UndoRecord[] {
  const links = linksFrom(first);
  const records: UndoRecord[] = [];
  /** For each row that a later link has changed, at least the cells of its index entries before that. */
  const earlier = new Map<number, Cells>();
  const cellsOf = (rowId: number) => earlier.get(rowId) ?? table.entryCellsOf(rowId);
  const { layout } = table.primary;
  for (let i = links.length - 1; i > 0; i--) {
    const [parent, link] = [links[i - 1]!, links[i]!];
    const stamp = new CommitStamp(link.stamp, 0, parent.stamp, parent);
    for (let rowId = link.nextRowId - 1; rowId >= parent.nextRowId; rowId--) {
      const after = cellsOf(rowId);
      records.push(new UndoRecord(layout.keyOf(after), rowId, undefined, after, stamp));
    }
    for (const { rowId, isDeleted, cells } of link.old) {
      const after = isDeleted ? undefined : cellsOf(rowId);
      const before = after === undefined ? cells : withMissingCells(cells, after);
      earlier.set(rowId, before);
      records.push(new UndoRecord(layout.keyOf(before), rowId, before, after, stamp));
    }
  }
  return records.reverse();
}
