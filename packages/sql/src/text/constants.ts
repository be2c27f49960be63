/** Reads the literals and parameters of a statement. */
import { TimeUnit } from "@khonsu/core/apache-arrow";
import { parseNumber, parseTime, type Scalar, type TimeType } from "../values/scalar.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

export type Constant = { readonly literal: Scalar | null } | { readonly parameter: string };

const TIME_TYPES: ReadonlyMap<string, TimeType> = new Map<string, TimeType>([
  ["date", "date"],
  ["timestamp", TimeUnit.MICROSECOND],
  ["timestamptz", "zoned"],
]);

export interface FoundConstant {
  readonly constant: Constant;
  /** The index of the token after it. */
  readonly next: number;
}

export class ConstantReader {
  readonly #text: string;
  /** The number of each `?`. Empty if the statement also has other kinds of parameters. */
  readonly #numbers: ReadonlyMap<Token, number>;

  constructor(text: string, tokens: readonly Token[]) {
    this.#text = text;
    const parameters = tokens.filter(({ kind }) => kind === "parameter");
    const areAnonymous = parameters.every((token) => token.text === "?");
    this.#numbers = new Map(areAnonymous ? parameters.map((token, i) => [token, i + 1]) : []);
  }

  /** The constant that begins at this index; undefined if there is none, or only the engine can read it. */
  at(tokens: readonly Token[], index: number): FoundConstant | undefined {
    const token = tokens[index];
    const found = (literal: Scalar | null | undefined, length: number) =>
      literal === undefined ? undefined : { constant: { literal }, next: index + length };
    if (token?.kind === "parameter") {
      const parameter = String(this.#numbers.get(token) ?? token.text.slice(1));
      return parameter === "" ? undefined : { constant: { parameter }, next: index + 1 };
    }
    if (isWord(token, "null")) return found(null, 1);
    if (isWord(token, "true", "false")) return found({ kind: "boolean", value: isWord(token, "true") }, 1);
    const after = tokens[index + 1];
    if (this.#isPlainString(token)) {
      const isCast = isSymbol(after, ":") && isSymbol(tokens[index + 2], ":");
      if (isCast) return found(timeIn(token, tokens[index + 3]), 4);
      return found({ kind: "text", value: token.text }, 1);
    }
    if (this.#isPlainString(after)) return found(timeIn(after, token), 2);
    const first = isSymbol(token, "-") ? index + 1 : index;
    if (tokens[first]?.kind !== "number") return undefined;
    const last = isSymbol(tokens[first + 1], ".") ? first + 2 : first;
    const digits = this.#text.slice(tokens[first].start, tokens[last]?.end);
    return found(parseNumber(first === index ? digits : `-${digits}`), last + 1 - index);
  }

  #isPlainString(token: Token | undefined): token is Token {
    return token?.kind === "string" && this.#text[token.start] === "'";
  }
}

function timeIn({ text }: Token, name: Token | undefined): Scalar | undefined {
  const type = name?.kind === "word" ? TIME_TYPES.get(name.text.toLowerCase()) : undefined;
  return type === undefined ? undefined : parseTime(text, type);
}

/** The statement with a mark in place of each literal. Undefined if a string is not closed. */
export function withoutLiterals(text: string, tokens: readonly Token[]): string | undefined {
  let result = "";
  let from = 0;
  for (const { kind, start, end, text: value } of tokens) {
    const isString = kind === "string" && text[start] === "'";
    if (isString && text.slice(start, end) !== `'${value.replaceAll("'", "''")}'`) return undefined;
    if (!isString && !(kind === "number" && /^\d+$/.test(value))) continue;
    // No statement contains NUL.
    result += `${text.slice(from, start)}\0${kind}\0`;
    from = end;
  }
  return result + text.slice(from);
}
