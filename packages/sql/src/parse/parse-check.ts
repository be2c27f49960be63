/**
 * Parses the condition of CHECK: comparisons of columns and constants, joined by AND, OR and NOT. It also
 * takes the forms into which PostgreSQL's dumps rewrite these, such as `(s)::text = ANY (ARRAY[…])` for IN.
 */
import type { SqlError } from "../sql-error.ts";
import { unsupported } from "../text/check-statement.ts";
import { isName, itemsOf, outermost } from "../text/clauses.ts";
import { isSymbol, isWord, nameAt, type Token } from "../text/tokens.ts";
import type { Condition, Operand, Operator } from "./definition.ts";
import { engineExpression, engineType } from "./postgres-types.ts";
import { TokenReader } from "./token-reader.ts";

const OPERATORS: readonly (readonly [phrase: string, operator: Operator])[] = [
  ["< >", "<>"],
  ["! =", "<>"],
  ["< =", "<="],
  ["> =", ">="],
  ["= =", "="],
  ["=", "="],
  ["<", "<"],
  [">", ">"],
];
const AFTER_OPERAND = ["<", ">", "=", "! =", "and", "or", "is", "in", "not", "between"];
const TRUE: Operand = { constant: "true" };
/** Deeper conditions would exhaust the stack. */
const DEPTH_MAX = 64;

/** Reads a condition in parentheses. */
export function parseCheck(reader: TokenReader): Condition {
  reader.expect("(");
  const tokens = reader.until();
  if (tokens.length === 0) throw reader.expected("a condition");
  reader.expect(")");
  return new CheckParser(reader.text, tokens, 0).condition();
}

export function refusedInCheck(expression: string, position?: number): SqlError {
  const alternative = "A check compares columns with constants or with each other.";
  return unsupported(`The expression ${expression} in CHECK`, alternative, position);
}

class CheckParser extends TokenReader {
  readonly #depth: number;

  constructor(text: string, tokens: readonly Token[], depth: number) {
    super(text, tokens);
    this.#depth = depth;
    if (depth > DEPTH_MAX) throw this.refused(`CHECK with over ${DEPTH_MAX} levels`, "Split it.");
  }

  condition(): Condition {
    const condition = this.#joined("or", () => this.#joined("and", () => this.#negation()));
    if (!this.isAtEnd) throw this.#refused(this.tokens);
    return condition;
  }

