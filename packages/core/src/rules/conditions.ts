/** Evaluates the condition of a check on the cells of a row, in the three-valued logic of SQL (TB-21). */

import type { Field, Schema } from "apache-arrow";
import type { KeyValue } from "../arrow/key-value.ts";
import { typeText } from "../arrow/type-text.ts";
import type { Cells } from "../cells/cell.ts";
import { cellTypeOf } from "../cells/cell-types.ts";
import { comparableOf, type Measure, measureOf } from "../engine/cells/constants.ts";
import type { Check, Comparison, RuleValue } from "../schema/rules.ts";
import { compareValues, type SortValue } from "../table/sort-value.ts";

/** Null stands for unknown. A cell that the row lacks is null. */
export type Test = (cells: Cells) => boolean | null;

type Refuse = (why: string) => Error;

interface Operand {
  readonly field: Field;
  readonly measure: Measure;
  read(cells: Cells): SortValue;
}

const HOLDS: Readonly<Record<Comparison, (order: number) => boolean>> = {
  "=": (order) => order === 0,
  "<>": (order) => order !== 0,
  "<": (order) => order < 0,
  "<=": (order) => order <= 0,
  ">": (order) => order > 0,
  ">=": (order) => order >= 0,
};

/** @throws the result of `refuse` if the condition does not suit the columns */
export function compileCondition(schema: Schema, condition: Check["condition"], refuse: Refuse): Test {
  const compile = (part: Check["condition"]) => compileCondition(schema, part, refuse);
  if ("not" in condition) return negated(compile(condition.not));
  if ("and" in condition) return joined(condition.and.map(compile), false);
  if ("or" in condition) return joined(condition.or.map(compile), true);
  const [column, operator, operand] = condition;
  if (operator === "is null" || operator === "is not null") {
    const position = positionOf(schema, column, refuse);
    const isNull = operator === "is null";
    return (cells) => ((cells[position] ?? null) === null) === isNull;
  }
  const left = operandOf(schema, column, refuse);
  if (operator === "in") return among(left, operand, refuse);
  const holds = HOLDS[operator];
  if (typeof operand !== "object") {
    const constant = constantFor(left, operand!, refuse);
    return (cells) => {
      const value = left.read(cells);
      return value === null ? null : holds(compareValues(value, constant));
    };
  }
  const right = operandOf(schema, operand.column, refuse);
  const compare = comparisonOf(left, right, refuse);
  return (cells) => {
    const [a, b] = [left.read(cells), right.read(cells)];
    return a === null || b === null ? null : holds(compare(a, b));
  };
}

function negated(test: Test): Test {
  return (cells) => {
    const result = test(cells);
    return result === null ? null : !result;
  };
}

/** @param decisive the result of a part that decides the whole */
function joined(tests: readonly Test[], decisive: boolean): Test {
  return (cells) => {
    let whole: boolean | null = !decisive;
    for (const test of tests) {
      const result = test(cells);
      if (result === decisive) return decisive;
      if (result === null) whole = null;
    }
    return whole;
  };
}

function among(operand: Operand, list: readonly RuleValue[], refuse: Refuse): Test {
  const values = new Set(list.flatMap((each) => (each === null ? [] : constantFor(operand, each, refuse))));
  const otherwise = list.includes(null) ? null : false;
  return (cells) => {
    const value = operand.read(cells);
    if (value === null) return list.length === 0 ? false : null;
    return values.has(value) || otherwise;
  };
}

function positionOf({ names }: Schema, column: string, refuse: Refuse): number {
  const position = names.indexOf(column);
  if (position < 0) throw refuse(`needs the column ${JSON.stringify(column)}`);
  return position;
}

function operandOf(schema: Schema, column: string, refuse: Refuse): Operand {
  const position = positionOf(schema, column, refuse);
  const field = schema.fields[position]!;
  const measure = measureOf(field);
  if (measure === undefined) throw refuse(`cannot compare ${describe(field)}`);
  const { toKey, toSortValue = toKey } = cellTypeOf(field.type);
  const read = (cells: Cells): SortValue => {
    const cell = cells[position] ?? null;
    return cell === null || toSortValue === undefined ? (cell as SortValue) : toSortValue(cell);
  };
  return { field, measure, read };
}

function constantFor({ field }: Operand, value: RuleValue, refuse: Refuse): KeyValue {
  const constant = comparableOf(field, value);
  if (constant === undefined) throw refuse(`cannot compare ${describe(field)} with ${JSON.stringify(value)}`);
  return constant;
}

function comparisonOf(left: Operand, right: Operand, refuse: Refuse): (a: KeyValue, b: KeyValue) => number {
  const [first, second] = [left.measure, right.measure];
  if (first.kind === second.kind) {
    if (first.units === second.units) return compareValues;
    return (a, b) => compareValues(BigInt(a) * second.units!, BigInt(b) * first.units!);
  }
  if (![first, second].every(({ kind }) => kind === "number" || kind === "float"))
    throw refuse(`cannot compare ${describe(left.field)} with ${describe(right.field)}`);
  return (a, b) => compareValues(Number(a) / Number(first.units ?? 1), Number(b) / Number(second.units ?? 1));
}

function describe({ name, type }: Field): string {
  return `the column ${JSON.stringify(name)} of ${typeText(type)}`;
}
