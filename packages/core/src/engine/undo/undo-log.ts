/**
 * The changes of a table that an open snapshot does not contain. An older reader corrects the newest rows by
 * them, and a commit finds its conflicts in them (Neumann, Mühlbauer and Kemper, SIGMOD 2015).
 *
 * The log is cut at the oldest snapshot. Whenever it has doubled, records of one row that no snapshot
 * separates are merged (Böttcher et al., VLDB 2019), so an idle reader costs one old copy per row (RW-18).
 *
 * The records give the net difference from each open snapshot. Code that needs a state in between must also
 * ask `summaryAfter`, since rows that have come and gone may have no record (RW-19).
 */

import { type Cell, type Cells, estimatedHeapBytes } from "../../cells/cell.ts";
import type { ExpiringLog, OpenSnapshots, RowTracker } from "../../isolation/row-tracker.ts";
import { keyValueOf, type RowKey } from "../../row-codec/row-key.ts";
import type { IndexRange } from "../../table/index-range.ts";
import { EntryList } from "../indexes/entry-list.ts";
import type { IndexLayout } from "../indexes/index-layout.ts";
import type { RowStore } from "../rows/row-store.ts";
import { RecordsByKey } from "./records-by-key.ts";
import { type ChangedEntries, SnapshotCache } from "./snapshot-cache.ts";
import { mayBePruned, prunedRecords } from "./undo-pruning.ts";
import type { CommitStamp, UndoRecord } from "./undo-record.ts";
import { UndoSummary } from "./undo-summary.ts";

/** Decides how long the records of a log are kept. */
export interface LogOwner extends Pick<RowTracker, "expireLater"> {
  /** Undefined if any commit may be a snapshot. */
  openSnapshots(): OpenSnapshots | undefined;
  /** Returns a smaller record that the log keeps in place of a new one. */
  compact?(record: UndoRecord): UndoRecord;
}

/** The entries that the records have in one index, before or after their changes. */
interface RecordEntries {
  readonly list: EntryList<UndoRecord>;
  /** The records from this position up to `end` are in the list. */
  start: number;
  end: number;
}

type Side = "before" | "after" | "either";

/** Up to this many records are searched one by one. Beyond it they are indexed. */
const SCANNED_RECORDS_MAX = 96;
/** A read that passes more records uses the cache of its snapshot. */
const UNCACHED_RECORDS_MAX = 32;
const CACHED_SNAPSHOTS_MAX = 16;
const PRUNED_RECORDS_MIN = 2048;
const EXACT_RECORDS_MIN = 32_768;
/** In both limits, each KiB of cells counts as one more record. */
const KIB_BITS = 10;
/** A long log weighs one in so many new records. It is prime, since workloads repeat in short cycles. */
const WEIGHED_EVERY = 31;
/** Several times the rows that concurrent transactions usually change. */
const ROW_GROUPS = 1024;

export class UndoLog implements ExpiringLog {
  /** The timestamp of the newest record; 0 if there is none. */
  lastChange = 0;
  isQueued = false;
  /** The rows before a commit, as the last whole read of an old snapshot has restored them. */
  restored: { readonly stamp: CommitStamp; readonly rows: RowStore } | undefined = undefined;
  readonly #indexes: readonly IndexLayout[];
  /** In commit order. Those before `#first` have expired. */
  #records: UndoRecord[] = [];
  #first = 0;
  #newestByKey: RecordsByKey<UndoRecord>;
  /** At least the timestamp of the newest record, for the rows whose ids have the same lowest bits. */
  #lastChanges: Float64Array | undefined = undefined;
  #prunedAt = PRUNED_RECORDS_MIN;
  /** The records of this many recent commits are not summarized either. */
  #exactCommits = 0;
  #summary: UndoSummary | undefined = undefined;
  /** Two for each index. */
  #entries: (RecordEntries | undefined)[] | undefined = undefined;
  /** In the order of their last use. */
  #caches: Map<number, SnapshotCache> | undefined = undefined;
  #owner: LogOwner | undefined = undefined;