  #joined(kind: "and" | "or", part: () => Condition): Condition {
    const parts = [part()];
    while (this.take(kind)) parts.push(part());
    return parts.length === 1 ? parts[0]! : { kind, parts };
  }

  #negation(): Condition {
    let isNegated = false;
    while (this.take("not")) isNegated = !isNegated;
    return negatedIf(isNegated, this.#predicate());
  }

  #predicate(): Condition {
    const tokens = this.#operandTokens();
    if (this.isAtEnd || this.sees("and", "or")) {
      const inner = within(tokens, "(");
      if (inner?.length) return new CheckParser(this.text, inner, this.#depth + 1).condition();
      return { kind: "compare", left: this.#operandOf(tokens), operator: "=", right: TRUE };
    }
    const left = this.#operandOf(tokens);
    if (this.take("is")) return negatedIf(this.take("not"), this.#test(left));
    const operator = OPERATORS.find(([phrase]) => this.take(phrase))?.[1];
    if (operator === "=" && this.take("any")) return { kind: "in", left, list: this.#array() };
    if (operator === "<>" && this.take("all"))
      return negatedIf(true, { kind: "in", left, list: this.#array() });
    if (operator !== undefined) return { kind: "compare", left, operator, right: this.#operand() };
    return negatedIf(this.take("not"), this.#range(left));
  }

  /** What follows IS. Unlike a comparison, it is never unknown. */
  #test(left: Operand): Condition {
    const isNull: Condition = { kind: "null", left };
    if (this.take("null")) return isNull;
    if (!this.sees("true", "false")) throw this.#refused(this.tokens);
    const equals: Condition = { kind: "compare", left, operator: "=", right: { constant: this.name() } };
    return { kind: "and", parts: [negatedIf(true, isNull), equals] };
  }

  #range(left: Operand): Condition {
    if (this.take("in")) {
      const list = within(this.#operandTokens(), "(");
      if (list === undefined) throw this.#refused(this.tokens);
      return { kind: "in", left, list: itemsOf(list).map((item) => this.#operandOf(item)) };
    }
    if (!this.take("between")) throw this.#refused(this.tokens);
    const low: Condition = { kind: "compare", left, operator: ">=", right: this.#operand() };
    this.expect("and");
    return { kind: "and", parts: [low, { kind: "compare", left, operator: "<=", right: this.#operand() }] };
  }

  #array(): readonly Operand[] {
    const { tokens } = this.#uncast(this.#operandTokens());
    const list = within(isWord(tokens[0], "array") ? tokens.slice(1) : tokens, "[");
    if (list === undefined) throw this.#refused(this.tokens);
    return itemsOf(list).map((item) => this.#operandOf(item));
  }

  #operand(): Operand {
    return this.#operandOf(this.#operandTokens());
  }

  #operandTokens(): readonly Token[] {
    const tokens = this.until(() => this.sees(...AFTER_OPERAND));
    if (tokens.length === 0) throw this.expected("a column or a constant");
    return tokens;
  }

  /** Whether an expression is a constant shows when the engine evaluates it without a table. */
  #operandOf(all: readonly Token[]): Operand {
    if (all.length === 0) throw this.expected("a column or a constant");
    const { tokens, casts } = this.#uncast(all);
    const { parts, next } = nameAt(tokens, 0);
    const isValue =
      tokens[0]?.kind === "word" && /^(null|true|false|current_\w+|localtime\w*)$/i.test(parts[0]!);
    if (isName(tokens[0]) && next === tokens.length && !isValue) return { column: parts.at(-1)!, casts };
    // In PostgreSQL a cast to NUMERIC changes no number.
    const isNumeric = casts.length > 0 && casts.every((type) => /^numeric$/i.test(type));
    if (isNumeric && tokens[0]?.kind === "string" && /^-?[\d.]+$/.test(tokens[0].text))
      return { constant: tokens[0].text };
    return { constant: engineExpression(this.text, isNumeric ? tokens : all) };
  }

  /** Removes outer parentheses and casts. */
  #uncast(all: readonly Token[]): { readonly tokens: readonly Token[]; readonly casts: readonly string[] } {
    const casts: string[] = [];
    for (let tokens = all; ;) {
      const top = outermost(tokens);
      const colon = top.findLast((token, i) => isSymbol(token, ":") && isSymbol(top[i - 1], ":"));
      const at = colon === undefined ? -1 : tokens.indexOf(colon);
      const inner = within(tokens, "(");
      const type = tokens.slice(at + 1);
      if (inner?.length) tokens = inner;
      else if (at < 2 || !isType(type)) return { tokens, casts };
      else {
        casts.push(engineType(this.text, type));
        tokens = tokens.slice(0, at - 1);
      }
    }
  }

  #refused(tokens: readonly Token[]): SqlError {
    return refusedInCheck(this.spelled(tokens), tokens[0]!.start);
  }
}

function isType(tokens: readonly Token[]): boolean {
  const words = /^(varying|precision|with|without|time|zone)$/i;
  const isPart = ({ kind, text }: Token) => (kind === "symbol" ? "()[]".includes(text) : words.test(text));
  return isName(tokens[0]) && outermost(tokens.slice(1)).every(isPart);
}

/** The tokens between the brackets, if one pair of them encloses all others. */
function within(tokens: readonly Token[], open: "(" | "["): readonly Token[] | undefined {
  const top = outermost(tokens);
  return top.length === 2 && isSymbol(top[0], open) ? tokens.slice(1, -1) : undefined;
}

function negatedIf(isNegated: boolean, part: Condition): Condition {
  return isNegated ? { kind: "not", part } : part;
}
