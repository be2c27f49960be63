/** Runs a query whose rows come from keys and ranges of indexes. */
import type { Field } from "@khonsu/core/apache-arrow";
import type { Cell, CellRow } from "@khonsu/core/internal";
import { compareValues, FIRST, type Flow, LAST, wait } from "@khonsu/core/tables";
import { type Step, stepsOf } from "../planner/reading.ts";
import {
  isConstant,
  type NamedTable,
  type Operand,
  type OrderKey,
  type Select,
  type Statement,
} from "../planner/statement.ts";
import { type Compiler, type Constants, type Evaluate, scalarOf } from "./compiler.ts";
import { certain, HELD_CELLS_MAX, NeedsEngine, ROWS_MAX, TOO_MANY_ROWS, UNCERTAIN } from "./needs-engine.ts";
import { inputsOf, pause, type Runs } from "./runs.ts";
import { compilerFor, type Found, type Input, NO_CELLS, type OpenTable, StepReader } from "./step-reader.ts";

type Comparison = (a: CellRow, b: CellRow) => number;

/** If too few of its rows meet the conditions, a range is read again with so many times as many. */
const LIMIT_GROWTH = 4;
const NO_CONSTANTS: Constants = [];

export class DirectSelect {
  readonly kind = "select";
  readonly readers: readonly StepReader[];
  /** Set if the store counts the rows without reading them. */
  readonly #counts: "table" | "ranges" | undefined;
  readonly #compiler: Compiler;
  /** Those of a row, or for a count 1 if the row has a value. */
  readonly #output: readonly Evaluate<Cell>[];
  readonly #isCount: boolean;
  readonly #compare: Comparison | undefined;
  /** Compares by the first keys, as far as they belong to the first step. */
  readonly #compareFirst: Comparison;
  readonly #limit: Evaluate<number>;
  readonly #offset: Evaluate<number>;

