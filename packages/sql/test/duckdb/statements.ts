/** Generates queries and changes whose results do not depend on the order of rows. */
import { textLiteral } from "./column-kinds.ts";
import type { Random } from "./random.ts";
import type { TestColumn, TestTable } from "./tables.ts";

export type Value = number | string | null;

export interface Statement {
  readonly text: string;
  /** For `$1`, `$2` and so on. */
  readonly values: readonly Value[];
  /** The table that a change is for. */
  readonly target: TestTable | undefined;
}

/** A table under the name that the statement gives it. */
interface Source {
  readonly table: TestTable;
  readonly alias: string;
}

const COMPARISONS = ["=", "<>", "<", ">=", "IS DISTINCT FROM"];
const JOINS = ["JOIN", "LEFT JOIN", "FULL JOIN"];

export class StatementGenerator {
  readonly #random: Random;
  readonly #tables: readonly TestTable[];
  #values: Value[] = [];
  #usesParameters = false;
  #aliases = 0;
  /** Above the ids of the generated rows and of earlier inserts. */
  #freeId = 0;

  constructor(random: Random, tables: readonly TestTable[]) {
    this.#random = random;
    this.#tables = tables;
  }

  next(): Statement {
    const random = this.#random;
    this.#values = [];
    this.#usesParameters = !random.oneIn(3);
    const target = random.oneIn(3) ? random.pick(this.#tables) : undefined;
    const text = target === undefined ? this.#query() : this.#change(target);
    // Text that was copied from a page has no-break spaces.
    const spaced = random.oneIn(10) ? text.replaceAll(" IS ", "\u00a0IS ") : text;
    return { text: spaced, values: this.#values, target };
  }

  #query(): string {
    const [a, b] = [this.#source(), this.#source()];
    const random = this.#random;
    const where = (...sources: Source[]) => `WHERE ${this.#condition(sources, 2)}`;
    return random.either(
      () => `SELECT * FROM ${from(a)} ${where(a)}`,
      () => `SELECT ${this.#output(a)}, ${this.#output(a)} FROM ${from(a)}`,
      () => `SELECT DISTINCT ${this.#output(a)} FROM ${from(a)} ${where(a)}`,
      () => `SELECT count(*), max(${this.#number(a)}) FROM ${from(a)} ${where(a)}`,
      () => `SELECT ${this.#column(a)}, count(${this.#output(a)}) FROM ${from(a)} GROUP BY 1`,
      () =>
        `SELECT ${this.#output(a)}, ${this.#output(b)} FROM ${from(a)} ${random.pick(JOINS)} ${from(b)}
          ON ${a.alias}.id = ${b.alias}.id ${where(a, b)}`,
      () => `SELECT count(*) FROM ${from(a)} NATURAL JOIN ${from(b)} ${where(a)}`,
      () => `SELECT ${this.#number(a)} FROM ${from(a)} UNION ALL SELECT ${this.#number(b)} FROM ${from(b)}`,
      () => `SELECT ${a.alias}.id FROM ${from(a)} EXCEPT SELECT ${b.alias}.id FROM ${from(b)} ${where(b)}`,
      () => `SELECT id, rank() OVER (ORDER BY ${this.#number(a)}) FROM ${from(a)}`,
      () => `SELECT ${this.#output(a)} FROM ${from(a)} ORDER BY id LIMIT ${this.#value(random.below(4))}`,
      () => `WITH w AS (SELECT * FROM ${a.table.name}) SELECT ${this.#output(a)} FROM w AS ${a.alias}`,
      () => `SELECT (SELECT max(${this.#number(b)}) FROM ${from(b)}) + ${this.#integer()} FROM ${from(a)}`,
      // These read columns without naming them.
      () => `SELECT r.y::VARCHAR || ${this.#text()} FROM ${a.table.name} AS r(x, y)`,
      () => `SELECT #${1 + random.below(5)}::VARCHAR || ${this.#text()} FROM ${from(a)}`,
      () => `SELECT COLUMNS('[bc]$')::VARCHAR || ${this.#text()} FROM ${from(a)}`,
      () => `SELECT ${a.alias}::VARCHAR || ${this.#text()} FROM ${from(a)}`,
    );
  }

  #change(table: TestTable): string {
    const random = this.#random;
    const { name, columns } = table;
    const own = random.oneIn(2) ? this.#source(table) : { table, alias: name };
    const other = this.#source();
    const { name: assigned, kind } = random.pick(columns.slice(1));
    const sample = (column: TestColumn) => random.pick(column.kind.samples).literal;
    const set = () => {
      const value = random.either(
        () => sample({ name: assigned, kind }),
        () => "NULL",
        () => `(SELECT ${assigned} FROM ${name} WHERE id = 1 + ${this.#integer()})`,
        () => {
          if (kind.family === "text") return `${this.#column(own)}::VARCHAR || ${this.#text()}`;
          return kind.sql === "DOUBLE" ? this.#number(own) : `${own.alias}.${assigned}`;
        },
      );
      return `UPDATE ${from(own)} SET ${assigned} = ${value}`;
    };
    const joined = () => `${from(other)} WHERE ${other.alias}.id = ${own.alias}.id`;
    const others = columns.slice(1).map((column) => column.name);
    const freeId = () => {
      this.#freeId = this.#freeId * 2 + 5000;
      return this.#freeId;
    };
    const copy = this.#source(table);
    return random.either(
      () => `${set()} WHERE ${this.#condition([own], 2)}`,
      () => `${set()} WHERE ${this.#condition([own], 1)}`,
      () => `${set()} FROM ${joined()} AND ${this.#condition([other], 1)}`,
      () => `DELETE FROM ${from(own)} WHERE ${this.#condition([own], 2)} AND ${own.alias}.id % 2 = 0`,
      () => `DELETE FROM ${from(own)} USING ${joined()} AND ${this.#condition([other], 1)}`,
      () =>
        `INSERT INTO ${name} VALUES (${this.#value(freeId())}, ${columns.slice(1).map(sample).join(", ")})`,
      () =>
        `INSERT INTO ${name} SELECT id + ${this.#value(freeId())}, ${others.join(", ")} FROM ${from(copy)}
          WHERE id < 9 AND ${this.#condition([copy], 1)}`,
      () => `INSERT INTO ${name} (id) SELECT (SELECT count(*) FROM ${name}) + ${this.#value(freeId())}`,
    );
  }

  #condition(sources: readonly Source[], depth: number): string {
    const random = this.#random;
    const source = random.pick(sources);
    if (depth > 0 && random.oneIn(2)) {
      const inner = this.#source();
      const nested = (...within: Source[]) => this.#condition(within, depth - 1);
      const not = random.pick(["", "NOT "]);
      return random.either(
        () => `(${nested(...sources)} ${random.pick(["AND", "OR"])} ${nested(...sources)})`,
        () =>
          `${source.alias}.id ${not}IN (SELECT ${inner.alias}.id FROM ${from(inner)} WHERE ${nested(inner)})`,
        () =>
          `${not}EXISTS (FROM ${from(inner)} WHERE ${inner.alias}.id = ${source.alias}.id AND ${nested(inner)})`,
        () => `${this.#number(source)} < (SELECT max(${this.#number(inner)}) FROM ${from(inner)})`,
      );
    }
    const { name, kind } = random.pick(source.table.columns);
    const column = `${source.alias}.${name}`;
    const comparison = random.pick(COMPARISONS);
    return random.either(
      () => `${column} IS ${random.pick(["", "NOT "])}NULL`,
      () => `${column} ${comparison} ${random.pick(kind.samples).literal}`,
      () => {
        // A parameter takes the type of the column.
        const { plain, literal } = random.pick(kind.samples);
        const isGiven = this.#usesParameters && kind.family !== kind.sql && typeof plain !== "bigint";
        return `${column} ${comparison} ${isGiven ? this.#value(typeof plain === "number" ? plain : String(plain)) : literal}`;
      },
      () => `${this.#number(source)} ${comparison} ${this.#integer()}`,
      () => `${column}::VARCHAR LIKE ${this.#value(random.pick(["O%", "%1%", "%a", "%"]))}`,
    );
  }

