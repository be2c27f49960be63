/** The rows of a batch that is being written to a table. Plain rows stay plain. */

import type { RecordBatch } from "apache-arrow";
import type { KeyReader, KeyValue } from "../arrow/key-value.ts";
import { joinKey } from "../row-codec/composite-key.ts";
import { type KeptRow, keptRowsOf } from "../row-codec/kept-rows.ts";
import { plainKeyReader } from "../row-codec/plain-columns.ts";
import { ChangedRow } from "./changed-row.ts";
import { type KeyColumns, keysReader } from "./key-column.ts";

export class IncomingRows {
  readonly batch: RecordBatch;
  readonly keyAt: KeyReader;
  readonly plain: readonly KeptRow[] | undefined;

  /**
   * @param column the position of the key column
   * @param plain the rows of the batch as plain rows. Default: the plain rows that it holds
   */
  constructor(batch: RecordBatch, column: KeyColumns, plain = keptRowsOf(batch)) {
    this.batch = batch;
    this.plain = plain;
    if (plain === undefined) {
      this.keyAt = keysReader(batch.data.children, column);
    } else if (typeof column !== "number") {
      const { schema } = batch;
      const partOf = (row: number, at: number) =>
        plainKeyReader(schema, at)(plain[row]![schema.fields[at]!.name]);
      this.keyAt = (row) => joinKey(column.map((at) => partOf(row, at)));
    } else {
      const { name } = batch.schema.fields[column]!;
      const read = plainKeyReader(batch.schema, column);
      this.keyAt = (row) => read(plain[row]![name]);
    }
  }

  get length(): number {
    return this.batch.numRows;
  }

  rowAt(row: number, key: KeyValue | null = this.keyAt(row)): ChangedRow {
    return this.plain === undefined
      ? new ChangedRow(key, this.batch, row)
      : new ChangedRow(key, this.plain[row]!, -1);
  }
}
