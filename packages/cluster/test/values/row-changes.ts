/** Changes of single rows, for tests of `Rows` and of the shard. */
import type { RecordBatch } from "apache-arrow";
import type { KeyValue } from "../../../core/src/arrow/key-value.ts";
import { cellsOfRow } from "../../../core/src/cells/cell-types.ts";
import { PendingRow } from "../../../core/src/engine/row-buffer.ts";
import { encodeBatches } from "../../../core/src/ipc/ipc.ts";
import { RowList } from "../../src/values/row-list.ts";

export function upsertOf<R extends { id: number }>(type: { toBatch(rows: R[]): RecordBatch }, row: R) {
  const batch = type.toBatch([row]);
  return new PendingRow(row.id, cellsOfRow(batch.schema, batch, 0), -1, "fail");
}

export const deletionOf = (key: KeyValue) => new PendingRow(key, undefined, -1, "fail");

/** The bytes that a client sends for these rows. */
export function encodeList(batch: RecordBatch, mayShorten = false, mayNest = false): Uint8Array {
  const rows = Array.from({ length: batch.numRows }, (_, row) => cellsOfRow(batch.schema, batch, row));
  return RowList.encode(batch.schema, rows, mayShorten, mayNest) ?? encodeBatches([batch]);
}
