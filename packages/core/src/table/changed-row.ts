/** A row that is being written to a table, or is stored beside the columns of a chunk. */
import type { RecordBatch } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import type { StoredRow } from "../row-codec/stored-rows.ts";

/** A plain row, or a row of the batch that it was written in. */
export class ChangedRow {
  readonly key: KeyValue | null;
  readonly source: StoredRow | RecordBatch;
  /** The position in the batch; -1 for a plain row. */
  readonly row: number;

  constructor(key: KeyValue | null, source: StoredRow | RecordBatch, row: number) {
    this.key = key;
    this.source = source;
    this.row = row;
  }
}

/** Marks a deleted row. @internal */
export const DELETED = new ChangedRow(null, {}, -1);
