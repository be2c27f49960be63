/**
 * What one transaction has read of one table as of one timestamp: rows by key, ranges of indexes, the number
 * of rows, or all of them. Each read includes the definition (RW-2). The table's undo log tells which
 * commits have overwritten them (RW-1, RW-6, TB-8).
 */
import type { KeyValue } from "../arrow/key-value.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import type { OverwriterVisitor, RowReads } from "../isolation/row-tracker.ts";
import type { Version } from "../isolation/version-chain.ts";
import type { IndexRange } from "../table-index/index-range.ts";
import type { Table } from "./table.ts";
import type { UndoRecord } from "./undo-log.ts";
import { TableWaiters } from "./waiters.ts";

const DEDUPLICATED_KEYS_MIN = 1024;
/** A transaction that reads more rows by key counts as reading the whole table. */
const KEYS_MAX = 2 ** 22;

export class TableReads implements RowReads {
  readonly table: Table;
  readonly version: Version<unknown>;
  readonly asOf: number;
  readonly next: RowReads | undefined;
  keys: readonly KeyValue[] = NONE;
  ranges: readonly IndexRange[] = NONE;
  hasAllRows = false;
  hasCount = false;
  /** The keys that had been overwritten by the commit. A later writer does not overwrite what was read. */
  overwrittenKeys: Set<KeyValue> | undefined = undefined;
  #deduplicatedAt = DEDUPLICATED_KEYS_MIN;

  /** @param version the version of the key that points to the table */
  constructor(table: Table, version: Version<unknown>, asOf: number, next: RowReads | undefined) {
    this.table = table;
    this.version = version;
    this.asOf = asOf;
    this.next = next;
  }

  get size(): number {
    return 1 + this.keys.length + this.ranges.length;
  }

  addKey(key: KeyValue): void {
    const { keys } = this;
    // Most updates follow a read of their row.
    if (keys.length > 0 && (keys[keys.length - 1] === key || keys[0] === key)) return;
    this.keys = appended(keys, key);
    if (keys.length < this.#deduplicatedAt) return;
    this.keys = [...new Set(keys)];
    this.#deduplicatedAt = Math.max(DEDUPLICATED_KEYS_MIN, 2 * this.keys.length);
    if (this.keys.length < KEYS_MAX) return;
    this.keys = NONE;
    this.hasAllRows = true;
  }

  addRange(range: IndexRange): void {
    this.ranges = appended(this.ranges, range);
  }

  eachOverwriter(visit: OverwriterVisitor): boolean {
    const { table, version, asOf, keys } = this;
    const { log, name } = table;
    if (
      version.overwrittenAt !== 0 &&
      !visit("read-write", name, version.overwrittenAt, version.overwriterOut)
    )
      return false;
    if (log.lastChange <= asOf) return true;
    for (let i = 0; i < keys.length; i++) {
      const record = log.firstAfter(keys[i]!, asOf);
      if (record === undefined) continue;
      this.overwrittenKeys ??= new Set();
      this.overwrittenKeys.add(keys[i]!);
      if (!this.#report(record, visit)) return false;
    }
    return (!this.hasAllRows && !this.hasCount && this.ranges.length === 0) || this.#eachInRanges(visit);
  }

  park(wake: () => void): () => void {
    this.table.waiters ??= new TableWaiters(this.table);
    return this.table.waiters.add(this, wake);
  }

  #eachInRanges(visit: OverwriterVisitor): boolean {
    const { table, asOf } = this;
    const report = (record: UndoRecord) => this.#report(record, visit);
    if (this.hasAllRows) return table.log.recordsAfter(asOf).every(report);
    const changesCount = ({ before, after }: UndoRecord) => (before === undefined) !== (after === undefined);
    if (this.hasCount && !table.log.recordsAfter(asOf).filter(changesCount).every(report)) return false;
    for (const range of this.ranges) {
      const index = table.indexNumber(range.index);
      if (!table.log.scan(index, range, "before", asOf, false, report)) return false;
      if (!table.log.scan(index, range, "after", asOf, false, report)) return false;
    }
    return true;
  }

  #report({ key, before, stamp }: UndoRecord, visit: OverwriterVisitor): boolean {
    const kind = before === undefined ? "phantom" : "read-write";
    return visit(kind, this.table.name, stamp.timestamp, stamp.earliestOut, key ?? undefined);
  }
}
