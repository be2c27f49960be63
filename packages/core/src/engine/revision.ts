/**
 * An immutable state of a table that changes in place, for those who hold a table as a value: the versions of
 * a shard, and the clients of a cluster.
 *
 * Revisions that derive from each other share one `Table`, which has the rows of the last one. Earlier ones
 * are read through its undo log. A new revision is only checked. Its record is applied when it is first used,
 * so a vote that ends in an abort leaves no trace. Nothing is ever reverted: a second successor of a revision
 * gets a copy of the table.
 *
 * Each revision also leads to the later ones and their undo records, so it stays readable after the log has
 * expired, and the garbage collector frees what no revision needs. A shard keeps only a few revisions, and
 * makes those in between from their undo records when it reads them.
 */
import type { KeyValue } from "../arrow/key-value.ts";
import type { OrderedValues } from "../table/ordered-values.ts";
import { finish, type Steps } from "../table/steps.ts";
import type { ChangeRecord } from "./change-record.ts";
import { type HiddenRuns, hiddenRunsIn, type RunsByIndex } from "./hidden-runs.ts";
import { firstFailing } from "./indexes/entry-list.ts";
import { TableWrite } from "./row-buffer.ts";
import type { RowStore } from "./rows/row-store.ts";
import { Table } from "./table.ts";
import type { TableReader } from "./table-reader.ts";
import { ChainWeight } from "./undo/chain-weight.ts";
import { RecordPacker } from "./undo/packed-records.ts";
import type { LogOwner } from "./undo/undo-log.ts";
import type { UndoRecord } from "./undo/undo-record.ts";

const NO_RECORDS: readonly UndoRecord[] = [];

/** A table, and what its revisions share. */
class Chain implements LogOwner {
  readonly table: Table;
  /** The stamp of the revision whose rows the table has. */
  head = 0;
  /** The undo log has all records after this stamp. */
  start = 0;
  /** The records of one commit. Only the revisions before that commit lead to the array. */
  #marker: WeakRef<readonly UndoRecord[]> | undefined = undefined;
  #markedAt = 0;
  /** The weight of the changes since the marker. */
  readonly #weight = new ChainWeight();
  readonly #packer = new RecordPacker();

  constructor(table: Table) {
    this.table = table;
  }

