/**
 * Plans a statement. The engine binds it against empty tables and reports the first missing table. That table
 * is looked up in the store, and the engine tries again.
 */
import { Schema } from "@khonsu/core/apache-arrow";
import { schemaFrom } from "../engine/arrow-stream.ts";
import type { Engine } from "../engine/engine.ts";
import type { MissingTable, Scan, StatementKind } from "../engine/protocol.ts";
import type { ParameterUse } from "../parameters.ts";
import type { Definition } from "../parse/definition.ts";
import { parseDefinition } from "../parse/parse-definition.ts";
import { SqlError } from "../sql-error.ts";
import { definitionOf } from "../tables/columns.ts";
import { INFORMATION, LIST, refOf } from "../tables/names.ts";
import { similarRef } from "../tables/similar-ref.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { constraintsOf, readShape, visibleConstraints } from "../tables/table-shape.ts";
import { type ChangeTarget, changeTarget } from "../text/change-target.ts";
import { checkSize, checkStatement, checkText, isShowTables, needsKey } from "../text/check-statement.ts";
import { type Condition, conditionsOf } from "../text/conditions.ts";
import { edited, positionBefore } from "../text/edits.ts";
import { numericCasts } from "../text/numeric-casts.ts";
import { inEngineSpelling } from "../text/postgres-spelling.ts";
import { storedParameters } from "../text/stored-parameters.ts";
import { hasQueryFunction, readsUnnamedColumns } from "../text/target-use.ts";
import { isSymbol, isWord, nameAt, type Token, tokensOf } from "../text/tokens.ts";
import { quotedName } from "../values/quote.ts";
import { checkedOutline } from "./check-meaning.ts";
import { type DirectStatement, parseDirect } from "./direct/parse-direct.ts";
import { findDurations } from "./find-durations.ts";
import { joinFilters } from "./join-filters.ts";
import {
  isSame,
  nameIn,
  type PlannedTable,
  type PlannedTarget,
  pathOf,
  positionsOf,
  schemaFor,
} from "./planned-table.ts";
import { scratchForm } from "./scratch-form.ts";

export interface Plan extends ParameterUse {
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
  /** The conditions on the rows of the statement's only table. */
  readonly conditions: readonly Condition[];
  /** Set if the statement is simple enough to run without the engine. */
  readonly direct?: DirectStatement | undefined;
  /** The statement, if it creates, changes or drops a table or an index. */
  readonly definition?: Definition | undefined;
}

