/**
 * Rewrites an INSERT with a conflict clause where DuckDB 2.0 would lose rows (SQ-14). Before it looks at the
 * table, DuckDB keeps one new row for each value of each constraint. It takes nulls for equal, and it drops a
 * row in favour of one that is then skipped itself. Here the new rows go to a table without constraints,
 * which gives them their types and defaults, and a MERGE takes the right ones from there.
 */
import { type PlannedTable, type PlannedTarget, pathOf, positionsOf } from "../query/planned-table.ts";
import { definitionOf } from "../tables/columns.ts";
import { positionsIn, visibleConstraints } from "../tables/table-shape.ts";
import { engineTokens } from "../text/change-target.ts";
import { isName, isSameName, tableAt } from "../text/clauses.ts";
import { conflictClause, insertsOneRow } from "../text/conflict-clause.ts";
import { type Edit, edited, numberedParameters, redirected } from "../text/edits.ts";
import { isSymbol, isWord, type Token, tokensOf } from "../text/tokens.ts";
import { quotedName } from "../values/quote.ts";

const STAGE = quotedName("khonsu:stage");
const STAGED = quotedName("khonsu:staged");
/** The new rows with their number `n`, and the columns `c0`, `c1` and so on. */
const NEW = quotedName("khonsu:new");
const ROUNDS = quotedName("khonsu:rounds");
/** A new row is one struct, so that a column name without a table means the stored row, as in DO UPDATE. */
const EXCLUDED = quotedName("khonsu:excluded");

/** The positions of the columns of a constraint. */
type Constraint = readonly number[];

export interface StagedInsert {
  readonly setup: string;
  readonly text: string;
}

/**
 * @param returning the RETURNING clause for the engine
 * @param parameters the names of the statement's parameters
 * @returns undefined if the engine runs the statement correctly as it is
 */
export function stagedInsert(
  target: PlannedTarget,
  returning: string,
  parameters: readonly string[],
): StagedInsert | undefined {
  const { table } = target;
  const { tokens, nameIndex } = engineTokens(target);
  const { index, columns: named, assignments, condition } = conflictClause(tokens);
  const { columns } = table;
  const constraints =
    named.length > 0
      ? [positionsOf(columns, named)]
      : visibleConstraints(table).map(({ on }) => positionsIn(table.schemaOfRows, on));
  const isSafe = constraints.length === 1 && constraints[0]!.every((i) => !columns[i]!.isNullable);
  if (!target.isUnconstrained && (isSafe || insertsOneRow(tokens.slice(0, index), nameIndex)))
    return undefined;

  const text = `${target.text} ${returning}`;
  const all = tokensOf(text);
  const edits = [
    redirected(tokens, nameIndex, STAGE),
    ...withoutOrIgnore(tokens, nameIndex),
    ...numberedParameters(all, parameters),
    ...withExcludedStruct(tokens.slice(index)),
  ];
  const spelled = (part: readonly Token[]) => edited(text, edits, part[0]!.start, part.at(-1)!.end);
  const { alias } = tableAt(tokens, nameIndex);
  const stored = quotedName(alias ?? table.name);
  const names = columns.map(({ name }) => quotedName(name));
  const isUpdate = assignments.length > 0;
  const matches = constraints[0]!.map((i) => `${stored}.${names[i]} = ${EXCLUDED}.${names[i]}`);
  const guard = condition.length === 0 ? "" : `AND (${spelled(condition)})`;
  const onMatch = isUpdate
    ? `ON ${matches.join(" AND ")} WHEN MATCHED ${guard} THEN UPDATE SET ${spelled(assignments)}`
    : "ON false";
  const numbered = ["row_number() OVER () AS n", ...names.map((name, i) => `${name} AS c${i}`)];
  const candidates = isUpdate ? NEW : withoutStored(table, constraints);
  // A row that is skipped may have null where the table allows none.
  const definitions = columns.map((column) => definitionOf({ ...column, isNullable: true }));
  return {
    setup: `CREATE TABLE ${STAGE} (${definitions.join(", ")});`,
    text: `WITH ${STAGED} AS MATERIALIZED (${spelled(tokens.slice(0, index))} RETURNING *),
      ${NEW} AS MATERIALIZED (SELECT ${numbered.join(", ")} FROM ${STAGED})
      MERGE INTO ${pathOf(table)} ${alias === undefined ? "" : `AS ${stored}`} USING (
        SELECT struct_pack(${names.map((name, i) => `${name} := c${i}`).join(", ")}) AS ${EXCLUDED}
        FROM ${NEW} WHERE n IN (${keptAmong(candidates, constraints)}) ORDER BY n)
      ${onMatch}
      WHEN NOT MATCHED THEN INSERT VALUES (${names.map((name) => `${EXCLUDED}.${name}`).join(", ")})
      ${spelled(all.slice(tokens.length))}`,
  };
}

function withoutOrIgnore(tokens: readonly Token[], nameIndex: number): readonly Edit[] {
  const [or, ignore] = [tokens[nameIndex - 3], tokens[nameIndex - 2]];
  return isWord(or, "or") ? [{ start: or!.start, end: ignore!.end, text: "" }] : [];
}

function withExcludedStruct(tokens: readonly Token[]): readonly Edit[] {
  const isQualifier = (i: number) => isSymbol(tokens[i + 1], ".") && !isSymbol(tokens[i - 1], ".");
  return tokens
    .filter((token, i) => isName(token) && isSameName(token.text, "excluded") && isQualifier(i))
    .map(({ start, end }) => ({ start, end, text: EXCLUDED }));
}

/** The new rows that collide with no stored row. */
function withoutStored(table: PlannedTable, constraints: readonly Constraint[]): string {
  const areFree = constraints.map((on) => {
    const equal = on.map((i) => `stored.${quotedName(table.columns[i]!.name)} = ${NEW}.c${i}`);
    return `NOT EXISTS (FROM ${pathOf(table)} AS stored WHERE ${equal.join(" AND ")})`;
  });
  return `(FROM ${NEW} WHERE ${areFree.join(" AND ")})`;
}

/**
 * A query for the numbers of the rows that collide with no earlier row that is kept. A round keeps the rows
 * that are first in every constraint. The next one starts without them, and without those they collide with.
 */
function keptAmong(rows: string, constraints: readonly Constraint[]): string {
  const inAll = (test: (window: string) => string) =>
    constraints
      .map((on) => {
        const hasNull = on.map((i) => `c${i} IS NULL`).join(" OR ");
        return `(${hasNull} OR ${test(`OVER (PARTITION BY ${on.map((i) => `c${i}`).join(", ")})`)})`;
      })
      .join(" AND ");
  const isFirst = inAll((window) => `n = min(n) ${window}`);
  if (constraints.length === 1) return `SELECT n FROM ${rows} QUALIFY ${isFirst}`;
  const list = `n, ${[...new Set(constraints.flat())].map((i) => `c${i}`).join(", ")}, ${isFirst} AS is_kept`;
  const open = `FROM ${ROUNDS} QUALIFY NOT is_kept AND ${inAll((window) => `NOT bool_or(is_kept) ${window}`)}`;
  return `WITH RECURSIVE ${ROUNDS} AS (SELECT ${list} FROM ${rows} UNION ALL SELECT ${list} FROM (${open}))
    SELECT n FROM ${ROUNDS} WHERE is_kept`;
}
