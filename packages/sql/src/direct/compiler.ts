/**
 * Turns operands and conditions into functions of a row. A row has the cells of its sources one after the
 * other. The constants of a run are converted once and before any row is read, because the engine reports
 * one that does not fit even if no row matches.
 */

import { DataType, type Field, Precision, TimeUnit } from "@khonsu/core/apache-arrow";
import type { Cell, CellRow } from "@khonsu/core/internal";
import { typeText } from "@khonsu/core/internal";
import { compareValues, type SortValue } from "@khonsu/core/tables";
import {
  type Arithmetic,
  type ColumnRef,
  type Condition,
  type Constant,
  columnsIn,
  type Items,
  isConstant,
  type Operand,
  type Operator,
  suits,
} from "../planner/statement.ts";
import type { Argument } from "../values/argument.ts";
import {
  cellOf,
  domainOf,
  haveSameCells,
  resultConversion,
  scalarReader,
  sortReader,
  unchanged,
} from "../values/cells.ts";
import { columnValue } from "../values/column-value.ts";
import { converted, type Scalar, valueTypeOf } from "../values/scalar.ts";
import { logicalTypeOf, sqlTypeOf } from "../values/sql-type.ts";
import { certain, NeedsEngine, UNCERTAIN } from "./needs-engine.ts";

/** What one run of a statement is given. */
export interface Arguments {
  readonly parameters: readonly Argument[];
  readonly literals: readonly Scalar[];
  /** In milliseconds. */
  readonly now: number;
}

/** The result of `Compiler.bind`. */
export type Constants = readonly unknown[];

export type Evaluate<T> = (row: CellRow, constants: Constants) => T;

const DAY_MS = 86_400_000;

const ORDERS: Readonly<Record<Operator, (order: number) => boolean>> = {
  "=": (order) => order === 0,
  "<>": (order) => order !== 0,
  "<": (order) => order < 0,
  "<=": (order) => order <= 0,
  ">": (order) => order > 0,
  ">=": (order) => order >= 0,
  "is distinct": (order) => order !== 0,
  "is not distinct": (order) => order === 0,
};

/** Its methods throw `NeedsEngine` for what it cannot evaluate, and so do the functions that they return. */
export class Compiler {
  readonly #offsets: readonly number[];
  readonly #wanted: readonly number[][];
  readonly #binders: ((given: Arguments) => unknown)[] = [];

  /** @param offsets for each source, the position of its first cell in a row */
  constructor(offsets: readonly number[]) {
    this.#offsets = offsets;
    this.#wanted = Array.from(offsets, () => []);
  }

  bind(given: Arguments): Constants {
    return this.#binders.map((bind) => bind(given));
  }

  /** The positions of the cells of a source that are used. The list grows until all is compiled. */
  wantedOf(source: number): readonly number[] {
    return this.#wanted[source]!;
  }

  /** The position of a column in a row. */
  positionOf({ source, position }: Pick<ColumnRef, "source" | "position">): number {
    if (!this.#wanted[source]!.includes(position)) this.#wanted[source]!.push(position);
    return this.#offsets[source]! + position;
  }

  /** A value that is computed once for each run. */
  once<T>(compute: (given: Arguments) => T): Evaluate<T> {
    const slot = this.#binders.push(compute) - 1;
    return (_, constants) => constants[slot] as T;
  }

  /** Undefined if there are no conditions. */
  all(conditions: readonly Condition[]): Evaluate<boolean> | undefined {
    if (conditions.length === 0) return undefined;
    return this.#test(conditions.length === 1 ? conditions[0]! : { kind: "and", parts: conditions });
  }

  /** The value as a cell of a column. */
  cell(operand: Operand, field: Field): Evaluate<Cell> {
    if (operand.kind === "column" && haveSameCells(operand.field, field)) return this.#column(operand);
    if (isConstant(operand)) return this.once(cellBinder(operand, field));
    if (logicalTypeOf(field) !== undefined) throw new NeedsEngine(`a cast to ${sqlTypeOf(field)}`);
    const scalar = this.#scalar(operand);
    return (row, constants) => {
      const value = scalar(row, constants);
      return value && certain(cellOf(value, field));
    };
  }

  /** The value as a cell of the column that the engine would return for it. */
  output(operand: Operand, field: Field): Evaluate<Cell> {
    if (operand.kind !== "column") return this.cell(operand, field);
    const convert =
      sqlTypeOf(operand.field) === sqlTypeOf(field) ? resultConversion(operand.field) : undefined;
    if (convert === undefined) throw hasType(operand.field);
    if (convert === unchanged) return this.#column(operand);
    const at = this.positionOf(operand);
    return (row) => (row[at] === null ? null : convert(row[at]!));
  }

  /** The value in the order of a column's values. */
  sortValue(operand: Operand, field: Field): Evaluate<SortValue> {
    if (domainOf(field) === undefined) throw hasType(field);
    const toSortValue = sortReader(field);
    if (isConstant(operand)) {
      const bind = cellBinder(operand, field);
      return this.once((given) => toSortValue(bind(given)));
    }
    if (operand.kind === "column" && domainOf(operand.field) !== domainOf(field))
      throw new NeedsEngine("a comparison that needs a cast");
    const cell = operand.kind === "column" ? this.#column(operand) : this.cell(operand, field);
    return (row, constants) => toSortValue(cell(row, constants));
  }

  isNull(operand: Operand): Evaluate<boolean> {
    if (isConstant(operand)) return this.once((given) => scalarOf(operand, given) === null);
    // The cell of a union is not null if its member is.
    if (operand.kind === "column" && sqlTypeOf(operand.field) === undefined) throw hasType(operand.field);
    const value = operand.kind === "column" ? this.#column(operand) : this.#scalar(operand);
    return (row, constants) => value(row, constants) === null;
  }

  #column(column: ColumnRef): Evaluate<Cell> {
    const at = this.positionOf(column);
    return (row) => row[at]!;
  }

