/** Finds FOR UPDATE and its relatives, which the engine does not know. */
import { isName } from "./clauses.ts";
import type { Edit } from "./edits.ts";
import { isSymbol, isWord, nameAt, type Token } from "./tokens.ts";

const STRENGTHS = [["update"], ["share"], ["no", "key", "update"], ["key", "share"]];
const WAITS = [["nowait"], ["skip", "locked"]];

/** The edits that replace them by spaces. */
export function lockingClauses(tokens: readonly Token[]): readonly Edit[] {
  const edits: Edit[] = [];
  /** For each open bracket, whether it has a query. A function can have FOR among its arguments. */
  const inQuery = [false];
  for (const [i, token] of tokens.entries()) {
    if (isSymbol(token, "(") || isSymbol(token, "[")) inQuery.push(false);
    else if (isSymbol(token, ")") || isSymbol(token, "]")) inQuery.pop();
    else if (isWord(token, "select") && inQuery.length > 0) inQuery[inQuery.length - 1] = true;
    const next = isWord(token, "for") && inQuery.at(-1) ? afterClause(tokens, i + 1) : undefined;
    if (next === undefined) continue;
    const [{ start }, { end }] = [token, tokens[next - 1]!];
    edits.push({ start, end, text: " ".repeat(end - start) });
  }
  return edits;
}

/** @param index that of the token after FOR */
function afterClause(tokens: readonly Token[], index: number): number | undefined {
  const after = (phrases: readonly (readonly string[])[], at: number) =>
    at + (phrases.find((words) => words.every((word, i) => isWord(tokens[at + i], word)))?.length ?? 0);
  let at = after(STRENGTHS, index);
  if (at === index) return undefined;
  if (isWord(tokens[at], "of"))
    while (isName(tokens[at + 1]) && (isWord(tokens[at], "of") || isSymbol(tokens[at], ",")))
      at = nameAt(tokens, at + 1).next;
  at = after(WAITS, at);
  const next = tokens[at];
  const isEnd = next === undefined || isSymbol(next, ")") || isSymbol(next, ";");
  return isEnd || isWord(next, "for", "limit", "offset", "fetch") ? at : undefined;
}
