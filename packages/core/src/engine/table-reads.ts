/**
 * What one transaction has read of one table as of one timestamp: single rows, ranges of indexes, the number
 * of rows, or all of them. Each read includes the definition (RW-2). The table's undo log tells which
 * commits have overwritten them (RW-1, RW-6, TB-8).
 *
 * A row that the table holds as it was read is noted by its id, as Silo and Hekaton note a record by its
 * address. Any other, such as an absent one, is noted by its key.
 */

import type { KeyValue } from "../arrow/key-value.ts";
import { appended, NONE } from "../isolation/growing-list.ts";
import type { OverwriterVisitor, RowReads } from "../isolation/row-tracker.ts";
import type { Version } from "../isolation/version-chain.ts";
import { isSameRowKey, keyValueOf, type RowKey } from "../row-codec/row-key.ts";
import type { IndexRange } from "../table/index-range.ts";
import type { Table } from "./table.ts";
import type { UndoRecord } from "./undo/undo-record.ts";
import { TableWaiters } from "./waiters.ts";

const DEDUPLICATED_MIN = 1024;
/** A transaction that reads more single rows counts as reading the whole table. */
const ROWS_MAX = 2 ** 22;
const NO_ROW = -1;

export class TableReads implements RowReads {
  declare readonly table: Table;
  declare readonly version: Version<unknown>;
  declare readonly asOf: number;
  declare readonly next: RowReads | undefined;
  declare stamp: number;
  declare ranges: readonly IndexRange[];
  declare hasAllRows: boolean;
  declare hasCount: boolean;
  /** A key may occur more than once, and so may a row id. */
  declare keys: readonly RowKey[];
  /** Those that had been overwritten by the commit. A later writer does not overwrite what was read. */
  declare overwrittenKeys: Set<KeyValue> | undefined;
  declare overwrittenRows: Set<number> | undefined;
  /** Most transactions read one or two rows, which need no list. */
  declare private firstRowId: number;
  declare private secondRowId: number;
  declare private moreRowIds: number[] | undefined;
  declare private deduplicatedAt: number;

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
    this.keys = NONE;
    this.overwrittenKeys = undefined;
    this.overwrittenRows = undefined;
    this.firstRowId = NO_ROW;
    this.secondRowId = NO_ROW;
    this.moreRowIds = undefined;
    this.deduplicatedAt = DEDUPLICATED_MIN;
  }

  get size(): number {
    return 1 + this.rowCount + this.keys.length + this.ranges.length;
  }

  /** The number of row ids. */
  get rowCount(): number {
    if (this.secondRowId === NO_ROW) return this.firstRowId === NO_ROW ? 0 : 1;
    return 2 + (this.moreRowIds?.length ?? 0);
  }

  rowIdAt(i: number): number {
    return i === 0 ? this.firstRowId : i === 1 ? this.secondRowId : this.moreRowIds![i - 2]!;
  }

  /** It searches the rows one by one. @param rowId -1 if the table lacks the row */
  hasRow(rowId: number, key: RowKey): boolean {
    for (let i = 0; i < this.rowCount; i++) if (this.rowIdAt(i) === rowId) return true;
    return this.keys.some((each) => isSameRowKey(each, key));
  }

  addRowId(rowId: number): void {
    if (this.firstRowId === NO_ROW) this.firstRowId = rowId;
    else if (this.firstRowId === rowId) return;
    else if (this.secondRowId === NO_ROW) this.secondRowId = rowId;
    else if (this.secondRowId !== rowId) this.addToList(rowId);
  }

  private addToList(rowId: number): void {
    const list = this.moreRowIds;
    if (list === undefined) this.moreRowIds = [rowId];
    // Most updates follow a read of their row.
    else if (list[list.length - 1] !== rowId && list.push(rowId) > this.deduplicatedAt) this.deduplicate();
  }

  addKey(key: RowKey): void {
    const { keys } = this;
    if (keys.length > 0 && isSameRowKey(keys[keys.length - 1], key)) return;
    this.keys = appended(keys, key);
    if (this.keys.length > this.deduplicatedAt) this.deduplicate();
  }

  private deduplicate(): void {
    this.moreRowIds &&= [...new Set(this.moreRowIds)];
    this.keys = [...new Set(this.keys.map((key) => keyValueOf(key)))];
    const count = this.rowCount + this.keys.length;
    this.deduplicatedAt = Math.max(DEDUPLICATED_MIN, 2 * count);
    if (count < ROWS_MAX) return;
    this.moreRowIds = undefined;
    this.keys = NONE;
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
    return this.eachOfRows(visit) && this.eachOfKeys(visit) && (this.hasOnlyKeys || this.eachInRanges(visit));
  }

  private eachOfRows(visit: OverwriterVisitor): boolean {
    const { table, asOf } = this;
    const { log, rows, primary } = table;
    let deleted: Map<number, RowKey | null> | undefined;
    for (let i = 0; i < this.rowCount; i++) {
      const rowId = this.rowIdAt(i);
      if (!log.mayHaveChanged(rowId, asOf)) continue;
      const exists = rows.has(rowId);
      if (!exists) deleted ??= deletedKeys(log.recordsAfter(asOf));
      const key = exists ? primary.rowKeyAt(rowId) : deleted!.get(rowId);
      if (key === undefined) throw new Error("Invariant RW-18: the log has each row that a snapshot sees");
      const record = log.firstAfter(key!, asOf);
      if (record === undefined) continue;
      this.overwrittenRows ??= new Set();
      this.overwrittenRows.add(rowId);
      if (!this.report(record, visit)) return false;
    }
    return true;
  }

  private eachOfKeys(visit: OverwriterVisitor): boolean {
    const { table, asOf, keys } = this;
    for (let i = 0; i < keys.length; i++) {
      const record = table.log.firstAfter(keys[i]!, asOf);
      if (record === undefined) continue;
      this.overwrittenKeys ??= new Set();
      this.overwrittenKeys.add(keyValueOf(keys[i]!));
      if (!this.report(record, visit)) return false;
    }
    return true;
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

  /** No commit may have overwritten the reads, so all their rows exist. */
  park(wake: () => void): () => void {
    const { table, ranges, hasAllRows, hasCount } = this;
    const keys = this.keys.map((key) => keyValueOf(key));
    for (let i = 0; i < this.rowCount; i++) keys.push(table.primary.keyAt(this.rowIdAt(i))!);
    table.waiters ??= new TableWaiters(table);
    return table.waiters.add({ keys, ranges, hasAllRows, hasCount }, wake);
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

function deletedKeys(records: readonly UndoRecord[]): Map<number, RowKey | null> {
  const keys = new Map<number, RowKey | null>();
  for (const record of records) if (record.after === undefined) keys.set(record.rowId, record.rowKey);
  return keys;
}
