/** A position in the tokens of a statement, from which the parsers of definitions read. */
import { SqlError } from "../sql-error.ts";
import { unsupported } from "../text/check-statement.ts";
import { isName } from "../text/clauses.ts";
import { isSymbol, isWord, nameAt, type Token } from "../text/tokens.ts";
import type { Path } from "./definition.ts";

export class TokenReader {
  readonly text: string;
  readonly tokens: readonly Token[];
  at = 0;

  constructor(text: string, tokens: readonly Token[]) {
    this.text = text;
    this.tokens = tokens;
  }

  get isAtEnd(): boolean {
    return this.at >= this.tokens.length;
  }

  peek(ahead = 0): Token | undefined {
    return this.tokens[this.at + ahead];
  }

  /** Whether one of the phrases is next. A phrase has words and symbols, separated by spaces. */
  sees(...phrases: readonly string[]): boolean {
    return phrases.some((phrase) =>
      phrase.split(" ").every((part, i) => isWord(this.peek(i), part) || isSymbol(this.peek(i), part)),
    );
  }

  /** Skips the first of the phrases that is next. */
  take(...phrases: readonly string[]): boolean {
    const found = phrases.find((phrase) => this.sees(phrase));
    if (found !== undefined) this.at += found.split(" ").length;
    return found !== undefined;
  }

  expect(phrase: string): void {
    if (!this.take(phrase)) throw this.expected(phrase.toUpperCase());
  }

  end(): void {
    if (!this.isAtEnd) throw this.expected("the end of the statement");
  }

  name(): string {
    const token = this.peek();
    if (!isName(token) || token.text === "") throw this.expected("a name");
    this.at++;
    return token.text;
  }

  path(): Path {
    const { parts, next } = nameAt(this.tokens, this.at);
    if (parts.length === 0 || parts.includes("")) throw this.expected("a name");
    this.at = next;
    return parts;
  }

  integer(): bigint {
    const sign = this.take("-") ? -1n : 1n;
    const token = this.peek();
    if (token?.kind !== "number" || !/^\d+$/.test(token.text)) throw this.expected("an integer");
    this.at++;
    return sign * BigInt(token.text);
  }

  /** Items that are separated by commas. */
  list<T>(item: () => T): T[] {
    const items = [item()];
    while (this.take(",")) items.push(item());
    return items;
  }

  /** The tokens up to a comma, a closing bracket or `isEnd`. Those within brackets and CASE do not count. */
  until(isEnd: () => boolean = () => false): readonly Token[] {
    const start = this.at;
    for (let depth = 0; !this.isAtEnd; this.at++) {
      if (depth === 0 && (this.sees(",", ")", "]") || (this.at > start && isEnd()))) break;
      if (this.sees("(", "[", "{", "case")) depth++;
      else if (this.sees(")", "]", "}", "end")) depth--;
    }
    return this.tokens.slice(start, this.at);
  }

  /** The text from the first of these tokens to the last. */
  spelled(tokens: readonly Token[]): string {
    return this.text.slice(tokens[0]!.start, tokens.at(-1)!.end);
  }

  expected(what: string): SqlError {
    const position = this.peek()?.start ?? this.text.length;
    return new SqlError("KHONSU_SQL_INVALID", `Syntax error: expected ${what}`, { position });
  }

  /** An error for a feature that begins at the next token. */
  refused(what: string, alternative: string): SqlError {
    return unsupported(what, alternative, this.peek()?.start);
  }
}
