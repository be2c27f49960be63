/**
 * Plans a statement. The engine binds it against empty tables and reports the first missing table. That table
 * is looked up in the store, and the engine tries again.
 */
import { isKhonsuError } from "@khonsu/core";
import { Schema } from "@khonsu/core/apache-arrow";
import { schemaFrom } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import type { PlanRequest, StatementKind } from "../engine/protocol.ts";
import type { ParameterUse } from "../parameters.ts";
import type { Definition } from "../parse/definition.ts";
import { parseDefinition } from "../parse/parse-definition.ts";
import type { NamedTable } from "../planner/statement.ts";
import { SqlError } from "../sql-error.ts";
import { INFORMATION, isSame, LIST, nameIn } from "../tables/names.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { visibleConstraints } from "../tables/table-shape.ts";
import { changeTarget, withNullParameters } from "../text/change-target.ts";
import {
  checkSize,
  checkStatement,
  checkText,
  explainedIndex,
  isShowTables,
  needsKey,
} from "../text/check-statement.ts";
import { type Edit, edited, positionBefore } from "../text/edits.ts";
import { lockingClauses } from "../text/locking-clauses.ts";
import { numericCasts } from "../text/numeric-casts.ts";
import { inEngineSpelling } from "../text/postgres-spelling.ts";
import { storedParameters } from "../text/stored-parameters.ts";
import { hasQueryFunction } from "../text/target-use.ts";
import { isSymbol, isWord, type Token, tokensOf } from "../text/tokens.ts";
import type { Scalar } from "../values/scalar.ts";
import { checkedOutline } from "./check-meaning.ts";
import { describeRoute, EXPLAIN_SCHEMA } from "./explain.ts";
import { findDurations } from "./find-durations.ts";
import { addNamedTables, emptyTables, findTable, missingName } from "./find-tables.ts";
import { constraintColumns } from "./named-constraint.ts";
import { asTarget, scansAgain, whole, withScans } from "./needed-columns.ts";
import type { PlannedTable, PlannedTarget } from "./planned-table.ts";
import { ENGINE_ONLY, type Route, routeOf } from "./route.ts";
import { scratchForm } from "./scratch-form.ts";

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
  readonly tables: readonly PlannedTable[];
  /** The target table of a change. */
  readonly target: PlannedTarget | undefined;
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
      stored: [],
      tables: [],
      target: undefined,
      route: ENGINE_ONLY,
      definition,
    };
  }
  checkStatement(tokens);
  const explained = await explainedPlan(engine, snapshot, text, tokens, signal);
  if (explained?.explanation?.isAlone) return explained;
  const target = changeTarget(text, tokens);
  const casts = numericCasts(tokens, isStored || target !== undefined);
  if (casts.length > 0) return planWith(casts);
  const constraint = target && (await constraintColumns(tokens, () => findTable(snapshot, target.parts)));
  if (constraint !== undefined) return planWith([constraint]);
  const suffix = target?.returning === undefined ? "" : ` RETURNING ${target.returning}`;
  const found: NamedTable[] = [];
  for (;;) {
    const request = {
      setup: emptyTables(found, target?.resolves === true),
      text: target ? target.text + suffix : text,
      returns: suffix !== "",
    };
    const response = await engine.call("plan", request, signal);
    if (!("missing" in response)) {
      const { kind, scans, isSchemaKnown, untyped } = response;
      const parameters = schemaFrom(response.parameters);
      // The plan is made with null for each parameter, which removes the expressions around them.
      const isPlanComplete = target === undefined && parameters.fields.length === 0;
      const names = isPlanComplete ? [] : tokens.map((token) => token.text);
      // TRY would turn the failure of a column that is not loaded into null (SQ-1).
      const mayHideFailure = hasQueryFunction(tokens) || tokens.some(({ text }) => /^try$/i.test(text));
      const isReadAgain = target !== undefined && scansAgain(target, scans ?? []);
      const tables = found.map((table) =>
        target !== undefined && isSame(table, nameIn(target.parts))
          ? isReadAgain
            ? whole(table)
            : asTarget(table, target, tokens)
          : scans === undefined || (!isPlanComplete && mayHideFailure)
            ? whole(table)
            : withScans(table, scans, names),
      );
      const targetTable = target && tables.find((table) => isSame(table, nameIn(target.parts)));
      const needsNames = target?.kind === "upsert" || targetTable?.columns.some(({ isExact }) => isExact);
      const listed =
        target?.namingQuery === undefined || !needsNames
          ? target?.listed
          : (await planStatement(engine, snapshot, target.namingQuery, signal)).schema.names.map(String);
      const own = targetTable && { ...target!, listed, table: targetTable, isReadAgain };
      const outline = await checkedOutline(engine, { text, tables, target: own }, tokens, signal);
      const form = own && outline && (await scratchForm(engine, own, tables, outline, signal));
      const schema = schemaFrom(response.schema);
      const result =
        untyped.length === 0
          ? isSchemaKnown
            ? schema
            : undefined
          : await resultWithNulls(engine, request, signal);
      const accepted = { text, tables, target: own, parameters, untyped, result };
      const route = isWord(tokens[0], "explain")
        ? ENGINE_ONLY
        : await routeOf(engine, accepted, tokens, signal);
      return {
        given: text,
        text,
        kind: kind === "query" && target !== undefined ? "other" : kind,
        // The result of a direct statement depends on no parameter.
        schema: route.direct ? result! : schema,
        durations: kind === "query" ? await findDurations(engine, text, tables, schema, signal) : undefined,
        isSchemaKnown: isSchemaKnown || route.direct !== undefined,
        parameters,
        untyped,
        stored: target === undefined || target.kind === "delete" ? [] : storedParameters(tokens),
        tables,
        route,
        explanation: explained?.explanation,
        target: own && { ...own, form },
      };
    }
    const parts = missingName(tokens, response.missing) ?? target?.parts;
    if (parts === undefined || found.some((table) => isSame(table, nameIn(parts)))) {
      throw new SqlError(
        "KHONSU_SQL_INVALID",
        "The statement names a table in a way that cannot be followed",
      );
    }
    const table = await findTable(snapshot, parts);
    if (target?.resolves && isSame(table, nameIn(target.parts)) && visibleConstraints(table).length === 0)
      throw new SqlError("KHONSU_SQL_INVALID", needsKey("ON CONFLICT or OR IGNORE").message);
    found.push(table);
    if (found.length === TABLES_BEFORE_GUESS) await addNamedTables(snapshot, tokens, found);
  }
}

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
  const text = withNullParameters(request.text, tokensOf(request.text));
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
export function withLiterals(
  plan: Plan,
  text: string,
  tokens: readonly Token[],
  literals: readonly Scalar[],
): Plan {
  const target = plan.target && { ...changeTarget(text, tokens)!, table: plan.target.table };
  return { ...plan, given: text, text, route: { ...plan.route, literals }, target };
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
  // The engine's plan would not be the one that runs, and for a change it is one of a scratch table.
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
  const tables = plan.tables.map((table) => (table === plan.target?.table ? table : whole(table)));
  return { ...plan, tables };
}
