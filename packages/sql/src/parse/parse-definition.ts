/**
 * Parses the statements that define tables. The engine interprets their types and constants. A feature that
 * Khonsu's tables lack is rejected with its name, never ignored.
 */

import { unsupported } from "../text/check-statement.ts";
import { outermost, withoutEnd } from "../text/clauses.ts";
import { isSymbol, isWord, type Token, tokensOf } from "../text/tokens.ts";
import type { CreateTable, Definition } from "./definition.ts";
import { hasNoEffect } from "./no-effect.ts";
import { parseAlterTable, parseDropping, parseOwnTable } from "./parse-alter.ts";
import { parseColumnList, parseDistinctNulls, parseElement } from "./parse-elements.ts";
import { ALL_AT_ONCE, parsePartition } from "./parse-partition.ts";
import { parseSequenceStatement } from "./parse-sequence.ts";
import { parseTruncate } from "./parse-truncate.ts";
import { TokenReader } from "./token-reader.ts";

const VIEW = "Use WITH, or CREATE TABLE … AS SELECT.";
const TEMPORARY = "Create a table and drop it afterwards.";
const IN_PROGRAM = "Do its work in the transaction that writes.";
const OTHER_OBJECTS: ReadonlyMap<string, string> = new Map([
  ["view", VIEW],
  ["materialized", VIEW],
  ["schema", "A schema exists as long as it has a table: CREATE TABLE schema.name."],
  ["type", "For an enum, use VARCHAR with a CHECK."],
  ["trigger", IN_PROGRAM],
  ["function", IN_PROGRAM],
  ["temp", TEMPORARY],
  ["temporary", TEMPORARY],
]);

/** @returns undefined for any other statement */
export function parseDefinition(text: string, tokens: readonly Token[]): Definition | undefined {
  const reader = new TokenReader(text, withoutEnd(tokens));
  if (reader.sees("do")) return parseBlock(reader);
  const isIgnored = hasNoEffect(reader);
  const starts = [
    "create",
    "alter",
    "drop",
    "truncate",
    "set constraints",
    "select setval (",
    "select pg_catalog . setval (",
  ];
  if (!isIgnored && !reader.sees(...starts)) return undefined;
  reader.at = reader.tokens.findIndex((token) => isSymbol(token, ";"));
  if (reader.at >= 0) throw reader.expected("one statement");
  reader.at = 0;
  if (isIgnored) return { kind: "none" };
  const definition = parseSequenceStatement(reader) ?? parseStatement(reader);
  reader.end();
  return definition;
}

const BLOCK = /^(\$\$\s*begin\s)(.*);\s*exception\s+when\s+duplicate_object\s+then\s+null;\s*end;?\s*\$\$$/is;

/** Earlier versions of Drizzle add each reference in a block of code, which does nothing if it exists. */
function parseBlock(reader: TokenReader): Definition {
  const [, code, more] = reader.tokens;
  const [, before, statement] = (more === undefined && BLOCK.exec(code?.text ?? "")) || [];
  // The padding preserves the positions of errors.
  const text = before === undefined ? "" : " ".repeat(code!.start + before.length) + statement;
  const inner = parseDefinition(text, tokensOf(text));
  if (inner?.kind === "alter") {
    const actions = inner.actions.map((each) =>
      each.kind === "add" ? { ...each, ifNotExists: true } : each,
    );
    return { ...inner, actions };
  }
  throw reader.refused("DO", "Write the statements without it.");
}

