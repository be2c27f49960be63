/** The engine's scratch table that a change runs on, and the statement that reports the changed rows. */
import {
  isInsert,
  type PlannedTarget,
  pathOf,
  positionsOf,
  SCRATCH,
  schemaFor,
} from "../query/planned-table.ts";
import { definitionOf } from "../tables/columns.ts";
import { copiedValue } from "../tables/engine-rows.ts";
import type { Lease } from "../tables/lease.ts";
import { constraintsOf } from "../tables/table-shape.ts";
import { tableAt } from "../text/clauses.ts";
import { isSymbol, isWord, tokensOf } from "../text/tokens.ts";
import { quotedName } from "../values/quote.ts";
import { stagedInsert } from "./staged-insert.ts";

/** The column of the scratch table with the position of each row. */
const ROW = "_khonsu_row";
const CHANGED = quotedName("khonsu:changed");

export interface Scratch {
  readonly setup: string;
  /** Copies the rows into the table. */
  readonly fill: string | undefined;
  /**
   * It returns all columns for INSERT, and otherwise the position and the assigned columns. The columns of
   * the statement's own RETURNING follow. The last value of each sequence comes before all of them.
   */
  readonly text: string;
  /** Starts the sequences. It must run before the statement. */
  readonly definition?: string | undefined;
}

/**
 * @param lease the rows that the table starts with; undefined for none
 * @param parameters the names of the statement's parameters
 * @param starts the first values of sequences, by the positions of their columns
 */
export function scratchFor(
  target: PlannedTarget,
  lease: Lease | undefined,
  parameters: readonly string[],
  starts: ReadonlyMap<number, number>,
): Scratch {
  if (starts.size === 0) return scratchReporting(target, lease, parameters, []);
  const nameOf = (i: number) => `${ROW}_sequence_${i}`;
  const columns = target.table.columns.map((column, i) =>
    starts.has(i) ? { ...column, rule: { ...column.rule!, expression: `nextval('${nameOf(i)}')` } } : column,
  );
  const calls = (name: string) => [...starts.keys()].map((i) => `${name}('${nameOf(i)}') AS ${nameOf(i)}`);
  const drawing = { ...target, table: { ...target.table, columns } };
  const scratch = scratchReporting(drawing, lease, parameters, calls("currval"));
  // `currval` fails before the first `nextval`, so each sequence starts one value earlier, and gives that up.
  const sequences = [...starts].map(
    ([i, first]) => `CREATE SEQUENCE ${nameOf(i)} MINVALUE ${first - 1} START ${first - 1};`,
  );
  return {
    ...scratch,
    setup: sequences.join("") + scratch.setup,
    definition: `SELECT ${calls("nextval").join()}`,
  };
}

/** @param first expressions for the first columns of the result */
function scratchReporting(
  target: PlannedTarget,
  lease: Lease | undefined,
  parameters: readonly string[],
  first: readonly string[],
): Scratch {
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
    const constraints = target.resolves && !target.isUnconstrained ? constraintsOf(table) : [];
    const parts = [...table.columns.map(definitionOf), ...constraints];
    const values = table.columns.map(copiedValue);
    const all = [...first, ...reported([...table.columns.keys()])].join(", ");
    const { setup, fill } = create(path, parts, values);
    const clause = `RETURNING ${all}${own}${target.isUnconstrained ? ", merge_action" : ""}`;
    const staged = target.resolves ? stagedInsert(target, clause, parameters) : undefined;
    return {
      setup: setup + (staged?.setup ?? ""),
      fill,
      text: staged?.text ?? `${target.text} ${clause}`,
    };
  }
  // Only the needed columns exist, so that any other one is an error and not null (SQ-2).
  const parts = [...table.needed.map((i) => definitionOf(table.columns[i]!)), `${ROW} BIGINT`];
  const values = [...table.needed.map((i) => copiedValue(table.columns[i]!, i)), lease?.position ?? ""];
  if (target.kind === "truncate")
    return { ...create(path, parts, values), text: `DELETE FROM ${path} RETURNING ${ROW}` };
  const report = [...first, ROW, ...reported(positionsOf(table.columns, target.assigned))].join(", ");
  const { form } = target;
  const text =
    returning !== undefined && (form?.returnsRow || expandsColumns(returning))
      ? withSeparateReturning(target, report, returning)
      : `${(form ?? target).text} RETURNING ${report}${own}`;
  if (!form?.isRedirected) return { ...create(path, parts, values), text };
  const view = `CREATE VIEW ${path} AS SELECT * EXCLUDE (${ROW}) FROM ${SCRATCH};`;
  const { setup, fill } = create(SCRATCH, parts, values);
  return { setup: setup + view, fill, text };
}

function expandsColumns(list: string): boolean {
  return tokensOf(list).some((token) => isSymbol(token, "*") || isWord(token, "columns"));
}

/** Evaluates the statement's own RETURNING on the changed rows without the column of positions. */
function withSeparateReturning(target: PlannedTarget, report: string, returning: string): string {
  const { text } = target.form ?? target;
  const { parts, alias } = tableAt(tokensOf(target.text), target.nameIndex);
  const rows = `(SELECT * EXCLUDE (${ROW}) FROM ${CHANGED}) AS ${quotedName(alias ?? parts.at(-1)!)}`;
  return `WITH ${CHANGED} AS MATERIALIZED (${text} RETURNING *)
      FROM (SELECT ${report} FROM ${CHANGED}) POSITIONAL JOIN (SELECT ${returning} FROM ${rows})`;
}
