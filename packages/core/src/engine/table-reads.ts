/**
 * What one transaction has read of one table as of one timestamp: rows by key, ranges of indexes, the number
 * of rows, or all of them. Each read includes the definition (RW-2). The table's undo log tells which
 * commits have overwritten them (RW-1, RW-6, TB-8).
 */
import { isSameKey, type KeyValue } from "../arrow/key-value.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import type { OverwriterVisitor, RowReads } from "../isolation/row-tracker.ts";
import type { Version } from "../isolation/version-chain.ts";
import type { IndexRange } from "../table/index-range.ts";
import type { Table } from "./table.ts";
import type { UndoRecord } from "./undo/undo-record.ts";
import { TableWaiters } from "./waiters.ts";

const DEDUPLICATED_KEYS_MIN = 1024;
/** A transaction that reads more rows by key counts as reading the whole table. */
const KEYS_MAX = 2 ** 22;

interface KeyList {
  keys: KeyValue[];
  deduplicatedAt: number;
}

export class TableReads implements RowReads {
  declare readonly table: Table;
  declare readonly version: Version<unknown>;
  declare readonly asOf: number;
  declare readonly next: RowReads | undefined;
  declare stamp: number;
  declare ranges: readonly IndexRange[];
  declare hasAllRows: boolean;
  declare hasCount: boolean;
  /** The keys that had been overwritten by the commit. A later writer does not overwrite what was read. */
  declare overwrittenKeys: Set<KeyValue> | undefined;
  /** Most transactions read one or two rows, which need no list. */
  declare private firstKey: KeyValue | undefined;
  declare private secondKey: KeyValue | undefined;
  declare private moreKeys: KeyList | undefined;

  /** @param version the version of the key that points to the table */
  constructor(table: Table, version: Version<unknown>, asOf: number, next: RowReads | undefined) {
    this.table = table;
    this.version = version;
    this.asOf = asOf;
    this.next = next;
    this.stamp = 0;
    this.ranges = NONE;
    this.hasAllRows = false;
    this.hasCount = false;
    this.overwrittenKeys = undefined;
    this.firstKey = undefined;
    this.secondKey = undefined;
    this.moreKeys = undefined;
  }

  get size(): number {
    return 1 + this.keyCount + this.ranges.length;
  }

  /** A key may occur more than once. */
  get keyCount(): number {
    if (this.secondKey === undefined) return this.firstKey === undefined ? 0 : 1;
    return 2 + (this.moreKeys?.keys.length ?? 0);
  }

  get keys(): KeyValue[] {
    return Array.from({ length: this.keyCount }, (_, i) => this.keyAt(i));
  }

  keyAt(i: number): KeyValue {
    return i === 0 ? this.firstKey! : i === 1 ? this.secondKey! : this.moreKeys!.keys[i - 2]!;
  }

  /** It searches the keys one by one. */
  hasKey(key: KeyValue): boolean {
    if (isSameKey(this.firstKey, key) || isSameKey(this.secondKey, key)) return true;
    return this.moreKeys?.keys.includes(key) === true;
  }

  addKey(key: KeyValue): void {
    if (this.firstKey === undefined) this.firstKey = key;
    else if (this.firstKey === key) return;
    else if (this.secondKey === undefined) this.secondKey = key;
    else if (this.secondKey !== key) this.addToList(key);
  }

  private addToList(key: KeyValue): void {
    this.moreKeys ??= { keys: [], deduplicatedAt: DEDUPLICATED_KEYS_MIN };
    const list = this.moreKeys;
    // Most updates follow a read of their row.
    if (list.keys.at(-1) === key || list.keys.push(key) <= list.deduplicatedAt) return;
    list.keys = [...new Set(list.keys)];
    list.deduplicatedAt = Math.max(DEDUPLICATED_KEYS_MIN, 2 * list.keys.length);
    if (list.keys.length < KEYS_MAX) return;
    this.moreKeys = undefined;
    this.hasAllRows = true;
  }

  addRange(range: IndexRange): void {
    this.ranges = appended(this.ranges, range);
  }

  eachOverwriter(visit: OverwriterVisitor): boolean {
    const { table, version, asOf } = this;
    const { log, name } = table;
    if (
      version.overwrittenAt !== 0 &&
      !visit("read-write", name, version.overwrittenAt, version.overwriterOut)
    )
      return false;
    if (log.lastChange <= asOf) return true;
    for (let i = 0; i < this.keyCount; i++) {
      const record = log.firstAfter(this.keyAt(i), asOf);
      if (record === undefined) continue;
      this.overwrittenKeys ??= new Set();
      this.overwrittenKeys.add(this.keyAt(i));
      if (!this.report(record, visit)) return false;
    }
    return this.hasOnlyKeys || this.eachInRanges(visit);
  }

  visitSummary(visit: OverwriterVisitor): boolean {
    const { table, asOf } = this;
    const summary = table.log.summaryAfter(asOf);
    if (summary === undefined) return true;
    const isSuspected = this.hasOnlyKeys
      ? this.keys.some((key) => table.suspectsWrite(key, asOf))
      : table.log.suspectsConflict(asOf);
    // The earliest timestamp is the most dangerous one.
    const first = asOf + 1;
    return (
      !isSuspected || visit("phantom", table.name, first, summary.lastWithOutConflict > asOf ? first : 0)
    );
  }

  park(wake: () => void): () => void {
    this.table.waiters ??= new TableWaiters(this.table);
    return this.table.waiters.add(this, wake);
  }

  private get hasOnlyKeys(): boolean {
    return !this.hasAllRows && !this.hasCount && this.ranges.length === 0;
  }

  private eachInRanges(visit: OverwriterVisitor): boolean {
    const { table, asOf } = this;
    const report = (record: UndoRecord) => this.report(record, visit);
    if (this.hasAllRows) return table.log.recordsAfter(asOf).every(report);
    const changesCount = ({ before, after }: UndoRecord) => (before === undefined) !== (after === undefined);
    if (this.hasCount && !table.log.recordsAfter(asOf).filter(changesCount).every(report)) return false;
    for (const range of this.ranges) {
      const index = table.indexNumber(range.index);
      if (!table.log.scan(index, range, "either", asOf, false, report)) return false;
    }
    return true;
  }

  private report({ key, before, stamp }: UndoRecord, visit: OverwriterVisitor): boolean {
    const kind = before === undefined ? "phantom" : "read-write";
    return visit(kind, this.table.name, stamp.timestamp, stamp.earliestOut, key ?? undefined);
  }
}
