/** Finds the columns of an INSERT that are DEFAULT in some rows of its VALUES, and given in others. */
import { itemsOf, outermost, withoutEnd } from "./clauses.ts";
import { conflictClause } from "./conflict-clause.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

/**
 * @param tokens those of the statement without RETURNING
 * @returns by their positions in a row, the number of rows that have DEFAULT there
 */
export function mixedDefaults(tokens: readonly Token[]): ReadonlyMap<number, number> {
  if (!tokens.some((token) => isWord(token, "default"))) return new Map();
  const counts = new Map<number, number>();
  const insert = withoutEnd(tokens.slice(0, conflictClause(tokens).index));
  const top = outermost(insert);
  const values = top.find((token, i) => isWord(token, "values") && isSymbol(top[i + 1], "("));
  const rows = values === undefined ? [] : itemsOf(insert.slice(insert.indexOf(values) + 1));
  for (const row of rows)
    for (const [position, item] of itemsOf(row.slice(1, -1)).entries())
      if (item.length === 1 && isWord(item[0], "default"))
        counts.set(position, (counts.get(position) ?? 0) + 1);
  return new Map([...counts].filter(([, count]) => count < rows.length));
}
