/**
 * Whether a change can read columns of its target without naming them. The engine's plan does not list all
 * columns that a change reads, so this is decided from the text, and any doubt counts as yes.
 */
import { isName, tableAt } from "./clauses.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

/** Functions that take a query or the name of a table as text. */
export const QUERY_FUNCTIONS: readonly string[] = ["query", "query_table", "json_execute_serialized_sql"];

export function hasQueryFunction(tokens: readonly Token[]): boolean {
  return tokens.some(
    (token, at) => isSymbol(tokens[at + 1], "(") && QUERY_FUNCTIONS.includes(token.text.toLowerCase()),
  );
}

/**
 * @param nameIndex the index of the first token of the target's name
 * @param columns the names of the target's columns
 */
export function readsUnnamedColumns(
  tokens: readonly Token[],
  nameIndex: number,
  columns: readonly string[],
): boolean {
  const { parts, alias, next: end } = tableAt(tokens, nameIndex);
  const names = [parts.at(-1), alias].map((name) => name?.toLowerCase());
  const known = new Set(columns.map((name) => name.toLowerCase()));
  const qualifiesColumn = (at: number) =>
    isSymbol(tokens[at + 1], ".") &&
    isName(tokens[at + 2]) &&
    known.has(tokens[at + 2]!.text.toLowerCase()) &&
    !isSymbol(tokens[at + 3], "(");
  if (hasQueryFunction(tokens)) return true;
  return tokens.some((token, at) => {
    if (at >= nameIndex && at < end) return false;
    // These select columns by pattern, by common name and by position.
    if (isWord(token, "columns", "natural") || isSymbol(token, "#")) return true;
    // An escaped string after FROM can spell the name in another way.
    if (token.kind === "string" && isWord(tokens[at - 1], "from", "join")) return true;
    return names.includes(token.text.toLowerCase()) && !qualifiesColumn(at);
  });
}
