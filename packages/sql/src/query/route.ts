/**
 * The way that a statement takes, as the planner decides it from the engine's parse tree: whether it runs
 * without the engine, and which rows and partitions it reads.
 */
import type { Field, Schema } from "@khonsu/core/apache-arrow";
import { DirectInsert } from "../direct/direct-insert.ts";
import { DirectModify, losesKey } from "../direct/direct-modify.ts";
import { DirectSelect } from "../direct/direct-select.ts";
import { KeyedRows } from "../direct/keyed-rows.ts";
import { NeedsEngine } from "../direct/needs-engine.ts";
import { PartitionFinder } from "../direct/partition-finder.ts";
import type { TreeNode } from "../engine/parse-tree.ts";
import { notUnderstood, StatementBinder } from "../planner/bind-statement.ts";
import type { LiteralReader } from "../planner/literal-list.ts";
import { firstRowLookupsOf, partitionLookupsOf, stepsOf } from "../planner/reading.ts";
import type { NamedTable, Statement } from "../planner/statement.ts";
import type { TableRef } from "../tables/names.ts";
import { formOf } from "../text/literals.ts";
import type { Token } from "../text/tokens.ts";
import type { Scalar } from "../values/scalar.ts";
import { type PlannedTable, type PlannedTarget, positionsOf } from "./planned-table.ts";

export type Direct = DirectSelect | DirectModify | DirectInsert;

export interface Route {
  /** Set if the statement can run without the engine. Some values and some rows may still need that. */
  readonly direct?: Direct | undefined;
  /** What keeps it from that otherwise. */
  readonly obstacle?: string | undefined;
  /** Set if the engine gets only some rows of a table. */
  readonly keyed?: KeyedRows | undefined;
  /** The tables of which only some partitions are read. */
  readonly partitions: ReadonlyMap<TableRef, PartitionFinder>;
  /** The same, and the table to which an INSERT adds its first row. */
  readonly expected: ReadonlyMap<TableRef, PartitionFinder>;
  /** For each parameter, its field if the engine has inferred a type. */
  readonly inferred: readonly (Field | undefined)[];
  readonly literals: readonly Scalar[];
  /** Set if a statement that differs only in its literals can take the same route. */
  readonly readLiterals?: LiteralReader | undefined;
}

interface Accepted {
  readonly text: string;
  readonly tables: readonly PlannedTable[];
  readonly target: PlannedTarget | undefined;
  readonly parameters: Schema;
  readonly untyped: readonly string[];
  /** The columns of its result. Undefined unless the engine has bound all of the statement. */
  readonly result: Schema | undefined;
}

export const ENGINE_ONLY: Route = { partitions: new Map(), expected: new Map(), inferred: [], literals: [] };

/**
 * @param plan a statement that the engine has accepted
 * @param tree undefined if the engine has none for the statement, or was not asked for that of a long query
 */
export function routeOf(plan: Accepted, tree: TreeNode | undefined, tokens: readonly Token[]): Route {
  const { tables, target, text } = plan;
  if (!tables.some(({ metadata }) => metadata !== undefined))
    return { ...ENGINE_ONLY, obstacle: "no stored table" };
  const binder = new StatementBinder(tables, plan.parameters.names.map(String));
  const statement =
    tree === undefined ? notUnderstood("no parse tree, for its form or its length") : binder.statement(tree);
  // The target of an INSERT is read for its conflicts too, and an UPDATE can lose a key or read it unseen.
  const needsAllRows = (table: NamedTable) =>
    table === target?.table && (target.kind === "insert" || target.isReadAgain);
  const confined = statement.confined.filter((table) => !needsAllRows(table));
  const partitions = new Map(
    confined.flatMap((table) => finderOf(table, partitionLookupsOf(statement, table))),
  );
  const { action } = statement;
  const adding = action.kind === "insert" ? finderOf(action.table, firstRowLookupsOf(action)) : [];
  const isKeyLost = (table: NamedTable) =>
    table === target?.table && losesKey(table, positionsOf(table.columns, target.assigned));
  const keyed = unlessRefused(() =>
    keyedOf(
      statement,
      tables,
      confined.filter((table) => !isKeyLost(table)),
    ),
  );
  const direct = unlessRefused(() => directOf(statement, plan));
  const untyped = new Set(plan.untyped);
  const isDirect = !(direct instanceof NeedsEngine);
  const form = isDirect ? formOf(text, tokens) : undefined;
  return {
    ...(isDirect ? { direct } : { obstacle: direct.what }),
    keyed: keyed instanceof NeedsEngine ? undefined : keyed,
    partitions,
    expected: new Map([...partitions, ...adding]),
    inferred: plan.parameters.fields.map((field) => (untyped.has(field.name) ? undefined : field)),
    literals: binder.literals.values,
    readLiterals: form && binder.literals.readerFor(form.literals),
  };
}

function directOf(statement: Statement, { tables, result }: Accepted): Direct {
  const { action } = statement;
  if (action.kind === "unknown") throw new NeedsEngine(action.what);
  const [unknown] = action.output.filter((operand) => operand.kind === "unknown");
  if (unknown !== undefined) throw new NeedsEngine(unknown.what);
  const fields = result?.fields;
  if (fields?.length !== action.output.length)
    throw new NeedsEngine("types that are not known before it runs");
  if (action.kind === "select") return new DirectSelect(statement, action, tables, fields);
  return action.kind === "insert"
    ? new DirectInsert(action, fields)
    : new DirectModify(statement, action, fields);
}

/** @param candidates the tables that may get only the rows of their sources */
function keyedOf(
  statement: Statement,
  tables: readonly NamedTable[],
  candidates: readonly NamedTable[],
): KeyedRows | undefined {
  const steps = stepsOf(statement);
  const hasStep = (source: number) => steps.some((step) => step.source === source);
  const keyed = candidates.filter((table) =>
    statement.sources.every((each, i) => each.table !== table || hasStep(i)),
  );
  const needed = steps.findLastIndex(({ source }) => keyed.includes(statement.sources[source]!.table)) + 1;
  return needed === 0 ? undefined : new KeyedRows(statement, steps.slice(0, needed), tables, keyed);
}

function finderOf(
  table: NamedTable,
  lookups: ReturnType<typeof partitionLookupsOf>,
): readonly (readonly [TableRef, PartitionFinder])[] {
  const finder = lookups && unlessRefused(() => new PartitionFinder(table, lookups));
  return finder instanceof PartitionFinder ? [[table.ref, finder]] : [];
}

function unlessRefused<T>(compile: () => T): T | NeedsEngine {
  try {
    return compile();
  } catch (error) {
    if (error instanceof NeedsEngine) return error;
    throw error;
  }
}
