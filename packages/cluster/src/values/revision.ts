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
 * makes those in between from their undo records when it reads them. It also packs all but the newest
 * records, which return to the log if an old revision is read.
 */

import {
  type ChangeRecord,
  firstFailing,
  type HiddenRuns,
  hiddenRunsIn,
  type OrderedValues,
  PackedUndo,
  piecesOf,
  type RowStore,
  type RunsByIndex,
  Table,
  type TableReader,
  TableWrite,
  UndoLog,
  type UndoPiece,
  UndoRecord,
} from "@khonsu/core/internal";
import { finish, type Steps } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import { Chain } from "./revision-chain.ts";

const NO_RECORDS: readonly UndoRecord[] = [];
/** Fewer records take less memory than a buffer. */
const PACKED_RECORDS_MIN = 3;
/** Packing more would be a noticeable pause. */
const PACKED_PIECES_MAX = 8;
const RECORDS_PER_STEP = 4096;

export interface UndoSince {
  readonly changes: number;
  /** An estimate. */
  readonly changedRows: number;
  readonly undo: Iterable<UndoPiece>;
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
  #chain: Chain<Revision>;
  /** The timestamp in the table's undo log. */
  #stamp: number;
  /** Set until the change from this revision has been applied. */
  #parent: Revision | undefined = undefined;
  /** That change, or its undo records if its row ids are no longer known. */
  #change: ChangeRecord | readonly UndoRecord[] = NO_RECORDS;
  #next: Revision | undefined = undefined;
  /** The records of the changes up to `#next`. */
  #undo: readonly UndoRecord[] | PackedUndo = NO_RECORDS;

