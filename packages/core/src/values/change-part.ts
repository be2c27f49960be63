import type { RecordBatch, Schema } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import type { Cells } from "../cells/cell.ts";

/** Rows that are put, or the keys of rows that are deleted. @internal */
export interface ChangePart {
  /** A `RowList`. */
  readonly list: {
    readonly schema: Schema;
    readonly isPartial: boolean;
    readonly changes: readonly Cells[] | undefined;
    readonly batch: RecordBatch;
    keys(keyColumn: string, name: string): (KeyValue | null)[];
    fits(table: Schema): boolean;
  };
  readonly isDeletion: boolean;
}
