/** Chooses the keys and index ranges that hold all rows of a table which meet some conditions (SQ-4). */
import { type IndexDefinition, keyIndexOf } from "@khonsu/core/tables";
import { positionsIn } from "../tables/table-shape.ts";
import { domainOf } from "../values/cells.ts";
import {
  type ColumnRef,
  type Condition,
  type Constant,
  conjunctsOf,
  isConstant,
  type NamedTable,
  type Operand,
  type Operator,
  type OrderKey,
  suits,
} from "./statement.ts";

/** A value that is known before the rows are read. */
export type Known = Constant | ColumnRef;

export interface Limit {
  readonly value: Known;
  readonly isInclusive: boolean;
}

/** Some keys, or some ranges of one index. */
export interface Lookup {
  readonly index: IndexDefinition;
  /** The positions of the indexed columns, and then of the other columns of the key. */
  readonly positions: readonly number[];
  /** For each of the first of them, the values that it may have. */
  readonly equal: readonly (readonly Known[] | "null")[];
  /** Those of the next one. */
  readonly lower: readonly Limit[];
  readonly upper: readonly Limit[];
  /** Whether `equal` names single rows. */
  readonly isUnique: boolean;
  /** Set if each range has its rows in the order of the statement, so that LIMIT can end it. */
  readonly order: { readonly isReverse: boolean; readonly readsNullsApart: boolean } | undefined;
  /** The conditions that all its rows meet. */
  readonly used: readonly Condition[];
  /** A guess of the number of its rows. There are no statistics, so only the order of these matters. */
  readonly cost: number;
}

/** What a condition says about one column. */
type Term = { readonly position: number; readonly condition: Condition } & (
  | { readonly kind: "equal"; readonly values: readonly Known[] | "null" }
  | { readonly kind: "lower" | "upper"; readonly limit: Limit }
);

export interface LookupContext {
  readonly table: NamedTable;
  readonly source: number;
  /** The sources whose rows have been read. */
  readonly known: ReadonlySet<number>;
  /** Set if the statement needs only the first rows in this order. */
  readonly order?: readonly OrderKey[] | undefined;
  /** Replaces the table's indexes, and is used only with a value for each column. */
  readonly only?: IndexDefinition | undefined;
}

const TABLE_ROWS = 1e6;
/** The share of the rows that an equality, a limit, and an early end leave. */
const [EQUAL_SHARE, LIMIT_SHARE, ORDER_SHARE] = [0.001, 0.2, 0.3];
/** The length that a list in a parameter is taken to have. */
const LIST_ITEMS = 10;
/** An OR with more branches than this is left to the engine, unless it compares one column. */
const BRANCHES_MAX = 64;

const MIRRORED: Partial<Record<Operator, Operator>> = {
  "=": "=",
  "<": ">",
  "<=": ">=",
  ">": "<",
  ">=": "<=",
};

/** Undefined if the whole table has to be read. */
export function lookupsFor(
  context: LookupContext,
  conditions: readonly Condition[],
): readonly Lookup[] | undefined {
  return context.table.metadata?.keyColumn === undefined ? undefined : cheapest(context, conditions, []);
}

export function costOf(lookups: readonly Lookup[]): number {
  return lookups.reduce((sum, { cost }) => sum + cost, 0);
}

/** @param outer the terms beside the OR of which the conditions are a branch */
function cheapest(
  context: LookupContext,
  conditions: readonly Condition[],
  outer: readonly Term[],
): readonly Lookup[] | undefined {
  const own = conditions.map((condition) => termOf(context, condition));
  const terms = [...own.filter((term) => term !== undefined), ...outer];
  const choices = indexesOf(context).flatMap((index) => {
    const lookup = lookupIn(context, index, terms);
    return lookup === undefined ? [] : [[lookup]];
  });
  for (const [i, condition] of conditions.entries()) {
    if (condition.kind !== "or" || own[i] !== undefined || condition.parts.length > BRANCHES_MAX) continue;
    const branches = condition.parts.map((part) => cheapest(context, conjunctsOf(part), terms));
    if (!branches.includes(undefined)) choices.push(branches.flatMap((each) => each!));
  }
  return choices.sort((a, b) => costOf(a) - costOf(b))[0];
}

function indexesOf({ table: { metadata }, only }: LookupContext): readonly IndexDefinition[] {
  return only ? [only] : [keyIndexOf(metadata!.keyColumn!), ...(metadata!.definition?.indexes ?? [])];
}