  constructor(indexes: readonly IndexLayout[]) {
    this.#indexes = indexes;
    this.#newestByKey = new RecordsByKey(indexes[0]!);
  }

  get size(): number {
    return this.#records.length - this.#first;
  }

  add(record: UndoRecord): void {
    const count = this.#records.push(record);
    if (count > SCANNED_RECORDS_MAX && count % WEIGHED_EVERY === 0)
      this.#prunedAt -= WEIGHED_EVERY * kibibytesOf(record);
    this.lastChange = record.stamp.timestamp;
    this.#lastChanges ??= new Float64Array(ROW_GROUPS);
    this.#lastChanges[record.rowId & (ROW_GROUPS - 1)] = this.lastChange;
    if (record.rowKey === null) return;
    record.older = this.#newestByKey.set(record);
    if (record.older !== undefined) record.older.isNewest = false;
  }

  /** Called after the records of a commit were added. @param bytes the size of its new cells */
  committed(tracker: LogOwner, bytes: number): void {
    this.#prunedAt -= bytes >>> KIB_BITS;
    this.#owner = tracker;
    tracker.expireLater(this);
    if (this.size >= this.#prunedAt) this.prune(tracker.openSnapshots(), EXACT_RECORDS_MIN);
  }

  /** @param exactRecords how many of the newest records are not summarized; at least one */
  prune(open: OpenSnapshots | undefined, exactRecords: number): void {
    if (open === undefined) return;
    const records = this.#records.slice(this.#first);
    this.#summary = this.summaryAfter(open.oldestCertified);
    // A load changes each row once.
    if (!records.some(mayBePruned)) {
      this.#keep(records);
      return;
    }
    const exactFrom = Math.min(startOfNewest(records, exactRecords), this.lastChange - this.#exactCommits);
    const summarize = (record: UndoRecord) => {
      this.#summary ??= new UndoSummary();
      this.#summary.add(record);
    };
    this.#records = [];
    this.#newestByKey = new RecordsByKey(this.#indexes[0]!);
    const unweighed = this.#prunedAt;
    for (const record of prunedRecords(records, { ...open, indexes: this.#indexes, exactFrom, summarize })) {
      record.isNewest = true;
      this.add(record);
    }
    // `add` has subtracted the KiB of these records. They must double too, or wide rows are pruned too often.
    const kibibytes = unweighed - this.#prunedAt;
    this.#keep(this.#records);
    this.#prunedAt += kibibytes;
  }

  /** Undefined unless records after the snapshot were summarized. */
  summaryAfter(snapshot: number): UndoSummary | undefined {
    return this.#summary !== undefined && this.#summary.lastChange > snapshot ? this.#summary : undefined;
  }

  /**
   * Whether a summarized change after the snapshot may conflict. If so, the log stays exact for twice that
   * age from now on, so that the summary cannot starve a slow transaction. An abandoned one never asks.
   *
   * @param absentKey limits the question to this row, which the snapshot does not have
   */
  suspectsConflict(snapshot: number, absentKey?: RowKey): boolean {
    const summary = this.summaryAfter(snapshot);
    if (summary === undefined) return false;
    if (absentKey !== undefined && !summary.mayHaveDeleted(this.#indexes[0]!.hashOf(absentKey))) return false;
    this.#exactCommits = Math.max(this.#exactCommits, 2 * (this.lastChange - snapshot));
    return true;
  }

  /** False if a row certainly has no record after the snapshot. That saves reading its key. */
  mayHaveChanged(rowId: number, snapshot: number): boolean {
    return this.lastChange > snapshot && this.#lastChanges![rowId & (ROW_GROUPS - 1)]! > snapshot;
  }

  /** The newest record of a row, if it is after the snapshot. */
  newestAfter(key: RowKey, snapshot: number): UndoRecord | undefined {
    if (this.lastChange <= snapshot) return undefined;
    const record = this.#newestByKey.get(key);
    return record !== undefined && record.stamp.timestamp > snapshot ? record : undefined;
  }

  /** The first record of a row after the snapshot. */
  firstAfter(key: RowKey, snapshot: number): UndoRecord | undefined {
    let record = this.newestAfter(key, snapshot);
    let known: SnapshotCache["firstRecords"] | undefined;
    for (let count = 0; record !== undefined && !record.isFirstAfter(snapshot); record = record.older) {
      if (++count !== UNCACHED_RECORDS_MAX) continue;
      known = this.#cacheOf(snapshot).firstRecords;
      if (known.has(keyValueOf(key))) return known.get(keyValueOf(key));
    }
    known?.set(keyValueOf(key), record!);
    return record;
  }

  /**
   * At least the cells of a row that differ in a snapshot; undefined if it is absent there.
   *
   * @param newest a result of `newestAfter`
   */
  oldCells(newest: UndoRecord, snapshot: number): Cells | undefined {
    const known = this.#caches?.get(snapshot)?.oldRows.get(newest.key!);
    let cells: (Cell | undefined)[] | undefined;
    for (let record = newest, count = 1; ; record = record.older!, count++) {
      const isKnown = record === known?.newest;
      if (!isKnown && record.isCovered(snapshot)) continue;
      const before = isKnown ? known.cells : record.before;
      const isLast = isKnown || record.isFirstAfter(snapshot);
      if (isLast && count === 1) return before;
      cells ??= before?.slice();
      for (let i = 0; before !== undefined && i < before.length; i++)
        if (before[i] !== undefined) cells![i] = before[i];
      if (!isLast) continue;
      if (isKnown || count > UNCACHED_RECORDS_MAX)
        this.#cacheOf(snapshot).oldRows.set(newest.key!, { newest, cells: before && cells });
      return before && cells;
    }
  }

  /** Undefined unless the scans of the snapshot have cost more than sorting the entries. */
  changedEntries(index: number, snapshot: number): ChangedEntries | undefined {
    if (this.#caches?.has(snapshot) !== true) return undefined;
    return this.#cacheOf(snapshot).entriesOf(this.#indexes[index]!, this.#records);
  }

  /** The first commit after the snapshot. */
  stampAfter(snapshot: number): CommitStamp | undefined {
    return this.lastChange <= snapshot ? undefined : this.#records[this.#positionAfter(snapshot)]!.stamp;
  }

  /** In commit order. */
  recordsAfter(snapshot: number): readonly UndoRecord[] {
    return this.#records.slice(this.#positionAfter(snapshot));
  }

  /**
   * Visits the records after the snapshot whose row was in the range before or after the change. Returns
   * false as soon as `visit` does. For "either", it may visit a record twice.
   *
   * @param visit also learns whether the records come in the order of the range
   */
  scan(
    index: number,
    range: IndexRange,
    side: Side,
    snapshot: number,
    isReverse: boolean,
    visit: (record: UndoRecord, isInOrder: boolean) => boolean,
  ): boolean {
    if (this.lastChange <= snapshot) return true;
    const records = this.#records;
    const distant = records[records.length - 1 - Math.min(records.length - 1, SCANNED_RECORDS_MAX)]!;
    if (records.length > SCANNED_RECORDS_MAX && distant.stamp.timestamp > snapshot) {
      let visits = 0;
      const visitNewer = (record: UndoRecord) => {
        visits++;
        return record.stamp.timestamp <= snapshot || visit(record, true);
      };
      const isComplete =
        (side === "after" || this.#listOf(index, "before", snapshot).scan(range, isReverse, visitNewer)) &&
        (side === "before" || this.#listOf(index, "after", snapshot).scan(range, isReverse, visitNewer));
      if (visits > UNCACHED_RECORDS_MAX) this.#cacheOf(snapshot).visits += visits;
      return isComplete;
    }
    const layout = this.#indexes[index]!;
    const position = layout.positions[0]!;
    const [lowCell, highCell] = [layout.firstCellOf(range.low), layout.firstCellOf(range.high)];
    const low = typeof lowCell === "number" ? lowCell : Number.NEGATIVE_INFINITY;
    const high = typeof highCell === "number" ? highCell : Number.POSITIVE_INFINITY;
    const only = typeof lowCell === "string" && lowCell === highCell ? lowCell : undefined;
    for (let i = records.length - 1; i >= 0; i--) {
      const record = records[i]!;
      if (record.stamp.timestamp <= snapshot) break;
      const { before, after } = record;
      if (before === undefined && side === "before") continue;
      const cell = after?.[position];
      const mayBeIn =
        before === undefined
          ? mayBeWithin(cell, low, high, only)
          : mayBeWithin(before[position], low, high, only) ||
            (cell !== undefined && mayBeWithin(cell, low, high, only));
      if (mayBeIn && isInRange(layout, range, side, record) && !visit(record, false)) return false;
    }
    return true;
  }

  /** The last commit that is followed by at least so many records; 0 if there is none. */
  commitBeforeLast(count: number): number {
    return this.size < count ? 0 : this.#records[this.#records.length - count]!.stamp.timestamp - 1;
  }

  /** Takes over the records of another log, which precede its own. */
  prepend(earlier: UndoLog): void {
    for (const record of this.#records.slice(this.#first)) {
      record.isNewest = true;
      earlier.add(record);
    }
    this.#newestByKey = earlier.#newestByKey;
    this.#lastChanges = earlier.#lastChanges;
    this.#keep(earlier.#records);
  }

  expire(oldestSnapshot: number): void {
    const records = this.#records;
    let first = this.#first;
    for (; first < records.length && records[first]!.stamp.timestamp <= oldestSnapshot; first++) {
      const record = records[first]!;
      record.older = undefined;
      if (record.isNewest && record.rowKey !== null) this.#newestByKey.delete(record);
    }
    this.#first = first;
    if (first === records.length) this.#summary = undefined;
    // The expired records of a long log take much memory, so they are dropped sooner.
    if ((first > PRUNED_RECORDS_MIN ? 16 : 2) * first >= records.length) this.#keep(records.slice(first));
  }

  /**
   * Makes the last commit the first one after a snapshot, in a log whose timestamps count the commits. The
   * commits in between have changed other rows. `Table.insertingAt` has moved those that they inserted.
   *
   * @param added the number of rows that the last commit has inserted
   * @param growth that number without the rows that it has deleted
   */
  backdate(snapshot: number, added: number, growth: number): void {
    const records = this.#records;
    const [at, end] = [this.#positionAfter(snapshot), this.#positionAfter(this.lastChange - 1)];
    const { timestamp, timestampBefore, nextRowIdBefore, numRowsBefore } = records[at]!.stamp;
    const moved = records.slice(end);
    this.#caches = undefined;
    this.#lastChanges!.fill(this.lastChange);
    for (let i = end - 1; i >= at; i--) {
      const record = records[i]!;
      const { stamp } = record;
      records[i + moved.length] = record;
      if (record.rowId >= nextRowIdBefore) record.rowId += added;
      if (i > at && records[i - 1]!.stamp === stamp) continue;
      stamp.timestampBefore = stamp.timestamp++;
      stamp.nextRowIdBefore += added;
      stamp.numRowsBefore += growth;
    }
    for (const [i, record] of moved.entries()) records[at + i] = record;
    Object.assign(moved[0]!.stamp, { timestamp, timestampBefore, nextRowIdBefore, numRowsBefore });
    for (const [number, entries] of this.#entries?.entries() ?? []) {
      if (entries === undefined || entries.end <= at) continue;
      entries.end += moved.length;
      if (entries.start >= at) entries.start += moved.length;
      else for (const record of moved) this.#addEntry(number, record);
    }
  }

  #keep(records: UndoRecord[]): void {
    this.#records = records;
    this.#first = 0;
    this.#entries = this.#caches = this.restored = undefined;
    this.#prunedAt = Math.max(PRUNED_RECORDS_MIN, 2 * records.length);
    this.lastChange = records.at(-1)?.stamp.timestamp ?? 0;
  }

  /** Beyond the limit it replaces the one that was used least recently. */
  #cacheOf(snapshot: number): SnapshotCache {
    this.#caches ??= new Map();
    const caches = this.#caches;
    const known = caches.get(snapshot);
    if (known === undefined) this.#dropClosed(caches);
    if (!caches.delete(snapshot) && caches.size === CACHED_SNAPSHOTS_MAX)
      caches.delete(caches.keys().next().value!);
    const cache = known ?? new SnapshotCache(snapshot, this.#positionAfter(snapshot));
    caches.set(snapshot, cache);
    return cache;
  }

  /** Only index entries take enough memory to be worth a list of the open snapshots. */
  #dropClosed(caches: Map<number, SnapshotCache>): void {
    for (const [snapshot, { hasEntries }] of caches)
      if (hasEntries && this.#owner?.openSnapshots()?.timestamps.includes(snapshot) === false)
        caches.delete(snapshot);
  }

  /** It searches from the end: most snapshots are recent, and old records are not in the CPU cache. */
  #positionAfter(snapshot: number): number {
    const records = this.#records;
    let low = this.#first;
    let high = records.length;
    for (let step = 1; high - step >= low; step *= 2) {
      if (records[high - step]!.stamp.timestamp <= snapshot) low = high - step + 1;
      else high -= step;
    }
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (records[middle]!.stamp.timestamp <= snapshot) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** It has at least the records after the snapshot. The log of a shard reaches much further back. */
  #listOf(index: number, side: "before" | "after", snapshot: number): EntryList<UndoRecord> {
    this.#entries ??= [];
    const number = 2 * index + (side === "before" ? 0 : 1);
    const start = this.#positionAfter(snapshot);
    let entries = this.#entries[number];
    if (entries === undefined || entries.end < start) entries = { list: new EntryList(), start, end: start };
    this.#entries[number] = entries;
    while (entries.start > start) this.#addEntry(number, this.#records[--entries.start]!);
    while (entries.end < this.#records.length) this.#addEntry(number, this.#records[entries.end++]!);
    return entries.list;
  }

  /** @param number a position in `#entries` */
  #addEntry(number: number, record: UndoRecord): void {
    const cells = number % 2 === 0 ? record.before : record.after;
    if (cells === undefined) return;
    this.#entries![number]!.list.add(this.#indexes[number >> 1]!.entryOf(cells, record.before), record);
  }
}

function kibibytesOf({ before, after }: UndoRecord): number {
  return (estimatedHeapBytes(before) + estimatedHeapBytes(after)) >>> KIB_BITS;
}

/** The commit with which so many of the newest records begin; 0 if there are fewer. */
function startOfNewest(records: readonly UndoRecord[], count: number): number {
  for (let i = records.length - 1, left = count; i >= 0; i--) {
    left -= 1 + kibibytesOf(records[i]!);
    if (left <= 0) return records[i]!.stamp.timestamp;
  }
  return 0;
}

/** The first column of an index decides for most rows. @param only the one text that the range allows */
function mayBeWithin(cell: Cell | undefined, low: number, high: number, only: string | undefined): boolean {
  return typeof cell === "number" ? !(cell < low || cell > high) : only === undefined || cell === only;
}

function isInRange(
  layout: IndexLayout,
  range: IndexRange,
  side: Side,
  { before, after }: UndoRecord,
): boolean {
  if (side !== "after" && before !== undefined && layout.isInRange(range, before)) return true;
  return side !== "before" && after !== undefined && layout.isInRange(range, after, before);
}
