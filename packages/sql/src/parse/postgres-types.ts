/** Spells those of PostgreSQL's types that the engine lacks as the closest type that it has. */
import { type Edit, edited } from "../text/edits.ts";
import { isPlainNumeric, numericCasts } from "../text/numeric-casts.ts";
import { floatCasts, isAfterCast } from "../text/postgres-spelling.ts";
import { isSymbol, isWord, type Token } from "../text/tokens.ts";
import { NUMERIC_TYPE } from "../values/exact-numeric.ts";
import { DECIMAL_DIGITS_MAX } from "../values/scalar.ts";
import type { ColumnType } from "./definition.ts";

const OTHER_NAMES: ReadonlyMap<string, string> = new Map([
  ["jsonb", "JSON"],
  ["inet", "VARCHAR"],
  ["cidr", "VARCHAR"],
  ["macaddr", "VARCHAR"],
]);

/** The types that stand for an integer with a sequence. */
export const SERIALS: ReadonlyMap<string, string> = new Map([
  ["smallserial", "SMALLINT"],
  ["serial2", "SMALLINT"],
  ["serial", "INTEGER"],
  ["serial4", "INTEGER"],
  ["bigserial", "BIGINT"],
  ["serial8", "BIGINT"],
]);

/** Prisma writes DECIMAL(65, 30) for any decimal. This scale leaves 20 digits before the point. */
const WIDE_SCALE_MAX = 18;

export function engineType(text: string, tokens: readonly Token[]): string {
  const serial = tokens.length === 1 ? SERIALS.get(tokens[0]!.text.toLowerCase()) : undefined;
  return (
    serial ?? edited(text, [...editsAt(tokens, 0), ...floatsIn(tokens)], tokens[0]!.start, tokens.at(-1)!.end)
  );
}

export function columnType(text: string, tokens: readonly Token[]): ColumnType {
  const plain = tokens.filter((_, i) => isPlainNumeric(tokens, i));
  if (plain.length === 0)
    return { type: engineType(text, tokens), isExact: losesScale(tokens), length: lengthIn(tokens) };
  const edits = [...plain.map((token) => ({ ...token, text: NUMERIC_TYPE })), ...floatsIn(tokens)];
  return {
    type: edited(text, edits, tokens[0]!.start, tokens.at(-1)!.end),
    isExact: true,
    length: undefined,
  };
}

/** In PostgreSQL `float` without a precision has 8 bytes, and in the engine 4. */
function floatsIn(type: readonly Token[]): readonly Edit[] {
  return type.flatMap((token, i) => {
    const next = type[i + 1];
    // The name of a struct's member is followed by its type.
    const isType = next === undefined || isWord(next, "array") || next.kind === "symbol";
    return isWord(token, "float") && isType && !isSymbol(next, "(") ? { ...token, text: "DOUBLE" } : [];
  });
}

/** The limit of `varchar(n)` or `char(n)`, or of the items of such an array. A plain `char` is `char(1)`. */
function lengthIn(type: readonly Token[]): number | undefined {
  const [name, ...rest] = isWord(type[0], "national") ? type.slice(1) : type;
  const isChar = isWord(name, "char", "character", "nchar");
  if (!isChar && !isWord(name, "varchar", "bpchar")) return undefined;
  const isVarying = isWord(rest[0], "varying");
  const [open, length] = isVarying ? rest.slice(1) : rest;
  if (isSymbol(open, "(") && length?.kind === "number") return Number(length.text);
  return isChar && !isVarying ? 1 : undefined;
}

/** Whether the type is a decimal that gets a smaller scale than it asks for. */
function losesScale([name, , precision, , scale]: readonly Token[]): boolean {
  const isWide = isWord(name, "decimal", "numeric") && Number(precision?.text) > DECIMAL_DIGITS_MAX;
  return isWide && Number(scale?.text) > WIDE_SCALE_MAX;
}

/** An expression with the types of its `::` casts in the engine's spelling. */
export function engineExpression(text: string, tokens: readonly Token[]): string {
  const edits = tokens.flatMap((_, i) => (isAfterCast(tokens, i) ? editsAt(tokens, i) : []));
  return edited(
    text,
    [...edits, ...numericCasts(tokens, true), ...floatCasts(tokens)],
    tokens[0]!.start,
    tokens.at(-1)!.end,
  );
}

function editsAt(tokens: readonly Token[], at: number): readonly Edit[] {
  const [name, open, precision, after, scale] = tokens.slice(at, at + 5);
  const other = OTHER_NAMES.get(name!.text.toLowerCase());
  if (other !== undefined) return [{ start: name!.start, end: name!.end, text: other }];
  // Django writes this for SQLite, together with a check.
  if (isWord(open, "unsigned")) return [{ start: open!.start, end: open!.end, text: "" }];
  if (!isSymbol(open, "(") || precision?.kind !== "number" || after === undefined) return [];
  // These types always have microseconds in the engine.
  const isFixed =
    isWord(name, "timestamptz", "time", "interval") || (isWord(name, "timestamp") && isWord(scale, "with"));
  if (isFixed && isSymbol(after, ")")) return [{ start: open!.start, end: after.end, text: " " }];
  if (!isWord(name, "decimal", "numeric") || Number(precision.text) <= DECIMAL_DIGITS_MAX) return [];
  const narrower = { start: precision.start, end: precision.end, text: String(DECIMAL_DIGITS_MAX) };
  if (!losesScale(tokens.slice(at, at + 5))) return [narrower];
  return [narrower, { start: scale!.start, end: scale!.end, text: String(WIDE_SCALE_MAX) }];
}
