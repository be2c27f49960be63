/** Completes the values that the engine has computed for a change with defaults, and checks them. */
import { type Data, type RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { type Cell, nullColumn } from "@khonsu/core/internal";
import { cellTypeOf } from "@khonsu/core/tables";
import { batchFromColumns, batchFromTyped, columnsAt, fittedFrom } from "../batches/fitted.ts";
import { takeRows } from "../batches/merge-rows.ts";
import type { PlannedTable } from "../query/planned-table.ts";
import { SqlError } from "../sql-error.ts";
import { type DefaultValue, defaultOf } from "../tables/defaults.ts";
import { checkLengths } from "../values/text-length.ts";
import type { GivenColumn } from "./change-queries.ts";
import type { GeneratedValues } from "./generated-values.ts";

interface Filled extends GivenColumn {
  readonly value: DefaultValue | undefined;
  readonly data: Data;
}

export class AssignedValues {
  /** The positions of the columns in the table, in ascending order. */
  readonly positions: readonly number[];
  /** In the types of the table. Any value may be null, and those that sequences have yet to give are. */
  readonly rows: RecordBatch;
  readonly #table: PlannedTable;
  readonly #columns: readonly Filled[];

  /**
   * @param result has the computed columns from the position `start` on
   * @param now the time of the statement, in milliseconds
   */
  constructor(
    table: PlannedTable,
    columns: readonly GivenColumn[],
    result: RecordBatch,
    start: number,
    now: number,
  ) {
    const { numRows } = result;
    const { fields } = table.schemaOfRows;
    const computed = columns.filter(({ isComputed }) => isComputed);
    const nullable = computed.map(({ position }) => fields[position]!.clone({ nullable: true }));
    // The nested columns of an empty result have no children.
    const fitted =
      computed.length === 0 || numRows === 0
        ? []
        : fittedFrom(result, start, new Schema(nullable)).data.children;
    this.#table = table;
    this.#columns = columns
      .map((column): Filled => {
        const { position, takesDefault } = column;
        const data = fitted[computed.indexOf(column)] ?? nullColumn(fields[position]!.type, numRows);
        const value = takesDefault.includes(true) ? defaultOf(table, position) : undefined;
        if (value === undefined || !("make" in value)) return { ...column, value, data };
        const rows = rowsWithDefault(column, allRows(numRows));
        const time = value.kind === "time" ? value.make(now) : undefined;
        return {
          ...column,
          value,
          data: withCells(data, rows, value.kind === "cell" ? value.make : () => time!),
        };
      })
      .sort((a, b) => a.position - b.position);
    this.positions = this.#columns.map(({ position }) => position);
    this.rows = this.#batchOf(
      this.#columns.map(({ data }) => data),
      numRows,
    );
  }

  /** Whether a sequence gives some rows their value in one of these columns. */
  draws(positions: readonly number[]): boolean {
    return this.#columns.some(
      ({ position, value }) => value?.kind === "sequence" && positions.includes(position),
    );
  }

  /** `rows` with the values of sequences in some of them. @param wanted ascending. Default: all rows. */
  async drawn(generated: GeneratedValues, wanted?: readonly number[]): Promise<RecordBatch> {
    if (!this.draws(this.positions)) return this.rows;
    const children: Data[] = [];
    for (const column of this.#columns) {
      const { data, isComputed, position, value } = column;
      const rows = value?.kind === "sequence" ? rowsWithDefault(column, wanted ?? allRows(data.length)) : [];
      let next =
        rows.length === 0
          ? 0
          : await generated.first(position, rows.length, isComputed ? this.rows : undefined);
      children.push(withCells(data, rows, () => next++));
    }
    return this.#batchOf(children, this.rows.numRows);
  }

  #batchOf(children: readonly Data[], length: number): RecordBatch {
    const { fields } = this.#table.schemaOfRows;
    const own = this.positions.map((at, i) => fields[at]!.clone({ type: children[i]!.type, nullable: true }));
    return batchFromColumns(own, [...children], length);
  }
}

function allRows(count: number): readonly number[] {
  return Array.from({ length: count }, (_, row) => row);
}

function rowsWithDefault({ takesDefault }: GivenColumn, rows: readonly number[]): readonly number[] {
  return takesDefault.length === 1 ? rows : rows.filter((row) => takesDefault[row % takesDefault.length]);
}

/** The column with other cells in some of its rows. @param rows ascending */
function withCells(column: Data, rows: readonly number[], make: () => Cell): Data {
  if (rows.length === 0) return column;
  const cells = cellTypeOf(column.type).build(rows.map(() => make()));
  if (rows.length === column.length) return cells;
  const sources = [...allRows(column.length)];
  for (const [i, row] of rows.entries()) sources[row] = column.length + i;
  return takeRows([batchFromTyped([column]), batchFromTyped([cells])], sources).data.children[0]!;
}

/**
 * Values as the table stores them.
 *
 * @param positions those that the columns of `rows` have in the table
 * @throws SqlError `KHONSU_SQL_INVALID` for a null or a text that its column does not allow
 */
export function storable(table: PlannedTable, positions: readonly number[], rows: RecordBatch): RecordBatch {
  const { columns, name, schemaOfRows: schema } = table;
  for (const [i, position] of positions.entries())
    if (columns[position]?.isNullable === false && rows.data.children[i]!.nullCount > 0)
      throw new SqlError(
        "KHONSU_SQL_INVALID",
        `NOT NULL constraint failed: ${name}.${columns[position].name}`,
      );
  const isWhole = positions.length === schema.fields.length;
  const own = isWhole ? schema : new Schema(positions.map((position) => schema.fields[position]!));
  const stored = fittedFrom(columnsAt(rows, [...positions.keys()]), 0, own);
  checkLengths(stored);
  return stored;
}
