/** Parses the columns and constraints of CREATE TABLE and ALTER TABLE … ADD. */
import { unsupported } from "../text/check-statement.ts";
import { isName } from "../text/clauses.ts";
import { isSymbol, isWord, type Token } from "../text/tokens.ts";
import type { ColumnDefault, Constraint, Elements, ForeignKey } from "./definition.ts";
import { parseCheck } from "./parse-check.ts";
import { parseDefault } from "./parse-default.ts";
import { parseSequenceOptions } from "./parse-sequence.ts";
import { columnType, SERIALS } from "./postgres-types.ts";
import type { TokenReader } from "./token-reader.ts";

const TABLE_CONSTRAINTS = ["constraint", "primary key", "unique", "check", "foreign key", "exclude using"];
/** The words that end the type or the default of a column. */
const COLUMN_CLAUSES = [
  ...["constraint", "primary key", "unique", "check", "references", "not null", "null", "default"],
  ...["generated", "as", "autoincrement", "auto_increment", "collate", "using", "deferrable", "on update"],
];
/** They choose how text is compared, and an index here serves all comparisons. */
const OPERATOR_CLASSES = /^(\w+_pattern|text|varchar|bpchar|int[248]|bool|uuid|date|timestamp(tz)?)_ops$/i;

export function startsConstraint(reader: TokenReader): boolean {
  return reader.sees(...TABLE_CONSTRAINTS);
}

/** Reads a column with its constraints, or a constraint of the table. */
export function parseElement(reader: TokenReader): Elements {
  if (reader.sees("like")) throw reader.refused("LIKE in a definition", "List the columns.");
  if (!startsConstraint(reader)) return parseColumn(reader);
  const name = reader.take("constraint") ? reader.name() : undefined;
  const constraint = parseConstraint(reader, name, undefined);
  if (constraint === undefined) throw reader.expected("PRIMARY KEY, UNIQUE, FOREIGN KEY or CHECK");
  // The existing rows are verified in any case.
  reader.take("not valid");
  return { columns: [], constraints: [constraint] };
}

function parseColumn(reader: TokenReader): Elements {
  const first = reader.peek();
  if (first?.kind !== "string" && !isName(first)) throw reader.expected("a column");
  reader.at++;
  refuseOtherClauses(reader);
  const typeTokens = parseType(reader);
  const [name, constraints] = [first!.text, [] as Constraint[]];
  const isSerial = typeTokens.length === 1 && SERIALS.has(typeTokens[0]!.text.toLowerCase());
  let fallback: ColumnDefault | undefined = isSerial ? { kind: "sequence" } : undefined;
  let isRequired = isSerial;
  while (!reader.isAtEnd && !reader.sees(",", ")")) {
    const constraintName = reader.take("constraint") ? reader.name() : undefined;
    const constraint = parseConstraint(reader, constraintName, [name]);
    if (constraint !== undefined) constraints.push(constraint);
    else if (reader.take("not null")) isRequired = true;
    else if (reader.take("using compression")) reader.name();
    else if (!reader.take("null")) {
      if (fallback !== undefined && reader.sees("default", "generated")) throw reader.expected("one default");
      const identity = parseIdentity(reader);
      isRequired ||= identity !== undefined;
      refuseOtherClauses(reader);
      if (identity === undefined && !reader.take("default")) throw reader.expected("a constraint or a comma");
      fallback = identity ?? parseDefaultValue(reader);
    }
  }
  const type = columnType(reader.text, typeTokens);
  return { columns: [{ name, ...type, isRequired, default: fallback }], constraints };
}

function refuseOtherClauses(reader: TokenReader): void {
  if (reader.sees("collate")) throw reader.refused("COLLATE", "Write COLLATE in the query.");
  if (reader.sees("as", "generated")) throw reader.refused("A generated column", "Compute it in the query.");
  if (reader.sees("on update")) throw reader.refused("ON UPDATE for a column", "Assign it in UPDATE.");
}

export function parseType(reader: TokenReader): readonly Token[] {
  const tokens = reader.until(() => reader.sees(...COLUMN_CLAUSES));
  if (tokens.length === 0) throw reader.expected("a type");
  for (const [i, token] of tokens.entries()) {
    if (isWord(token, "enum") && isSymbol(tokens[i + 1], "("))
      throw unsupported("ENUM", "Use VARCHAR with a CHECK.", token.start);
    if (isWord(token, "collate")) throw unsupported("COLLATE", "Write COLLATE in the query.", token.start);
  }
  if (reader.sees("collate")) refuseOtherClauses(reader);
  return tokens;
}

/** Reads what follows DEFAULT. */
export function parseDefaultValue(reader: TokenReader): ColumnDefault {
  const continues = (before: Token) =>
    isWord(before, "is", "not") || (before.kind === "symbol" && !")]}".includes(before.text));
  const tokens = reader.until(() => reader.sees(...COLUMN_CLAUSES) && !continues(reader.peek(-1)!));
  if (tokens.length === 0) throw reader.expected("a default");
  return parseDefault(reader.text, tokens);
}

