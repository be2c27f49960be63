/**
 * Parses the structure of CREATE, ALTER and DROP. The engine interprets the column definitions. A feature
 * that Khonsu's tables lack is rejected with its name, never ignored.
 */
import { SqlError } from "../sql-error.ts";
import { unsupported } from "../text/check-statement.ts";
import { isName, outermost, withoutEnd } from "../text/clauses.ts";
import { isSymbol, isWord, nameAt, type Token } from "../text/tokens.ts";

export type Alteration =
  | { readonly kind: "add"; readonly column: string; readonly ifNotExists: boolean }
  | { readonly kind: "drop"; readonly column: string; readonly ifExists: boolean }
  | { readonly kind: "rename"; readonly column: string; readonly to: string }
  | { readonly kind: "renameTable"; readonly to: string }
  | { readonly kind: "key"; readonly columns: readonly string[] };

export interface CreateTable {
  readonly kind: "create";
  readonly table: readonly string[];
  readonly ifPresent: "fail" | "keep" | "replace";
  /** The text between the parentheses, unless there is a query. */
  readonly columns?: string | undefined;
  readonly query?: string | undefined;
  /** The names for the columns of the query. */
  readonly names?: readonly string[] | undefined;
}

export interface CreateIndex {
  readonly kind: "createIndex";
  readonly table: readonly string[];
  readonly name: string;
  readonly on: readonly string[];
  readonly unique: boolean;
  readonly ifNotExists: boolean;
  /** Whether the table may be absent. */
  readonly ifExists?: boolean | undefined;
}

export type Definition =
  | CreateTable
  | CreateIndex
  | { readonly kind: "drop"; readonly table: readonly string[]; readonly ifExists: boolean }
  | { readonly kind: "dropIndex"; readonly name: readonly string[]; readonly ifExists: boolean }
  | {
      readonly kind: "alter";
      readonly table: readonly string[];
      readonly ifExists: boolean;
      readonly change: Alteration;
    };

const IN_PROGRAM = "Enforce it in the transaction that writes.";
const OTHER_OBJECTS: Readonly<Record<string, string>> = {
  view: "Use WITH, or CREATE TABLE … AS SELECT.",
  schema: "A schema exists as long as it has a table: CREATE TABLE schema.name.",
  sequence: "Keep a counter in a table, or use uuid().",
  temp: "Create a table and drop it afterwards.",
  temporary: "Create a table and drop it afterwards.",
};

/** @returns undefined for any other statement */
export function parseDefinition(text: string, tokens: readonly Token[]): Definition | undefined {
  if (!isWord(tokens[0], "create", "alter", "drop")) return undefined;
  const parser = new Parser(text, withoutEnd(tokens));
  const definition = parser.statement();
  parser.end();
  return definition;
}

class Parser {
  readonly #text: string;
  readonly #tokens: readonly Token[];
  #at = 0;

  constructor(text: string, tokens: readonly Token[]) {
    this.#text = text;
    this.#tokens = tokens;
  }

