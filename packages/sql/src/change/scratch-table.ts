/** The engine's scratch table that a change runs on, and the statement that reports the changed rows. */
import { type PlannedTarget, pathOf, positionsOf, schemaFor } from "../query/plan.ts";
import { definitionOf } from "../tables/columns.ts";
import { copiedValue } from "../tables/engine-rows.ts";
import type { Lease } from "../tables/table-cache.ts";
import { constraintsOf } from "../tables/table-shape.ts";
import { isName, isSameName, tableAt } from "../text/clauses.ts";
import { quotedName } from "../text/quote.ts";
import { isSymbol, isWord, nameAt, tokensOf } from "../text/tokens.ts";

/** The column of the scratch table with the position of each row. */
const ROW = "_khonsu_row";
const CHANGED = quotedName("khonsu:changed");
const SCRATCH = quotedName("khonsu:target");

export interface Scratch {
  readonly setup: string;
  /** Copies the rows into the table. */
  readonly fill: string | undefined;
  /**
   * It returns all columns for INSERT, and otherwise the position and the assigned columns. The columns of
   * the statement's own RETURNING follow.
   */
  readonly text: string;
}

export function isInsert({ kind }: PlannedTarget): boolean {
  return kind === "insert" || kind === "upsert";
}

/** @param lease the rows that the table starts with; undefined for none */
export function scratchFor(target: PlannedTarget, lease: Lease | undefined): Scratch {
  const { table, returning } = target;
  const create = (path: string, parts: readonly string[], values: readonly string[]) => {
    const fill = lease && `INSERT INTO ${path} SELECT ${values.join(", ")} FROM ${lease.source};`;
    return { setup: `${schemaFor(table)}CREATE TABLE ${path} (${parts.join(", ")});`, fill };
  };
  const path = pathOf(table);
  const own = returning === undefined ? "" : `, ${returning}`;
  // The aliases keep the column names free for the statement's own RETURNING.
  const reported = (positions: readonly number[]) =>
    positions.map((i) => `${quotedName(table.columns[i]!.name)} AS ${ROW}_${i}`);
  if (isInsert(target)) {
    const parts = [...table.columns.map(definitionOf), ...(target.resolves ? constraintsOf(table) : [])];
    const values = table.columns.map(copiedValue);
    const all = reported([...table.columns.keys()]).join(", ");
    return { ...create(path, parts, values), text: `${target.text} RETURNING ${all}${own}` };
  }
  // Only the needed columns exist, so that any other one is an error and not null (SQ-2).
  const parts = [...table.needed.map((i) => definitionOf(table.columns[i]!)), `${ROW} BIGINT`];
  const values = [...table.needed.map((i) => copiedValue(table.columns[i]!, i)), lease?.position ?? ""];
  if (target.kind === "truncate")
    return { ...create(path, parts, values), text: `DELETE FROM ${path} RETURNING ${ROW}` };
  const report = [ROW, ...reported(positionsOf(table.columns, target.assigned))].join(", ");
  const hidden =
    returning !== undefined && expandsColumns(returning)
      ? withSeparateReturning(target, report, returning)
      : withoutRowColumn(target, `${target.text} RETURNING ${report}${own}`);
  if (!hidden.isRenamed) return { ...create(path, parts, values), text: hidden.text };
  const view = `CREATE VIEW ${path} AS SELECT * EXCLUDE (${ROW}) FROM ${SCRATCH};`;
  const { setup, fill } = create(SCRATCH, parts, values);
  return { setup: setup + view, fill, text: hidden.text };
}

function expandsColumns(list: string): boolean {
  return tokensOf(list).some((token) => isSymbol(token, "*") || isWord(token, "columns"));
}

/** Evaluates the statement's own RETURNING on the changed rows without the column of positions. */
function withSeparateReturning(target: PlannedTarget, report: string, returning: string) {
  const { text, isRenamed } = withoutRowColumn(target, target.text);
  const { parts, alias } = tableAt(tokensOf(target.text), target.nameIndex);
  const rows = `(SELECT * EXCLUDE (${ROW}) FROM ${CHANGED}) AS ${quotedName(alias ?? parts.at(-1)!)}`;
  return {
    text: `WITH ${CHANGED} AS MATERIALIZED (${text} RETURNING *)
      FROM (SELECT ${report} FROM ${CHANGED}) POSITIONAL JOIN (SELECT ${returning} FROM ${rows})`,
    isRenamed,
  };
}

const IN_FROM = ["from", "join", "using"];
const IN_EXPRESSION = ["select", "where", "set", "on", "returning", "by", "having"];

/**
 * Hides the position column from the statement. Where the target is used as a value, it becomes a struct of
 * its columns. If the statement also reads the table, it reads a view with the table's name.
 */
function withoutRowColumn({ nameIndex, table }: PlannedTarget, text: string) {
  const tokens = tokensOf(text);
  const { parts, alias, next } = tableAt(tokens, nameIndex);
  const name = alias ?? parts.at(-1)!;
  const isColumn = table.columns.some((column) => isSameName(column.name, name));
  const members = table.columns.map(
    (each) => `${quotedName(each.name)} := ${quotedName(name)}.${quotedName(each.name)}`,
  );
  const edits: [start: number, end: number, text: string][] = [];
  /** For each open parenthesis, whether it is in a list of tables. */
  const inFrom = [false];
  let isRenamed = false;
  /** Whether the name may also refer to another table. */
  let isShadowed = tokens.slice(0, nameIndex).some((token) => isSameName(token.text, name));
  for (let at = 0; at < tokens.length; at++) {
    const token = tokens[at]!;
    if (at >= nameIndex && at < next) continue;
    if (isSymbol(token, "(")) inFrom.push(false);
    else if (isSymbol(token, ")")) inFrom.pop();
    else if (isWord(token, ...IN_FROM, ...IN_EXPRESSION))
      inFrom[inFrom.length - 1] = isWord(token, ...IN_FROM);
    if (!isName(token) || isSymbol(tokens[at + 1], ".") || isSymbol(tokens[at + 1], "(")) continue;
    if (inFrom.at(-1)) {
      const isTarget = isSameName(token.text, parts.at(-1)!);
      isRenamed ||= isTarget;
      isShadowed ||= !isTarget && isSameName(token.text, name);
    } else if (!isColumn && isSameName(token.text, name) && !isSymbol(tokens[at - 1], ".")) {
      if (isWord(tokens[at - 1], "as")) isShadowed = true;
      else if (startsValue(tokens[at - 1]))
        edits.push([token.start, token.end, `struct_pack(${members.join(", ")})`]);
    }
  }
  if (isShadowed) edits.length = 0;
  if (isRenamed) {
    const end = tokens[nameAt(tokens, nameIndex).next - 1]!.end;
    edits.push([
      tokens[nameIndex]!.start,
      end,
      alias === undefined ? `${SCRATCH} AS ${quotedName(name)}` : SCRATCH,
    ]);
  }
  let result = text;
  for (const [start, end, replacement] of edits.sort((a, b) => b[0] - a[0]))
    result = result.slice(0, start) + replacement + result.slice(end);
  return { text: result, isRenamed };
}

/** Whether a name after this token is a value, and not an alias or a type. */
function startsValue(token: ReturnType<typeof tokensOf>[number] | undefined): boolean {
  if (token?.kind === "symbol") return !")]}:".includes(token.text);
  return isWord(token, ...IN_EXPRESSION, "and", "or", "not", "when", "then", "else");
}
