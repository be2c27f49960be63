/**
 * The locks of prepared transactions (TX-7): the keys that they write, and the keys and ranges that they
 * read. Transactions that use individual rows of a table lock those rows, and share the table with each other
 * but not with a transaction that uses it as a whole. An index range excludes the row changes that affect it.
 *
 * A transaction never waits for a lock. It is told which transaction holds it. If several do, the one with
 * the lowest id is named, because a replica that started from a checkpoint does not know the order in which
 * they arrived.
 */

import type { TransactionId } from "@khonsu/2pc";
import { compareTransactionIds, TransactionMap } from "@khonsu/2pc/internal";
import { contains, type KeyRange } from "@khonsu/core/isolation";
import { violated } from "../errors.ts";
import type { IndexRead, LockFootprint, RowFootprint } from "./footprint.ts";

type Holders = TransactionMap<TransactionId>;

/** The locks of a key or of a row. The maps are created by their first holders. */
interface KeyLocks {
  writer: TransactionId | undefined;
  readers: Holders | undefined;
  /** The transactions that write or read individual rows of the key. */
  rowWriters: Holders | undefined;
  rowReaders: Holders | undefined;
}

interface RangeLocks {
  readonly holder: TransactionId;
  readonly ranges: readonly KeyRange[];
}

/** @internal */
export interface Obstacle {
  readonly key: string | KeyRange;
  readonly holder: TransactionId;
}

/** @internal */
export class LockTable {
  /** Indexed by key, and by a row's name, which never equals a key. */
  readonly #locks = new Map<string, KeyLocks>();
  readonly #ranges = new TransactionMap<RangeLocks>();
  readonly #footprints = new TransactionMap<LockFootprint>();
  /** The keys that a transaction writes, as a whole or in some rows. */
  readonly #written = new Set<string>();

  get isEmpty(): boolean {
    return this.#footprints.size === 0;
  }

  /** False if no lock is on the key or on one of its rows. */
  mayConcern(key: string): boolean {
    return this.#locks.has(key) || this.#scannerOf(key) !== undefined;
  }

  hold(holder: TransactionId, footprint: LockFootprint): void {
    const { ranges, reads, rowReads, rowWrites, writes } = footprint;
    for (const key of writes) this.#write(key, holder);
    for (const key of reads) this.#add(key, "readers", holder);
    for (const { key, name } of rowWrites) {
      if (name !== undefined) this.#write(name, holder);
      this.#add(key, "rowWriters", holder);
      this.#written.add(key);
    }
    for (const { key, name } of rowReads) {
      this.#add(name!, "readers", holder);
      this.#add(key, "rowReaders", holder);
    }
    if (ranges.length > 0) this.#ranges.set(holder, { holder, ranges });
    this.#footprints.set(holder, footprint);
  }

  free(holder: TransactionId): void {
    const footprint = this.#footprints.get(holder);
    if (footprint === undefined) return;
    const { reads, rowReads, rowWrites, writes } = footprint;
    for (const key of [...writes, ...reads]) this.#release(key, holder);
    for (const { key, name } of [...rowWrites, ...rowReads]) {
      if (name !== undefined) this.#release(name, holder);
      this.#release(key, holder);
    }
    this.#ranges.delete(holder);
    this.#footprints.delete(holder);
  }

  /**
   * The transaction that holds a lock which another one needs. Writes exclude writes, reads and scans; reads
   * and scans share.
   */
  obstacleTo(footprint: LockFootprint): Obstacle | undefined {
    const { ranges, reads, rowReads, rowWrites, writes } = footprint;
    for (const key of writes) {
      const holder = this.#userOf(key) ?? least(this.#rowUsersOf(key));
      if (holder !== undefined) return { key, holder };
    }
    for (const { key, name } of rowWrites) {
      const holder = this.#userOf(key) ?? (name === undefined ? undefined : this.#userOf(name));
      if (holder !== undefined) return { key, holder };
    }
    for (const key of reads) {
      const holder = least(this.writersOf(key));
      if (holder !== undefined) return { key, holder };
    }
    for (const row of rowReads) {
      const holder = least(this.writersOfRow(row));
      if (holder !== undefined) return { key: row.key, holder };
    }
    for (const range of ranges) {
      const holder = least(this.writersIn(range));
      if (holder !== undefined) return { key: range, holder };
    }
    return this.#obstacleInIndex(footprint);
  }

