/** A table, and what its revisions share: which changes its undo log has, and when the table is copied. */
import {
  ChainWeight,
  type ChangeRecord,
  type LogOwner,
  RecordPacker,
  type Table,
  type UndoLog,
  type UndoRecord,
} from "@khonsu/core/internal";

/** Few transactions overlap more changes than these, and older records would survive young collections. */
const LOGGED_RECORDS_MIN = 512;

export class Chain<R> implements LogOwner {
  readonly table: Table;
  /** The stamp of the revision whose rows the table has. */
  head: number;
  /** The undo log has all records after this stamp. */
  start: number;
  /** It does not get those up to this stamp again. */
  expired = 0;
  /** The first revision whose records may still be packed. Undefined unless a shard has the table. */
  unpacked: R | undefined = undefined;
  /** The records of one commit. Only the revisions before that commit lead to the object. */
  #marker: WeakRef<object> | undefined = undefined;
  #markedAt = 0;
  /** The weight of the changes since the marker. */
  readonly #weight = new ChainWeight();
  readonly #packer = new RecordPacker();
  /** The log keeps so many changes, until those up to the stamp `until` have expired. */
  #needed = { changes: 0, until: 0 };

  constructor(table: Table, head = 0) {
    this.table = table;
    this.head = this.start = head;
  }

  apply(record: ChangeRecord): readonly UndoRecord[] {
    const { table } = this;
    table.apply(record, ++this.head, 0, this)?.release(Number.POSITIVE_INFINITY);
    const records = table.log.recordsAfter(this.head - 1);
    if (this.#marker === undefined) [this.#marker, this.#markedAt] = [new WeakRef(records), this.head];
    // A shard keeps the changes on purpose until they expire.
    if (this.unpacked === undefined || this.#markedAt <= this.expired)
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

  /** Called when the records after one stamp and up to another have moved to another object. */
  moved(records: object, after: number, upTo: number): void {
    if (this.#marker !== undefined && this.#markedAt > after && this.#markedAt <= upTo)
      this.#marker = new WeakRef(records);
  }

  expire(stamp: number): void {
    this.expired = Math.max(this.expired, stamp);
    this.#dropUpTo(stamp);
  }

  /** Drops the records that probably no transaction needs. The revisions can put them back. */
  shortenLog(): void {
    const needed = this.expired < this.#needed.until ? this.#needed.changes : 0;
    this.#dropUpTo(Math.min(this.head - needed, this.table.log.commitBeforeLast(LOGGED_RECORDS_MIN)));
  }

  /** The log stays twice as long as a reader has needed, so that its records are not unpacked again. */
  needsAfter(stamp: number): void {
    this.#needed = { changes: 2 * (this.head - stamp), until: this.head };
  }

  /** @param earlier has the records after the stamp, up to `start` */
  lengthenLog(earlier: UndoLog, stamp: number): void {
    this.table.log.prepend(earlier);
    this.start = stamp;
    this.#dropUpTo(this.expired);
  }

  #dropUpTo(stamp: number): void {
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

/** A shard may be sent whole rows. */
function dropUnchangedCells(record: UndoRecord): void {
  const { before, after } = record;
  if (before === undefined || after === undefined) return;
  record.after = after.map((cell, i) =>
    before[i] === undefined || Object.is(before[i], cell) ? undefined : cell,
  );
}
