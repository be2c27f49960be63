/**
 * A JSON parser that keeps all digits of numbers. The caller converts each number. It also accepts Python's
 * NaN and Infinity. The depth of nesting is limited, so that no input can exhaust the stack.
 */
import type { Plain } from "../values/plain.ts";

export type Json<N> = null | boolean | string | N | readonly Json<N>[] | { readonly [name: string]: Json<N> };

export const DEPTH_MAX = 200;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const WORD = /true|false|null|NaN|-?Infinity/y;
/** A string up to its end, or to its first escape. */
const TEXT = /"([^"\\]*)(?:"|(\\))/y;
const ESCAPED = /"(?:[^"\\]|\\.)*"/y;
const BLANKS = /[ \t\r\n]*/y;

/**
 * A number as a plain value: a double if it prints the same digits, otherwise a bigint or the number's text.
 */
export function plainNumber(token: string): Plain {
  const value = Number(token);
  if (String(value) === token || !Number.isFinite(value))
    return Number.isFinite(value) || /[a-z]/.test(token) ? value : token;
  return /^-?\d+$/.test(token) && token !== "-0" ? BigInt(token) : token;
}

/**
 * @param number converts the digits of a number, or NaN or an infinity, to a value
 * @throws SyntaxError
 */
export function parseJson<N>(text: string, number: (token: string) => N): Json<N> {
  return new JsonParser(text, number).whole();
}

class JsonParser<N> {
  readonly #text: string;
  readonly #number: (token: string) => N;
  #at = 0;

  constructor(text: string, number: (token: string) => N) {
    this.#text = text;
    this.#number = number;
  }

  whole(): Json<N> {
    const value = this.#value(0);
    this.#skipBlanks();
    if (this.#at < this.#text.length) throw this.#unexpected("the end");
    return value;
  }

  #value(depth: number): Json<N> {
    this.#skipBlanks();
    const sign = this.#text[this.#at];
    if (sign === '"') return this.#string();
    if (sign === "{" || sign === "[") {
      if (depth === DEPTH_MAX) throw new SyntaxError(`it is nested deeper than ${DEPTH_MAX} levels`);
      this.#at++;
      return sign === "{" ? this.#object(depth + 1) : this.#array(depth + 1);
    }
    const word = this.#match(WORD);
    if (word === "null") return null;
    if (word === "true" || word === "false") return word === "true";
    const token = word ?? this.#match(NUMBER);
    if (token === undefined) throw this.#unexpected("a value");
    return this.#number(token);
  }

  #object(depth: number): Json<N> {
    const entries: [string, Json<N>][] = [];
    this.#skipBlanks();
    if (this.#take("}")) return {};
    do {
      this.#skipBlanks();
      if (this.#text[this.#at] !== '"') throw this.#unexpected("a name in quotation marks");
      const name = this.#string();
      this.#skipBlanks();
      if (!this.#take(":")) throw this.#unexpected('":"');
      entries.push([name, this.#value(depth)]);
      this.#skipBlanks();
    } while (this.#take(","));
    if (!this.#take("}")) throw this.#unexpected('"," or "}"');
    return Object.fromEntries(entries);
  }

  #array(depth: number): Json<N> {
    const items: Json<N>[] = [];
    this.#skipBlanks();
    if (this.#take("]")) return items;
    do {
      items.push(this.#value(depth));
      this.#skipBlanks();
    } while (this.#take(","));
    if (!this.#take("]")) throw this.#unexpected('"," or "]"');
    return items;
  }

  #string(): string {
    TEXT.lastIndex = this.#at;
    const found = TEXT.exec(this.#text);
    if (found !== null && found[2] === undefined) {
      this.#at = TEXT.lastIndex;
      return found[1]!;
    }
    const escaped = this.#match(ESCAPED);
    if (escaped === undefined) throw new SyntaxError(`unterminated string at character ${this.#at + 1}`);
    return JSON.parse(escaped) as string;
  }

  #skipBlanks(): void {
    if (this.#text.charCodeAt(this.#at) > 32) return;
    this.#match(BLANKS);
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text);
    if (found === null) return undefined;
    this.#at = pattern.lastIndex;
    return found[0];
  }

  #take(sign: string): boolean {
    if (this.#text[this.#at] !== sign) return false;
    this.#at++;
    return true;
  }

  #unexpected(wanted: string): SyntaxError {
    const found = this.#text.slice(this.#at, this.#at + 12);
    return new SyntaxError(
      `expected ${wanted} at character ${this.#at + 1}, found ${found === "" ? "the end" : JSON.stringify(found)}`,
    );
  }
}
