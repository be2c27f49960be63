/**
 * Refuses a pattern of LIKE whose backslash is ambiguous. Without ESCAPE, a backslash escapes the next
 * character in PostgreSQL, and is an ordinary character in DuckDB (SQ-27).
 */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { TreeNode } from "../engine/parse-tree.ts";
import { SqlError } from "../sql-error.ts";
import { foldedName } from "../text/clauses.ts";
import { eachNode } from "./tree-members.ts";

/** LIKE, ILIKE and their negations. With ESCAPE the parser calls other functions. */
const OPERATORS: readonly unknown[] = ["~~", "~~*", "!~~", "!~~*"];

export interface PatternParameters {
  /** The positions of the parameters that a pattern is made of. */
  readonly positions: readonly number[];
  readonly isChange: boolean;
}

/**
 * Checks the literals in all patterns.
 *
 * @param parameters the names of the statement's parameters
 * @returns undefined if no pattern has a parameter
 * @throws SqlError `KHONSU_SQL_INVALID`
 */
export function checkPatterns(
  root: TreeNode,
  parameters: readonly string[],
  isChange: boolean,
): PatternParameters | undefined {
  const names = new Set<string>();
  const visit = ({ literal, identifier }: TreeNode): void => {
    if (literal?.kind === "STRING") checkPattern(literal.text ?? "", isChange);
    if (identifier !== undefined) names.add(foldedName(identifier));
  };
  eachNode(root, (node) => {
    if (OPERATORS.includes(node.function_name)) eachNode(node.arguments![1]!.expression, visit);
  });
  const positions = parameters.flatMap((name, i) => (names.has(foldedName(name)) ? i : []));
  return positions.length === 0 ? undefined : { positions, isChange };
}

/** @throws SqlError `KHONSU_SQL_INVALID` */
export function checkPatternValues({ positions, isChange }: PatternParameters, values: RecordBatch): void {
  for (const position of positions)
    for (const value of values.getChildAt(position) ?? [])
      if (typeof value === "string") checkPattern(value, isChange);
}

/** A query keeps DuckDB's meaning for a path such as `C:\temp`. A change must not differ from PostgreSQL. */
function checkPattern(pattern: string, isChange: boolean): void {
  if (!(isChange ? /\\/ : /\\[_%]/).test(pattern)) return;
  throw new SqlError(
    "KHONSU_SQL_INVALID",
    `The backslash in the pattern '${pattern.slice(0, 60)}' is ambiguous. Add ESCAPE '\\' if it escapes the next character, as in PostgreSQL, or ESCAPE '' if it stands for itself.`,
  );
}
