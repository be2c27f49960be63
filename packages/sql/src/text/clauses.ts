/** Finds the clauses of a statement among its tokens. */
import { isSymbol, isWord, nameAt, type Token } from "./tokens.ts";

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

/** Words that can follow the name of a table, and are not its alias. */
const CLAUSES = "set where using values select from with by default table returning on".split(" ");

export interface TableMention {
  readonly parts: readonly string[];
  readonly alias: string | undefined;
  /** The index of the token after the name and its alias. */
  readonly next: number;
}

export function tableAt(tokens: readonly Token[], index: number): TableMention {
  const { parts, next } = nameAt(tokens, index);
  const at = isWord(tokens[next], "as") ? next + 1 : next;
  const [alias] = isWord(tokens[at], ...CLAUSES) ? [] : nameAt(tokens, at).parts;
  return { parts, alias, next: alias === undefined ? next : at + 1 };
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
