/**
 * Plans a statement. The engine binds it against empty tables and reports the first missing table. That table
 * is looked up in the store, and the engine tries again.
 */
import { isKhonsuError } from "@khonsu/core";
import { Schema } from "@khonsu/core/apache-arrow";
import { schemaFrom } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import { statementIn, type TreeNode } from "../engine/parse-tree.ts";
import type { PlanRequest, PlanResponse, Scan, StatementKind } from "../engine/protocol.ts";
import type { ParameterUse } from "../parameters.ts";
import type { Definition } from "../parse/definition.ts";
import { parseDefinition } from "../parse/parse-definition.ts";
import { type Change, changeIn, hasInnerChange, namesTargetAgain } from "../planner/change.ts";
import { checkPatterns, type PatternParameters } from "../planner/like-patterns.ts";
import { ROWID, refuseRowIds } from "../planner/row-ids.ts";
import { type SelectedColumn, selectedColumns } from "../planner/selected-columns.ts";
import type { NamedTable } from "../planner/statement.ts";
import { SqlError } from "../sql-error.ts";
import { INFORMATION, isSame, LIST, nameIn } from "../tables/names.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { visibleConstraints } from "../tables/table-shape.ts";
import {
  checkSize,
  checkStatement,
  checkText,
  checkTreeSize,
  explainedIndex,
  isShowTables,
  needsKey,
  unsupported,
} from "../text/check-statement.ts";
import { isName, isSameName, withoutEnd } from "../text/clauses.ts";
import { type Edit, edited, positionBefore, withNullParameters } from "../text/edits.ts";
import { lockingClauses } from "../text/locking-clauses.ts";
import { numericCasts } from "../text/numeric-casts.ts";
import { floatCasts, inEngineSpelling, withoutOrReplace } from "../text/postgres-spelling.ts";
import { isSymbol, isWord, type Token, tokensOf } from "../text/tokens.ts";
import type { Scalar } from "../values/scalar.ts";
import { describeRoute, EXPLAIN_SCHEMA } from "./explain.ts";
import { findDurations } from "./find-durations.ts";
import { addNamedTables, emptyTables, findTable, missingName } from "./find-tables.ts";
import { constraintColumns } from "./named-constraint.ts";
import { scansAgain, whole, withScans } from "./needed-columns.ts";
import { parameterUseOf } from "./parameter-types.ts";
import type { PlannedTable, PlannedTarget } from "./planned-table.ts";
import { ENGINE_ONLY, type Route, routeOf } from "./route.ts";
import { guardedQuery } from "./speller.ts";

export interface Plan extends ParameterUse {
  /** The statement as the caller has written it. */
  readonly given: string;
  /** The statement for the engine. */
  readonly text: string;
  readonly kind: StatementKind;
  readonly schema: Schema;
  /** False if the columns of the result are known only when the statement runs. */
  readonly isSchemaKnown: boolean;
  /** The positions of the result's intervals that are stored durations. */
  readonly durations?: readonly number[] | undefined;
  /** For a query on one table with times: the columns of the table that its result has unchanged. */
  readonly selected?: readonly (SelectedColumn | undefined)[] | undefined;
  /** Set if a pattern of LIKE has parameters. */
  readonly patterns?: PatternParameters | undefined;
  /** The target of a change comes first. */
  readonly tables: readonly PlannedTable[];
  /** The target table of a change. */
  readonly target: PlannedTarget | undefined;
  /** That of a change that always needs the engine. A direct one seldom does, and is then parsed again. */
  readonly tree?: TreeNode | undefined;
  readonly route: Route;
  /** Whether it had FOR UPDATE or the like. */
  readonly locksRows?: boolean | undefined;
  /** For EXPLAIN: the description of the route, and whether the engine's plan is left out. */
  readonly explanation?: { readonly text: string; readonly isAlone: boolean } | undefined;
  /** The statement, if it creates, changes or drops a table or an index. */
  readonly definition?: Definition | undefined;
}

/** Each attempt creates all tables found so far, so finding many of them one by one takes quadratic time. */
const TABLES_BEFORE_GUESS = 16;

/**
 * @param isStored whether the result of a query becomes a table
 * @throws SqlError
 */
