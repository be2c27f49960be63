/** Replaces phrases of PostgreSQL that the engine does not know, or takes for something else. */
import { insertedNameIndex } from "./clauses.ts";
import { type Edit, edited } from "./edits.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

/** All positions in the text stay the same. @returns undefined if the statement has no such phrase */
export function inEngineSpelling(text: string, tokens: readonly Token[]): string | undefined {
  const edits = tokens.flatMap((token, i): readonly Edit[] => {
    const replace = (last: Token, by: string) => [
      { start: token.start, end: last.end, text: by.padEnd(last.end - token.start) },
    ];
    if (isWord(token, "jsonb") && isAfterCast(tokens, i)) return replace(token, "json");
    // An identity column takes explicit values in any case.
    const overrides =
      isWord(token, "overriding") && isWord(tokens[i + 1], "system") && isWord(tokens[i + 2], "value");
    return overrides && isWord(tokens[0], "insert") ? replace(tokens[i + 2]!, "") : [];
  });
  return edits.length === 0 ? undefined : edited(text, edits);
}

export function isAfterCast(tokens: readonly Token[], at: number): boolean {
  return isSymbol(tokens[at - 1], ":") && isSymbol(tokens[at - 2], ":");
}

/** In PostgreSQL `float` has 8 bytes, and in the engine 4. The parse tree does not tell it from `real`. */
export function floatCasts(tokens: readonly Token[]): readonly Edit[] {
  return tokens.flatMap((token, i) => {
    if (!isWord(token, "float") || isSymbol(tokens[i + 1], "(")) return [];
    const isInCall = isWord(tokens[i - 1], "as") && isInCast(tokens, i);
    return isAfterCast(tokens, i) || isInCall ? { ...token, text: "DOUBLE" } : [];
  });
}

/** Whether the innermost parentheses around a token are those of CAST. */
function isInCast(tokens: readonly Token[], index: number): boolean {
  let at = index;
  for (let depth = 0; at > 0 && depth >= 0;) {
    at--;
    depth += isSymbol(tokens[at], ")") ? 1 : isSymbol(tokens[at], "(") ? -1 : 0;
  }
  return isWord(tokens[at - 1], "cast", "try_cast");
}

/** The engine takes OR REPLACE only for a table with a key, whereas the store can infer one. */
export function withoutOrReplace(text: string, tokens: readonly Token[]): string {
  const nameIndex = insertedNameIndex(tokens);
  const [{ start }, { end }] = [tokens[nameIndex - 3]!, tokens[nameIndex - 2]!];
  return edited(text, [{ start, end, text: " ".repeat(end - start) }]);
}