  statement(): Definition {
    this.#at = this.#tokens.findIndex((token) => isSymbol(token, ";"));
    if (this.#at >= 0) throw this.#expected("one statement");
    this.#at = 0;
    if (this.#take("create or replace table")) return this.#createTable("replace");
    if (this.#take("create table")) return this.#createTable(this.#take("if not exists") ? "keep" : "fail");
    if (this.#take("create unique index")) return this.#createIndex(true);
    if (this.#take("create index")) return this.#createIndex(false);
    if (this.#take("alter table")) return this.#alterTable();
    const isTable = this.#take("drop table");
    if (isTable || this.#take("drop index")) {
      const [ifExists, name] = [this.#take("if exists"), this.#path()];
      // Nothing can depend on a table or an index.
      if (!this.#take("cascade")) this.#take("restrict");
      return isTable ? { kind: "drop", table: name, ifExists } : { kind: "dropIndex", name, ifExists };
    }
    const object = this.#tokens[isWord(this.#tokens[1], "or") ? 3 : 1]?.text.toLowerCase();
    this.#at = 1;
    if (object === undefined) throw this.#expected("TABLE or INDEX");
    const alternative = Object.hasOwn(OTHER_OBJECTS, object)
      ? OTHER_OBJECTS[object]!
      : "There are only tables and indexes.";
    throw unsupported(`${this.#tokens[0]!.text} ${object}`.toUpperCase(), alternative, 0);
  }

  end(): void {
    if (this.#at < this.#tokens.length) throw this.#expected("the end of the statement");
  }

  #createTable(ifPresent: CreateTable["ifPresent"]): CreateTable {
    const table = this.#path();
    const hasQuery = outermost(this.#tokens.slice(this.#at)).some((token) => isWord(token, "as"));
    if (hasQuery) {
      const names = isSymbol(this.#tokens[this.#at], "(")
        ? this.#names("A definition with AS SELECT")
        : undefined;
      if (!this.#take("as") || this.#at === this.#tokens.length) throw this.#expected("AS and a query");
      const { start } = this.#tokens[this.#at]!;
      this.#at = this.#tokens.length;
      // The padding preserves the positions of errors.
      return { kind: "create", table, ifPresent, names, query: " ".repeat(start) + this.#text.slice(start) };
    }
    const [open, close] = outermost(this.#tokens.slice(this.#at));
    if (!isSymbol(open, "(") || !isSymbol(close, ")")) throw this.#expected("columns in parentheses");
    this.#at++;
    const columns = this.#columns(this.#tokens.indexOf(close!));
    this.#at++;
    return { kind: "create", table, ifPresent, columns };
  }

  #createIndex(unique: boolean): CreateIndex {
    const [ifNotExists, name] = [this.#take("if not exists"), this.#name()];
    if (!this.#take("on")) throw this.#expected("ON");
    const table = this.#ownTable();
    if (!this.#take("using btree") && this.#take("using"))
      throw unsupported("USING in an index", "Leave it out: each index is a B-tree.");
    const on = this.#names("An index on an expression, or with an order or collation,");
    if (this.#take("where")) throw unsupported("A partial index", "Index all rows.");
    return { kind: "createIndex", table, name, on, unique, ifNotExists };
  }

  #alterTable(): Definition {
    const [ifExists, table] = [this.#take("if exists"), this.#ownTable()];
    if (this.#take("add constraint")) {
      const name = this.#name();
      if (this.#take("unique")) {
        const on = this.#names("UNIQUE on an expression");
        return { kind: "createIndex", table, name, on, unique: true, ifNotExists: false, ifExists };
      }
      if (this.#take("primary key")) return { kind: "alter", table, ifExists, change: this.#key() };
      if (this.#take("foreign")) throw unsupported("A FOREIGN KEY", IN_PROGRAM);
      if (this.#take("check")) throw unsupported("CHECK", IN_PROGRAM);
      throw this.#expected("PRIMARY KEY or UNIQUE");
    }
    return { kind: "alter", table, ifExists, change: this.#alteration() };
  }

  /** No table inherits from another, so ONLY changes nothing. */
  #ownTable(): readonly string[] {
    const next = this.#tokens[this.#at + 1];
    if (isName(next) && !isWord(next, "add", "drop", "rename", "alter", "using")) this.#take("only");
    return this.#path();
  }

  #key(): Alteration {
    return { kind: "key", columns: this.#names("A key on an expression") };
  }

  #alteration(): Alteration {
    if (this.#take("rename to")) return { kind: "renameTable", to: this.#name() };
    if (this.#take("rename")) {
      this.#take("column");
      const column = this.#name();
      if (!this.#take("to")) throw this.#expected("TO");
      return { kind: "rename", column, to: this.#name() };
    }
    if (this.#take("add primary key")) return this.#key();
    const [verb, object] = this.#tokens.slice(this.#at);
    if (!isWord(verb, "add", "drop") || isWord(object, "constraint", "unique", "primary")) {
      if (verb === undefined) throw this.#expected("ADD, DROP or RENAME");
      const what = `ALTER TABLE … ${verb.text} ${isWord(verb, "add", "drop") ? object!.text : "COLUMN"}`;
      const alternative =
        "Use ADD, DROP or RENAME COLUMN, CREATE or DROP INDEX, or CREATE OR REPLACE TABLE … AS SELECT.";
      throw unsupported(what.toUpperCase(), alternative, verb.start);
    }
    this.#at++;
    this.#take("column");
    if (isWord(verb, "drop"))
      return { kind: "drop", ifExists: this.#take("if exists"), column: this.#name() };
    return {
      kind: "add",
      ifNotExists: this.#take("if not exists"),
      column: this.#columns(this.#tokens.length),
    };
  }

  /** The text of column definitions, up to the token at `end`. */
  #columns(end: number): string {
    const tokens = this.#tokens.slice(this.#at, end);
    if (tokens.length === 0) throw this.#expected("a column");
    const top = new Set(outermost(tokens));
    for (const [i, token] of tokens.entries()) {
      const refuse = (what: string, alternative: string) => unsupported(what, alternative, token.start);
      if (isWord(token, "references", "foreign")) throw refuse("A FOREIGN KEY", IN_PROGRAM);
      if (isWord(token, "check")) throw refuse("CHECK", IN_PROGRAM);
      if (isWord(token, "collate")) throw refuse("COLLATE", "Write COLLATE in the query.");
      if (isWord(token, "deferrable")) throw refuse("DEFERRABLE", "Constraints hold after each statement.");
      if (isWord(token, "as") && top.has(token))
        throw refuse("A generated column", "Compute it in the query.");
      if (isWord(token, "enum") && isSymbol(tokens[i + 1], "(")) throw refuse("ENUM", "Use VARCHAR.");
    }
    this.#at = end;
    return this.#text.slice(tokens[0]!.start, tokens.at(-1)!.end);
  }

  /** @param other names what is refused if the parentheses hold more than names */
  #names(other: string): readonly string[] {
    if (!isSymbol(this.#tokens[this.#at], "(")) throw this.#expected("columns in parentheses");
    const names: string[] = [];
    for (;;) {
      const token = this.#tokens[++this.#at];
      if (token === undefined || isSymbol(token, ")")) throw this.#expected("a column");
      this.#at++;
      this.#take("asc");
      const next = this.#tokens[this.#at];
      if (!isName(token) || !(isSymbol(next, ",") || isSymbol(next, ")")))
        throw unsupported(other, "List only names of columns.", token.start);
      names.push(token.text);
      if (isSymbol(next, ")")) break;
    }
    this.#at++;
    return names;
  }

  #path(): readonly string[] {
    const { parts, next } = nameAt(this.#tokens, this.#at);
    if (parts.length === 0 || parts.includes("")) throw this.#expected("a name");
    this.#at = next;
    return parts;
  }

  #name(): string {
    const token = this.#tokens[this.#at];
    if (!isName(token) || token.text === "") throw this.#expected("a name");
    this.#at++;
    return token.text;
  }

  #take(phrase: string): boolean {
    const words = phrase.split(" ");
    const isThere = words.every((word, i) => isWord(this.#tokens[this.#at + i], word));
    if (isThere) this.#at += words.length;
    return isThere;
  }

  #expected(what: string): SqlError {
    const position = this.#tokens[this.#at]?.start ?? this.#text.length;
    return new SqlError("KHONSU_SQL_INVALID", `Syntax error: expected ${what}`, { position });
  }
}
