/** Replaces phrases of PostgreSQL that the engine does not know. All positions in the text stay the same. */
import { type Edit, edited } from "./edits.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

/** @returns undefined if the statement has none */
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
