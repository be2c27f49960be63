/**
 * The entry point `@khonsu/core/engine`: the parts of the table engine that a log or a storage needs to write
 * and replay changes. Start at `table.ts`. The entry point is not meant for applications, and may change in
 * any release.
 */

export type { TableMutation } from "../storage/mutation.ts";
export type { Cell, Cells } from "./cells/cell.ts";
export { ByteReader, ByteWriter } from "./cells/cell-codec.ts";
export {
  type ChangeRecord,
  checkCells,
  decodeCells,
  decodeChanges,
  encodeCells,
  encodeChanges,
  type RowChange,
} from "./change-record.ts";
export { declaredTable } from "./draft.ts";
export { restoreRows, rowsOfTable, viewOfRows } from "./restore-table.ts";
export { NO_SAVEPOINTS, PendingRow, RowBuffer } from "./row-buffer.ts";
export { RowStore } from "./rows/row-store.ts";
export { Table } from "./table.ts";
export { storedChunkRowsFor, TableView } from "./table-view.ts";
export { TableWrite } from "./table-write.ts";
export type { PlainValue, Value } from "./value.ts";