  #test(condition: Condition): Evaluate<boolean> {
    switch (condition.kind) {
      case "unknown":
        throw new NeedsEngine(condition.what);
      case "and":
      case "or": {
        const [parts, decisive] = [condition.parts.map((part) => this.#test(part)), condition.kind === "or"];
        return (row, constants) => {
          for (let i = 0; i < parts.length; i++) if (parts[i]!(row, constants) === decisive) return decisive;
          return !decisive;
        };
      }
      case "null": {
        const isNull = this.isNull(condition.operand);
        return condition.isNegated ? (row, constants) => !isNull(row, constants) : isNull;
      }
      case "in": {
        const { isNegated, operand, items } = condition;
        const field = fieldOf([operand]);
        if (field === undefined) throw new NeedsEngine("IN without a column");
        const [value, toSortValue] = [this.sortValue(operand, field), sortReader(field)];
        const bind = cellsBinder(items, field);
        const values = this.once((given) => new Set(bind(given).map(toSortValue)));
        return (row, constants) => {
          const [own, all] = [value(row, constants), values(row, constants)];
          if (own === null) return isNegated && all.size === 0;
          return isNegated ? !all.has(own) && !all.has(null) : all.has(own);
        };
      }
      case "compare": {
        const field = fieldOf([condition.left, condition.right]);
        const side = (operand: Operand) => (field ? this.sortValue(operand, field) : this.#integer(operand));
        const [left, right] = [side(condition.left), side(condition.right)];
        const [holds, takesNulls] = [ORDERS[condition.operator], condition.operator.startsWith("is")];
        return (row, constants) => {
          const [a, b] = [left(row, constants), right(row, constants)];
          return (takesNulls || (a !== null && b !== null)) && holds(compareValues(a, b));
        };
      }
    }
  }

  /** Query builders write `1 = 1` and `true` for an empty condition. */
  #integer(operand: Operand): Evaluate<SortValue> {
    if (!isConstant(operand)) throw new NeedsEngine("arithmetic without a column");
    return this.once((given) => {
      const value = scalarOf(operand, given);
      if (value !== null && value.kind !== "integer" && value.kind !== "boolean") throw UNCERTAIN;
      return value && BigInt(value.value);
    });
  }

  #scalar(operand: Exclude<Operand, Constant>): Evaluate<Scalar | null> {
    if (operand.kind === "unknown") throw new NeedsEngine(operand.what);
    if (operand.kind === "arithmetic") return this.#arithmetic(operand);
    const [read, at] = [scalarReader(operand.field), this.positionOf(operand)];
    if (read === undefined) throw hasType(operand.field);
    return (row) => (row[at] === null ? null : certain(read(row[at]!)));
  }

