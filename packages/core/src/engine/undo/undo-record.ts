/** What an undo log keeps of a commit and of each row that it has changed. */

import type { KeyValue } from "../../arrow/key-value.ts";
import type { Cells } from "../../cells/cell.ts";
import { keyValueOf, type RowKey } from "../../row-codec/row-key.ts";
import type { OrderedValues } from "../../table/ordered-values.ts";

/** A commit, and the state of the table before it. */
export class CommitStamp {
  declare timestamp: number;
  /** See `CommitMark.earliestOut`. */
  declare readonly earliestOut: number;
  declare timestampBefore: number;
  declare nextRowIdBefore: number;
  declare numRowsBefore: number;
  declare readonly orderedBefore: OrderedValues | undefined;

  constructor(
    timestamp: number,
    earliestOut: number,
    timestampBefore: number,
    rows: {
      readonly nextRowId: number;
      readonly numRows: number;
      readonly ordered: OrderedValues | undefined;
    },
  ) {
    this.timestamp = timestamp;
    this.earliestOut = earliestOut;
    this.timestampBefore = timestampBefore;
    this.nextRowIdBefore = rows.nextRowId;
    this.numRowsBefore = rows.numRows;
    this.orderedBefore = rows.ordered;
  }
}

/** One change of one row. Deleting an absent row has a record without a row id, because it can conflict. */
export class UndoRecord {
  declare readonly rowKey: RowKey | null;
  declare rowId: number;
  /** The old cells that have changed, and those of all index entries. Undefined if the row was absent. */
  declare before: Cells | undefined;
  /** At least the new cells of index entries that differ from `before`. Undefined if the row is absent. */
  declare after: Cells | undefined;
  declare readonly stamp: CommitStamp;
  /** The previous record with the same key. */
  declare older: UndoRecord | undefined;
  declare isNewest: boolean;
  declare hash: number;
  declare nextInBucket: UndoRecord | undefined;

  constructor(
    key: RowKey | null,
    rowId: number,
    before: Cells | undefined,
    after: Cells | undefined,
    stamp: CommitStamp,
  ) {
    this.rowKey = key;
    this.rowId = rowId;
    this.before = before;
    this.after = after;
    this.stamp = stamp;
    this.older = undefined;
    this.isNewest = true;
    this.hash = 0;
    this.nextInBucket = undefined;
  }

  /** `rowKey` as a primitive. */
  get key(): KeyValue | null {
    return keyValueOf(this.rowKey);
  }

  /** Whether an older record after the snapshot is known to have all columns of `before`. */
  isCovered(_snapshot: number): boolean {
    return false;
  }

  /** Whether `before` is the row that the snapshot sees. */
  isFirstAfter(snapshot: number): boolean {
    return (
      this.stamp.timestamp > snapshot && (this.older === undefined || this.older.stamp.timestamp <= snapshot)
    );
  }
}