type Found = Omit<PlannedTable, "needed" | "isRead">;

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
  if (isShowTables(tokens)) return planStatement(engine, snapshot, SHOW_TABLES, signal);
  if (tokens.some((_, i) => isInformationSchema(tokens, i)))
    return planStatement(engine, snapshot, withOwnCatalog(text, tokens), signal, isStored);
  const respelled = inEngineSpelling(text, tokens);
  if (respelled !== undefined) return planStatement(engine, snapshot, respelled, signal, isStored);
  checkSize(tokens);
  const definition = parseDefinition(text, tokens);
  if (definition !== undefined) {
    const query = "query" in definition ? definition.query : undefined;
    const inner = query === undefined ? undefined : await planStatement(engine, snapshot, query, signal);
    const [schema, parameters] = [new Schema([]), inner?.parameters ?? new Schema([])];
    return {
      text,
      kind: "other",
      schema,
      isSchemaKnown: true,
      parameters,
      untyped: inner?.untyped ?? [],
      stored: [],
      tables: [],
      target: undefined,
      conditions: [],
      definition,
    };
  }
  checkStatement(tokens);
  const target = changeTarget(text, tokens);
  const casts = numericCasts(tokens, isStored || target !== undefined);
  if (casts.length > 0)
    return planStatement(engine, snapshot, edited(text, casts), signal).catch((error: unknown) => {
      if (!(error instanceof SqlError) || error.position === undefined) throw error;
      throw new SqlError(error.code, error.message, { position: positionBefore(casts, error.position) });
    });
  const suffix = target?.returning === undefined ? "" : ` RETURNING ${target.returning}`;
  const found: Found[] = [];
  for (;;) {
    const response = await engine.call(
      "plan",
      {
        setup: emptyTables(found, target?.resolves === true),
        text: target ? target.text + suffix : text,
        returns: suffix !== "",
      },
      signal,
    );
    if (!("missing" in response)) {
      const { kind, scans, isSchemaKnown, untyped } = response;
      const parameters = schemaFrom(response.parameters);
      // The plan is made with null for each parameter, which removes the expressions around them.
      const isPlanComplete = target === undefined && parameters.fields.length === 0;
      const names = isPlanComplete ? [] : tokens.map((token) => token.text);
      // TRY would turn the failure of a column that is not loaded into null (SQ-1).
      const mayHideFailure = hasQueryFunction(tokens) || tokens.some(({ text }) => /^try$/i.test(text));
      const isReadAgain = target !== undefined && scansAgain(target, scans ?? []);
      const conditions = found.length === 1 && !isReadAgain ? conditionsOf(text, tokens) : [];
      const joined = found.length > 1 ? joinFilters(text, tokens, found) : undefined;
      const filtered = found.map((table) => ({ ...table, filters: joined ? joined.get(table) : conditions }));
      const tables = filtered.map((table) =>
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
      return {
        text,
        kind: kind === "query" && target !== undefined ? "other" : kind,
        schema,
        durations: kind === "query" ? await findDurations(engine, text, tables, schema, signal) : undefined,
        isSchemaKnown,
        parameters,
        untyped,
        stored: target === undefined || target.kind === "delete" ? [] : storedParameters(tokens),
        tables,
        conditions,
        direct: tables.length === 1 ? parseDirect(text, tokens, tables[0]!.columns) : undefined,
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

/** Adds the tables named after FROM or JOIN. A name that means something else only costs a read. */
async function addNamedTables(snapshot: Snapshot, tokens: readonly Token[], found: Found[]): Promise<void> {
  const isListed = (token: Token | undefined) =>
    isWord(token, "with") || isWord(token, "recursive") || isSymbol(token, ",");
  // Among these are all names of common table expressions.
  const own = new Set(tokens.flatMap(({ text }, i) => (isListed(tokens[i - 1]) ? text.toLowerCase() : [])));
  for (const [i, token] of tokens.entries()) {
    if (!(isWord(token, "from") || isWord(token, "join")) || tokens[i + 1]?.kind === "string") continue;
    const { parts } = nameAt(tokens, i + 1);
    if (parts.length === 0 || parts.length > 2 || isReserved(parts)) continue;
    if (parts.length === 1 && own.has(parts[0]!.toLowerCase())) continue;
    const [name, ref] = [nameIn(parts), refOf(parts)];
    if (ref.key === undefined || found.some((table) => isSame(table, name))) continue;
    const shape = await readShape(snapshot, ref);
    if (shape !== undefined) found.push({ ...name, ref, ...shape });
  }
}

/**
 * The plan of a direct statement for a text that differs only in its literals; undefined if it is not one.
 */
export function withLiterals(plan: Plan, text: string, tokens: readonly Token[]): Plan | undefined {
  const direct = parseDirect(text, tokens, plan.tables[0]!.columns);
  if (direct === undefined) return undefined;
  const conditions = conditionsOf(text, tokens);
  const table = { ...plan.tables[0]!, filters: conditions };
  const target = plan.target && { ...changeTarget(text, tokens)!, table };
  return { ...plan, text, direct, tables: [table], target, conditions };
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

/** Schemas that the engine reserves. */
const TAKEN = ["information_schema", "pg_catalog", "system", "temp"];

function isReserved(parts: readonly string[]): boolean {
  return parts.length > 1 && TAKEN.includes(parts[0]!.toLowerCase());
}

async function findTable(snapshot: Snapshot, parts: readonly string[]): Promise<Found> {
  if (isReserved(parts)) {
    const better = quotedName(parts.join("/"));
    throw new SqlError(
      "KHONSU_TABLE_ABSENT",
      `The schema ${parts[0]} is the engine's: write ${better} for the key`,
    );
  }
  const written = refOf(parts);
  const exact = await readShape(snapshot, written);
  const ref = exact === undefined ? await similarRef(snapshot, written) : written;
  return { ...nameIn(parts), ref, ...(exact ?? (await readShape(snapshot, ref))!) };
}

function emptyTables(found: readonly Found[], hasConstraints: boolean): string {
  return found
    .map((table) => {
      const parts = [...table.columns.map(definitionOf), ...(hasConstraints ? constraintsOf(table) : [])];
      return `${schemaFor(table)}CREATE TABLE ${pathOf(table)} (${parts.join(", ")});`;
    })
    .join("\n");
}

function missingName(
  tokens: readonly Token[],
  { position, name }: MissingTable,
): readonly string[] | undefined {
  const isMeant = (parts: readonly string[]) => [parts[0], parts.at(-1), parts.join(".")].includes(name);
  const at = tokens.findIndex(({ start }) => position !== undefined && start >= position);
  const { parts: atPosition } = nameAt(tokens, at);
  if (isMeant(atPosition)) return atPosition;
  // The position is missing, or too low because the engine has counted a Unicode space as one byte.
  for (let index = Math.max(at, 0); index < tokens.length; ) {
    const { next, parts } = nameAt(tokens, index);
    if (isMeant(parts)) return parts;
    index = Math.max(next, index + 1);
  }
  // Within PIVOT the position can be too high.
  const before = tokens.findIndex(
    (_, index) => !isSymbol(tokens[index - 1], ".") && isMeant(nameAt(tokens, index).parts),
  );
  if (before >= 0) return nameAt(tokens, before).parts;
  return atPosition.length > 0 ? atPosition : undefined;
}

/** The plan with every column of every table, for a statement that has read more than was planned. */
export function withAllColumns(plan: Plan): Plan {
  const tables = plan.tables.map((table) => (table === plan.target?.table ? table : whole(table)));
  return { ...plan, tables };
}

function whole(table: Found): PlannedTable {
  return { ...table, needed: [...table.columns.keys()], isRead: true };
}

/** A macro or an escaped string can read the target although no token has its name. */
function scansAgain({ kind, parts, resolves }: ChangeTarget, scans: readonly Scan[]): boolean {
  const own = kind === "update" || kind === "delete" || resolves ? 1 : 0;
  return scans.filter((scan) => isSame(scan, nameIn(parts))).length > own;
}

/** The target is copied before the statement runs, so a missing column could not fail on use (SQ-2). */
function asTarget(
  table: Found,
  { kind, nameIndex, returning, resolves }: ChangeTarget,
  tokens: readonly Token[],
): PlannedTable {
  const columns = table.columns.map(({ name }) => name);
  // Without a subquery, DO UPDATE sees only the colliding row.
  const isInsert = kind === "insert" || kind === "upsert";
  const own = tokens.findIndex(
    (token, i) => resolves && isWord(token, "do") && isWord(tokens[i + 1], "update"),
  );
  const hasSubquery = tokens.slice(own).some((token) => isWord(token, "from"));
  if (readsUnnamedColumns(own < 0 || hasSubquery ? tokens : tokens.slice(0, own), nameIndex, columns))
    return whole(table);
  if (!isInsert && returning !== undefined) return whole(table);
  if (isInsert) return { ...table, needed: [], isRead: false };
  const names = tokens.map((token) => token.text);
  return { ...table, needed: positionsOf(table.columns, names), isRead: true };
}

/** @param names columns with these names are needed even if no scan lists them */
function withScans(table: Found, scans: readonly Scan[], names: readonly string[]): PlannedTable {
  const own = scans.filter((scan) => isSame(scan, table));
  const wanted = own.flatMap((scan) => scan.columns);
  // A struct of which only a part is needed is named with that part.
  const matches = (each: string, name: string) => each === name || each.startsWith(`${name}.`);
  // The engine reports a name with a line break as two names.
  const isClear = wanted.every((each) => table.columns.some(({ name }) => matches(each, name)));
  const named = new Set(positionsOf(table.columns, names));
  const needed = table.columns.flatMap(({ name }, i) =>
    !isClear || named.has(i) || wanted.some((each) => matches(each, name)) ? [i] : [],
  );
  return { ...table, needed, isRead: true };
}
