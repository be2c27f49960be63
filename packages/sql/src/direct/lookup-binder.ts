/** Turns a lookup into keys or ranges of an index, with the values of a run and of the rows before it. */
import type { Field } from "@khonsu/core/apache-arrow";
import type { Cell, CellRow, Cells } from "@khonsu/core/internal";
import { type Bound, cellTypeOf, compareBounds, type IndexRange, type SortValue } from "@khonsu/core/tables";
import type { Known, Limit, Lookup } from "../planner/lookups.ts";
import type { NamedTable } from "../planner/statement.ts";
import { sortReader } from "../values/cells.ts";
import { type Compiler, type Constants, cellsBinder, type Evaluate } from "./compiler.ts";
import { ROWS_MAX, TOO_MANY_ROWS } from "./needs-engine.ts";

const ONLY_NULL: readonly Cell[] = [null];

export class LookupBinder {
  readonly lookup: Lookup;
  /** For each column with an equality, its distinct cells. */
  readonly #choices: readonly Evaluate<readonly Cell[]>[];
  readonly #toSortValue: readonly ((cell: Cell) => SortValue)[];
  readonly #lower: readonly Evaluate<SortValue>[];
  readonly #upper: readonly Evaluate<SortValue>[];
  /** Whether the column after the equalities may be null. */
  readonly #hasNulls: boolean;

  constructor(compiler: Compiler, { columns, schemaOfRows }: NamedTable, lookup: Lookup) {
    const { equal, lower, positions, upper } = lookup;
    const fields = positions.map((position) => schemaOfRows.fields[position]!);
    const limitsOf = (limits: readonly Limit[]) =>
      limits.map(({ value }) => compiler.sortValue(value, fields[equal.length]!));
    this.lookup = lookup;
    this.#choices = equal.map((values, i) =>
      values === "null" ? () => ONLY_NULL : choicesOf(compiler, values, fields[i]!),
    );
    this.#toSortValue = fields.map(sortReader);
    this.#lower = limitsOf(lower);
    this.#upper = limitsOf(upper);
    this.#hasNulls = columns[positions[equal.length]!]?.isNullable === true;
  }

  /** Each combination of the values of its equalities, as the cells of a row. */
  points(row: CellRow, constants: Constants): readonly Cells[] {
    let points: (Cell | undefined)[][] = [[]];
    for (let i = 0; i < this.#choices.length; i++) {
      const [cells, position] = [this.#choices[i]!(row, constants), this.lookup.positions[i]!];
      if (points.length * cells.length > ROWS_MAX) throw TOO_MANY_ROWS;
      if (cells.length === 1) for (const point of points) point[position] = cells[0];
      else
        points = points.flatMap((point) =>
          cells.map((cell) => Object.assign(point.slice(), { [position]: cell })),
        );
    }
    return points;
  }

  /** They do not overlap. */
  ranges(row: CellRow, constants: Constants): readonly IndexRange[] {
    const { equal, index, lower, order, positions, upper } = this.lookup;
    const lows = this.#lower.map((value) => value(row, constants));
    const highs = this.#upper.map((value) => value(row, constants));
    const ranges: IndexRange[] = [];
    if (lows.includes(null) || highs.includes(null)) return ranges;
    for (const point of this.points(row, constants)) {
      const prefix = equal.map((_, i) => this.#toSortValue[i]!(point[positions[i]!] as Cell));
      let low: Bound = { values: prefix, isAfter: false };
      let high: Bound = { values: prefix, isAfter: true };
      if (this.#hasNulls && (lows.length + highs.length > 0 || order?.readsNullsApart)) {
        const beforeNulls = { values: [...prefix, null], isAfter: false };
        if (order?.readsNullsApart) ranges.push({ index: index.name, low: beforeNulls, high });
        high = beforeNulls;
      }
      for (let i = 0; i < lows.length; i++) {
        const bound = { values: [...prefix, lows[i]!], isAfter: !lower[i]!.isInclusive };
        if (compareBounds(bound, low) > 0) low = bound;
      }
      for (let i = 0; i < highs.length; i++) {
        const bound = { values: [...prefix, highs[i]!], isAfter: upper[i]!.isInclusive };
        if (compareBounds(bound, high) < 0) high = bound;
      }
      if (compareBounds(low, high) < 0) ranges.push({ index: index.name, low, high });
    }
    return ranges;
  }
}

function choicesOf(compiler: Compiler, values: readonly Known[], field: Field): Evaluate<readonly Cell[]> {
  const bind = cellsBinder(
    values.filter((value) => value.kind !== "column"),
    field,
  );
  const positions = values.flatMap((value) => (value.kind === "column" ? compiler.positionOf(value) : []));
  const [toSortValue, { accepts }] = [sortReader(field), cellTypeOf(field.type)];
  const distinct = (cells: readonly Cell[]) =>
    cells.length === 1 && cells[0] !== null
      ? cells
      : [...new Map(cells.filter((cell) => cell !== null).map((cell) => [toSortValue(cell), cell])).values()];
  const own = compiler.once((given) => distinct(bind(given)));
  if (positions.length === 0) return own;
  // The other column may have a wider type.
  return (row, constants) =>
    distinct(
      positions
        .map((at) => (row[at] !== null && accepts(row[at]) ? row[at]! : null))
        .concat(own(row, constants)),
    );
}