  /** @param fields those of the result @throws NeedsEngine */
  constructor(statement: Statement, select: Select, tables: readonly NamedTable[], fields: readonly Field[]) {
    const { sources, conditions } = statement;
    const { isCount, limit, offset, order, output } = select;
    const steps = stepsOf(statement, limit === undefined || isCount ? undefined : order);
    const [first] = steps;
    const countsRows =
      isCount && sources.length === 1 && output.every((each) => isNeverNull(each, sources[0]!.table));
    const isOneRange =
      first?.lookups.length === 1 && !first.lookups[0]!.isUnique && first.filters.length === 0;
    const isWhole = conditions.length === 0 && sources[0]!.table.metadata?.definition !== undefined;
    this.#counts = !countsRows ? undefined : isOneRange ? "ranges" : isWhole ? "table" : undefined;
    if (this.#counts !== "table") requireSteps(statement, steps);
    const compiler = compilerFor(statement, steps);
    this.#compiler = compiler;
    this.readers = steps.map((step) => new StepReader(compiler, statement, step, { tables, isWhole: false }));
    this.#isCount = isCount;
    this.#output = output.map((operand, i) => {
      if (!isCount) return compiler.output(operand, fields[i]!);
      const isNull = compiler.isNull(operand);
      return (row, constants) => (isNull(row, constants) ? 0 : 1);
    });
    const others = order.findIndex(({ column }) => column.source !== first!.source);
    this.#compare = order.length === 0 ? undefined : comparisonOf(compiler, order);
    this.#compareFirst = comparisonOf(compiler, others < 0 ? order : order.slice(0, others));
    this.#limit = countOf(compiler, limit, Number.POSITIVE_INFINITY);
    this.#offset = countOf(compiler, offset, 0);
  }

  /** @throws NeedsEngine */
  *run(open: readonly OpenTable[], runs: Runs): Flow<readonly CellRow[]> {
    if (runs.count === 1) return yield* this.#runOnce(open, inputsOf(this.#compiler, runs, 0, 1)[0]!);
    const rows: CellRow[] = [];
    for (let from = 0; from < runs.count; from += ROWS_MAX) {
      if (from > 0) yield* pause(runs);
      const inputs = inputsOf(this.#compiler, runs, from, from + ROWS_MAX);
      // A client fetches the keys of all these runs at once.
      const [first] = this.readers;
      const hasKeys = first?.lookups.every(({ lookup }) => lookup.isUnique);
      const found = hasKeys ? yield* first!.read(open, inputs, undefined, HELD_CELLS_MAX) : undefined;
      for (const [i, input] of inputs.entries()) {
        for (const row of yield* this.#runOnce(open, input, found && { rows: [found.rows[i]!], ends: [] }))
          rows.push(row);
        if (rows.length * this.#output.length > HELD_CELLS_MAX) throw UNCERTAIN;
      }
    }
    return rows;
  }

  /** @param given the rows of the first step, if they have been read */
  *#runOnce(open: readonly OpenTable[], input: Input, given?: Found): Flow<readonly CellRow[]> {
    const { constants } = input;
    const offset = this.#offset(NO_CELLS, constants);
    const end = offset + this.#limit(NO_CELLS, constants);
    const readers = this.readers;
    if (end === offset) return [];
    if (this.#counts !== undefined) {
      const ranges = readers[0]?.lookups[0]?.ranges(NO_CELLS, constants) ?? [
        { index: "", low: FIRST, high: LAST },
      ];
      const count = certain(yield* wait(open[0]!.cells!.count(ranges)));
      return offset > 0 ? [] : [this.#output.map(() => count)];
    }
    const inputs = [input];
    for (let limit = Math.min(end, ROWS_MAX); ; limit = Math.min(limit * LIMIT_GROWTH, ROWS_MAX)) {
      const found = given ?? (yield* readers[0]!.read(open, inputs, limit));
      let joined = readers[0]!.joinAll(inputs, found);
      for (let i = 1; i < readers.length; i++)
        joined = readers[i]!.joinAll(joined, yield* readers[i]!.read(open, joined));
      if (this.#isCount) {
        const counted = (value: Evaluate<Cell>) =>
          joined.reduce((sum, { row }) => sum + (value(row, constants) as number), 0);
        return offset > 0 ? [] : [this.#output.map(counted)];
      }
      const compare = this.#compare;
      if (compare !== undefined && joined.length > 1) joined.sort((a, b) => compare(a.row, b.row));
      // The rows that a range has left must all come after the last one of the result.
      const last = joined[end - 1]?.row;
      if (found.ends.every((row) => last !== undefined && this.#compareFirst(row, last) >= 0))
        return joined.slice(offset, end).map(({ row }) => this.#output.map((value) => value(row, constants)));
      if (limit === ROWS_MAX) throw TOO_MANY_ROWS;
    }
  }
}

/** @throws NeedsEngine unless there is a step for each source */
export function requireSteps({ sources }: Statement, steps: readonly Step[]): void {
  const missing = sources.find((_, i) => !steps.some(({ source }) => source === i));
  if (missing !== undefined) throw new NeedsEngine(`no condition on a key or an index of ${missing.name}`);
}

function isNeverNull(operand: Operand, { columns }: NamedTable): boolean {
  if (operand.kind === "fixed") return operand.value !== null;
  return operand.kind === "column" && !columns[operand.position]!.isNullable;
}

function comparisonOf(compiler: Compiler, order: readonly OrderKey[]): Comparison {
  const keys = order.map(({ column, isDescending, nullsFirst }) => ({
    value: compiler.sortValue(column, column.field),
    direction: isDescending ? -1 : 1,
    nullDirection: nullsFirst ? -1 : 1,
  }));
  return (a, b) => {
    for (const { value, direction, nullDirection } of keys) {
      const [x, y] = [value(a, NO_CONSTANTS), value(b, NO_CONSTANTS)];
      const order = compareValues(x, y);
      if (order !== 0) return order * (x === null || y === null ? nullDirection : direction);
    }
    return 0;
  };
}

/** The value of LIMIT or OFFSET. */
function countOf(compiler: Compiler, operand: Operand | undefined, otherwise: number): Evaluate<number> {
  if (operand === undefined) return () => otherwise;
  if (!isConstant(operand)) throw new NeedsEngine("a LIMIT that is computed");
  return compiler.once((given) => {
    const count = scalarOf(operand, given);
    if (count === null) return otherwise;
    if (count.kind !== "integer" || count.value < 0n || count.value > 2n ** 32n) throw UNCERTAIN;
    return Number(count.value);
  });
}
