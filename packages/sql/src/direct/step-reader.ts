/** Reads the rows of the steps of a statement through keys and indexes, and joins them. */
import { isKhonsuError } from "@khonsu/core";
import type { CellRow, Cells } from "@khonsu/core/internal";
import {
  type CellTable,
  type Flow,
  type IndexQuery,
  keyIndexOf,
  type PartitionFilter,
  wait,
} from "@khonsu/core/tables";
import type { Step } from "../planner/reading.ts";
import type { NamedTable, Statement } from "../planner/statement.ts";
import { positionsIn } from "../tables/table-shape.ts";
import { Compiler, type Constants, type Evaluate } from "./compiler.ts";
import { LookupBinder } from "./lookup-binder.ts";
import { certain, ROWS_MAX, TOO_MANY_ROWS } from "./needs-engine.ts";

/** A table of a statement in its transaction. */
export interface OpenTable {
  /** Undefined unless it is one stored table with a key. */
  readonly cells: CellTable | undefined;
  /** Set for a partitioned table. */
  readonly within?: PartitionFilter | undefined;
}

/** A run of the statement, with the cells of the steps so far. */
export interface Input {
  readonly row: CellRow;
  readonly constants: Constants;
}

export interface Found {
  /** For each input, the rows that its lookups have given. */
  readonly rows: readonly (readonly CellRow[])[];
  /** The last row of each range that the limit has ended. */
  readonly ends: readonly CellRow[];
}

export const NO_CELLS: CellRow = [];

/** The ranges are read in groups, so that a statement with too many rows stops early. */
const RANGES_TOGETHER = 128;

/** A compiler for the rows that these steps give. */
export function compilerFor({ sources }: Statement, steps: readonly Step[]): Compiler {
  const offsets = sources.map(() => 0);
  let width = 0;
  for (const { source } of steps) {
    offsets[source] = width;
    width += sources[source]!.table.schemaOfRows.fields.length;
  }
  return new Compiler(offsets);
}

/** `CellTable.find`, which gives the statement up if it cannot tell. */
export function* findRows(
  table: CellTable,
  index: string,
  rows: readonly Cells[],
  wanted: readonly number[] | undefined,
): Flow<readonly (CellRow | undefined)[]> {
  try {
    const found = table.find(index, rows, wanted);
    return certain(found instanceof Promise ? yield* wait(found) : found);
  } catch (error) {
    // An earlier release allowed a duplicate in a working key.
    throw isKhonsuError(error, "KHONSU_KEY_COLUMN_DUPLICATE") ? TOO_MANY_ROWS : error;
  }
}

export interface StepOptions {
  /** The tables of the statement, in the order in which they will be opened. */
  readonly tables: readonly NamedTable[];
  /** Whether to read all columns, and not only those that the compiler has met. */
  readonly isWhole: boolean;
}

export class StepReader {
  readonly table: NamedTable;
  /** The position of its table among the open ones. */
  readonly opened: number;
  readonly lookups: readonly LookupBinder[];
  readonly #wanted: readonly number[] | undefined;
  readonly #key: readonly number[];
  /** Set for a left join: what stands for a row if none matches. */
  readonly #nulls: CellRow | undefined;
  readonly #on: Evaluate<boolean> | undefined;
  readonly #filter: Evaluate<boolean> | undefined;

