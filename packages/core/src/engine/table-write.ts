/** A change record on its way into a shared table: what certification and publication need to know of it. */
import type { RowReads, RowTracker, RowWrites } from "../isolation/row-tracker.ts";
import type { CommitMark } from "../isolation/version-chain.ts";
import type { Outcome } from "../isolation/write-set.ts";
import type { ChangeRecord, RowChange } from "./change-record.ts";
import { resolveChanges } from "./resolve-changes.ts";
import type { RowBuffer } from "./row-buffer.ts";
import { ROW_IDS_MAX } from "./rows/row-store.ts";
import type { Table } from "./table.ts";
import type { TableCommit } from "./table-history.ts";
import type { TableReads } from "./table-reads.ts";
import { isTableBy, type Value } from "./value.ts";

/** Beyond this many comparisons of rows with ranges, a write counts as affecting them. */
const COMPARISONS_MAX = 2 ** 20;

export function canChangeInPlace(table: Table, keyColumn: string, rows: number): boolean {
  return table.rows.nextRowId + rows <= ROW_IDS_MAX && isTableBy(table, keyColumn);
}

/** Makes the rows of a buffer the outcome of a write. @throws as `resolveChanges` */
export function writeInPlace(outcome: Outcome<Value>, table: Table, buffer: RowBuffer): void {
  const record = resolveChanges(buffer, table);
  outcome.result = table;
  outcome.rows = record.changes.length === 0 ? undefined : new TableWrite(table, record);
  outcome.isDropped = !record.hasEffect;
}

export class TableWrite implements RowWrites {
  readonly table: Table;
  readonly record: ChangeRecord;
  /** Set by `apply`, if the record has an effect. */
  commit: TableCommit | undefined = undefined;
  #keys: Set<RowChange["key"]> | undefined = undefined;

  constructor(table: Table, record: ChangeRecord) {
    this.table = table;
    this.record = record;
  }

  get hasEffect(): boolean {
    return this.record.hasEffect;
  }

  apply(mark: CommitMark, tracker: RowTracker | undefined): void {
    const { table, record } = this;
    const addedFrom = table.rows.nextRowId;
    const oldRows = table.apply(record, mark, tracker);
    if (record.hasEffect) this.commit = table.history.changed(record, oldRows, addedFrom);
  }

  overwrites(rowReads: RowReads): boolean {
    const { keys, overwrittenKeys, ranges, hasAllRows, hasCount } = rowReads as TableReads;
    const { changes } = this.record;
    if (hasAllRows || ranges.length * changes.length > COMPARISONS_MAX) return true;
    this.#keys ??= new Set(changes.map(({ key }) => key));
    if (keys.some((key) => this.#keys!.has(key) && overwrittenKeys?.has(key) !== true)) return true;
    if (hasCount && changes.some(({ rowId, cells }) => rowId < 0 !== (cells === undefined))) return true;
    return ranges.some((range) => {
      const index = this.table.indexes[this.table.indexNumber(range.index)]!;
      return changes.some(({ rowId, cells }) => {
        const before = rowId < 0 ? undefined : index.cellsAt(rowId);
        const wasInRange = before !== undefined && index.layout.isInRange(range, before);
        return wasInRange || (cells !== undefined && index.layout.isInRange(range, cells, before));
      });
    });
  }
}
