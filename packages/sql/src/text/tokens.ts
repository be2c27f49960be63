/**
 * Tokenizes a statement as the engine does. The engine parses every statement; the tokens serve definitions,
 * of which it gives no tree, and the spellings that it cannot parse.
 */

export interface Token {
  /** A name may be quoted, a word is not. */
  readonly kind: "word" | "name" | "string" | "number" | "parameter" | "symbol";
  /** Without quotation marks. */
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

/** The engine also skips these spaces of Unicode, which text copied from a page often contains. */
const BLANK = /[\t-\r \u00a0\u2000-\u200b\u202f\u205f\u2060\u3000\ufeff]/;
const WORD_START = /[A-Za-z_\u0080-\uffff]/;
const WORD = /[\w$\u0080-\uffff]/;
const DIGIT = /[0-9]/;
/** A word may follow without a space, as in `1where`. */
const NUMBER = /\d(?:_?\d)*(?:e[+-]?\d+)?/iy;
const IN_LINE = /[^\n\r]/;

/**
 * The tokens of a statement; comments and blanks are left out. A comment that is not closed is a symbol, so
 * that it stays part of the statement and the engine refuses it.
 */
export function tokensOf(sql: string): readonly Token[] {
  const tokens: Token[] = [];
  let at = 0;
  while (at < sql.length) {
    const char = sql[at]!;
    if (BLANK.test(char)) at++;
    else if (sql.startsWith("--", at)) while (at < sql.length && IN_LINE.test(sql[at]!)) at++;
    else if (sql.startsWith("/*", at)) {
      const end = endOfComment(sql, at);
      if (end === undefined) tokens.push(token("symbol", sql, at, sql.length));
      at = end ?? sql.length;
    } else {
      const token = tokenAt(sql, at, char);
      tokens.push(token);
      at = token.end;
    }
  }
  return tokens;
}

function tokenAt(sql: string, start: number, char: string): Token {
  if (char === '"' || char === "`") return quoted(sql, start, "name");
  if (char === "'") return quoted(sql, start, "string");
  if ((char === "e" || char === "E") && sql[start + 1] === "'") return escaped(sql, start);
  if (char === "$") return dollar(sql, start);
  if (char === "?") return token("parameter", sql, start, endOfRun(sql, start + 1, DIGIT));
  NUMBER.lastIndex = start;
  if (NUMBER.test(sql)) return token("number", sql, start, NUMBER.lastIndex);
  if (WORD_START.test(char)) return token("word", sql, start, endOfRun(sql, start, WORD));
  return token("symbol", sql, start, start + 1);
}

function token(kind: Token["kind"], sql: string, start: number, end: number): Token {
  return { kind, text: sql.slice(start, end), start, end };
}

/** Text between two quotes. A doubled quote is an escaped one. */
function quoted(sql: string, start: number, kind: "name" | "string"): Token {
  const mark = sql[start]!;
  let end = start + 1;
  while (end < sql.length && !(sql[end] === mark && sql[end + 1] !== mark)) end += sql[end] === mark ? 2 : 1;
  const text = sql.slice(start + 1, end).replaceAll(mark + mark, mark);
  return { kind, text, start, end: Math.min(end + 1, sql.length) };
}

/** E'…', in which a backslash escapes the next character. */
function escaped(sql: string, start: number): Token {
  let end = start + 2;
  while (end < sql.length && !(sql[end] === "'" && sql[end + 1] !== "'"))
    end += sql[end] === "'" || sql[end] === "\\" ? 2 : 1;
  return token("string", sql, start, Math.min(end + 1, sql.length));
}

/** $1, $name, or text between $tag$ and $tag$. */
function dollar(sql: string, start: number): Token {
  const isNumbered = DIGIT.test(sql[start + 1] ?? "");
  let end = endOfRun(sql, start + 1, isNumbered ? DIGIT : /[\w\u0080-\uffff]/);
  if (isNumbered || sql[end] !== "$") return token("parameter", sql, start, end);
  const tag = sql.slice(start, ++end);
  return token("string", sql, start, endOf(sql, tag, end));
}

function endOfRun(sql: string, from: number, allowed: RegExp): number {
  let end = from;
  while (end < sql.length && allowed.test(sql[end]!) && !BLANK.test(sql[end]!)) end++;
  return end;
}

function endOf(sql: string, mark: string, from: number): number {
  const found = sql.indexOf(mark, from);
  return found < 0 ? sql.length : found + mark.length;
}

/** Comments nest. Undefined if the comment is not closed. */
function endOfComment(sql: string, start: number): number | undefined {
  let depth = 1;
  let at = start + 2;
  while (at < sql.length && depth > 0) {
    if (sql.startsWith("/*", at)) depth++;
    else if (sql.startsWith("*/", at)) depth--;
    else {
      at++;
      continue;
    }
    at += 2;
  }
  return depth === 0 ? at : undefined;
}

/** Whether the token is this word without quotation marks, in any case. */
export function isWord(token: Token | undefined, ...words: readonly string[]): boolean {
  return token?.kind === "word" && words.includes(token.text.toLowerCase());
}

export function isSymbol(token: Token | undefined, symbol: string): boolean {
  return token?.kind === "symbol" && token.text === symbol;
}

/** The parts of a name such as `"eu"."flights"` that begins with the token at `index`. */
export function nameAt(
  tokens: readonly Token[],
  index: number,
): { readonly parts: readonly string[]; readonly next: number } {
  const parts: string[] = [];
  let at = index;
  while (tokens[at] !== undefined && ["word", "name", "string"].includes(tokens[at]!.kind)) {
    parts.push(tokens[at++]!.text);
    if (!isSymbol(tokens[at], ".")) break;
    at++;
  }
  return { parts, next: at };
}
