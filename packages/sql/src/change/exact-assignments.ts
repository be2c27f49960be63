/** Keeps a change from rounding the values that it assigns to a NUMERIC without a precision (SQ-23). */
import type { DataType } from "@khonsu/core/apache-arrow";
import type { PlannedTarget } from "../query/planned-table.ts";
import { SqlError } from "../sql-error.ts";
import type { Column } from "../tables/columns.ts";
import { assignmentsIn, engineTokens, sourceIndex } from "../text/change-target.ts";
import { unsupported } from "../text/check-statement.ts";
import { isSameName, itemsOf, outermost } from "../text/clauses.ts";
import { conflictClause } from "../text/conflict-clause.ts";
import { around, type Edit, edited } from "../text/edits.ts";
import { divides, literalIn } from "../text/numeric-casts.ts";
import { isSymbol, isWord, type Token, tokensOf } from "../text/tokens.ts";
import { allFit, digitsOf, scaleCheck, scaleIn, tooManyDecimals, typeFits } from "../values/exact-numeric.ts";
import { quotedName, quotedText } from "../values/quote.ts";

const CHOICES = ["coalesce", "if", "ifnull", "greatest", "least"];

type Checked = Pick<Column, "name" | "type" | "isExact">;

type TypeOf = (parameter: Token) => DataType | undefined;

/**
 * @param typeOfParameter gives the type of the values that it has in this run
 * @throws SqlError `KHONSU_SQL_INVALID` for a literal that does not fit
 */
export function withExactAssignments(
  target: PlannedTarget,
  typeOfParameter: (name: string) => DataType | undefined,
): PlannedTarget {
  const { kind, form, table } = target;
  if (kind === "delete" || kind === "truncate" || !table.columns.some(({ isExact }) => isExact))
    return target;
  const columnNamed = (name: string) => table.columns.find((column) => isSameName(column.name, name));
  const ofAssignments = (tokens: readonly Token[]) =>
    assignmentsIn(tokens).flatMap(({ names, value }) => assignmentEdits(names.map(columnNamed), value));
  if (kind === "update") {
    const checked = (text: string) => edited(text, ofAssignments(tokensOf(text)));
    return { ...target, text: checked(target.text), form: form && { ...form, text: checked(form.text) } };
  }
  const { tokens, nameIndex } = engineTokens(target);
  const { index } = conflictClause(tokens);
  const columns = target.listed?.map((name) => columnNamed(name)!) ?? table.columns;
  const parameters = tokens.filter(({ kind }) => kind === "parameter");
  const numbers = new Map(
    parameters.every(({ text }) => text === "?") ? parameters.map((token, i) => [token, i + 1]) : [],
  );
  const typeOf: TypeOf = (token) =>
    token.kind === "parameter"
      ? typeOfParameter(String(numbers.get(token) ?? token.text.slice(1)))
      : undefined;
  const edits = [
    ...sourceEdits(columns, tokens.slice(sourceIndex(tokens, nameIndex), index), typeOf),
    ...ofAssignments(tokens.slice(index)),
  ];
  return { ...target, text: edited(target.text, edits) };
}

/** An expression that fails if its cast to the type of the column would round it. */
export function exactExpression(column: Checked, expression: string): string {
  return edited(expression, valueEdits(column, tokensOf(expression)));
}

function valueEdits(column: Checked | undefined, value: readonly Token[]): readonly Edit[] {
  if (!column?.isExact || (value.length === 1 && isWord(value[0], "default", "null"))) return [];
  checkAlternatives(column, value);
  const literal = literalIn(value);
  if (literal === undefined || digitsOf(literal) === undefined)
    return around(value, ...checkOf(column, value));
  // As a number, it could be read as a floating-point one.
  checkLiteral(column, literal);
  return [{ start: value[0]!.start, end: value.at(-1)!.end, text: ` ${quotedText(literal)} ` }];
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
  const list = isWord(value[0], ...CHOICES) ? inParentheses(value.slice(1)) : undefined;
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

function assignmentEdits(columns: readonly (Column | undefined)[], value: readonly Token[]): readonly Edit[] {
  if (!columns.some((column) => column?.isExact)) return [];
  const row = inParentheses(isWord(value[0], "row") ? value.slice(1) : value);
  const items = row === undefined || isWord(row[0], "select", "from", "with") ? [value] : itemsOf(row);
  if (items.length === columns.length) return items.flatMap((item, i) => valueEdits(columns[i], item));
  throw unsupported("One value for several columns, of which one is NUMERIC,", "Assign each column alone.");
}

/** @param source the VALUES or the query of an INSERT */
function sourceEdits(columns: readonly Column[], source: readonly Token[], typeOf: TypeOf): readonly Edit[] {
  if (isWord(source[0], "default") || !columns.some(({ isExact }) => isExact)) return [];
  const inner = inParentheses(source);
  if (inner !== undefined) return sourceEdits(columns, inner, typeOf);
  const rows = isWord(source[0], "values") ? itemsOf(source.slice(1)).filter((row) => row.length > 0) : [];
  const lists = rows.flatMap((row) => [inParentheses(row)]).filter((list) => list !== undefined);
  if (lists.length > 0 && lists.length === rows.length)
    return lists.flatMap((list) =>
      itemsOf(list).flatMap((item, i) =>
        isKnownToFit(columns[i], item, typeOf) ? [] : valueEdits(columns[i], item),
      ),
    );
  const names = columns.map(({ name }) => quotedName(name));
  const values = columns.map((column, i) =>
    column.isExact ? `${checkOf(column, source).join(names[i])} AS ${names[i]}` : names[i],
  );
  return around(source, ` SELECT ${values.join(", ")} FROM (`, `) AS "khonsu:source"(${names.join(", ")}) `);
}

/** The engine takes milliseconds to bind a check, which the many values of one INSERT have to avoid. */
function isKnownToFit(column: Column | undefined, value: readonly Token[], typeOf: TypeOf): boolean {
  if (!column?.isExact) return true;
  const scale = scaleIn(column.type)!;
  const [first, second] = value;
  if (first!.kind === "parameter" && second === undefined) {
    const type = typeOf(first!);
    return type !== undefined && typeFits(type, scale);
  }
  // A cast to a decimal adds no digit.
  const isPlain = /^(::decimal\(\d+,\d+\)(\[\])*)?$/i.test(
    value
      .slice(1)
      .map(({ text }) => text)
      .join(""),
  );
  return first!.kind === "string" && isPlain && allFit(first!.text, scale);
}

/** The tokens within a pair of parentheses that encloses all others. */
function inParentheses(tokens: readonly Token[]): readonly Token[] | undefined {
  return isSymbol(tokens[0], "(") && outermost(tokens).length === 2 ? tokens.slice(1, -1) : undefined;
}
