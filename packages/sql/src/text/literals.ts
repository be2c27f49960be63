/** Separates the literals of a statement from the rest, so that similar statements share a plan. */
import { isSymbol, type Token } from "./tokens.ts";

export interface Literal {
  readonly isString: boolean;
  /** Without quotation marks, and without a sign. */
  readonly text: string;
}

export interface Form {
  /** The statement with a mark in place of each literal. */
  readonly text: string;
  readonly literals: readonly Literal[];
}

/** Undefined if a string is not closed, or if a zero has a sign, which the parse tree may not show. */
export function formOf(text: string, tokens: readonly Token[]): Form | undefined {
  const literals: Literal[] = [];
  let [form, from] = ["", 0];
  for (const [i, token] of tokens.entries()) {
    const { kind, start } = token;
    const isString = kind === "string" && text[start] === "'";
    if (isString && text.slice(start, token.end) !== `'${token.text.replaceAll("'", "''")}'`)
      return undefined;
    if (start < from || !(isString || isDigits(token))) continue;
    // The point of a number is a token too.
    const fraction = !isString && text[token.end] === "." ? tokens[i + 2] : undefined;
    const hasFraction = isDigits(fraction) && fraction.start === token.end + 1;
    const end = hasFraction ? fraction.end : token.end;
    const literal = { isString, text: isString ? token.text : text.slice(start, end) };
    if (!isString && Number(literal.text) === 0 && followsMinus(tokens, i)) return undefined;
    literals.push(literal);
    // No statement contains NUL.
    form += `${text.slice(from, start)}\0${hasFraction ? "fraction" : kind}\0`;
    from = end;
  }
  return { text: form + text.slice(from), literals };
}

function isDigits(token: Token | undefined): token is Token {
  return token?.kind === "number" && /^\d+$/.test(token.text);
}

function followsMinus(tokens: readonly Token[], index: number): boolean {
  let at = index - 1;
  while (isSymbol(tokens[at], "(")) at--;
  return isSymbol(tokens[at], "-");
}