  private constructor(chain: Chain<Revision>, stamp: number, { numRows, nextRowId, ordered }: State) {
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
    const read = isCurrent || !this.#isLogged() ? this.#asHead() : this;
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
    for (const records of this.#laterRecords())
      for (const { rowId, before } of records) rows.restore(rowId, before);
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
    if (!this.#follows(earlier) || !earlier.#isLogged()) return undefined;
    return this.table.log.recordsAfter(earlier.#stamp).filter(({ stamp }) => stamp.timestamp <= this.#stamp);
  }

  /** Tests whether a row was written since an earlier revision. Undefined as for `recordsSince`. */
  writesSince(earlier: Revision): ((key: KeyValue) => boolean) | undefined {
    if (!this.#follows(earlier)) return undefined;
    const isWritten = this.#writesAfter(earlier.#stamp);
    return earlier.isPacked ? (key) => earlier.#isLogged() && isWritten(key) : isWritten;
  }

  /** Like `writesSince`, for the revision this many changes earlier. Undefined also if that is packed. */
  writesOfLast(changes: number): ((key: KeyValue) => boolean) | undefined {
    this.apply();
    const since = this.#stamp - changes;
    return since < this.#chain.start ? undefined : this.#writesAfter(since);
  }

  #writesAfter(since: number): (key: KeyValue) => boolean {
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
    const chain = head.#chain;
    const settled = Math.max(chain.start, chain.unpacked === undefined ? 0 : chain.unpacked.#stamp);
    if (earlier.#stamp < settled || !this.#commutesWithAllAfter(earlier)) return false;
    const [added, growth] = [this.nextRowId - head.nextRowId, this.numRows - head.numRows];
    let records = chain.table.insertingAt(earlier.nextRowId, added, () => chain.apply(record));
    chain.table.log.backdate(earlier.#stamp, added, growth);
    this.#undo = earlier.#undo;
    this.#next = earlier.#next;
    let [last, state] = [earlier, earlier];
    for (let old: Revision | undefined = this; old !== undefined;) {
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
      records = old.#undo as readonly UndoRecord[];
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

  /** The number of undo records up to the next revision that is kept. */
  get recordCount(): number {
    return this.#undo.length;
  }

  /** Frees the revisions between this one and a later one. No change may be applied before that any more. */
  skipTo(later: Revision): void {
    // A loaded table has only few revisions to begin with.
    if (this.#undo instanceof PackedUndo || this.#keeper() !== this) return;
    for (let next = this.#next!; next !== later; next = this.#next!) {
      // `applyAfter` may have given the records of one change to another revision too.
      const own = this.#undo as UndoRecord[];
      const records = next.#stamp === this.#stamp + 1 ? [...own] : own;
      for (const record of next.#undo as readonly UndoRecord[]) records.push(record);
      this.#undo = records;
      this.#next = next.#next;
      // It may still be held, and becomes like a result of `after`.
      [next.#undo, next.#next] = [NO_RECORDS, this];
    }
    this.#chain.moved(this.#undo, this.#stamp, later.#stamp);
  }

  /** The revision this many changes later, even if `skipTo` has freed it. */
  after(changes: number): Revision {
    const stamp = this.#stamp + changes;
    let keeper = this.#keeper();
    while (keeper.#next !== undefined && keeper.#next.#stamp <= stamp) keeper = keeper.#next;
    if (keeper.#stamp === stamp) return keeper;
    const revision = new Revision(this.#chain, stamp, keeper.#stateAt(stamp));
    revision.#next = keeper;
    return revision;
  }

  /** The revision that has the undo records of the next change. A result of `after` has none of its own. */
  #keeper(): Revision {
    return this.#next !== undefined && this.#next.#stamp < this.#stamp ? this.#next : this;
  }

  #stateAt(stamp: number): State {
    const [records, changes] = [this.#undo, stamp - this.#stamp];
    if (records instanceof PackedUndo) return { ...records.countsBefore(changes), ordered: this.ordered };
    const at = firstFailing(changes, records.length - 1, (i) => records[i]!.stamp.timestamp <= stamp);
    const { numRowsBefore: numRows, nextRowIdBefore: nextRowId, orderedBefore: ordered } = records[at]!.stamp;
    return { numRows, nextRowId, ordered };
  }

  /**
   * TX-68: packs the undo records up to this revision. No change may be applied before it any more, `skipTo`
   * must be finished with the earlier ones, and the caller has to expire them.
   */
  settle(): void {
    this.apply();
    const chain = this.#chain;
    let each = chain.unpacked ?? this;
    for (; each.#stamp < this.#stamp; each = each.#next!) each.#pack();
    chain.unpacked = each;
    chain.shortenLog();
  }

  #pack(): void {
    const [records, next] = [this.#undo, this.#next!];
    if (records instanceof PackedUndo || records.length < PACKED_RECORDS_MIN || next.ordered !== this.ordered)
      return;
    const pieces: UndoPiece[] = [];
    for (const piece of piecesOf(records, this.table)) if (pieces.push(piece) > PACKED_PIECES_MAX) return;
    this.#undo = new PackedUndo(pieces);
    this.#chain.moved(this.#undo, this.#stamp, next.#stamp);
  }

  /** Whether a read of this revision would first unpack undo records. */
  get isPacked(): boolean {
    return (
      this.#parent === undefined && this.#stamp < this.#chain.start && this.#stamp >= this.#chain.expired
    );
  }

  /** Puts the records after this revision into the undo log again, unless they have expired. */
  *unpacking(): Steps<void> {
    const chain = this.#chain;
    while (this.isPacked) {
      const [{ start }, after] = [chain, this.#keeper().#stamp];
      chain.needsAfter(after);
      const log = new UndoLog(chain.table.indexes.map(({ layout }) => layout));
      let work = 0;
      for (const keeper of this.#keepersUpTo(start)) {
        for (const records of keeper.#recordsUpTo(start)) {
          // Another reader may put the same records into a log of its own meanwhile.
          for (const { key, rowId, before, after, stamp } of records)
            log.add(chain.compact(new UndoRecord(key, rowId, before, after, stamp)));
          work += records.length;
          if (work < RECORDS_PER_STEP) continue;
          work = 0;
          yield;
        }
      }
      if (chain.start === start) chain.lengthenLog(log, after);
    }
  }

  /** Whether the undo log has the records after this revision, which it gets now if it can. */
  #isLogged(): boolean {
    if (this.isPacked) finish(this.unpacking());
    return this.#stamp >= this.#chain.start;
  }

  /** The revisions that have the undo records from this one up to a stamp, in order. */
  #keepersUpTo(stamp: number): Revision[] {
    const keepers: Revision[] = [];
    for (let each = this.#keeper(); each.#next !== undefined && each.#stamp < stamp; each = each.#next)
      keepers.push(each);
    return keepers;
  }

  /** Its own undo records, in one or more lists. */
  *#recordsUpTo(stamp: number): Generator<readonly UndoRecord[], void> {
    const undo = this.#undo;
    for (const records of undo instanceof PackedUndo
      ? undo.unpack(this.table, this.#stamp, this.ordered)
      : [undo])
      yield records.filter((record) => record.stamp.timestamp <= stamp);
  }

  /** The undo records from an earlier revision to this one. They may begin before it. */
  undoSince(earlier: Revision): UndoSince {
    const keepers = earlier.#keepersUpTo(this.#stamp);
    return {
      changes: this.#stamp - (keepers[0] ?? this).#stamp,
      changedRows: keepers.reduce((sum, keeper) => sum + keeper.#undo.length, 0),
      undo: this.#piecesOf(keepers),
    };
  }

  *#piecesOf(keepers: readonly Revision[]): Generator<UndoPiece, void> {
    for (const keeper of keepers) {
      const undo = keeper.#undo;
      if (undo instanceof PackedUndo && keeper.#next!.#stamp <= this.#stamp) yield* undo.pieces;
      else yield* piecesOf([...keeper.#recordsUpTo(this.#stamp)].flat(), this.table);
    }
  }

  /** The revision to which a result of `undoSince` leads back from the present rows of a private table. */
  static firstOf(table: Table, pieces: Iterable<UndoPiece>): Revision {
    const groups: UndoPiece[][] = [];
    for (const piece of pieces) {
      if (piece.continues) groups.at(-1)!.push(piece);
      else groups.push([piece]);
    }
    const undos = groups.map((group) => new PackedUndo(group));
    table.timestamp = undos.reduce((sum, { changes }) => sum + changes, 0);
    const chain = new Chain<Revision>(table, table.timestamp);
    let first = new Revision(chain, chain.head, table.rows);
    chain.unpacked = first;
    for (const undo of undos.reverse()) {
      const next = first;
      first = new Revision(chain, next.#stamp - undo.changes, {
        ...undo.countsBefore(0),
        ordered: next.ordered,
      });
      first.#undo = undo;
      first.#next = next;
    }
    return first;
  }

  /**
   * Drops the undo records up to this revision, or up to one that is some changes later. Earlier ones are
   * then read from a copy of the table.
   */
  expireEarlier(changes = 0): void {
    if (this.#parent !== undefined) return;
    const chain = this.#chain;
    chain.expire(this.#stamp + changes);
    if (chain.unpacked === undefined) return;
    while (chain.unpacked.#next !== undefined && chain.unpacked.#next.#stamp <= chain.expired)
      chain.unpacked = chain.unpacked.#next;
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
      earlier.#parent === undefined && earlier.#chain === chain && earlier.#stamp >= chain.expired;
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
    const changed = new Set<number>();
    for (const records of this.#laterRecords()) for (const { rowId } of records) changed.add(rowId);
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
  *#laterRecords(): Generator<readonly UndoRecord[], void> {
    const { head } = this.#chain;
    for (const keeper of this.#keepersUpTo(head).reverse())
      for (const records of [...keeper.#recordsUpTo(head)].reverse())
        yield records.filter(({ rowId, stamp }) => rowId >= 0 && stamp.timestamp > this.#stamp).reverse();
  }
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
