/** Spells those of PostgreSQL's types that the engine lacks as the closest type that it has. */
import { type Edit, edited } from "../../text/edits.ts";
import { isAfterCast } from "../../text/postgres-spelling.ts";
import { isSymbol, isWord, type Token } from "../../text/tokens.ts";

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

const DIGITS_MAX = 38;
/** Prisma writes DECIMAL(65, 30) for any decimal. This scale leaves 20 digits before the point. */
const WIDE_SCALE_MAX = 18;

export function engineType(text: string, tokens: readonly Token[]): string {
  const serial = tokens.length === 1 ? SERIALS.get(tokens[0]!.text.toLowerCase()) : undefined;
  return serial ?? edited(text, editsAt(tokens, 0), tokens[0]!.start, tokens.at(-1)!.end);
}

/** An expression with the types of its `::` casts in the engine's spelling. */
export function engineExpression(text: string, tokens: readonly Token[]): string {
  const edits = tokens.flatMap((_, i) => (isAfterCast(tokens, i) ? editsAt(tokens, i) : []));
  return edited(text, edits, tokens[0]!.start, tokens.at(-1)!.end);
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
  if (!isWord(name, "decimal", "numeric") || Number(precision.text) <= DIGITS_MAX) return [];
  const narrower = { start: precision.start, end: precision.end, text: String(DIGITS_MAX) };
  if (!isSymbol(after, ",") || !(Number(scale?.text) > WIDE_SCALE_MAX)) return [narrower];
  return [narrower, { start: scale!.start, end: scale!.end, text: String(WIDE_SCALE_MAX) }];
}
