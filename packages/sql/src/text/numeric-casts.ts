/** Gives NUMERIC without a precision its wide type, and keeps a cast to it from rounding (SQ-23). */

import { SqlError } from "../sql-error.ts";
import { allFit, digitsOf, NUMERIC_SCALE, NUMERIC_TYPE, scaleCheck } from "../values/exact-numeric.ts";
import { DIVIDE } from "../values/macros.ts";
import { quotedText } from "../values/quote.ts";
import { DECIMAL_DIGITS_MAX } from "../values/scalar.ts";
import { isName } from "./clauses.ts";
import { around, type Edit } from "./edits.ts";
import { isAfterCast } from "./postgres-spelling.ts";
import { isSymbol, isWord, type Token } from "./tokens.ts";

/** Words after which a bracket begins an operand, and not the arguments of a function or a subscript. */
const BEFORE_OPERAND = [
  ..."select distinct all where having qualify on using by limit offset returning default from".split(" "),
  ..."and or not between case when then else like ilike to escape zone".split(" "),
];
/** Words within an operand that follow the call of an aggregate, or the first word of a type. */
const CONTINUING = ["over", "filter", "within", "group", "precision", "varying"];

/** Whether this token of a type is NUMERIC without a precision. A member of a struct may have that name. */
export function isPlainNumeric(tokens: readonly Token[], at: number): boolean {
  const [token, next] = [tokens[at], tokens[at + 1]];
  const isMember = isName(next) && !isWord(next, "array");
  return isNumericName(token) && !isSymbol(next, "(") && !isMember;
}

function isNumericName(token: Token | undefined): token is Token {
  return isName(token) && token.text.length <= 7 && /^(numeric|decimal|dec)$/i.test(token.text);
}

/** Whether an expression has a quotient. That has no exact value, and PostgreSQL rounds it too. */
export function divides(tokens: readonly Token[]): boolean {
  return tokens.some(
    (token, i) =>
      isSymbol(token, "/") || token.text === DIVIDE || (isWord(token, "avg") && isSymbol(tokens[i + 1], "(")),
  );
}

/** The text of an expression that is only a number or a string, maybe with a sign and in parentheses. */
export function literalIn(all: readonly Token[]): string | undefined {
  let tokens = all;
  while (isSymbol(tokens[0], "(") && isSymbol(tokens.at(-1), ")")) tokens = tokens.slice(1, -1);
  if (tokens.length === 1 && tokens[0]!.kind === "string") return tokens[0]!.text;
  if (tokens.length > 6 || tokens.some(({ kind }) => kind === "string" || kind === "name")) return undefined;
  const text = tokens.map((token) => token.text).join("");
  return digitsOf(text) === undefined ? undefined : text;
}

/**
 * The edits for all casts of a statement or an expression to such a type.
 *
 * @param isStored whether its values go into a table. Otherwise a cast rounds a floating-point number.
 * @throws SqlError `KHONSU_SQL_INVALID` for a literal that no decimal of the engine holds
 */