export async function planStatement(
  engine: Engine,
  snapshot: Snapshot,
  text: string,
  signal?: AbortSignal,
  isStored = false,
): Promise<Plan> {
  checkText(text);
  const tokens = tokensOf(text);
  const planAs = async (other: string, extra?: Partial<Plan>): Promise<Plan> => ({
    ...(await planStatement(engine, snapshot, other, signal, isStored)),
    ...extra,
    given: text,
  });
  const planWith = (edits: readonly Edit[], extra?: Partial<Plan>) =>
    planAs(edited(text, edits), extra).catch((error: unknown) => {
      if (!(error instanceof SqlError) || error.position === undefined) throw error;
      throw new SqlError(error.code, error.message, { position: positionBefore(edits, error.position) });
    });
  if (isShowTables(tokens)) return planAs(SHOW_TABLES);
  if (tokens.some((_, i) => isInformationSchema(tokens, i))) return planAs(withOwnCatalog(text, tokens));
  const respelled = inEngineSpelling(text, tokens);
  if (respelled !== undefined) return planAs(respelled);
  const locking = lockingClauses(tokens);
  if (locking.length > 0) return planWith(locking, { locksRows: true });
  checkSize(tokens);
  const definition = parseDefinition(text, tokens);
  if (definition !== undefined) {
    const query = "query" in definition ? definition.query : undefined;
    const inner = query === undefined ? undefined : await planStatement(engine, snapshot, query, signal);
    const [schema, parameters] = [new Schema([]), inner?.parameters ?? new Schema([])];
    return {
      given: text,
      text,
      kind: "other",
      schema,
      isSchemaKnown: true,
      parameters,
      untyped: inner?.untyped ?? [],
      stored: new Map(),
      divided: new Set(),
      tables: [],
      target: undefined,
      route: ENGINE_ONLY,
      definition,
    };
  }
  checkStatement(tokens);
  const explained = await explainedPlan(engine, snapshot, text, tokens, signal);
  if (explained?.explanation?.isAlone) return explained;
  const constraint = await constraintColumns(tokens, (path) => findTable(snapshot, path));
  if (constraint !== undefined) return planWith([constraint]);
  const root = await treeIfNeeded(engine, text, tokens, signal);
  const change = root && changeIn(root);
  const storesValues = isStored || change !== undefined;
  const casts = numericCasts(tokens, storesValues);
  if (casts.length > 0) return planWith(casts);
  const floats = storesValues ? floatCasts(tokens) : [];
  if (floats.length > 0) return planWith(floats);
  if (root !== undefined && hasInnerChange(root))
    throw unsupported(
      "A change inside WITH",
      "Run each change as a statement of its own, in one transaction.",
    );
  const bound = await bind(engine, snapshot, { text, tokens, change }, signal);
  // The engine accepts such a statement, but has no tree for it, since its columns depend on the rows.
  if (change === undefined && (bound.response.kind !== "query" ? isChangeKind(bound) : beginsChange(tokens)))
    throw unsupported(
      "PIVOT without a list of values in a change",
      "List them, as in ON city IN ('Lima', 'Oslo').",
    );
  const plan = await planBound(engine, bound, root, signal);
  // The values of CREATE TABLE AS are stored too, so its query gets the checks of a change (SQ-27).
  const guarded =
    isStored && root !== undefined ? await guardedQuery(engine, root, plan.tables, signal) : undefined;
  return { ...plan, text: guarded ?? text, explanation: explained?.explanation };
}

/** The tree takes hundreds of bytes for each token. A longer query goes to the engine without one. */
const QUERY_TOKENS_MAX = 50_000;
const VERBS = ["insert", "update", "delete"];

function beginsChange(tokens: readonly Token[]): boolean {
  return isWord(tokens[0], ...VERBS);
}

function isChangeKind({ response }: Bound): boolean {
  return VERBS.includes(response.kind);
}

/** Undefined if the engine has no tree for the statement, such as for one with a syntax error. */
export async function treeOf(
  engine: Engine,
  text: string,
  signal: AbortSignal | undefined,
): Promise<TreeNode | undefined> {
  const end = withoutEnd(tokensOf(text)).at(-1)?.end;
  return statementIn(await engine.call("tree", { text: text.slice(0, end) }, signal));
}

