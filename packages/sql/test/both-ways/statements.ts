/** Generates the statements that applications send, with values and forms that could mislead a planner. */
import type { Parameter } from "../../src/index.ts";
import { ANY_VALUES } from "../any-values.ts";
import type { Kind } from "../duckdb/literal-kinds.ts";
import type { Random } from "../duckdb/random.ts";
import type { GeneratedTable, Schemata } from "./tables.ts";

export interface Generated {
  /** @param suffix is added to the WHERE clause, if there is one */
  text(suffix?: string): string;
  readonly values: readonly Parameter[];
  /** Whether ORDER BY leaves no two rows equal. */
  readonly isOrdered: boolean;
  /** Whether the engine may compute a value, and so overflow, for a row to which that does not apply. */
  readonly computes: boolean;
}

/** A table under the name that a statement gives it. */
interface Source {
  readonly alias: string;
  readonly table: GeneratedTable;
}

const SUFFIX = "\0";
const COMPARISONS = ["=", "<", "<=", ">", ">="];

export class StatementGenerator {
  readonly #random: Random;
  readonly #tables: Schemata;
  #values: Parameter[] = [];
  #isOrdered = false;
  #computes = false;

  constructor(random: Random, tables: Schemata) {
    this.#random = random;
    this.#tables = tables;
  }

  /** A statement that gives a table rows. Those that break a rule are left out. */
  filling(table: GeneratedTable): string {
    const random = this.#random;
    const value = ([name, { exact, odd }]: [string, Kind]) =>
      table.key.includes(name) || !random.oneIn(3)
        ? random.pick(exact)
        : random.pick(["NULL", "NULL", ...odd.filter((each) => /nan|inf|-0/.test(each))]);
    return `INSERT OR IGNORE INTO ${table.name} VALUES (${Object.entries(table.columns).map(value).join(", ")})`;
  }

  next(): Generated {
    [this.#values, this.#isOrdered, this.#computes] = [[], false, false];
    const { parent, child } = this.#tables;
    const table = this.#random.pick([parent, child]);
    const [select, join, insert, update] = [
      () => this.#select([{ alias: "t", table }]),
      () => this.#join(),
      () => this.#insert(table),
      () => this.#update(table),
    ];
    const text = this.#random.either(
      select,
      select,
      select,
      join,
      join,
      insert,
      insert,
      insert,
      update,
      update,
      () => this.#delete(table),
    );
    return {
      text: (suffix = "") => text.replace(SUFFIX, suffix),
      values: this.#values,
      isOrdered: this.#isOrdered,
      computes: this.#computes,
    };
  }

