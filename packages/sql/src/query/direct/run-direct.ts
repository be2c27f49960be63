/**
 * Evaluates a simple statement on a few rows in this process, which costs less than one call of the engine.
 * The result is the one that the engine would return. Anything that could round, overflow or fail makes it
 * give up before it has an effect, and the engine then runs the statement (SQ-8).
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { concatBatches } from "@khonsu/core";
import {
  type Data,
  DataType,
  Int64,
  Precision,
  type RecordBatch,
  type Schema,
} from "@khonsu/core/apache-arrow";
import { holdsUuidBytes } from "@khonsu/core/internal";
import { batchOfColumns } from "@khonsu/core/tables";
import { batchFromTyped } from "../../batches/fitted.ts";
import { aborted } from "../../engine/engine.ts";
import { resolveConstant } from "../../parameters.ts";
import type { TableShape } from "../../tables/table-shape.ts";
import type { Constant } from "../../text/constants.ts";
import { columnValue } from "../../values/column-value.ts";
import { compareScalars, converted, type Scalar, valueTypeOf } from "../../values/scalar.ts";
import { columnOf, scalarAt } from "../../values/scalar-column.ts";
import { logicalTypeOf, sqlTypeOf } from "../../values/sql-type.ts";
import type { Plan } from "../plan.ts";
import type { Assignments, Comparison, DirectStatement, Expression } from "./parse-direct.ts";

/** Draws the values of the columns that an INSERT omits. */
interface Defaults {
  /** Gives the value of each of `count` rows. Undefined stands for one that only the engine handles. */
  scalars(column: number, count: number): Promise<(row: number) => Scalar | null | undefined>;
}

/** The engine is faster for more comparisons or values than this. */
const STEPS_MAX = 20_000;
/** The engine runs the statement again for each row of parameters, which takes as long as these steps. */
const STEPS_PER_RUN = 3_000;
/** After this many steps the affected rows become columns, which leave the heap, and other work runs. */
const SLICE_STEPS = 100_000;
/** The fetched rows and their assigned values stay in the heap until the last run. */
const HELD_CELLS_MAX = 200_000;
const NONE: ReadonlyMap<number, Cell> = new Map();
const NEEDS_ENGINE = new Error("The statement needs the engine");

type Cell = Scalar | null;

interface Row {
  /** The position among the fetched rows; -1 for a new row. */
  readonly position: number;
  /** The values that the statement has assigned. */
  readonly assigned: ReadonlyMap<number, Cell>;
}

/** The constants of each comparison in the current run, converted to its column, without nulls. */
type Compared = readonly (readonly Scalar[])[];
/** Returns at least the rows that match in the current run, in order. */
type Candidates = (compared: Compared) => readonly Row[];

/** A value with the types of the columns that it was computed from. */
interface Computed {
  readonly cell: Cell;
  readonly types: readonly DataType[];
}

/**
 * @param rows those that the key or an index has found; undefined for INSERT
 * @param parameters the statement runs once for each row
 * @param generated for INSERT
 * @returns the result of a query, or what `Scratch.text` describes; undefined if the engine has to run it
 */
export async function runDirect(
  plan: Plan,
  shape: TableShape,
  rows: RecordBatch | undefined,
  parameters: RecordBatch | undefined,
  signal?: AbortSignal,
  generated?: Defaults,
): Promise<RecordBatch | undefined> {
  const hasValues = (parameters?.numCols ?? 0) === plan.parameters.fields.length && parameters?.numRows !== 0;
  if (plan.direct === undefined || !hasValues) return undefined;
  try {
    const evaluation = new Evaluation(plan, shape, rows, parameters);
    if (generated !== undefined) await evaluation.drawDefaults(generated);
    return await evaluation.result(signal);
  } catch (error) {
    if (error === NEEDS_ENGINE) return undefined;
    throw error;
  }
}

function certain<T>(value: T | undefined): T {
  if (value === undefined) throw NEEDS_ENGINE;
  return value;
}

class Evaluation {
  readonly #plan: Plan;
  readonly #statement: DirectStatement;
  readonly #shape: TableShape;
  readonly #rows: RecordBatch | undefined;
  readonly #parameters: RecordBatch | undefined;
  /** By the position of its column, a function that returns the next value of a default. */
  readonly #defaults = new Map<number, () => Cell>();
  /** The current row of the parameters. */
  #run = 0;
  #steps = 0;

  constructor(
    plan: Plan,
    shape: TableShape,
    rows: RecordBatch | undefined,
    parameters: RecordBatch | undefined,
  ) {
    this.#plan = plan;
    this.#statement = plan.direct!;
    this.#shape = shape;
    this.#rows = rows;
    this.#parameters = parameters;
  }