/** A long statement is parsed only if it may be a change, or may have to be refused for its meaning. */
async function treeIfNeeded(
  engine: Engine,
  text: string,
  tokens: readonly Token[],
  signal: AbortSignal | undefined,
): Promise<TreeNode | undefined> {
  const needsLook = (token: Token) =>
    isWord(token, ...VERBS, "like", "ilike") || (isName(token) && isSameName(token.text, ROWID));
  if (tokens.length > QUERY_TOKENS_MAX && !tokens.some(needsLook)) return undefined;
  checkTreeSize(tokens);
  return treeOf(engine, text, signal);
}

interface Written {
  readonly text: string;
  readonly tokens: readonly Token[];
  readonly change: Change | undefined;
}

/** A statement that the engine has accepted. */
interface Bound extends Written {
  readonly request: PlanRequest;
  readonly response: Exclude<PlanResponse, { readonly missing: unknown }>;
  readonly found: readonly NamedTable[];
}

/** Has the engine bind the statement, and looks up each table that it misses. */
async function bind(
  engine: Engine,
  snapshot: Snapshot,
  written: Written,
  signal: AbortSignal | undefined,
): Promise<Bound> {
  const { tokens, change } = written;
  const text = change?.onConflict === "replace" ? withoutOrReplace(written.text, tokens) : written.text;
  const needsConstraints = change?.onConflict === "nothing" || change?.onConflict === "update";
  const found: NamedTable[] = [];
  for (let parts = change?.path; ;) {
    if (parts !== undefined) {
      const table = await findTable(snapshot, parts);
      if (needsConstraints && found.length === 0 && visibleConstraints(table).length === 0)
        throw new SqlError("KHONSU_SQL_INVALID", needsKey("ON CONFLICT or OR IGNORE").message);
      found.push(table);
      if (found.length === TABLES_BEFORE_GUESS) await addNamedTables(snapshot, tokens, found);
    }
    const request = { setup: emptyTables(found, needsConstraints), text, returns: change?.returns };
    const response = await engine.call("plan", request, signal);
    if (!("missing" in response)) return { ...written, request, response, found };
    const missing = missingName(tokens, response.missing);
    if (missing === undefined || found.some((table) => isSame(table, nameIn(missing))))
      throw new SqlError(
        "KHONSU_SQL_INVALID",
        "The statement names a table in a way that cannot be followed",
      );
    parts = missing;
  }
}

async function planBound(
  engine: Engine,
  bound: Bound,
  root: TreeNode | undefined,
  signal: AbortSignal | undefined,
): Promise<Plan> {
  const { text, tokens, change, request, response } = bound;
  const { kind, isSchemaKnown } = response;
  const inferred = { parameters: schemaFrom(response.parameters), untyped: response.untyped };
  const { tables, target } = tablesOf(bound, root, inferred.parameters.fields.length > 0);
  if (root !== undefined && tokens.some((token) => isSameName(token.text, ROWID))) refuseRowIds(root, tables);
  const patterns = root && checkPatterns(root, inferred.parameters.names.map(String), change !== undefined);
  const use = await parameterUseOf(engine, inferred, root, target?.table.columns, signal);
  const schema = schemaFrom(response.schema);
  const known = isSchemaKnown ? schema : undefined;
  const result = inferred.untyped.length === 0 ? known : await resultWithNulls(engine, request, signal);
  const route = isWord(tokens[0], "explain")
    ? ENGINE_ONLY
    : routeOf({ ...use, text, tables, target, result }, root, tokens);
  const [table, other] = tables;
  const hasUnits =
    kind === "query" && other === undefined && table?.columns.some(({ unit }) => unit !== undefined);
  return {
    ...use,
    given: text,
    text,
    kind: change === undefined ? kind : change.kind,
    // The result of a direct statement depends on no parameter.
    schema: route.direct ? result! : schema,
    isSchemaKnown: isSchemaKnown || route.direct !== undefined,
    durations: kind === "query" ? await findDurations(engine, text, tables, schema, signal) : undefined,
    selected: root !== undefined && hasUnits ? selectedColumns(root, table!) : undefined,
    patterns,
    tree: change !== undefined && route.direct === undefined ? root : undefined,
    tables,
    target,
    route,
  };
}

