/** Says which rows and partitions a statement needs, and in which order its tables lead to each other. */
import { domainOf } from "../values/cells.ts";
import { costOf, type Lookup, lookupsFor } from "./lookups.ts";
import {
  type ColumnRef,
  type Condition,
  columnsIn,
  type Insert,
  isConstant,
  type NamedTable,
  type Operand,
  type OrderKey,
  type Statement,
} from "./statement.ts";

/** Reads the rows of one source, for each combination of those before it. */
export interface Step {
  readonly source: number;
  readonly lookups: readonly Lookup[];
  /** For a left join, the conditions of its ON that the lookups leave open. */
  readonly on: readonly Condition[] | undefined;
  /** The other conditions that can be tested once these rows are known. */
  readonly filters: readonly Condition[];
}

/** The choice of the order takes a time that grows with the square of this. */
const SOURCES_MAX = 16;

/**
 * A step for each source that keys and indexes lead to. Each is the cheapest one that those before it allow.
 *
 * @param order set if the statement needs only the first rows in this order
 */
export function stepsOf({ sources, conditions }: Statement, order?: readonly OrderKey[]): readonly Step[] {
  const steps: Step[] = [];
  const known = new Set<number>();
  let open = conditions;
  while (sources.length <= SOURCES_MAX) {
    const isTestable = (condition: Condition, added: number) =>
      columnsIn(condition).every(({ source }) => source === added || known.has(source));
    const choices = sources.flatMap(({ table, on }, source) => {
      const isReady = on === undefined || (known.size > 0 && on.every((each) => isTestable(each, source)));
      if (known.has(source) || !isReady) return [];
      const lookups = lookupsFor(
        { table, source, known, order: known.size === 0 ? order : undefined },
        on ?? open,
      );
      return lookups === undefined ? [] : [{ source, lookups, on }];
    });
    const [best] = choices.sort((a, b) => costOf(a.lookups) - costOf(b.lookups));
    if (best === undefined) break;
    const { source, lookups, on } = best;
    const isOpen = (condition: Condition) => !lookups.every(({ used }) => used.includes(condition));
    const filters = open.filter((condition) => isTestable(condition, source));
    open = open.filter((condition) => !isTestable(condition, source));
    steps.push({ source, lookups, on: on?.filter(isOpen), filters: filters.filter(isOpen) });
    known.add(source);
  }
  return steps;
}

/** The values of its partition columns that a table's rows must have. Undefined if any may do (SQ-21). */
export function partitionLookupsOf(statement: Statement, table: NamedTable): readonly Lookup[] | undefined {
  const on = table.metadata?.definition?.partitioning?.by ?? [];
  if (on.length === 0 || !statement.confined.includes(table) || statement.sources.length > SOURCES_MAX)
    return undefined;
  const only = { name: "", on, unique: true };
  const conditions = withPassedValues(statement);
  const all = statement.sources.flatMap((each, source) =>
    each.table === table ? [lookupsFor({ table, source, known: new Set(), only }, conditions[source]!)] : [],
  );
  return all.includes(undefined) ? undefined : all.flatMap((lookups) => lookups!);
}

/** As `partitionLookupsOf`, for the first row of an INSERT. */
export function firstRowLookupsOf({ table, rows }: Insert): readonly Lookup[] | undefined {
  const on = table.metadata?.definition?.partitioning?.by ?? [];
  const conditions = Array.from(rows[0]!, ([position, right]): Condition => {
    const left = {
      kind: "column",
      source: 0,
      position,
      field: table.schemaOfRows.fields[position]!,
    } as const;
    return { kind: "compare", operator: "=", left, right };
  });
  const only = { name: "", on, unique: true };
  return on.length === 0 ? undefined : lookupsFor({ table, source: 0, known: new Set(), only }, conditions);
}

/** For each source, the conditions on its rows. An equality of two columns passes constants between them. */
function withPassedValues({ sources, conditions }: Statement): readonly (readonly Condition[])[] {
  // The ON of a left join restricts only its right table.
  const bySource = sources.map(({ on }) => [...(on ?? conditions)]);
  const passes = bySource.flatMap((own, source) =>
    own.flatMap((condition) => {
      if (condition.kind !== "compare" || condition.operator !== "=") return [];
      const { left, right } = condition;
      if (left.kind !== "column" || right.kind !== "column") return [];
      // A cast can make different values equal, such as '01' and 1.
      if (domainOf(left.field) !== domainOf(right.field)) return [];
      const pairs = [
        { from: left, to: right },
        { from: right, to: left },
      ];
      return pairs.filter(({ to }) => to.source === source);
    }),
  );
  const passed = new Set<object>();
  // Each round carries a value at least one table further.
  for (const _ of sources)
    for (const pass of passes) {
      const values = passed.has(pass)
        ? undefined
        : valuesOf(pass.from, { kind: "and", parts: bySource[pass.from.source]! });
      if (values === undefined) continue;
      passed.add(pass);
      bySource[pass.to.source]!.push({ kind: "in", isNegated: false, operand: pass.to, items: values });
    }
  return bySource;
}

type Values = Extract<Condition, { kind: "in" }>["items"];

/** The constants of which a column must have one. */
function valuesOf(column: ColumnRef, condition: Condition): Values | undefined {
  const isOwn = (other: Operand) =>
    other.kind === "column" && other.source === column.source && other.position === column.position;
  if (condition.kind === "in")
    return !condition.isNegated && isOwn(condition.operand) ? condition.items : undefined;
  if (condition.kind === "compare") {
    const { operator, left, right } = condition;
    const other = isOwn(left) ? right : isOwn(right) ? left : undefined;
    return operator === "=" && other !== undefined && isConstant(other) ? [other] : undefined;
  }
  if (!("parts" in condition)) return undefined;
  const lists = condition.parts.map((part) => valuesOf(column, part));
  if (condition.kind === "and") return lists.find((list) => list !== undefined);
  return lists.includes(undefined) ? undefined : lists.flatMap((list) => list!);
}