  #select(sources: readonly Source[], from = `${sources[0]!.table.name} AS t`): string {
    const random = this.#random;
    const where = random.oneIn(8) ? "" : this.#where(sources);
    const column = () => this.#column(random.pick(sources));
    if (random.oneIn(5))
      return `SELECT ${random.pick(["count(*)", `count(*) AS n, count(${column()})`, "count(1)"])} FROM ${from}${where}`;
    const list = random.pick([
      "*",
      "*",
      `t.*, ${column()} AS x`,
      `${column()}, ${column()}`,
      "t.n AS a, t.n + 1, 1, 'x', t.k",
    ]);
    this.#computes ||= list.includes("+");
    if (where !== "" && random.oneIn(3)) return `SELECT ${list} FROM ${from}${where}`;
    const direction = random.pick(["", " DESC"]);
    const index = random
      .pick(sources[0]!.table.indexes)
      .slice(random.below(3) === 0 ? 1 : 0)
      .map((name) => `t.${name}`);
    const first = random.oneIn(5) ? [list.includes("AS a") ? "a" : random.pick([column(), "1"])] : [];
    const keys = sources.flatMap(({ alias, table }) => table.key.map((name) => `${alias}.${name}`));
    const order = [...new Set([...first, ...index, ...keys])].map(
      (name) =>
        name +
        (random.oneIn(8) ? random.pick([" ASC", " DESC"]) : direction) +
        (random.oneIn(6) ? random.pick([" NULLS FIRST", " NULLS LAST"]) : ""),
    );
    const count = () =>
      random.oneIn(3) ? this.#parameter(random.below(4)) : random.pick([0, 1, 1, 2, 3, 5]);
    this.#isOrdered = true;
    return `SELECT ${list} FROM ${from}${where} ORDER BY ${order}${random.oneIn(4) ? "" : ` LIMIT ${count()}`}${random.oneIn(4) ? ` OFFSET ${count()}` : ""}`;
  }

  #join(): string {
    const random = this.#random;
    const { parent, child } = this.#tables;
    const sources = ["t", "u", "v"]
      .slice(0, random.oneIn(4) ? 3 : 2)
      .map((alias) => ({ alias, table: random.pick([parent, child]) }));
    const joins = sources.slice(1).map((source, i) => {
      const [other, name] = [random.pick(sources.slice(0, i + 1)), random.pick(["k", "k", "a", "n"])];
      const start = `${random.pick(["JOIN", "LEFT JOIN"])} ${source.table.name} ${source.alias}`;
      if (i === 0 && random.oneIn(5)) return `${start} USING (${name})`;
      const more = random.oneIn(3)
        ? ` ${random.pick(["AND", "AND", "OR"])} ${this.#condition(sources.slice(0, i + 2), 1)}`
        : "";
      return `${start} ON ${source.alias}.${name} ${random.oneIn(8) ? "<" : "="} ${other.alias}.${random.oneIn(8) ? "n" : name}${more}`;
    });
    return this.#select(sources, `${sources[0]!.table.name} t ${joins.join(" ")}`);
  }

  #insert(table: GeneratedTable): string {
    const random = this.#random;
    const names = Object.keys(table.columns).filter((name) => table.key.includes(name) || !random.oneIn(4));
    const value = (name: string) => (random.oneIn(20) ? "DEFAULT" : this.#constant(table.columns[name]!, 12));
    const rows = Array.from({ length: random.pick([1, 1, 1, 2, 3]) }, () => `(${names.map(value)})`);
    const rest = `INTO ${table.name} AS t (${names}) VALUES ${rows}`;
    const target = () => `(${random.pick(table.unique)})`;
    const sources = ["t", "excluded"].map((alias) => ({ alias, table }));
    const upsert = () => {
      this.#computes = true;
      const key = random.oneIn(5)
        ? `, k = ${random.either(
            () => "excluded.k",
            () => this.#constant(table.columns.k!),
          )}`
        : "";
      const where = random.oneIn(4) ? ` WHERE ${this.#condition(sources, 1)}` : "";
      return `INSERT ${rest} ON CONFLICT ${target()} DO UPDATE SET ${this.#assignments(sources, ["a", "n"])}${key}${where}`;
    };
    const start = random.either(
      () => `INSERT ${rest}`,
      () => `INSERT ${rest}`,
      () => `INSERT ${random.pick(["OR IGNORE", "OR REPLACE"])} ${rest}`,
      () => `INSERT ${rest} ON CONFLICT ${random.pick(["", target()])} DO NOTHING`,
      upsert,
      upsert,
    );
    return start + this.#returning();
  }

  #update(table: GeneratedTable): string {
    const sources = [{ alias: "t", table }];
    const names = Object.keys(table.columns).filter(
      (name) => !table.key.includes(name) || this.#random.oneIn(4),
    );
    return `UPDATE ${table.name} t SET ${this.#assignments(sources, names)}${this.#where(sources)}${this.#returning()}`;
  }

  #delete(table: GeneratedTable): string {
    return `DELETE FROM ${table.name} t${this.#where([{ alias: "t", table }])}${this.#returning()}`;
  }

  #returning(): string {
    return this.#random.pick(["", " RETURNING *", " RETURNING a, k AS x"]);
  }

  #assignments(sources: readonly Source[], names: readonly string[]): string {
    const random = this.#random;
    const value = (name: string) => {
      const { alias, table } = random.pick(sources);
      const kind = table.columns[name]!;
      return random.either(
        () => this.#constant(kind),
        () => this.#constant(kind),
        () => `${alias}.${random.oneIn(3) ? random.pick(Object.keys(table.columns)) : name}`,
        () =>
          /INT|DOUBLE|DECIMAL/.test(kind.sql)
            ? this.#arithmetic({ alias, table }, name)
            : this.#constant(kind),
      );
    };
    const assigned = new Set([random.pick(names), random.pick(names)]);
    return Array.from(assigned, (name) => `${name} = ${value(name)}`).join(", ");
  }

  #arithmetic({ alias, table }: Source, name: string): string {
    const random = this.#random;
    const other = random.oneIn(4)
      ? `${alias}.${random.pick(["a", "n"])}`
      : this.#constant(table.columns[name]!);
    return `${alias}.${name} ${random.pick(["+", "-", "*"])} (${other})`;
  }

  /** Most begin with conditions that an index can serve. */
  #where(sources: readonly Source[]): string {
    const random = this.#random;
    const indexed = () => {
      const source = random.oneIn(4) ? random.pick(sources) : sources[0]!;
      const columns = random.pick(source.table.indexes).slice(0, random.oneIn(3) ? 2 : 1);
      const terms = columns.map((name, i) => this.#term(source, name, i < columns.length - 1));
      return `(${terms.join(" AND ")})`;
    };
    if (random.oneIn(12)) return ` WHERE ${this.#condition(sources, 2)}${SUFFIX}`;
    const start = random.either(
      indexed,
      indexed,
      indexed,
      () => `(${indexed()} OR ${indexed()})`,
      () => `${indexed()} AND ${indexed()}`,
    );
    return ` WHERE ${start}${random.oneIn(4) ? ` AND ${this.#condition(sources, 2)}` : ""}${SUFFIX}`;
  }

  #term({ alias, table }: Source, name: string, isEquality: boolean): string {
    const random = this.#random;
    const [column, kind] = [`${alias}.${name}`, table.columns[name]!];
    const constant = () => this.#constant(kind);
    const equalities = [
      () => `${column} = ${constant()}`,
      () => `${constant()} = ${column}`,
      () => `NOT ${column} <> ${constant()}`,
      () => `${column} IN (${constant()}, ${constant()}, ${constant()})`,
      () => `(${column} = ${constant()} OR ${column} = ${constant()})`,
      () => `${column} = ANY(${this.#list(kind)})`,
      () => `${column} IS NULL`,
    ];
    const ranges = [
      () => `${column} ${random.pick(COMPARISONS)} ${constant()}`,
      () => `${constant()} ${random.pick(COMPARISONS)} ${column}`,
      () => `NOT (${column} ${random.pick(COMPARISONS)} ${constant()})`,
      () => `${column} ${random.pick(["", "NOT "])}BETWEEN ${constant()} AND ${constant()}`,
      () => `${column} BETWEEN ${constant()} AND ${this.#column({ alias, table })}`,
      () => `${column} > ${constant()} AND ${column} >= ${constant()}`,
    ];
    return random.either(...equalities, ...(isEquality ? [] : [...ranges, ...ranges, ...ranges]));
  }

  #condition(sources: readonly Source[], depth: number): string {
    const random = this.#random;
    const inner = () => this.#condition(sources, depth - 1);
    if (depth > 0 && random.oneIn(2))
      return random.either(
        () => `(${inner()} AND ${inner()})`,
        () => `(${inner()} OR ${inner()})`,
        () => `NOT (${inner()})`,
      );
    const source = random.pick(sources);
    const name = random.pick(Object.keys(source.table.columns));
    const [column, kind] = [`${source.alias}.${name}`, source.table.columns[name]!];
    const term = () => `(${this.#term(source, name, false)})`;
    return random.either(
      term,
      term,
      () => `${column} NOT IN (${this.#constant(kind)}, ${this.#constant(kind)})`,
      () => `${column} <> ALL(${this.#list(kind)})`,
      () => `${column} IS NOT NULL`,
      () => `${column} IS ${random.pick(["", "NOT "])}DISTINCT FROM ${this.#constant(kind)}`,
      () =>
        `${column} ${random.pick([...COMPARISONS, "<>"])} ${this.#column(random.pick(sources), random.oneIn(3) ? undefined : name)}`,
      () =>
        kind.sql === "BOOLEAN"
          ? random.pick([column, `${column} IS TRUE`, `${column} IS NOT FALSE`])
          : random.pick(["true", "1 = 1", "1 = 0", "NULL"]),
      () => {
        // DuckDB 2.0 has an internal error when it moves the largest UBIGINT across a comparison.
        if (!/^(TINYINT|INTEGER|BIGINT|DOUBLE|DECIMAL)/.test(kind.sql))
          return `${this.#constant(kind)} IS NULL`;
        this.#computes = true;
        return `${this.#arithmetic(source, name)} ${random.pick(COMPARISONS)} ${this.#constant(kind)}`;
      },
    );
  }

  #column({ alias, table }: Source, name?: string): string {
    return `${alias}.${name !== undefined && name in table.columns ? name : this.#random.pick(Object.keys(table.columns))}`;
  }

  #constant({ exact, odd, sql }: Kind, oneOddIn = 16): string {
    const random = this.#random;
    if (random.oneIn(4 * oneOddIn)) return this.#parameter(random.pick(ANY_VALUES) as Parameter);
    const literal = random.oneIn(24) ? "NULL" : random.pick(random.oneIn(oneOddIn) ? odd : exact);
    const value = random.oneIn(2) ? undefined : this.#valueOf(literal, sql);
    return value === undefined ? literal : this.#parameter(value);
  }

  #list({ exact, sql }: Kind): string {
    const random = this.#random;
    const items = Array.from({ length: random.below(4) }, () =>
      random.oneIn(10) ? null : this.#valueOf(random.pick(exact), sql),
    );
    const cast = random.pick(["", "", `::${sql}[]`, `::${sql}[]`, "::bigint[]"]);
    return this.#parameter(items.filter((item) => item !== undefined)) + cast;
  }

  /** One of the forms in which a program might give the value. */
  #valueOf(literal: string, type: string): Parameter | undefined {
    const random = this.#random;
    if (literal === "NULL") return null;
    if (literal === "true" || literal === "false") return literal === "true";
    if (/^-?\d+$/.test(literal))
      return random.pick([Number(literal), Number(literal), BigInt(literal), literal]);
    if (/^-?[\d.]+(e\d+)?$/.test(literal)) return random.pick([Number(literal), literal]);
    const text = /'(.*)'/s.exec(literal)?.[1]?.replaceAll("''", "'");
    if (text === "nan" || text === "-0") return random.pick([Number(text), text]);
    if (text !== undefined && type === "BLOB") return random.pick([text, new TextEncoder().encode(text)]);
    const date = /^\d{4}-/.test(text ?? "") ? new Date(text!.length > 10 ? `${text}Z` : text!) : undefined;
    return date !== undefined && !Number.isNaN(date.getTime()) && random.oneIn(2) ? date : text;
  }

  #parameter(value: Parameter): string {
    return `$${this.#values.push(value)}`;
  }
}