  /**
   * TB-8: a transaction that changes a row in a range of this one, or has read a range that this one changes.
   */
  #obstacleInIndex({ affects, indexReads = [], rowWrites }: LockFootprint): Obstacle | undefined {
    for (const read of indexReads) {
      const holder = least(this.writersOfRange(read));
      if (holder !== undefined) return { key: read.key, holder };
    }
    for (const { key, name } of rowWrites) {
      const holder = name === undefined ? least(this.#readersOfRanges(key, affects!)) : undefined;
      if (holder !== undefined) return { key, holder };
    }
    return undefined;
  }

  /** The transactions whose changes of individual rows affect an index range. */
  *writersOfRange(read: IndexRead): Generator<TransactionId, undefined> {
    for (const id of this.#locks.get(read.key)?.rowWriters?.values() ?? [])
      if (this.#footprints.get(id)!.affects!(read)) yield id;
  }

  *#readersOfRanges(key: string, affects: (read: IndexRead) => boolean): Generator<TransactionId, undefined> {
    for (const id of this.#locks.get(key)?.rowReaders?.values() ?? [])
      if (this.#footprints.get(id)!.indexReads?.some((read) => read.key === key && affects(read))) yield id;
  }

  /** The transactions that write the key or one of its rows. */
  *writersOf(key: string): Generator<TransactionId, undefined> {
    const locks = this.#locks.get(key);
    if (locks?.writer !== undefined) yield locks.writer;
    yield* locks?.rowWriters?.values() ?? [];
  }

  /** The transactions that write the row, or the whole table. */
  *writersOfRow({ key, name }: RowFootprint): Generator<TransactionId, undefined> {
    for (const each of [key, name]) {
      const writer = each === undefined ? undefined : this.#locks.get(each)?.writer;
      if (writer !== undefined) yield writer;
    }
  }

  /** The writers of keys in `range` and of their rows, in no particular order. */
  *writersIn(range: KeyRange): Generator<TransactionId, undefined> {
    for (const key of this.#written) if (contains(range, key)) yield* this.writersOf(key);
  }

  /** A transaction that writes, reads or has scanned the key as a whole. */
  #userOf(key: string): TransactionId | undefined {
    const locks = this.#locks.get(key);
    return locks?.writer ?? least(locks?.readers?.values() ?? []) ?? this.#scannerOf(key);
  }

  *#rowUsersOf(key: string): Generator<TransactionId, undefined> {
    const locks = this.#locks.get(key);
    yield* locks?.rowWriters?.values() ?? [];
    yield* locks?.rowReaders?.values() ?? [];
  }

  #scannerOf(key: string): TransactionId | undefined {
    if (this.#ranges.size === 0) return undefined;
    const locks = [...this.#ranges.values()].filter(({ ranges }) =>
      ranges.some((range) => contains(range, key)),
    );
    return least(locks.map(({ holder }) => holder));
  }

  #write(key: string, holder: TransactionId): void {
    const locks = this.#locksOf(key);
    // A transaction may name a row several times.
    const isHeld = locks.writer !== undefined && compareTransactionIds(locks.writer, holder) !== 0;
    if (isHeld) throw violated("TX-7", `one writer per key: ${key}`);
    locks.writer = holder;
    this.#written.add(key);
  }

  #add(key: string, kind: "readers" | "rowWriters" | "rowReaders", holder: TransactionId): void {
    const locks = this.#locksOf(key);
    locks[kind] ??= new TransactionMap();
    locks[kind].set(holder, holder);
  }

  #locksOf(key: string): KeyLocks {
    let locks = this.#locks.get(key);
    if (locks === undefined) {
      locks = { writer: undefined, readers: undefined, rowWriters: undefined, rowReaders: undefined };
      this.#locks.set(key, locks);
    }
    return locks;
  }

  #release(key: string, holder: TransactionId): void {
    const locks = this.#locks.get(key);
    if (locks === undefined) return;
    if (locks.writer !== undefined && compareTransactionIds(locks.writer, holder) === 0) {
      locks.writer = undefined;
    }
    const { readers, rowReaders, rowWriters } = locks;
    for (const holders of [readers, rowReaders, rowWriters]) holders?.delete(holder);
    const isWritten = locks.writer !== undefined || (rowWriters?.size ?? 0) > 0;
    if (isWritten) return;
    this.#written.delete(key);
    if ((readers?.size ?? 0) + (rowReaders?.size ?? 0) === 0) this.#locks.delete(key);
  }
}

function least(ids: Iterable<TransactionId>): TransactionId | undefined {
  let first: TransactionId | undefined;
  for (const id of ids) if (first === undefined || compareTransactionIds(id, first) < 0) first = id;
  return first;
}