/** @returns undefined unless an identity or AUTOINCREMENT is next */
export function parseIdentity(reader: TokenReader): ColumnDefault | undefined {
  if (reader.take("autoincrement", "auto_increment")) return { kind: "sequence" };
  if (!reader.take("generated always as identity", "generated by default as identity")) return undefined;
  if (!reader.take("(")) return { kind: "sequence" };
  const options = parseSequenceOptions(reader);
  reader.expect(")");
  return { kind: "sequence", isIdentity: true, ...options, start: options.restart ?? options.start };
}

/** @param column the column that the constraint is written on; undefined for one of the table */
function parseConstraint(
  reader: TokenReader,
  name: string | undefined,
  column: readonly string[] | undefined,
): Constraint | undefined {
  if (reader.sees("exclude")) throw reader.refused("EXCLUDE", "Enforce it in the transaction that writes.");
  if (reader.take("check")) return { kind: "check", name, condition: parseCheck(reader) };
  if (column === undefined ? reader.take("foreign key") : reader.sees("references"))
    return parseReference(reader, name, column ?? parseColumnList(reader, "A FOREIGN KEY on an expression"));
  const kind = reader.take("primary key") ? "key" : reader.take("unique") ? "unique" : undefined;
  if (kind === undefined) return undefined;
  parseDistinctNulls(reader);
  const on = column ?? parseColumnList(reader, `${kind === "key" ? "A key" : "UNIQUE"} on an expression`);
  const refusal = reader.refused("A deferred key or UNIQUE", "These hold after each statement.");
  if (parseIsDeferred(reader)) throw refusal;
  return { kind, name, on };
}

function parseReference(reader: TokenReader, name: string | undefined, on: readonly string[]): ForeignKey {
  reader.expect("references");
  const table = reader.path();
  const to = reader.sees("(") ? parseColumnList(reader, "A FOREIGN KEY to an expression") : undefined;
  if (reader.sees("match partial") || (on.length > 1 && reader.sees("match full")))
    throw reader.refused("MATCH FULL or PARTIAL", "Make the columns NOT NULL, or add a CHECK.");
  reader.take("match simple", "match full");
  const action = (): ForeignKey["onUpdate"] => {
    if (reader.sees("set")) {
      const what = reader.spelled(reader.tokens.slice(reader.at - 2, reader.at + 2)).toUpperCase();
      throw reader.refused(what, "Use RESTRICT or CASCADE.");
    }
    if (reader.take("cascade")) return "cascade";
    if (reader.take("restrict", "no action")) return "restrict";
    throw reader.expected("NO ACTION, RESTRICT, CASCADE or SET NULL");
  };
  let onDelete: ForeignKey["onDelete"] = "restrict";
  let onUpdate: ForeignKey["onUpdate"] = "restrict";
  let setNull: ForeignKey["setNull"];
  const events = new Set(["on delete", "on update"]);
  // A second action for the same event is a syntax error.
  const takeOnce = (event: string) => events.has(event) && reader.take(event) && events.delete(event);
  for (;;) {
    if (takeOnce("on delete")) {
      onDelete = reader.take("set null") ? "set null" : action();
      if (onDelete === "set null" && reader.sees("("))
        setNull = parseColumnList(reader, "SET NULL of an expression");
    } else if (takeOnce("on update")) onUpdate = action();
    else
      return {
        kind: "reference",
        name,
        on,
        table,
        to,
        onDelete,
        setNull,
        onUpdate,
        isDeferred: parseIsDeferred(reader),
      };
  }
}

function parseIsDeferred(reader: TokenReader): boolean {
  reader.take("deferrable", "not deferrable");
  const isDeferred = reader.take("initially deferred");
  reader.take("initially immediate");
  reader.take("deferrable");
  return isDeferred;
}

export function parseDistinctNulls(reader: TokenReader): void {
  if (reader.sees("nulls not distinct"))
    throw reader.refused("NULLS NOT DISTINCT", "Make the columns NOT NULL.");
  reader.take("nulls distinct");
}

/**
 * Reads names in parentheses. The order of an index is skipped: it can be read in both directions.
 *
 * @param other names what is refused if the parentheses hold more than names
 */
export function parseColumnList(reader: TokenReader, other: string): readonly string[] {
  if (!reader.take("(")) throw reader.expected("columns in parentheses");
  const names = reader.list(() => {
    const token = reader.peek();
    if (token === undefined || reader.sees(")")) throw reader.expected("a column");
    reader.at++;
    if (OPERATOR_CLASSES.test(reader.peek()?.text ?? "")) reader.at++;
    reader.take("asc", "desc");
    reader.take("nulls first", "nulls last");
    if (!isName(token) || !reader.sees(",", ")"))
      throw unsupported(other, "List only names of columns.", token.start);
    return token.text;
  });
  reader.expect(")");
  return names;
}
