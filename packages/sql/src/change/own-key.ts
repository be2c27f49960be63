/** Lets DO UPDATE assign a column of the key the value that it has, as the upserts of query builders do. */
import { isKhonsuError } from "@khonsu/core";
import type { PlannedTarget } from "../query/planned-table.ts";
import { SqlError } from "../sql-error.ts";
import { assignmentsIn, engineTokens } from "../text/change-target.ts";
import { isSameName, tableAt } from "../text/clauses.ts";
import { conflictClause } from "../text/conflict-clause.ts";
import { around, edited } from "../text/edits.ts";
import { isWord } from "../text/tokens.ts";
import { quotedName, quotedText } from "../values/quote.ts";

const REFUSAL = "ON CONFLICT cannot give a key column another value. Use UPDATE.";

/** The statement with a check of each such assignment. @param key the positions of the key's columns */
export function keepingKey(target: PlannedTarget, key: readonly number[]): PlannedTarget {
  const { tokens, nameIndex } = engineTokens(target);
  const { parts, alias } = tableAt(tokens, nameIndex);
  const columns = key.map((position) => target.table.columns[position]!);
  const edits = assignmentsIn(tokens.slice(conflictClause(tokens).index)).flatMap(({ names, value }) => {
    const column = columns.find(({ name }) => names.some((each) => isSameName(each, name)));
    if (column === undefined) return [];
    if (names.length > 1 || isWord(value[0], "default"))
      throw new SqlError("KHONSU_SQL_UNSUPPORTED", REFUSAL);
    const own = `${quotedName(alias ?? parts.at(-1)!)}.${quotedName(column.name)}`;
    const after = `) AS ${column.type}) IS NOT DISTINCT FROM ${own} THEN ${own} ELSE error(${quotedText(REFUSAL)}) END `;
    // The engine also evaluates the assignments of a row that collides with none.
    return around(value, ` CASE WHEN ${own} IS NULL OR CAST((`, after);
  });
  return edits.length === 0 ? target : { ...target, text: edited(target.text, edits) };
}

/** The engine reports a failed check as invalid input. */
export function withKeyRefusal(error: unknown): unknown {
  const isRefusal = isKhonsuError(error, "KHONSU_SQL_INVALID") && error.message.includes(REFUSAL);
  return isRefusal ? new SqlError("KHONSU_SQL_UNSUPPORTED", REFUSAL) : error;
}
