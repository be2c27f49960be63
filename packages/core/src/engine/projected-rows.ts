/** Makes a batch of rows that were read as cells, and that belong to no table. */
import type { RecordBatch, Schema } from "apache-arrow";
import type { CellRow } from "../cells/cell.ts";
import { RowStore } from "./rows/row-store.ts";

/** Some columns of some rows. @internal */
export interface ProjectedRows {
  readonly schema: Schema;
  readonly rows: readonly CellRow[];
  /** The batches that rows came from, with the same columns (AV-24). */
  readonly sources: readonly RecordBatch[];
}

/** @internal */
export function batchOfProjected({ schema, rows, sources }: ProjectedRows): RecordBatch {
  const store = new RowStore({ schema, metadata: new Map() });
  if (store.ordered === undefined) return store.batchOfRows(rows);
  // Ordered dictionaries have the values of the sources first, and then the others by their arrival (AV-24).
  return store.batchOfRows(rows, store.orderedWith([...sources, store.batchOfCells(rows)]));
}