  apply(record: ChangeRecord): readonly UndoRecord[] {
    const { table } = this;
    table.apply(record, ++this.head, 0, this)?.release(Number.POSITIVE_INFINITY);
    const records = table.log.recordsAfter(this.head - 1);
    if (this.#marker === undefined) [this.#marker, this.#markedAt] = [new WeakRef(records), this.head];
    this.#weight.add(records.length, record.size);
    return records;
  }

  expireLater(): void {}

  /** Any revision may be read, so no records are merged. */
  openSnapshots(): undefined {}

  compact(record: UndoRecord): UndoRecord {
    dropUnchangedCells(record);
    return this.#packer.add(record);
  }

  /** Called when the records after a stamp have moved to another array. */
  moved(records: readonly UndoRecord[], after: number): void {
    if (this.#marker !== undefined && this.#markedAt > after) this.#marker = new WeakRef(records);
  }

  expire(stamp: number): void {
    if (stamp <= this.start) return;
    this.start = stamp;
    this.table.log.expire(stamp);
    this.#packer.expire(stamp);
  }

  /**
   * Whether an old revision may be keeping more changes in memory than the table has rows (RW-16). The answer
   * depends on the garbage collector, and decides only whether the table is copied.
   */
  isHeldBack(): boolean {
    if (!this.#weight.exceeds(this.table.rows)) return false;
    if (this.#marker!.deref() !== undefined) return true;
    this.expire(this.#markedAt);
    this.#marker = undefined;
    this.#weight.reset();
    return false;
  }
}

type State = Pick<RowStore, "numRows" | "nextRowId" | "ordered">;

/** The same rows in a copy of the table. Few revisions have one, and a field would cost each of them. */
const copies = new WeakMap<Revision, WeakRef<Revision>>();
/** The last result of `copyRows` that `rows` has returned. */
const restored = new WeakMap<Revision, WeakRef<RowStore>>();
/** Each page of an old revision is a request of its own, and would pass the same changed rows. */
const hiddenRuns = new WeakMap<Revision, RunsByIndex>();

export class Revision {
  readonly numRows: number;
  readonly nextRowId: number;
  readonly ordered: OrderedValues | undefined;
  #chain: Chain;
  /** The timestamp in the table's undo log. */
  #stamp: number;
  /** Set until the change from this revision has been applied. */
  #parent: Revision | undefined = undefined;
  /** That change, or its undo records if its row ids are no longer known. */
  #change: ChangeRecord | readonly UndoRecord[] = NO_RECORDS;
  #next: Revision | undefined = undefined;
  /** The records of the changes up to `#next`. */
  #undo: readonly UndoRecord[] = NO_RECORDS;

  private constructor(chain: Chain, stamp: number, { numRows, nextRowId, ordered }: State) {
    this.numRows = numRows;
    this.nextRowId = nextRowId;
    this.ordered = ordered;
    this.#chain = chain;
    this.#stamp = stamp;
  }

  /** The present rows of a private table, which changes only through revisions from now on. */
  static of(table: Table): Revision {
    return new Revision(new Chain(table), 0, table.rows);
  }

  /** Only its columns and definition are those of this revision. Its rows may be those of another. */
  get table(): Table {
    return this.#chain.table;
  }

  /** It is valid until another revision is used. @param isCurrent whether to do without the undo log */
  reader(isCurrent = false): TableReader {
    this.apply();
    const read = isCurrent || this.#stamp < this.#chain.start ? this.#asHead() : this;
    const hiddenRunsOf = (index: object) => read.#hiddenRunsOf(index);
    return { table: read.table, snapshot: read.#stamp, buffer: undefined, hiddenRunsOf };
  }

  /** The caller must read them at once, and must not change them. */
  rows(): RowStore {
    this.apply();
    if (this.#next === undefined) return this.table.rows;
    const rows = restored.get(this)?.deref() ?? this.copyRows();
    restored.set(this, new WeakRef(rows));
    return rows;
  }

  /** The rows in a store that never changes. It shares the columns that are unchanged since. */
  copyRows(): RowStore {
    this.apply();
    const rows = this.table.rows.copy();
    for (const { rowId, before } of this.#laterRecords()) rows.restore(rowId, before);
    rows.nextRowId = this.nextRowId;
    rows.ordered = this.ordered;
    return rows;
  }

  /** A table with the rows of this revision, until another one is used. */
  current(): Table {
    return this.#asHead().table;
  }

  /** The undo records from an earlier revision to this one; undefined if the log lacks them. */
  recordsSince(earlier: Revision): readonly UndoRecord[] | undefined {
    if (!this.#follows(earlier)) return undefined;
    return this.table.log.recordsAfter(earlier.#stamp).filter(({ stamp }) => stamp.timestamp <= this.#stamp);
  }

  /** Tests whether a row was written since an earlier revision. Undefined as for `recordsSince`. */
  writesSince(earlier: Revision): ((key: KeyValue) => boolean) | undefined {
    return this.#follows(earlier) ? this.writesOfLast(this.#stamp - earlier.#stamp) : undefined;
  }

  /** Like `writesSince`, for the revision this many changes earlier. */
  writesOfLast(changes: number): ((key: KeyValue) => boolean) | undefined {
    this.apply();
    const since = this.#stamp - changes;
    if (since < this.#chain.start) return undefined;
    const { log } = this.table;
    return (key) => (log.firstAfter(key, since)?.stamp.timestamp ?? this.#stamp + 1) <= this.#stamp;
  }

  /** @param resolve checks the changes against the table. If there are none, the result is `this`. */
  change(resolve: (table: Table) => ChangeRecord): Revision {
    const parent = this.#asHead();
    const record = resolve(parent.table);
    if (record.changes.length === 0) return this;
    let { numRows, nextRowId } = this;
    for (const { rowId, cells } of record.changes) {
      numRows += Number(cells !== undefined) - Number(rowId >= 0);
      if (rowId < 0 && cells !== undefined) nextRowId++;
    }
    const ordered = record.ordered?.values ?? this.ordered;
    const next = new Revision(parent.#chain, -1, { numRows, nextRowId, ordered });
    next.#parent = parent;
    next.#change = record;
    return next;
  }

  /** Like `change`, but at once and on a copy of the table, which keeps no old cells. */
  changeCopy(resolve: (table: Table) => ChangeRecord): Revision {
    const copy = this.#copyTable();
    copy.apply(resolve(copy))?.release(Number.POSITIVE_INFINITY);
    return Revision.of(copy);
  }

  /** Applies the change that leads to this revision, unless that has happened. */
  apply(): void {
    if (this.#parent === undefined) return;
    const path: Revision[] = [this];
    for (let each = this.#parent; each.#parent !== undefined; each = each.#parent) path.push(each);
    for (let i = path.length - 1; i >= 0; i--) {
      const each = path[i]!;
      let parent = each.#parent!.#asHead();
      if (parent.#chain.isHeldBack()) parent = Revision.of(parent.#copyTable());
      const change = each.#change;
      parent.#undo = parent.#chain.apply("changes" in change ? change : recordOf(parent.table, change));
      parent.#next = each;
      each.#chain = parent.#chain;
      each.#stamp = parent.#stamp + 1;
      each.#parent = undefined;
      each.#change = NO_RECORDS;
    }
  }

  /**
   * TX-39: applies a result of `change` as if it had come right after `earlier`. The rows that were changed
   * since stay as they are, and only their undo records move. No revision changes its rows: those after
   * `earlier` are replaced with new ones, and would get a copy of the table if they were used again.
   *
   * @param onReplaced gets the new revisions in order, each with the records that lead to it
   * @returns false if the changes do not commute, or the table was copied in between
   */
  applyAfter(
    earlier: Revision,
    onReplaced: (old: Revision, revision: Revision, records: readonly UndoRecord[]) => void,
  ): boolean {
    const [head, record] = [this.#parent, this.#change as ChangeRecord];
    if (head === undefined || head.#next !== undefined || !head.#follows(earlier)) return false;
    if (!this.#commutesWithAllAfter(earlier)) return false;
    const chain = head.#chain;
    const [added, growth] = [this.nextRowId - head.nextRowId, this.numRows - head.numRows];
    let records = chain.table.insertingAt(earlier.nextRowId, added, () => chain.apply(record));
    chain.table.log.backdate(earlier.#stamp, added, growth);
    this.#undo = earlier.#undo;
    this.#next = earlier.#next;
    let [last, state] = [earlier, earlier];
    for (let old: Revision | undefined = this; old !== undefined; ) {
      const { numRows, nextRowId, ordered } = state;
      const next = new Revision(chain, last.#stamp + 1, {
        numRows: numRows + growth,
        nextRowId: nextRowId + added,
        ordered,
      });
      last.#next = next;
      last.#undo = records;
      last = next;
      onReplaced(old, next, records);
      const later: Revision | undefined = old.#next;
      records = old.#undo;
      old.#next = undefined;
      old.#undo = NO_RECORDS;
      if (later !== undefined) [later.#parent, later.#change, state] = [state, records, later];
      old = later;
    }
    return true;
  }

  /** The number of changes from an earlier revision to this one; undefined if the log lacks them. */
  changesSince(earlier: Revision): number | undefined {
    return this.#follows(earlier) ? this.#stamp - earlier.#stamp : undefined;
  }

  /** Frees the revisions between this one and a later one. No change may be applied before that any more. */
  skipTo(later: Revision): void {
    for (let next = this.#next!; next !== later; next = this.#next!) {
      // `applyAfter` may have given the records of one change to another revision too.
      const records = next.#stamp === this.#stamp + 1 ? [...this.#undo] : (this.#undo as UndoRecord[]);
      for (const record of next.#undo) records.push(record);
      this.#undo = records;
      this.#next = next.#next;
    }
    this.#chain.moved(this.#undo, this.#stamp);
  }

  /** A revision that `skipTo` has freed, this many changes later. */
  after(changes: number): Revision {
    const [records, stamp] = [this.#undo, this.#stamp + changes];
    const at = firstFailing(changes, records.length - 1, (i) => records[i]!.stamp.timestamp <= stamp);
    const { numRowsBefore: numRows, nextRowIdBefore: nextRowId, orderedBefore: ordered } = records[at]!.stamp;
    const revision = new Revision(this.#chain, stamp, { numRows, nextRowId, ordered });
    // `#laterRecords` leaves out those that it has already.
    revision.#next = this;
    return revision;
  }

  /**
   * Drops the undo records up to this revision, or up to one that is some changes later. Earlier ones are
   * then read from a copy of the table.
   */
  expireEarlier(changes = 0): void {
    if (this.#parent === undefined) this.#chain.expire(this.#stamp + changes);
  }

  /** Runs steps that build indexes. They start again, without a pause, if the rows change between two. */
  *building(build: (table: Table) => Steps<void>): Steps<void> {
    const chain = this.#chain;
    const { head } = chain;
    for (const _ of build(chain.table)) {
      yield;
      if (chain.head !== head) break;
    }
    if (chain.head !== head || chain !== this.#chain) finish(build(this.table));
  }

  #hiddenRunsOf(index: object): HiddenRuns {
    if (!hiddenRuns.has(this)) hiddenRuns.set(this, new WeakMap());
    return hiddenRunsIn(hiddenRuns.get(this)!, index, this.#stamp, undefined);
  }

  #follows(earlier: Revision): boolean {
    this.apply();
    const chain = this.#chain;
    const isLogged =
      earlier.#parent === undefined && earlier.#chain === chain && earlier.#stamp >= chain.start;
    return isLogged && earlier.#stamp <= this.#stamp;
  }

  /** The order of ordered dictionaries is that of arrival, and starts again in an empty table (AV-24). */
  #commutesWithAllAfter(earlier: Revision): boolean {
    const { changes } = this.#change as ChangeRecord;
    const { log } = earlier.table;
    if (changes.some(({ key }) => key !== null && log.newestAfter(key!, earlier.#stamp))) return false;
    for (let each: Revision | undefined = earlier; this.ordered && each !== undefined; each = each.#next)
      if (each.ordered !== this.ordered || each.numRows <= changes.length) return false;
    return true;
  }

  /** This revision or an equal one, whose rows are those of its table. */
  #asHead(): Revision {
    this.apply();
    if (this.#next === undefined) return this;
    let copy = copies.get(this)?.deref();
    if (copy === undefined || copy.#next !== undefined) copy = Revision.of(this.#copyTable());
    copies.set(this, new WeakRef(copy));
    return copy;
  }

  #copyTable(): Table {
    const rows = this.copyRows();
    const { name, keyColumn, definition, indexes, sizeBound, storedChunkRows } = this.table;
    const copy = new Table(name, rows, keyColumn, definition);
    const changed = new Set(this.#laterRecords().map(({ rowId }) => rowId));
    for (const [i, index] of copy.indexes.entries()) index.copyFrom(indexes[i]!, changed);
    // The table may have been measured without the cells that are restored here.
    if (changed.size === 0) copy.sizeBound = sizeBound;
    copy.storedChunkRows = storedChunkRows;
    return copy;
  }

  /**
   * The records from the rows of the table back to here, without those of absent rows. Of equal index entries
   * only the last can be removed.
   */
  #laterRecords(): UndoRecord[] {
    const records: UndoRecord[] = [];
    for (let each: Revision | undefined = this; each !== undefined; each = each.#next)
      for (const record of each.#undo)
        if (record.rowId >= 0 && record.stamp.timestamp > this.#stamp) records.push(record);
    return records.reverse();
  }
}

/** A shard is sent whole rows, and keeps their records for a minute. */
function dropUnchangedCells(record: UndoRecord): void {
  const { before, after } = record;
  if (before === undefined || after === undefined) return;
  record.after = after.map((cell, i) =>
    before[i] === undefined || Object.is(before[i], cell) ? undefined : cell,
  );
}

/** The changes that undo records describe, for a table with the rows before them. */
function recordOf(table: Table, records: readonly UndoRecord[]): ChangeRecord {
  const changes = records.map(({ key, before, after }) => ({
    key,
    cells: after,
    rowId: key === null || before === undefined ? -1 : table.primary.find(key),
  }));
  return TableWrite.of(table, changes, table.keyColumn, undefined);
}
