/**
 * Keeps a change from seeing how its scratch table differs from the target: it has an extra column with the
 * position of each row, and row ids of its own (SQ-13). The parse tree shows the names that could reach them.
 * Whether one does is asked of the engine's binder, on a table whose extra column fails when it is bound.
 */
import type { Engine } from "../engine/engine.ts";
import type { NameUse, Outline } from "../engine/protocol.ts";
import { SqlError } from "../sql-error.ts";
import { definitionOf } from "../tables/columns.ts";
import { constraintsOf } from "../tables/table-shape.ts";
import { engineTokens } from "../text/change-target.ts";
import { unsupported } from "../text/check-statement.ts";
import { isSameName, tableAt } from "../text/clauses.ts";
import { type Edit, edited, redirected } from "../text/edits.ts";
import type { Token } from "../text/tokens.ts";
import { quotedName } from "../values/quote.ts";
import { hasColumn, ROWID, rowIdRefused } from "./check-meaning.ts";
import {
  isInsert,
  type PlannedTable,
  type PlannedTarget,
  pathOf,
  SCRATCH,
  type ScratchForm,
  schemaFor,
} from "./planned-table.ts";

/**
 * @param tables all tables of the statement
 * @returns undefined for an INSERT, whose scratch table has no extra column
 * @throws SqlError `KHONSU_SQL_UNSUPPORTED`
 */
export async function scratchForm(
  engine: Engine,
  target: PlannedTarget,
  tables: readonly PlannedTable[],
  outline: Outline,
  signal: AbortSignal | undefined,
): Promise<ScratchForm | undefined> {
  const { table, text } = target;
  const { tokens, nameIndex } = engineTokens(target);
  const { parts, alias: name = parts.at(-1)! } = tableAt(tokens, nameIndex);
  const redirect = redirected(tokens, nameIndex, SCRATCH);
  const own = outline.uses.filter(({ isReturned }) => !isReturned);
  const rowid = own.find(({ parts }) => parts.some((part) => isSameName(part, ROWID)));
  const mayReadIds = outline.hasQueryText || (rowid !== undefined && !hasColumn(table, ROWID));
  const unqualified = own.flatMap((use) => withoutSchema(use, name, table, tokens));
  const bindsWith = (edits: readonly Edit[]) =>
    binds(engine, target, tables, edited(text, [redirect, ...unqualified, ...edits]), signal);
  if (isInsert(target)) {
    if (mayReadIds && !(await bindsWith([]))) throw rowIdRefused(rowid?.position);
    return undefined;
  }

  if (outline.highestPosition > table.columns.length)
    throw unsupported("#n for a column of FROM or USING in a change", "Name the column.");
  const rows = own.filter((use) => mayBeRow(use, name, table));
  let structs: readonly Edit[] = [];
  if ((mayReadIds || rows.length > 0) && !(await bindsWith([]))) {
    const isAmbiguous =
      outline.defined.some((each) => isSameName(each, name)) || tables.some((each) => hasColumn(each, name));
    structs = isAmbiguous ? [] : rows.flatMap((use) => asStruct(use, name, table, tokens));
    const isHidden = structs.length === rows.length && !mayReadIds;
    if (!isHidden && !(structs.length > 0 && (await bindsWith(structs))))
      throw rowid === undefined ? rowRefused(name, rows[0]) : rowIdRefused(rowid.position);
  }
  const isRedirected =
    target.isReadAgain || outline.tables.some((each) => each === "" || isSameName(each, table.name));
  return {
    text: edited(text, isRedirected ? [redirect, ...unqualified, ...structs] : structs),
    isRedirected,
    returnsRow: outline.uses.some((use) => use.isReturned && mayBeRow(use, name, table)),
  };
}

function rowRefused(name: string, use: NameUse | undefined): SqlError {
  if (use === undefined)
    return unsupported(
      "A query in a string that can reach rowid or a whole row of the changed table",
      "Write it as a subquery, and name the columns.",
    );
  const remedy = "List its columns, or give the table an alias that has no other meaning in the statement.";
  return unsupported(`This use of a whole row of ${quotedName(name)} in its change`, remedy, use.position);
}

/** Whether the name can stand for all columns of the target. */
function mayBeRow({ kind, parts, sources }: NameUse, name: string, table: PlannedTable): boolean {
  if (!isSameName(parts.at(-1)!, name)) return false;
  if (parts.length > 1) return isSameName(parts.at(-2)!, table.schema);
  // A subquery that has a table of this name means its own.
  if (sources.some((source) => !source.isTarget && isSameName(source.name, name))) return false;
  return kind === "star" || !hasColumn(table, name);
}

/** The tokens of a name from its first part on; empty if the engine reports no position for it. */
function tokensAt({ position, parts }: NameUse, tokens: readonly Token[]): readonly Token[] {
  const at = tokens.findIndex(({ start }) => start === position);
  const found = at < 0 ? [] : tokens.slice(at, at + 2 * parts.length - 1);
  return parts.every((part, i) => found[2 * i]?.text === part) ? found : [];
}

/** Replaces the row by a struct of the target's columns. */
function asStruct(
  use: NameUse,
  name: string,
  table: PlannedTable,
  tokens: readonly Token[],
): readonly Edit[] {
  const found = use.kind === "value" ? tokensAt(use, tokens) : [];
  if (found.length === 0) return [];
  const members = table.columns.map(
    (each) => `${quotedName(each.name)} := ${quotedName(name)}.${quotedName(each.name)}`,
  );
  return [{ start: found[0]!.start, end: found.at(-1)!.end, text: ` (struct_pack(${members.join(", ")}))` }];
}

/** A redirected target is known by an alias, which takes no schema: `eu.flights.id` becomes `flights.id`. */
function withoutSchema(
  use: NameUse,
  name: string,
  table: PlannedTable,
  tokens: readonly Token[],
): readonly Edit[] {
  const [schema, second, column] = use.parts;
  const isOwn = column !== undefined && isSameName(schema!, table.schema) && isSameName(second!, name);
  const isShadowed = use.sources.some((source) => !source.isTarget && isSameName(source.name, name));
  const [first, , next] = isOwn && !isShadowed ? tokensAt(use, tokens) : [];
  return first === undefined ? [] : [{ start: first.start, end: next!.start, text: " " }];
}

/** Whether the engine binds the whole statement without the extra column and the row ids of `SCRATCH`. */
async function binds(
  engine: Engine,
  { table, resolves }: PlannedTarget,
  tables: readonly PlannedTable[],
  text: string,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  // A generated column is bound again at each use, and by then the variable has a type that does not fit.
  const trap = `${hasColumn(table, ROWID) ? '"khonsu:trap"' : ROWID} AS (abs(getvariable('khonsu:trap')))`;
  const parts = [...table.columns.map(definitionOf), trap, ...(resolves ? constraintsOf(table) : [])];
  const views = tables.map((each) => {
    const columns = each.columns.map(({ name, type }) => `NULL::${type} AS ${quotedName(name)}`);
    return `${schemaFor(each)}CREATE VIEW ${pathOf(each)} AS SELECT ${columns.join(", ")};`;
  });
  const setup = `SET VARIABLE "khonsu:trap" = 0; CREATE TABLE ${SCRATCH} (${parts.join(", ")});
    SET VARIABLE "khonsu:trap" = [0]; ${views.join("\n")}`;
  try {
    const response = await engine.call("plan", { setup, text }, signal);
    return "scans" in response && response.scans !== undefined;
  } catch (error) {
    if (error instanceof SqlError && error.code === "KHONSU_SQL_INVALID") return false;
    throw error;
  }
}
