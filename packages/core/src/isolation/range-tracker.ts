/**
 * Finds conflicts between scans and inserts (phantoms). A scan also observes that other keys are absent,
 * which no version can record. So the tracker remembers the ranges that committed transactions have read, for
 * later inserts, and the keys that were inserted, for transactions that have scanned before. It drops an
 * entry once no open transaction is concurrent with it.
 */
import { contains, type KeyRange } from "./predicate.ts";
import type { CommitTimestamp } from "./timestamp.ts";
import type { CommitMark } from "./version-chain.ts";

/**
 * The range that a transaction has read. It grows as the scan continues, and never holds more than the scan
 * has seen.
 */
export interface RangeRead extends KeyRange {
  low: string;
  high: string | undefined;
  isHighIncluded: boolean;
  /** The scan has seen all inserts up to this commit. */
  asOf: CommitTimestamp;
  /** Keys for which the scan returned the transaction's own write and not the committed value. */
  readonly hidden: readonly string[];
  /** Whether the program did not get the values, as from a list of tables (RW-11). */
  readonly isLookup?: boolean;
}

interface CommittedRangeRead extends KeyRange {
  readonly stamp: number;
}

interface Insert {
  readonly key: string;
  readonly mark: CommitMark;
}

export class RangeTracker {
  /** Invariant: stamps ascend, and each range has at most one entry. */
  #reads: CommittedRangeRead[] = [];
  readonly #newestByRange = new Map<string, CommittedRangeRead>();
  /** Invariant: timestamps ascend. */
  #inserts: Insert[] = [];

  /** The number of entries. */
  get size(): number {
    return this.#reads.length + this.#inserts.length;
  }

  /**
   * Records that a serializable transaction has read `range` and committed. `stamp` is as in
   * `Version.readStamp`.
   */
  recordRead(range: KeyRange, stamp: number): void {
    const name = rangeName(range);
    const known = this.#newestByRange.get(name);
    if (known !== undefined) {
      if (known.stamp >= stamp) return;
      this.#reads.splice(this.#reads.lastIndexOf(known), 1);
    }
    const entry = { low: range.low, high: range.high, isHighIncluded: range.isHighIncluded, stamp };
    this.#newestByRange.set(name, entry);
    let at = this.#reads.length;
    while (at > 0 && this.#reads[at - 1]!.stamp > stamp) at--;
    if (at === this.#reads.length) this.#reads.push(entry);
    else this.#reads.splice(at, 0, entry);
  }

  /** Whether a recorded range with a stamp of at least `stamp` contains `key`. */
  wasReadSince(key: string, stamp: number): boolean {
    for (let i = this.#reads.length - 1; i >= 0; i--) {
      const read = this.#reads[i]!;
      if (read.stamp < stamp) return false;
      if (contains(read, key)) return true;
    }
    return false;
  }

  recordInsert(key: string, mark: CommitMark): void {
    this.#inserts.push({ key, mark });
  }

  /** Calls `visit` for each insert into `range` after `range.asOf`, newest first, until it returns false. */
  eachInsertInto(range: RangeRead, visit: (key: string, mark: CommitMark) => boolean): void {
    for (let i = this.#inserts.length - 1; i >= 0; i--) {
      const { key, mark } = this.#inserts[i]!;
      if (mark.timestamp <= range.asOf) return;
      if (contains(range, key) && !visit(key, mark)) return;
    }
  }

  /**
   * Drops the entries that are not concurrent with any transaction whose snapshot is at `oldestSnapshot` or
   * later. Without a snapshot it drops all.
   */
  prune(oldestSnapshot: number = Number.POSITIVE_INFINITY): void {
    const inserts = this.#inserts;
    let old = 0;
    while (old < inserts.length && inserts[old]!.mark.timestamp <= oldestSnapshot) old++;
    if (isWorthDropping(old, inserts.length)) this.#inserts = inserts.slice(old);
    const reads = this.#reads;
    old = 0;
    while (old < reads.length && reads[old]!.stamp <= oldestSnapshot) old++;
    if (isWorthDropping(old, reads.length)) {
      this.#reads = reads.slice(old);
      this.#newestByRange.clear();
      for (const read of this.#reads) this.#newestByRange.set(rangeName(read), read);
    }
  }
}

/**
 * Removing old entries copies the remaining ones, so it waits until at least half are old. The amortized cost
 * per entry is constant, and the lists are at most twice as long as necessary.
 */
function isWorthDropping(old: number, total: number): boolean {
  return old > 0 && old * 2 >= total;
}

function rangeName({ low, high, isHighIncluded }: KeyRange): string {
  const end = high === undefined ? "" : `${isHighIncluded ? "]" : ")"}${high}`;
  return `${low.length}:${low}${end}`;
}
