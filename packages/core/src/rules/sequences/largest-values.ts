/** Finds the largest value of a column that a sequence has to pass (TB-28). */
import type { RecordBatch } from "apache-arrow";
import { type Flow, wait } from "../../access/flow.ts";
import type { CellRow, Cells } from "../../cells/cell.ts";
import { cellTypeOf } from "../../cells/cell-types.ts";
import { cellsOf } from "../../engine/table-reader.ts";
import { type Bound, FIRST, type IndexQuery, LAST } from "../../table/index-range.ts";
import { layoutOf } from "../../table/partition-layout.ts";
import type { SortValue } from "../../table/sort-value.ts";
import { type RuleStore, type SequenceUse, tableIn } from "../rule-store.ts";
import type { IndexPart, RuledTable, SequenceFiller } from "../ruled-table.ts";
import type { Sequence } from "./counter.ts";
import { ValueSpans } from "./value-spans.ts";

/** A client that searches a table holds this many of its rows at a time. */
const PAGE_ROWS = 1024;

/** A value at the end, such as that of a row for "unknown", would leave the sequence no other one. */
export function raises({ start, last }: Sequence, cell: Cells[number]): cell is number {
  return typeof cell === "number" && cell >= start && cell < last;
}

/**
 * Undefined if the rows have no such value, or lack the column.
 *
 * @param oldOf the row that one replaces. A value that stays as it is does not count.
 * @param onValue receives each value that counts
 */
export function largestIn(
  { data, numRows, schema }: RecordBatch,
  { column: name, position, sequence }: SequenceFiller,
  oldOf?: (row: number) => Cells | undefined,
  onValue?: (value: number) => void,
): number | undefined {
  const column = data.children[schema.names.indexOf(name)];
  if (column === undefined) return undefined;
  const { read } = cellTypeOf(column.type);
  let largest: number | undefined;
  for (let row = 0; row < numRows; row++) {
    const cell = read(column, row);
    if (!raises(sequence, cell) || cell === oldOf?.(row)?.[position]) continue;
    onValue?.(cell);
    if (largest === undefined || cell > largest) largest = cell;
  }
  return largest;
}

/** The explicit values in the batches of an upload, which no transaction sees. @internal */
export class LargestValues {
  readonly #table: RuledTable;
  readonly #values: readonly ValueSpans[];

  constructor(table: RuledTable) {
    this.#table = table;
    this.#values = table.sequences.map(() => new ValueSpans());
  }

  add(rows: RecordBatch): void {
    for (const [i, filler] of this.#table.sequences.entries()) {
      const values = this.#values[i]!;
      const hasRanges = filler.sequence.partitions > 0;
      const largest = largestIn(
        rows,
        filler,
        undefined,
        hasRanges ? (value) => values.add(value) : undefined,
      );
      if (largest !== undefined) values.add(largest);
    }
  }

  noteIn(sequences: SequenceUse): void {
    for (const [i, filler] of this.#table.sequences.entries())
      for (const span of this.#values[i]!.list()) sequences.noteSpan(filler, span);
  }
}

export function largestOf(batches: readonly RecordBatch[], filler: SequenceFiller): number | undefined {
  return batches.reduce<number | undefined>((most, rows) => larger(most, largestIn(rows, filler)), undefined);
}

function larger(a: number | undefined, b: number | undefined): number | undefined {
  return a === undefined || b === undefined ? (a ?? b) : Math.max(a, b);
}

/** Among the rows whose entries in an index have these values before the column. */
export function* largestAfter(
  store: RuleStore,
  table: RuledTable,
  { position, sequence }: SequenceFiller,
  index: number,
  prefix: readonly SortValue[],
): Flow<number | undefined> {
  const low = { values: prefix, isAfter: false };
  const high = { values: [...prefix, sequence.last], isAfter: false };
  const [row] = yield* lastRows(store, table, index, { low, high, limit: 1 });
  const cell = row?.[position];
  return raises(sequence, cell) ? cell : undefined;
}

/** In all rows of a table. A rescued one may lack partitions. */
export function* largestStored(
  store: RuleStore,
  { name, definition }: RuledTable,
  filler: SequenceFiller,
): Flow<number | undefined> {
  const layout = layoutOf(name, definition);
  let largest: number | undefined;
  for (const key of layout?.keys ?? [name]) {
    const part = yield* tableIn(store, key);
    if (part === undefined) continue;
    // A range would make an embedded store build a tree for its key, and keep it.
    const found = store.stored.isLocal
      ? largestOf(yield* wait(store.readAll(key)), filler)
      : yield* largestByPages(store, part, filler);
    largest = larger(largest, found);
    if (layout?.isCopied === true) break;
  }
  return largest;
}

/** Reads an index backwards, and skips the rest of each run of entries that only descend in the column. */
function* largestByPages(
  store: RuleStore,
  table: RuledTable,
  filler: SequenceFiller,
): Flow<number | undefined> {
  const part: IndexPart | undefined = filler.inIndexes.toSorted((a, b) => a.depth - b.depth)[0];
  const index = part?.index ?? 0;
  if (part?.depth === 0) return yield* largestAfter(store, table, filler, index, []);
  let largest: number | undefined;
  for (let high: Bound = LAST; ;) {
    const rows = yield* lastRows(store, table, index, { low: FIRST, high, limit: PAGE_ROWS });
    for (const row of rows) {
      const cell = row[filler.position];
      if (raises(filler.sequence, cell)) largest = larger(largest, cell);
    }
    if (rows.length < PAGE_ROWS) return largest;
    const last = rows.at(-1)!;
    const length = raises(filler.sequence, last[filler.position]) ? part?.depth : undefined;
    high = { values: table.indexes[index]!.entryOf(last, last, length), isAfter: false };
  }
}

function lastRows(
  store: RuleStore,
  table: RuledTable,
  index: number,
  range: Pick<IndexQuery, "high" | "limit" | "low">,
): Flow<CellRow[]> {
  const query = { ...range, index: table.indexes[index]!.definition.name, isReverse: true };
  return wait(
    store.use(table, (open) => open.select(index, query, true).map((row) => cellsOf(open.table, row))),
  );
}
