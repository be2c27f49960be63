/** Fills the columns that new rows omit (TB-20). */
import { type Data, type RecordBatch, Schema } from "apache-arrow";
import type { Flow } from "../access/flow.ts";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import type { Cell, Cells } from "../cells/cell.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import type { RuleStore } from "./rule-store.ts";
import type { Filler, RuledTable } from "./ruled-table.ts";
import { drawFree } from "./sequences/free-values.ts";

/**
 * @param rows the rows that get the column, or only their number
 * @param oldOf the row that one replaces, whose value it keeps
 */
export function* generatedColumn(
  store: RuleStore,
  table: RuledTable,
  filler: Filler,
  rows: RecordBatch | number,
  oldOf?: (row: number) => Cells | undefined,
): Flow<Data> {
  const length = typeof rows === "number" ? rows : rows.numRows;
  const kept = Array.from({ length }, (_, row) => oldOf?.(row)?.[filler.position]);
  const count = kept.filter((cell) => cell === undefined).length;
  const newRows = typeof rows === "number" ? undefined : () => cellsOfRows(table, rows);
  let next =
    filler.sequence === undefined || count === 0 ? 0 : yield* drawFree(store, table, filler, count, newRows);
  const make = filler.sequence === undefined ? filler.make : (): Cell => next++;
  const { type } = table.schema.fields[filler.position]!;
  return cellTypeOf(type).build(kept.map((cell) => (cell === undefined ? make() : cell)));
}

/** The cells of `RuledTable.readerOf`, for each row. */
export function* cellsOfRows(table: RuledTable, rows: RecordBatch): Iterable<Cells> {
  const read = table.readerOf(rows);
  for (let row = 0; row < rows.numRows; row++) yield read(row);
}

/** The defaults of the columns that the rows lack. @internal */
export function omittedBy({ schema }: RecordBatch, table: RuledTable): Filler[] {
  return table.fillers.filter(({ position }) => !schema.names.includes(table.schema.fields[position]!.name));
}

/** The rows with the columns that they omit and that have a default. All are in the order of the table. */
export function* withDefaults(
  store: RuleStore,
  table: RuledTable,
  batch: RecordBatch,
  oldOf?: (row: number) => Cells | undefined,
  omitted = omittedBy(batch, table),
): Flow<RecordBatch> {
  let rows = batch;
  // Whether a value of a sequence is free may depend on the other columns.
  const inOrder = omitted.toSorted(
    (a, b) => Number(a.sequence !== undefined) - Number(b.sequence !== undefined),
  );
  for (const filler of inOrder) {
    const columns = new Map(rows.schema.names.map((name, i) => [name, rows.data.children[i]!]));
    const { name } = table.schema.fields[filler.position]!;
    columns.set(name, yield* generatedColumn(store, table, filler, rows, oldOf));
    const fields = table.schema.fields.filter(({ name }) => columns.has(name));
    rows = batchOfColumns(
      new Schema(fields, table.schema.metadata),
      fields.map(({ name }) => columns.get(name)!),
    );
  }
  return rows;
}
