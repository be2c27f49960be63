/** A change record on its way into a table, and what certification and publication need to know of it. */
import type { RowReads, RowTracker, RowWrites } from "../isolation/row-tracker.ts";
import type { ChangeRecord, NewOrder, RowChange } from "./change-record.ts";
import type { HistorySegment } from "./history-segment.ts";
import type { Table } from "./table.ts";
import type { TableReads } from "./table-reads.ts";

/** Beyond this many comparisons of rows with ranges, a write counts as affecting them. */
const COMPARISONS_MAX = 2 ** 20;

export class TableWrite implements ChangeRecord, RowWrites {
  declare readonly table: Table;
  declare readonly changes: readonly RowChange[];
  declare readonly keyColumn: string;
  declare readonly ordered: NewOrder | undefined;
  declare readonly size: number;
  declare readonly hasEffect: boolean;
  /** Set by `apply`, if the record has an effect. */
  declare segment: HistorySegment | undefined;
  declare private keys: Set<RowChange["key"]> | undefined;

  constructor(
    table: Table,
    changes: readonly RowChange[],
    keyColumn: string,
    ordered: NewOrder | undefined,
    size: number,
    hasEffect: boolean,
  ) {
    this.table = table;
    this.changes = changes;
    this.keyColumn = keyColumn;
    this.ordered = ordered;
    this.size = size;
    this.hasEffect = hasEffect;
    this.segment = undefined;
    this.keys = undefined;
  }

  /** The loop is not in the constructor, because V8 would then construct the object in a generic way. */
  static of(table: Table, changes: readonly RowChange[], keyColumn: string, ordered?: NewOrder): TableWrite {
    let size = 0;
    let hasEffect = false;
    for (let i = 0; i < changes.length; i++) {
      const { cells, rowId } = changes[i]!;
      if (cells !== undefined || rowId >= 0) hasEffect = true;
      if (cells !== undefined) size += table.rows.sizeOf(cells);
    }
    return new TableWrite(table, changes, keyColumn, ordered, size, hasEffect);
  }

  apply(timestamp: number, earliestOut: number, tracker: RowTracker | undefined): void {
    this.segment = this.table.apply(this, timestamp, earliestOut, tracker);
  }

  overwrites(rowReads: RowReads): boolean {
    const reads = rowReads as TableReads;
    const { overwrittenKeys, ranges, hasAllRows, hasCount } = reads;
    const { changes } = this;
    if (hasAllRows || ranges.length * changes.length > COMPARISONS_MAX) return true;
    this.keys ??= new Set(changes.map(({ key }) => key));
    for (let i = 0; i < reads.keyCount; i++) {
      const key = reads.keyAt(i);
      if (this.keys!.has(key) && overwrittenKeys?.has(key) !== true) return true;
    }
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