  /** @throws NeedsEngine */
  constructor(compiler: Compiler, { sources }: Statement, step: Step, { tables, isWhole }: StepOptions) {
    const { source, lookups, on, filters } = step;
    const { table } = sources[source]!;
    this.table = table;
    this.opened = tables.indexOf(table);
    this.lookups = lookups.map((lookup) => new LookupBinder(compiler, table, lookup));
    this.#wanted = isWhole ? undefined : compiler.wantedOf(source);
    this.#key = positionsIn(table.schemaOfRows, keyIndexOf(table.metadata!.keyColumn!).on);
    if (lookups.length > 1) for (const position of this.#key) compiler.positionOf({ source, position });
    this.#nulls = on && table.schemaOfRows.fields.map(() => null);
    this.#on = on && compiler.all(on);
    this.#filter = compiler.all(filters);
  }

  /** The same for all versions of a row that have one key, and only for them. */
  identityOf(row: CellRow): unknown {
    const key = this.#key;
    return key.length === 1 ? row[key[0]!] : JSON.stringify(key.map((position) => String(row[position])));
  }

  /**
   * @param limit for each range that is in the order of the statement
   * @param rowsMax for all lookups together
   */
  *read(
    open: readonly OpenTable[],
    inputs: readonly Input[],
    limit = ROWS_MAX + 1,
    rowsMax = ROWS_MAX,
  ): Flow<Found> {
    const { cells: table, within } = open[this.opened]!;
    const rows = inputs.map((): CellRow[] => []);
    const ends: CellRow[] = [];
    // Each input may follow one key.
    const keysMax = Math.max(inputs.length, rowsMax);
    let count = 0;
    for (const binder of this.lookups) {
      const { index, isUnique, order } = binder.lookup;
      const owners: CellRow[][] = [];
      if (isUnique) {
        const points: Cells[] = [];
        for (let i = 0; i < inputs.length; i++)
          for (const point of binder.points(inputs[i]!.row, inputs[i]!.constants)) {
            if (points.push(point) > keysMax) throw TOO_MANY_ROWS;
            owners.push(rows[i]!);
          }
        const found = yield* findRows(table!, index.name, points, this.#wanted);
        for (let i = 0; i < found.length; i++) {
          if (found[i] === undefined) continue;
          if (++count > keysMax) throw TOO_MANY_ROWS;
          owners[i]!.push(found[i]!);
        }
        continue;
      }
      const [isReverse, most] = [order?.isReverse === true, order === undefined ? ROWS_MAX + 1 : limit];
      const queries: IndexQuery[] = [];
      for (let i = 0; i < inputs.length; i++)
        for (const { low, high } of binder.ranges(inputs[i]!.row, inputs[i]!.constants)) {
          if (queries.push({ index: index.name, low, high, isReverse, limit: most }) > ROWS_MAX)
            throw TOO_MANY_ROWS;
          owners.push(rows[i]!);
        }
      for (let first = 0; first < queries.length; first += RANGES_TOGETHER) {
        const some = queries.slice(first, first + RANGES_TOGETHER);
        const found = certain(yield* wait(table!.select(some, this.#wanted, within)));
        for (let i = 0; i < found.length; i++) {
          const own = found[i]!;
          count += own.length;
          if (count > rowsMax || own.length > ROWS_MAX) throw TOO_MANY_ROWS;
          for (const row of own) owners[first + i]!.push(row);
          if (own.length === most) ends.push(own[most - 1]!);
        }
      }
    }
    return { rows: this.lookups.length > 1 ? rows.map((each) => this.distinct(each)) : rows, ends };
  }

  distinct(rows: readonly CellRow[]): CellRow[] {
    return [...new Map(rows.map((row) => [this.identityOf(row), row])).values()];
  }

  /** Adds the combinations of an input and its rows that meet the conditions to `joined`. */
  join({ row, constants }: Input, found: readonly CellRow[], joined: Input[]): void {
    let isMatched = false;
    for (const cells of found) {
      const both = row === NO_CELLS ? cells : row.concat(cells);
      if (this.#on?.(both, constants) === false) continue;
      isMatched = true;
      if (this.#filter?.(both, constants) !== false) joined.push({ row: both, constants });
    }
    const alone = isMatched || this.#nulls === undefined ? undefined : row.concat(this.#nulls);
    if (alone !== undefined && this.#filter?.(alone, constants) !== false)
      joined.push({ row: alone, constants });
  }

  joinAll(inputs: readonly Input[], { rows }: Found): Input[] {
    const joined: Input[] = [];
    for (let i = 0; i < inputs.length; i++) this.join(inputs[i]!, rows[i]!, joined);
    return joined;
  }
}
