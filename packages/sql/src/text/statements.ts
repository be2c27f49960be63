/** Separates the statements of a script, from a prompt or a file. */
import { isSymbol, tokensOf } from "./tokens.ts";

export interface Statements {
  /** Those that a semicolon ends, without it. */
  readonly complete: readonly string[];
  /** The text after the last semicolon; empty if that is only blanks and comments. */
  readonly rest: string;
}

export function splitStatements(text: string): Statements {
  const complete: string[] = [];
  let from = 0;
  let isEmpty = true;
  for (const token of tokensOf(text)) {
    if (token.start < from) continue;
    // A command of psql, such as \restrict in a dump, ends with its line.
    const lineEnd = isEmpty && isSymbol(token, "\\") ? text.indexOf("\n", token.start) : -1;
    if (lineEnd >= 0) {
      complete.push(text.slice(token.start, lineEnd).trim());
      from = lineEnd;
      continue;
    }
    if (!isSymbol(token, ";")) {
      isEmpty = false;
      continue;
    }
    if (!isEmpty) complete.push(text.slice(from, token.start).trim());
    from = token.end;
    isEmpty = true;
  }
  return { complete, rest: isEmpty ? "" : text.slice(from).trim() };
}

/** The statement with one space in place of the comments and blanks between its tokens. */
export function withoutComments(text: string): string {
  const tokens = tokensOf(text);
  const spaced = tokens.map(
    ({ start, end }, i) => (start > (tokens[i - 1]?.end ?? start) ? " " : "") + text.slice(start, end),
  );
  return spaced.join("");
}