  /** Operands and results must fit the type of each column in the expression, so nothing can overflow. */
  #arithmetic(expression: Arithmetic): Evaluate<Scalar | null> {
    const types = columnsIn(expression).map(({ field }) => valueTypeOf(field.type));
    const fitted = (value: Scalar | null) => {
      if (value === null) return null;
      if (value.kind !== "integer" && value.kind !== "decimal" && value.kind !== "float") throw UNCERTAIN;
      for (let i = 1; i < types.length; i++) certain(converted(value, types[i]!));
      return certain(converted(value, types[0]!));
    };
    const [left, right] = [expression.left, expression.right].map((operand): Evaluate<Scalar | null> => {
      if (isConstant(operand)) return this.once((given) => fitted(scalarOf(operand, given)));
      const scalar = this.#scalar(operand);
      return (row, constants) => fitted(scalar(row, constants));
    }) as [Evaluate<Scalar | null>, Evaluate<Scalar | null>];
    const { operator } = expression;
    if (
      types.length === 0 ||
      !types.every((type) => hasArithmetic(type, operator) && type.typeId === types[0]!.typeId)
    )
      throw new NeedsEngine(`the operator ${operator} on such values`);
    return (row, constants) => {
      const [a, b] = [left(row, constants), right(row, constants)];
      if (a === null || b === null) return null;
      // Both values are numbers, or both are bigints.
      const [x, y] = [a.value as number, b.value as number];
      return fitted({ ...a, value: operator === "+" ? x + y : operator === "-" ? x - y : x * y } as Scalar);
    };
  }
}

export function cellBinder(constant: Constant, field: Field): (given: Arguments) => Cell {
  if (!suits(constant, field)) throw new NeedsEngine("a cast");
  return (given) => {
    const value = scalarOf(constant, given);
    return value && certain(cellOf(value, field));
  };
}

/** As `cellBinder`, for constants that may be lists. */
export function cellsBinder(
  constants: readonly Constant[],
  field: Field,
): (given: Arguments) => readonly Cell[] {
  const binders = constants.map((constant): ((given: Arguments) => readonly Cell[]) => {
    if (constant.kind === "items") return itemsBinder(constant, field);
    const bind = cellBinder(constant, field);
    return (given) => [bind(given)];
  });
  return binders.length === 1 ? binders[0]! : (given) => binders.flatMap((bind) => bind(given));
}

function itemsBinder(items: Items, field: Field): (given: Arguments) => readonly Cell[] {
  if (!suits(items, field)) throw new NeedsEngine("a cast");
  const type = sqlTypeOf(field);
  // Unlike a single value, the text or bytes in a list are not cast to the type of the column.
  const uncast = (item: Scalar) =>
    (item.kind === "text" && type !== "VARCHAR") || (item.kind === "bytes" && type !== "BLOB")
      ? undefined
      : item;
  const typed = items.field === undefined ? uncast : (item: Scalar) => columnValue(item, items.field!);
  return (given) => {
    const list = given.parameters[items.index];
    if (!Array.isArray(list)) throw UNCERTAIN;
    return list.map((item) => item && certain(cellOf(certain(typed(item)), field)));
  };
}

export function scalarOf(constant: Constant, given: Arguments): Scalar | null {
  switch (constant.kind) {
    case "fixed":
      return constant.value;
    case "literal":
      return given.literals[constant.index]!;
    case "now":
      // The engine's time zone is UTC, so its zoned timestamps equal the others.
      return { kind: "time", value: BigInt(given.now) * 1_000_000n, type: TimeUnit.MICROSECOND };
    case "today":
      return { kind: "time", value: BigInt(given.now - (given.now % DAY_MS)) * 1_000_000n, type: "date" };
    case "cast": {
      const value = scalarOf(constant.operand, given);
      return value && certain(columnValue(value, constant.field));
    }
    default: {
      const value = given.parameters[constant.index];
      if (value === undefined || Array.isArray(value)) throw UNCERTAIN;
      return value as Scalar | null;
    }
  }
}

/** The column whose type the values are compared in. Undefined if they are all constants. */
function fieldOf(operands: readonly Operand[]): Field | undefined {
  for (const operand of operands) if (operand.kind === "unknown") throw new NeedsEngine(operand.what);
  return (operands.find((operand) => operand.kind === "column") ?? operands.flatMap(columnsIn)[0])?.field;
}

function hasType({ name, type }: Field): NeedsEngine {
  return new NeedsEngine(`the column ${name} of the type ${typeText(type)}`);
}

function hasArithmetic(type: DataType, operator: Arithmetic["operator"]): boolean {
  if (DataType.isFloat(type)) return type.precision === Precision.DOUBLE;
  return DataType.isInt(type) || (DataType.isDecimal(type) && operator !== "*");
}