function lookupIn(
  context: LookupContext,
  index: IndexDefinition,
  terms: readonly Term[],
): Lookup | undefined {
  const { metadata, schemaOfRows } = context.table;
  const key = keyIndexOf(metadata!.keyColumn!).on;
  const positions = positionsIn(schemaOfRows, [...new Set([...index.on, ...key])]);
  const equal: Lookup["equal"][number][] = [];
  const used: Condition[] = [];
  let [count, isUnique] = [1, false];
  for (const position of positions) {
    const choices = terms.flatMap((term) =>
      term.kind === "equal" && term.position === position ? term : [],
    );
    const [term] = choices.sort((a, b) => countOf(a.values) - countOf(b.values));
    if (term === undefined) break;
    equal.push(term.values);
    used.push(term.condition);
    count *= countOf(term.values);
    isUnique = index.unique && equal.length === index.on.length && !equal.includes("null");
    if (isUnique)
      return { index, positions, equal, lower: [], upper: [], isUnique, order: undefined, used, cost: count };
  }
  // An undeclared table has no ranges.
  if (context.only !== undefined || metadata!.definition === undefined) return undefined;
  const limits = terms.flatMap((term) =>
    term.kind !== "equal" && term.position === positions[equal.length] ? term : [],
  );
  const [lower, upper] = ["lower", "upper"].map((side) =>
    limits.flatMap(({ kind, limit }) => (kind === side ? limit : [])),
  );
  const order = orderOf(context, positions, equal.length, limits.length > 0);
  if (equal.length + limits.length === 0 && (order === undefined || context.order!.length === 0))
    return undefined;
  const sides = Number(lower!.length > 0) + Number(upper!.length > 0);
  const rows = TABLE_ROWS * EQUAL_SHARE ** equal.length * LIMIT_SHARE ** sides * (order ? ORDER_SHARE : 1);
  used.push(...limits.map(({ condition }) => condition));
  return {
    index,
    positions,
    equal,
    lower: lower!,
    upper: upper!,
    isUnique,
    order,
    used,
    cost: count * (2 + rows),
  };
}

function countOf(values: readonly Known[] | "null"): number {
  return values === "null" ? 1 : values[0]?.kind === "items" ? LIST_ITEMS : values.length;
}

/** @param fixed the number of columns that have one value in each range */
function orderOf(
  { order, source, table }: LookupContext,
  positions: readonly number[],
  fixed: number,
  hasLimit: boolean,
): Lookup["order"] {
  if (order === undefined) return undefined;
  let [next, isReverse, readsNullsApart] = [fixed, false, false];
  for (const { column, isDescending, nullsFirst } of order) {
    // No two rows have the same entry.
    if (next === positions.length) break;
    const at = column.source === source ? positions.indexOf(column.position) : -1;
    if (at >= 0 && at < next) continue;
    if (at !== next || (next > fixed && isDescending !== isReverse)) return undefined;
    isReverse = isDescending;
    // An index has its nulls last, and so first if it is read backwards.
    const hasNulls = table.columns[column.position]!.isNullable && !(next === fixed && hasLimit);
    if (hasNulls && nullsFirst !== isReverse) {
      if (next > fixed) return undefined;
      readsNullsApart = true;
    }
    next++;
  }
  return { isReverse, readsNullsApart };
}

function termOf(context: LookupContext, condition: Condition): Term | undefined {
  const isOwn = (operand: Operand): operand is ColumnRef =>
    operand.kind === "column" && operand.source === context.source && domainOf(operand.field) !== undefined;
  const equal = ({ position }: ColumnRef, values: readonly Known[] | "null"): Term => ({
    kind: "equal",
    position,
    values,
    condition,
  });
  switch (condition.kind) {
    case "null":
      return !condition.isNegated && isOwn(condition.operand) ? equal(condition.operand, "null") : undefined;
    case "in": {
      const { isNegated, operand, items } = condition;
      const isUsable = !isNegated && isOwn(operand) && items.every((item) => suits(item, operand.field));
      return isUsable ? equal(operand, items) : undefined;
    }
    case "or": {
      const terms = condition.parts.map((part) => termOf(context, part));
      const lists = terms.map((term) =>
        term?.kind === "equal" && term.position === terms[0]?.position && term.values !== "null"
          ? term.values
          : undefined,
      );
      if (lists.includes(undefined)) return undefined;
      return {
        kind: "equal",
        position: terms[0]!.position,
        values: lists.flatMap((list) => list!),
        condition,
      };
    }
    case "compare": {
      const isMirrored = !isOwn(condition.left);
      const [column, value] = isMirrored
        ? [condition.right, condition.left]
        : [condition.left, condition.right];
      const operator = isMirrored ? MIRRORED[condition.operator] : condition.operator;
      if (!isOwn(column) || operator === undefined || !(operator in MIRRORED)) return undefined;
      const isRead =
        value.kind === "column" &&
        context.known.has(value.source) &&
        domainOf(value.field) === domainOf(column.field);
      if (!isRead && !(isConstant(value) && suits(value, column.field))) return undefined;
      if (operator === "=") return equal(column, [value]);
      const limit = { value, isInclusive: operator.endsWith("=") };
      return {
        kind: operator.startsWith(">") ? "lower" : "upper",
        position: column.position,
        limit,
        condition,
      };
    }
    default:
      return undefined;
  }
}
