/** Finds the clauses of a statement among its tokens. */
import { isSymbol, isWord, type Token } from "./tokens.ts";

/** The tokens outside of all brackets, with the outermost brackets themselves. */
export function outermost(tokens: readonly Token[]): readonly Token[] {
  let depth = 0;
  return tokens.filter((token) => {
    if (token.kind !== "symbol") return depth === 0;
    if ("([{".includes(token.text)) return depth++ === 0;
    if (")]}".includes(token.text)) depth--;
    return depth === 0;
  });
}

/** The tokens without semicolons at the end. */
export function withoutEnd(tokens: readonly Token[]): readonly Token[] {
  return tokens.slice(0, tokens.findLastIndex((token) => !isSymbol(token, ";")) + 1);
}

/** The items of a list, without the commas between them. */
export function itemsOf(tokens: readonly Token[]): readonly (readonly Token[])[] {
  const commas = new Set(outermost(tokens).filter((token) => isSymbol(token, ",")));
  const items: Token[][] = [[]];
  for (const token of tokens) {
    if (commas.has(token)) items.push([]);
    else items.at(-1)!.push(token);
  }
  return items;
}

/** The index of the name of an INSERT's table, for the spellings that the engine cannot parse; or else -1. */
export function insertedNameIndex(tokens: readonly Token[]): number {
  const top = outermost(tokens);
  const verb = top.findIndex((token, i) => isWord(token, "insert") && isWord(top[i + 1], "into", "or"));
  const into = verb < 0 ? undefined : top.slice(verb).find((token) => isWord(token, "into"));
  return into === undefined ? -1 : tokens.indexOf(into) + 1;
}

export function isName(token: Token | undefined): token is Token {
  return token?.kind === "word" || token?.kind === "name";
}

/** SQL ignores the case of ASCII letters in names. */
export function isSameName(a: string, b: string): boolean {
  return a.length === b.length && (a === b || foldedName(a) === foldedName(b));
}

export function foldedName(name: string): string {
  return name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}
