/**
 * A statement as the planner understands it. Its names are resolved to positions, and each part that only the
 * engine understands is `Unknown`.
 */
import { DataType, type Field } from "@khonsu/core/apache-arrow";
import type { ConflictAction } from "../tables/conflicts.ts";
import type { TableName, TableRef } from "../tables/names.ts";
import type { TableShape } from "../tables/table-shape.ts";
import { type Scalar, timeOf, valueTypeOf } from "../values/scalar.ts";
import { sqlTypeOf } from "../values/sql-type.ts";

export type NamedTable = TableName & TableShape & { readonly ref: TableRef };

export interface Unknown {
  readonly kind: "unknown";
  /** For EXPLAIN, such as "the function upper". */
  readonly what: string;
}

export interface ColumnRef {
  readonly kind: "column";
  /** A position in `Statement.sources`. In DO UPDATE, 0 is the stored row and 1 is `excluded`. */
  readonly source: number;
  readonly position: number;
  readonly field: Field;
}

/** All items of the list in a parameter. */
export interface Items {
  readonly kind: "items";
  readonly index: number;
  /** The type to which they are cast, if any. */
  readonly field: Field | undefined;
}

/** A value that depends on no row. */
export type Constant =
  | Items
  /** A literal may change from one use of a plan to the next. */
  | { readonly kind: "parameter" | "literal"; readonly index: number }
  | { readonly kind: "fixed"; readonly value: Scalar | null }
  | { readonly kind: "now" | "today" }
  | { readonly kind: "cast"; readonly operand: Constant; readonly field: Field };

export interface Arithmetic {
  readonly kind: "arithmetic";
  readonly operator: "+" | "-" | "*";
  readonly left: Operand;
  readonly right: Operand;
}

export type Operand = ColumnRef | Constant | Arithmetic | Unknown;

export type Operator = "=" | "<>" | "<" | "<=" | ">" | ">=" | "is distinct" | "is not distinct";

/** NOT has been moved into the comparisons, so it matters only whether each part is true. */
export type Condition =
  | { readonly kind: "and" | "or"; readonly parts: readonly Condition[] }
  | { readonly kind: "compare"; readonly operator: Operator; readonly left: Operand; readonly right: Operand }
  | {
      readonly kind: "in";
      readonly isNegated: boolean;
      readonly operand: Operand;
      readonly items: readonly Constant[];
    }
  | { readonly kind: "null"; readonly isNegated: boolean; readonly operand: Operand }
  | Unknown;

/** A table in FROM, or the target of an UPDATE or DELETE. */
export interface Source {
  readonly table: NamedTable;
  /** Its alias, or else its name. */
  readonly name: string;
  /** Set for the right side of a left join: the conditions of its ON. */
  readonly on: readonly Condition[] | undefined;
}

export interface OrderKey {
  readonly column: ColumnRef;
  readonly isDescending: boolean;
  readonly nullsFirst: boolean;
}

export interface Select {
  readonly kind: "select";
  readonly output: readonly Operand[];
  /** Whether the result is one row, with the number of values other than null for each of `output`. */
  readonly isCount: boolean;
  readonly order: readonly OrderKey[];
  readonly limit: Operand | undefined;
  readonly offset: Operand | undefined;
}

/** New values by the positions of their columns. */
export type Assignments = ReadonlyMap<number, Operand>;

export interface Modify {
  readonly kind: "update" | "delete";
  readonly assignments: Assignments;
  readonly output: readonly Operand[];
}

export interface Insert {
  readonly kind: "insert";
  readonly table: NamedTable;
  /** Without the columns that get their defaults. */
  readonly rows: readonly Assignments[];
  readonly conflict: Conflict | undefined;
  readonly output: readonly Operand[];
}

export interface Conflict {
  readonly action: ConflictAction;
  /** The positions of the columns of its constraint. Empty if it names none. */
  readonly on: readonly number[];
  readonly assignments: Assignments;
  readonly conditions: readonly Condition[];
}

export interface Statement {
  /** Empty unless the statement is known to use only those rows of them that meet the conditions. */
  readonly sources: readonly Source[];
  /** Those of WHERE and of the inner joins. All must hold. */
  readonly conditions: readonly Condition[];
  /** The tables that the statement reads only as `sources`, and so in no subquery. */
  readonly confined: readonly NamedTable[];
  readonly action: Select | Modify | Insert | Unknown;
}

export function unknown(what: string): Unknown {
  return { kind: "unknown", what };
}

export function isConstant(operand: Operand): operand is Constant {
  return operand.kind !== "column" && operand.kind !== "arithmetic" && operand.kind !== "unknown";
}

/** Whether the engine converts a constant to the type of a column, and not the column to that of a cast. */
export function suits(constant: Constant, column: Field): boolean {
  if (!("field" in constant) || constant.field === undefined) return true;
  const kindOf = (field: Field) => {
    const type = valueTypeOf(field.type);
    return DataType.isInt(type) ? "integer" : timeOf(type) === undefined ? sqlTypeOf(field) : "time";
  };
  if (kindOf(constant.field) !== kindOf(column)) return false;
  return constant.kind === "items" || suits(constant.operand, constant.field);
}

export function columnsIn(part: Condition | Operand): readonly ColumnRef[] {
  if (part.kind === "column") return [part];
  if ("parts" in part) return part.parts.flatMap(columnsIn);
  if ("left" in part) return [...columnsIn(part.left), ...columnsIn(part.right)];
  return "operand" in part ? columnsIn(part.operand) : [];
}

/** The conditions that must all hold for this one. */
export function conjunctsOf(condition: Condition): readonly Condition[] {
  return condition.kind === "and" ? condition.parts.flatMap(conjunctsOf) : [condition];
}