/** The tables of a statement with the columns that the engine gets (SQ-1). The target comes first. */
function tablesOf(
  { tokens, change, found, response: { scans } }: Bound,
  root: TreeNode | undefined,
  hasParameters: boolean,
): Pick<Plan, "tables" | "target"> {
  // The plan is made with null for each parameter, which removes the expressions around them.
  const isPlanComplete = change === undefined && !hasParameters;
  const names = isPlanComplete ? [] : tokens.map((token) => token.text);
  const hasQueryText = names.some((name) => QUERY_FUNCTIONS.includes(name.toLowerCase()));
  // TRY would turn the failure of a column that is not loaded into null.
  const needsAll = hasQueryText || names.some((name) => /^try$/i.test(name));
  const read = (table: NamedTable, own: readonly Scan[] | undefined) =>
    own === undefined || needsAll ? whole(table) : withScans(table, own, names);
  if (change === undefined) return { tables: found.map((table) => read(table, scans)), target: undefined };
  const isReadAgain =
    namesTargetAgain(root!) || (scans === undefined ? hasQueryText : scansAgain(change, scans));
  // The engine's plan for the change itself may scan columns that its query does not.
  const table = {
    ...read(found[0]!, isReadAgain ? scans : []),
    isRead: isReadAgain || change.kind !== "insert",
  };
  return {
    tables: [table, ...found.slice(1).map((each) => read(each, scans))],
    target: { ...change, table, isReadAgain },
  };
}

/** Functions that take a query or the name of a table as text. */
const QUERY_FUNCTIONS = ["query", "query_table", "json_execute_serialized_sql"];

/**
 * The engine stops binding a statement at a parameter whose type it cannot infer, such as that of `= ANY(?)`.
 *
 * @returns the columns of the result if the engine accepts the statement with null for each parameter
 */
async function resultWithNulls(
  engine: Engine,
  request: PlanRequest,
  signal: AbortSignal | undefined,
): Promise<Schema | undefined> {
  const text = withNullParameters(request.text);
  try {
    const response = await engine.call("plan", { ...request, text }, signal);
    return "missing" in response || !response.isSchemaKnown ? undefined : schemaFrom(response.schema);
  } catch (error) {
    if (isKhonsuError(error, "KHONSU_SQL_INVALID") || isKhonsuError(error, "KHONSU_SQL_UNSUPPORTED"))
      return undefined;
    throw error;
  }
}

/** The plan for a text that differs only in its literals, which its route has read. */
export function withLiterals(plan: Plan, text: string, literals: readonly Scalar[]): Plan {
  return { ...plan, given: text, text, route: { ...plan.route, literals } };
}

/** The plan that describes the route of a statement after a plain EXPLAIN. Undefined for any other text. */
async function explainedPlan(
  engine: Engine,
  snapshot: Snapshot,
  text: string,
  tokens: readonly Token[],
  signal: AbortSignal | undefined,
): Promise<Plan | undefined> {
  const first = explainedIndex(tokens) === 1 ? tokens[1] : undefined;
  if (first === undefined) return undefined;
  const inner = await planStatement(engine, snapshot, text.slice(first.start).padStart(text.length), signal);
  // The engine's plan would not be the one that runs, and it never runs a change.
  const isAlone = inner.route.direct !== undefined || inner.kind !== "query";
  const explanation = { text: describeRoute(inner.route, inner.tables), isAlone };
  const result = {
    kind: "query",
    schema: EXPLAIN_SCHEMA,
    isSchemaKnown: true,
    durations: undefined,
  } as const;
  return { ...inner, ...result, given: text, text, target: undefined, route: ENGINE_ONLY, explanation };
}

function withOwnCatalog(text: string, tokens: readonly Token[]): string {
  let result = text;
  for (const [i, { start, end }] of tokens.entries()) {
    if (!isInformationSchema(tokens, i)) continue;
    result = result.slice(0, start) + INFORMATION.padStart(end - start) + result.slice(end);
  }
  return result;
}

function isInformationSchema(tokens: readonly Token[], at: number): boolean {
  const { kind, text } = tokens[at]!;
  return kind !== "string" && text.toLowerCase() === "information_schema" && isSymbol(tokens[at + 1], ".");
}

const SHOW_TABLES = `SELECT * FROM ${LIST} ORDER BY ALL`;

/** The plan with every column of every table, for a statement that has read more than was planned. */
export function withAllColumns(plan: Plan): Plan {
  const tables = plan.tables.map(whole);
  return { ...plan, tables, target: plan.target && { ...plan.target, table: tables[0]! } };
}
