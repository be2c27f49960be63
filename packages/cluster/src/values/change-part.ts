import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import type { Cells } from "@khonsu/core/internal";
import type { KeyValue } from "@khonsu/core/values";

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
