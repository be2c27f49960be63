/**
 * The entry point `@khonsu/core/engine`: the parts of the table engine that a log, a storage or the client of
 * a cluster needs. Start at `engine/table.ts`. The entry point is not meant for applications, and may change
 * in any release.
 */

export { ROW_WRITES_MAX, rowsOfBatch } from "./engine/batch-rows.ts";
export { bindingOf, bindTable } from "./engine/cell-binding.ts";
export {
  byteString,
  type Cell,
  type CellRow,
  type Cells,
  copyByteString,
  withMissingCells,
} from "./engine/cells/cell.ts";
export { ByteReader, ByteWriter } from "./engine/cells/cell-codec.ts";
export {
  type ChangeRecord,
  checkCells,
  decodeCells,
  decodeChanges,
  encodeCells,
  encodeChanges,
  type RowChange,
} from "./engine/change-record.ts";
export { declaredTable } from "./engine/draft.ts";
export { withOwnRows } from "./engine/range-scan.ts";
export { restoreRows, rowsOfTable, viewOfRows } from "./engine/restore-table.ts";
export {
  type Baselines,
  convertRows,
  NO_SAVEPOINTS,
  PendingRow,
  RowBuffer,
  type Savepoints,
  TableWrite,
} from "./engine/row-buffer.ts";
export { RowStore } from "./engine/rows/row-store.ts";
export { Table } from "./engine/table.ts";
export { storedChunkRowsFor, TableView } from "./engine/table-view.ts";
export type { PlainValue, Value } from "./engine/value.ts";
export type { TableMutation } from "./storage/mutation.ts";
export { type AddedRows, isAddition, MergeOperation } from "./transaction/merge-operation.ts";