  async drawDefaults(generated: Defaults): Promise<void> {
    for (const [i, { rule }] of this.#shape.columns.entries()) {
      if (rule === undefined) continue;
      const omitting = this.#statement.assignments.filter((list) => !list.has(i)).length;
      if (omitting === 0) continue;
      const valueAt = await generated.scalars(i, omitting * (this.#parameters?.numRows ?? 1));
      let next = 0;
      this.#defaults.set(i, () => certain(valueAt(next++)));
    }
  }

  async result(signal: AbortSignal | undefined): Promise<RecordBatch> {
    const fetched = this.#rows?.numRows ?? 0;
    if (fetched * (1 + (this.#statement.assignments[0]?.size ?? 0)) > HELD_CELLS_MAX) throw NEEDS_ENGINE;
    const current = new Map<number, Row>();
    for (let position = 0; position < fetched; position++)
      current.set(position, { position, assigned: NONE });
    const runs = this.#parameters?.numRows ?? 1;
    const candidates = runs > 1 && fetched > 1 ? this.#lookUpIn(current) : () => [...current.values()];
    const width = this.#shape.columns.length;
    const slices: RecordBatch[] = [];
    for (;;) {
      const affected: Row[] = [];
      const end = this.#steps + SLICE_STEPS;
      for (; this.#run < runs && this.#steps + affected.length * width < end; this.#run++)
        this.#runOnce(current, candidates, affected);
      slices.push(this.#batchOf(affected));
      if (this.#run === runs) return concatBatches(slices);
      await nextTurn();
      if (signal?.aborted) throw aborted(signal);
    }
  }

  #batchOf(rows: readonly Row[]): RecordBatch {
    const { target, schema } = this.#plan;
    const output = this.#output(rows, schema);
    if (target === undefined) return batchOfColumns(schema, output);
    const isInsert = this.#rows === undefined;
    const written = isInsert ? this.#shape.columns.keys() : (this.#statement.assignments[0]?.keys() ?? []);
    const columns = [...written].sort((a, b) => a - b).map((i) => this.#column(rows, i, this.#typeOf(i)));
    const positions = rows.map(({ position }): Scalar => ({ kind: "integer", value: BigInt(position) }));
    return batchFromTyped([...(isInsert ? [] : [columnOf(new Int64(), positions)]), ...columns, ...output]);
  }

  /** Changes `current`, and adds to `affected`. */
  #runOnce(current: Map<number, Row>, candidates: Candidates, affected: Row[]): void {
    const { where, assignments } = this.#statement;
    const kind = this.#plan.target?.kind;
    if (this.#rows === undefined) for (const row of this.#newRows()) affected.push(row);
    const compared = where.map((comparison) => this.#valuesOf(comparison));
    for (const old of candidates(compared).filter((row) => this.#matches(row, compared))) {
      const row = kind === "update" ? this.#updated(old, assignments[0]!) : old;
      if (kind === "delete") current.delete(row.position);
      else current.set(row.position, row);
      affected.push(row);
    }
    // The engine reports a constant that does not fit even if no row matches.
    for (const [column, value] of kind === "update" ? assignments[0]! : [])
      this.#convert(this.#evaluate(value, undefined).cell, column);
  }

  /** Finds the rows that a run can match, by its equalities on columns that no run changes. */
  #lookUpIn(current: ReadonlyMap<number, Row>): Candidates {
    const { where, assignments } = this.#statement;
    const equalities = where.flatMap(({ column, signs }, i) =>
      signs.every((sign) => sign === 0) && !assignments[0]?.has(column) ? [{ column, i }] : [],
    );
    const extended = (name: string, cell: Cell) => `${name}\0${cell?.value}`;
    const byName = Map.groupBy(current.values(), (row) =>
      equalities.reduce((name, { column }) => extended(name, this.#cell(row, column, 0)), ""),
    );
    return (compared) => {
      let names = [""];
      for (const { i } of equalities) {
        const values = compared[i]!;
        this.#count(names.length * values.length);
        names = names.flatMap((name) => values.map((value) => extended(name, value)));
      }
      return [...new Set(names)]
        .flatMap((name) => byName.get(name) ?? [])
        .flatMap(({ position }) => current.get(position) ?? [])
        .sort((a, b) => a.position - b.position);
    };
  }

  #newRows(): readonly Row[] {
    const lists = this.#statement.assignments;
    const none: Row = { position: -1, assigned: NONE };
    return lists.map((list) => {
      const all = this.#shape.columns.map(({ default: value, isText }, i): [number, Expression] => {
        if (isText) throw NEEDS_ENGINE;
        const constant = (): Cell => (value === undefined ? null : { kind: "text", value });
        return [i, list.get(i) ?? { literal: (this.#defaults.get(i) ?? constant)() }];
      });
      return this.#updated(none, new Map(all));
    });
  }

  #updated(row: Row, assignments: Assignments): Row {
    const assigned = new Map(row.assigned);
    for (const [column, expression] of assignments) {
      const cell = this.#convert(this.#evaluate(expression, row).cell, column);
      if (cell === null && !this.#shape.columns[column]!.isNullable) throw NEEDS_ENGINE;
      assigned.set(column, cell);
    }
    return { position: row.position, assigned };
  }

  #matches(row: Row, compared: Compared): boolean {
    return this.#statement.where.every(({ column, signs }, i) => {
      const values = compared[i]!;
      const cell = this.#cell(row, column, Math.max(1, values.length));
      return cell !== null && values.some((value) => signs.includes(compareScalars(cell, value)));
    });
  }

  #valuesOf({ column, constants }: Comparison): readonly Scalar[] {
    return constants.flatMap((constant) => this.#convert(this.#constant(constant), column) ?? []);
  }

  /**
   * Operands and results must fit the type of each column in the expression, so nothing can overflow.
   *
   * @param row undefined for a row of nulls
   */
  #evaluate(expression: Expression, row: Row | undefined): Computed {
    if ("column" in expression) {
      const { column } = expression;
      // The casts from these types differ from those of the types that store them.
      if (logicalTypeOf(this.#shape.schemaOfRows.fields[column]!) !== undefined) throw NEEDS_ENGINE;
      return { cell: row ? this.#cell(row, column) : null, types: [this.#typeOf(column)] };
    }
    if (!("operator" in expression)) return { cell: this.#constant(expression), types: [] };
    const [left, right] = [this.#evaluate(expression.left, row), this.#evaluate(expression.right, row)];
    const types = [...left.types, ...right.types];
    if (types.length === 0 || !types.every(hasArithmetic)) throw NEEDS_ENGINE;
    const fitted = (cell: Cell) => {
      if (!isOperand(cell)) throw NEEDS_ENGINE;
      return cell && types.map((type) => certain(converted(cell, type)))[0]!;
    };
    const [a, b] = [fitted(left.cell), fitted(right.cell)];
    if (a === null || b === null) return { cell: null, types };
    const { operator } = expression;
    if (operator === "*" && a.kind === "decimal") throw NEEDS_ENGINE;
    // Both values are numbers, or both are bigints.
    const [x, y] = [a.value as number, b.value as number];
    const value = operator === "+" ? x + y : operator === "-" ? x - y : x * y;
    return { cell: fitted({ ...a, value } as Scalar), types };
  }

  #output(rows: readonly Row[], { fields }: Schema): readonly Data[] {
    const { output } = this.#statement;
    const isUnknown = output.length > 0 && !this.#plan.isSchemaKnown;
    if (isUnknown || fields.length !== output.length) throw NEEDS_ENGINE;
    return output.map((column, i) => {
      if (sqlTypeOf(fields[i]!) !== this.#shape.columns[column]!.type) throw NEEDS_ENGINE;
      const field = fields[i]!;
      if (!holdsUuidBytes(this.#shape.schemaOfRows.fields[column]!))
        return this.#column(rows, column, field.type);
      const cells = rows.map((row) => this.#cell(row, column));
      return columnOf(
        field.type,
        cells.map((cell) => cell && certain(columnValue(cell, field))),
      );
    });
  }

  #column(rows: readonly Row[], column: number, type: DataType): Data {
    return columnOf(
      type,
      rows.map((row) => this.#cell(row, column)),
    );
  }

  #cell({ position, assigned }: Row, column: number, steps = 1): Cell {
    this.#count(steps);
    if (assigned.has(column)) return assigned.get(column)!;
    return certain(scalarAt(this.#rows!.data.children[column]!, position));
  }

  #constant(constant: Constant): Cell {
    this.#count(1);
    return certain(resolveConstant(constant, this.#plan.parameters, this.#parameters, this.#run));
  }

  #convert(cell: Cell, column: number): Cell {
    return cell && certain(columnValue(cell, this.#shape.schemaOfRows.fields[column]!));
  }

  #typeOf(column: number): DataType {
    return valueTypeOf(this.#shape.schemaOfRows.fields[column]!.type);
  }

  #count(steps: number): void {
    this.#steps += steps;
    if (this.#steps > STEPS_MAX + this.#run * STEPS_PER_RUN) throw NEEDS_ENGINE;
  }
}

function isOperand(cell: Cell): boolean {
  return cell === null || cell.kind === "integer" || cell.kind === "decimal" || cell.kind === "float";
}

function hasArithmetic(type: DataType): boolean {
  if (DataType.isFloat(type)) return type.precision === Precision.DOUBLE;
  return DataType.isInt(type) || DataType.isDecimal(type);
}