function parseStatement(reader: TokenReader): Definition {
  if (reader.take("create or replace table")) return parseCreateTable(reader, "replace");
  if (reader.take("create table"))
    return parseCreateTable(reader, reader.take("if not exists") ? "keep" : "fail");
  if (reader.take("create unique index")) return parseCreateIndex(reader, true);
  if (reader.take("create index")) return parseCreateIndex(reader, false);
  if (reader.take("alter table")) return parseAlterTable(reader);
  if (reader.take("alter index")) {
    const [ifExists, name] = [reader.take("if exists"), reader.path()];
    if (!reader.take("rename to"))
      throw reader.refused("ALTER INDEX without RENAME TO", "Drop and create it.");
    return { kind: "renameIndex", name, ifExists, to: reader.name() };
  }
  if (reader.take("truncate")) return parseTruncate(reader);
  if (reader.take("drop table")) {
    const { name, ...options } = parseDropping(reader, () => reader.list(() => reader.path()));
    return { kind: "drop", tables: name, ...options };
  }
  if (reader.take("drop index concurrently", "drop index"))
    return { kind: "dropIndex", ...parseDropping(reader, () => reader.path()) };
  if (reader.take("drop schema"))
    return { kind: "dropSchema", name: parseDropping(reader, () => reader.name()).name };
  if (reader.take("set constraints")) {
    reader.list(() => reader.path());
    if (reader.sees("deferred"))
      throw reader.refused("SET CONSTRAINTS … DEFERRED", "Define them as DEFERRABLE INITIALLY DEFERRED.");
    reader.expect("immediate");
    return { kind: "verify" };
  }
  const object = reader.tokens[isWord(reader.peek(1), "or") ? 3 : 1]?.text.toLowerCase();
  reader.at = 1;
  if (object === undefined) throw reader.expected("TABLE or INDEX");
  const alternative = OTHER_OBJECTS.get(object) ?? "There are only tables and indexes.";
  throw unsupported(`${reader.tokens[0]!.text} ${object}`.toUpperCase(), alternative, 0);
}

function parseCreateTable(reader: TokenReader, ifPresent: CreateTable["ifPresent"]): CreateTable {
  const table = reader.path();
  if (reader.sees("partition of")) throw reader.refused("PARTITION OF", ALL_AT_ONCE);
  if (outermost(reader.tokens.slice(reader.at)).some((token) => isWord(token, "as"))) {
    const names = reader.sees("(") ? parseColumnList(reader, "A definition with AS SELECT") : undefined;
    if (reader.sees("partition by"))
      throw reader.refused(
        "PARTITION BY with AS SELECT",
        "Create the table with a primary key, and use INSERT … SELECT.",
      );
    if (!reader.take("as") || reader.isAtEnd) throw reader.expected("AS and a query");
    const { start } = reader.peek()!;
    reader.at = reader.tokens.length;
    // The padding preserves the positions of errors.
    return { kind: "create", table, ifPresent, names, query: " ".repeat(start) + reader.text.slice(start) };
  }
  if (!reader.take("(")) throw reader.expected("columns in parentheses");
  // DuckDB allows a comma after the last one.
  const all = reader.list(() => (reader.sees(")") ? [] : parseElement(reader))).flat();
  const columns = all.flatMap((each) => each.columns);
  if (columns.length === 0) throw reader.expected("a column");
  reader.expect(")");
  if (reader.sees("inherits"))
    throw reader.refused("An inheriting table", "Use one table, or keys with one prefix.");
  const constraints = all.flatMap((each) => each.constraints);
  return {
    kind: "create",
    table,
    ifPresent,
    elements: { columns, constraints },
    partition: parsePartition(reader),
  };
}

function parseCreateIndex(reader: TokenReader, unique: boolean): Definition {
  if (!isWord(reader.peek(1), "on") || reader.sees("concurrently on")) reader.take("concurrently");
  const ifNotExists = reader.take("if not exists");
  const name = reader.sees("on") ? undefined : reader.name();
  reader.expect("on");
  const table = parseOwnTable(reader);
  if (!reader.take("using btree") && reader.sees("using"))
    throw reader.refused("USING in an index", "Leave it out: each index is a B-tree.");
  const on = parseColumnList(reader, "An index on an expression, or with a collation,");
  // An index leads to the whole row, so it has all further columns.
  if (reader.take("include")) parseColumnList(reader, "INCLUDE with an expression");
  parseDistinctNulls(reader);
  if (reader.sees("where")) throw reader.refused("A partial index", "Index all rows.");
  const actions = [{ kind: "addIndex", name, on, unique, ifNotExists } as const];
  return { kind: "alter", table, ifExists: false, actions };
}
