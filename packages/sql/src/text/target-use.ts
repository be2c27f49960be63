/**
 * Whether a change can read columns of its target without naming them. The engine's plan does not list all
 * columns that a change reads, so this is decided from the text, and any doubt counts as yes.
 */
import { isName, tableAt } from "./clauses.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

/** Words that select columns by pattern or by common name, or that run a statement given as a string. */
const INDIRECT = ["columns", "natural", "query", "query_table", "json_execute_serialized_sql"];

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
  return tokens.some((token, at) => {
    if (at >= nameIndex && at < end) return false;
    if (isWord(token, ...INDIRECT) || isSymbol(token, "#")) return true;
    // An escaped string after FROM can spell the name in another way.
    if (token.kind === "string" && isWord(tokens[at - 1], "from", "join")) return true;
    return names.includes(token.text.toLowerCase()) && !qualifiesColumn(at);
  });
}
