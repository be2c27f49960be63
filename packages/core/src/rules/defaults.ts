/** Fills the columns that new rows omit (TB-20). */
import { type Data, type RecordBatch, Schema } from "apache-arrow";
import { batchOfColumns } from "../arrow/batch-of-columns.ts";
import type { Cell, Cells } from "../engine/cells/cell.ts";
import { cellTypeOf } from "../engine/cells/cell-types.ts";
import { cellsOf } from "../engine/table-reader.ts";
import { KhonsuError } from "../errors.ts";
import { FIRST } from "../table/index-range.ts";
import { type Flow, wait } from "./flow.ts";
import type { RuleStore } from "./rule-store.ts";
import type { Filler, RuledTable, Sequence } from "./ruled-table.ts";

export type SequenceFiller = Extract<Filler, { sequence: Sequence }>;

/** @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` if the column cannot hold the value */
export function withinRange(
  table: RuledTable,
  { position, sequence, cellType }: SequenceFiller,
  value: number,
): number {
  if (Number.isSafeInteger(value) && cellType.accepts(value)) return value;
  const { type } = table.schema.fields[position]!;
  const what = `the sequence of the column ${JSON.stringify(sequence.column)} of ${JSON.stringify(table.name)}`;
  throw new KhonsuError(
    "KHONSU_CONSTRAINT_VIOLATED",
    `Cannot add the row: ${what} has left the range of ${type}`,
  );
}

/**
 * The first of `count` consecutive values, which no row has in a unique index that begins with the column.
 */
export function* drawFree(
  store: RuleStore,
  table: RuledTable,
  filler: SequenceFiller,
  count: number,
): Flow<number> {
  const index = table.indexes.findIndex(
    ({ definition, positions }) => definition.unique && positions[0] === filler.position && !filler.isNew,
  );
  for (let least = filler.sequence.start; ; least = yield* aboveLargest(store, table, filler)) {
    const first = withinRange(table, filler, yield* wait(store.draw(filler.sequence, least, count)));
    const last = withinRange(table, filler, first + count - 1);
    if (index < 0) return first;
    const [low, high] = [
      { values: [first], isAfter: false },
      { values: [last], isAfter: true },
    ];
    const query = { index: table.indexes[index]!.definition.name, low, high, isReverse: false, limit: 1 };
    if ((yield* wait(store.use(table, (open) => open.select(index, query, true).length))) === 0) return first;
  }
}

/** The least value above all that the column has. Rows may have been loaded with their own. */
export function* aboveLargest(
  store: RuleStore,
  table: RuledTable,
  { position, sequence }: SequenceFiller,
): Flow<number> {
  const index = table.indexes.findIndex(({ positions }) => positions[0] === position);
  let largest = sequence.start - 1;
  if (index >= 0) {
    const beforeNulls = { values: [null], isAfter: false };
    const { name } = table.indexes[index]!.definition;
    const query = { index: name, low: FIRST, high: beforeNulls, isReverse: true, limit: 1 };
    const last = store.use(table, (open) =>
      open.select(index, query, true).map((row) => cellsOf(open.table, row)),
    );
    for (const cells of yield* wait(last)) largest = Number(cells[position]);
  } else {
    for (const { data, numRows } of yield* wait(store.readAll(table.name))) {
      const column = data.children[position]!;
      const { read } = cellTypeOf(column.type);
      for (let row = 0; row < numRows; row++)
        largest = Math.max(largest, Number(read(column, row) ?? largest));
    }
  }
  return largest + 1;
}

/** @param oldOf the row that one replaces, whose value it keeps */
export function* generatedColumn(
  store: RuleStore,
  table: RuledTable,
  filler: Filler,
  numRows: number,
  oldOf?: (row: number) => Cells | undefined,
): Flow<Data> {
  const kept = Array.from({ length: numRows }, (_, row) => oldOf?.(row)?.[filler.position]);
  const count = kept.filter((cell) => cell === undefined).length;
  let next = filler.sequence === undefined || count === 0 ? 0 : yield* drawFree(store, table, filler, count);
  const make = filler.sequence === undefined ? filler.make : (): Cell => next++;
  const { type } = table.schema.fields[filler.position]!;
  return cellTypeOf(type).build(kept.map((cell) => (cell === undefined ? make() : cell)));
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
  if (omitted.length === 0) return batch;
  const columns = new Map(batch.schema.names.map((name, i) => [name, batch.data.children[i]!]));
  for (const filler of omitted) {
    const { name } = table.schema.fields[filler.position]!;
    columns.set(name, yield* generatedColumn(store, table, filler, batch.numRows, oldOf));
  }
  const fields = table.schema.fields.filter(({ name }) => columns.has(name));
  return batchOfColumns(
    new Schema(fields, table.schema.metadata),
    fields.map(({ name }) => columns.get(name)!),
  );
}