  #output(source: Source): string {
    return this.#random.either(
      () => this.#column(source),
      () => this.#number(source),
      () => `${this.#column(source)}::VARCHAR || ${this.#text()}`,
      () => `CASE WHEN ${this.#condition([source], 0)} THEN 1 ELSE 0 END`,
    );
  }

  /** A DOUBLE, since the type of an integer's sum with a parameter depends on how the value is bound. */
  #number(source: Source): string {
    const { name, kind } = this.#random.pick(source.table.columns);
    const column = `${source.alias}.${name}`;
    const number = kind.family === "number" ? column : `length(${column}::VARCHAR)`;
    return `(${number}::DOUBLE ${this.#random.pick(["+", "*", "-"])} ${this.#integer()})`;
  }

  #column({ alias, table }: Source): string {
    return `${alias}.${this.#random.pick(table.columns).name}`;
  }

  #integer(): string {
    return this.#value(this.#random.below(4));
  }

  #text(): string {
    return this.#value(this.#random.oneIn(8) ? null : this.#random.pick(["", "!", "it's"]));
  }

  #value(value: Value): string {
    if (this.#usesParameters) return `$${this.#values.push(value)}`;
    return typeof value === "string" ? textLiteral(value) : String(value);
  }

  #source(table = this.#random.pick(this.#tables)): Source {
    return { table, alias: `s${++this.#aliases}` };
  }
}

function from({ table, alias }: Source): string {
  return alias === table.name ? alias : `${table.name} AS ${alias}`;
}
