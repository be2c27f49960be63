/** Keeps an expression from being rounded when it is assigned to a NUMERIC without a precision (SQ-23). */
import { SqlError } from "../sql-error.ts";
import { digitsOf, scaleCheck, scaleIn, tooManyDecimals } from "../values/exact-numeric.ts";
import { quotedText } from "../values/quote.ts";
import { isName, itemsOf, outermost } from "./clauses.ts";
import { divides, literalIn } from "./numeric-casts.ts";
import { isSymbol, isWord, type Token, tokensOf } from "./tokens.ts";

const CHOICES = ["coalesce", "if", "ifnull", "greatest", "least"];

interface Checked {
  readonly name: string;
  readonly type: string;
  readonly isExact?: boolean | undefined;
}

/**
 * An expression with the cast to the type of a column. It fails if that would round a value which the column
 * must keep exactly.
 *
 * @param origin the text that computes the value, if the expression only names it
 * @throws SqlError `KHONSU_SQL_INVALID` for a literal that does not fit
 */
export function castToColumn(column: Checked, expression: string, origin: string = expression): string {
  return `CAST((${column.isExact ? checked(column, expression, origin) : expression}) AS ${column.type})`;
}

function checked(column: Checked, expression: string, origin: string): string {
  const value = tokensOf(expression);
  if (value.length === 1 && isWord(value[0], "null")) return expression;
  checkAlternatives(column, value);
  const literal = literalIn(value);
  if (literal === undefined || digitsOf(literal) === undefined)
    return checkOf(column, tokensOf(origin)).join(expression);
  checkLiteral(column, literal);
  // As a number, it could be read as a floating-point one.
  return quotedText(literal);
}

function checkLiteral(column: Checked, literal: string): void {
  const scale = scaleIn(column.type)!;
  if ((digitsOf(literal)?.decimals ?? 0) > scale)
    throw new SqlError("KHONSU_SQL_INVALID", literal.slice(0, 60) + tooManyDecimals(scale, ownerOf(column)));
}

function checkOf(column: Checked, value: readonly Token[]): readonly [string, string] {
  return scaleCheck({
    scale: scaleIn(column.type)!,
    owner: ownerOf(column),
    isNested: !/^DECIMAL.*\)$/.test(column.type),
    roundsFloats: divides(value) ? "large" : "noise",
  });
}

/** The engine casts the alternatives of a choice to one type, which may round a literal before the check. */
function checkAlternatives(column: Checked, value: readonly Token[]): void {
  for (const each of alternativesIn(value)) {
    checkLiteral(column, literalIn(each) ?? "");
    checkAlternatives(column, each);
  }
}

function alternativesIn(value: readonly Token[]): readonly (readonly Token[])[] {
  const inner = inParentheses(value);
  if (inner !== undefined) return [inner];
  const top = outermost(value);
  const isChoice = isName(value[0]) && CHOICES.includes(value[0].text.toLowerCase());
  const list = isChoice ? inParentheses(value.slice(1)) : undefined;
  if (list !== undefined) return itemsOf(list);
  if (!isWord(value[0], "case") || !isWord(value.at(-1), "end")) return [];
  const words = top.filter((token) => isWord(token, "when", "then", "else", "end"));
  const positions = new Map(value.map((token, i) => [token, i]));
  return words.flatMap((word, i) =>
    isWord(word, "then", "else") ? [value.slice(positions.get(word)! + 1, positions.get(words[i + 1]!))] : [],
  );
}

function ownerOf({ name }: Checked): string {
  return `the column ${JSON.stringify(name)}`;
}

/** The tokens within a pair of parentheses that encloses all others. */
function inParentheses(tokens: readonly Token[]): readonly Token[] | undefined {
  return isSymbol(tokens[0], "(") && outermost(tokens).length === 2 ? tokens.slice(1, -1) : undefined;
}