export function numericCasts(tokens: readonly Token[], isStored: boolean): readonly Edit[] {
  if (!tokens.some(isNumericName)) return [];
  const pairs = pairsIn(tokens);
  const edits: Edit[] = [];
  /** The operand and the type are ranges of tokens, without their ends. `call` is where the cast begins. */
  const cast = (operandAt: () => Range, typeAt: Range, call?: number) => {
    const type = tokens.slice(...typeAt);
    const names = type.filter((_, i) => isPlainNumeric(type, i));
    if (names.length === 0) return;
    const range = operandAt();
    const operand = tokens.slice(...range);
    if (operand.length === 0) return;
    const mayFail = !isWord(tokens[call ?? -1], "try_cast");
    const literal = type.length === 1 && mayFail ? literalIn(operand) : undefined;
    const own = literal === undefined ? undefined : typeOfLiteral(literal, operand[0]!.start);
    for (const { start, end } of names) edits.push({ start, end, text: own ?? NUMERIC_TYPE });
    const [start, end] = [operand[0]!.start, operand.at(-1)!.end];
    // The engine reads a number with an exponent as a floating-point one.
    if (own !== undefined) return void edits.push({ start, end, text: ` ${quotedText(literal!)}` });
    if (operand.length === 1 && operand[0]!.kind === "string" && allFit(operand[0]!.text, NUMERIC_SCALE))
      return;
    const first = call ?? range[0];
    if (isSymbol(tokens[first - 1], "(") && isWord(tokens[first - 2], "round", "trunc")) return;
    const [before, after] = scaleCheck({
      scale: NUMERIC_SCALE,
      owner: mayFail ? "NUMERIC" : undefined,
      isNested: type.length > 1,
      roundsFloats: !isStored ? "all" : divides(operand) ? "large" : "noise",
    });
    // The engine has to infer a type for a parameter, and text keeps all digits.
    const isParameter = operand.length === 1 && operand[0]!.kind === "parameter" && type.length === 1;
    edits.push(...around(operand, before, isParameter ? `::VARCHAR${after}` : after));
  };
  for (const [i, token] of tokens.entries()) {
    const next = tokens[i + 1];
    if (isAfterCast(tokens, i) && isName(token))
      cast(() => [operandStart(tokens, pairs, i - 3), i - 2], [i, typeEnd(tokens, pairs, i)]);
    else if (isWord(token, "cast", "try_cast") && isSymbol(next, "(")) {
      const end = pairs.get(i + 1) ?? i;
      let as = end;
      while (as > i && !isWord(tokens[as], "as")) as--;
      if (as > i) cast(() => [i + 2, as], [as + 1, end], i);
    } else if (isNumericName(token) && token.kind === "word" && next?.kind === "string")
      edits.push({ ...token, text: typeOfLiteral(next.text, next.start) ?? NUMERIC_TYPE });
  }
  // An outer cast may begin where an inner one does, which `edited` leaves in this order.
  return edits.reverse();
}

type Range = readonly [number, number];

/** Undefined unless the text is a number. */
function typeOfLiteral(text: string, position: number): string | undefined {
  const digits = digitsOf(text);
  if (digits === undefined) return undefined;
  const { whole, decimals } = digits;
  if (whole + decimals > DECIMAL_DIGITS_MAX) {
    const message = `${text.slice(0, 60)} has more than ${DECIMAL_DIGITS_MAX} digits, so NUMERIC cannot hold it`;
    throw new SqlError("KHONSU_SQL_INVALID", message, { position });
  }
  const scale = Math.min(Math.max(decimals, NUMERIC_SCALE), DECIMAL_DIGITS_MAX - whole);
  return `DECIMAL(${DECIMAL_DIGITS_MAX}, ${scale})`;
}

/** For the index of each bracket, CASE and END, that of its counterpart. */
function pairsIn(tokens: readonly Token[]): ReadonlyMap<number, number> {
  const pairs = new Map<number, number>();
  const open: number[] = [];
  for (const [i, token] of tokens.entries()) {
    const symbol = token.kind === "symbol" ? token.text : "none";
    const endsCase = isWord(token, "end") && isWord(tokens[open.at(-1) ?? -1], "case");
    if ("([{".includes(symbol) || (isWord(token, "case") && !isSymbol(tokens[i - 1], "."))) open.push(i);
    else if (open.length > 0 && (")]}".includes(symbol) || endsCase))
      pairs.set(i, open.at(-1)!).set(open.pop()!, i);
  }
  return pairs;
}

function typeEnd(tokens: readonly Token[], pairs: ReadonlyMap<number, number>, name: number): number {
  let at = name + 1;
  while (isSymbol(tokens[at], "(") || isSymbol(tokens[at], "[") || isWord(tokens[at], "array"))
    at = (pairs.get(at) ?? at) + 1;
  return at;
}

/** The first token of the operand of `::`, which binds more tightly than any operator. */
function operandStart(tokens: readonly Token[], pairs: ReadonlyMap<number, number>, last: number): number {
  for (let end = last; ;) {
    const at = Math.min(end, pairs.get(end) ?? end);
    const [token, before] = [tokens[at], tokens[at - 1]];
    const isApplied =
      (isSymbol(token, "(") || isSymbol(token, "[")) &&
      ((isName(before) && !isWord(before, ...BEFORE_OPERAND)) || (pairs.get(at - 1) ?? at) < at - 1);
    // The point of a number is a token too.
    const isPart =
      isSymbol(before, ".") ||
      (isSymbol(token, ".") && before?.end === token!.start && before.kind !== "symbol");
    if (isAfterCast(tokens, at)) end = at - 3;
    else if (isApplied || isPart || isWord(token, ...CONTINUING) || isWord(before, "over")) end = at - 1;
    else return Math.max(at, 0);
  }
}
