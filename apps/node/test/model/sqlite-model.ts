/** The expected results of a program, from SQLite. */
import { DatabaseSync } from "node:sqlite";
import type { KeyKind, Range, Row, Step, TableName, WholeRow } from "./program.ts";

export const VIOLATED = "KHONSU_CONSTRAINT_VIOLATED";
export const REFUSED = "refused for the column extra";
export const ABORTED = "aborted by the program";

/** The steps to run, and their results. */
export interface Expectation {
  readonly steps: readonly Step[];
  readonly results: readonly unknown[];
  /** Whether the last step violates a constraint that a store may check as late as the commit. */
  readonly isRefused: boolean;
}

export class SqliteModel {
  readonly #db = new DatabaseSync(":memory:");

  /** @param uniqueWith the further columns of the unique index. Only in a composite key do rows share one. */
  constructor(keyKind: KeyKind, uniqueWith: readonly string[]) {
    const unique = uniqueWith.length === 0 ? "u" : keyKind === "composite" ? "u, id >> 2" : "u, id";
    this.#db.exec(`
      create table "t/declared" (id integer primary key, n integer, u text, k text, stamp integer);
      create unique index by_u on "t/declared" (${unique});
      create table "t/plain" (id integer primary key, n integer, u text, k text, stamp integer)`);
  }

  rows(table: TableName): WholeRow[] {
    return this.#all(`select id, n, u, stamp from "${table}" order by id`);
  }

  /** The column `extra` in key order, if it is added with one value before the steps. It is dropped again. */
  extrasAfter(table: TableName, value: number, steps: readonly Step[]): unknown[] {
    this.#run(`alter table "${table}" add column extra integer default ${value}`);
    this.transaction(steps, false);
    const rows = this.#all(`select id, extra from "${table}" order by id`);
    this.#run(`alter table "${table}" drop column extra`);
    return rows;
  }

  /** The rows of a query, the number of changed rows, or the code of an error. */
  statement(given: string): unknown {
    // The column `id` determines every kind of key, and is the model's only one.
    const text = given.replace(/on conflict \(.*?\)/, "on conflict (id)");
    return this.#atomically(() => (text.startsWith("select") ? this.#all(text) : this.#run(text)));
  }

  transaction(steps: readonly Step[], isAborted: boolean): Expectation {
    const results: unknown[] = [];
    let isRefused = false;
    this.#db.exec("begin; savepoint s");
    for (const step of steps) {
      if (step.kind === "savepoint") this.#db.exec("savepoint s");
      if (step.kind === "rollback") this.#db.exec("rollback to s");
      results.push(this.#atomically(() => this.#step(step)));
      isRefused = results.at(-1) === VIOLATED && !["insert", "update", "nested"].includes(step.kind);
      if (isRefused) break;
    }
    this.#db.exec(isAborted || isRefused ? "rollback" : "commit");
    return { steps: steps.slice(0, results.length), results, isRefused };
  }

  #step(step: Step): unknown {
    const table = `"${step.table}"`;
    switch (step.kind) {
      case "get":
        return this.#all(`select id, n, u from ${table} where id = ?`, step.id)[0];
      case "find":
        return this.#all(`select id, n, u from ${table} where u = ? order by id`, step.u)[0];
      case "delete":
        return void this.#run(`delete from ${table} where id = ?`, step.id);
      case "insert":
        return this.#insert(table, step.row);
      case "put":
        return this.#insert(table, step.row, "on conflict (id) do update set n = excluded.n, u = excluded.u");
      case "update": {
        const [[column, value]] = Object.entries(step.changes) as [[string, number | string | null]];
        return this.#run(`update ${table} set ${column} = ? where id = ?`, value, step.id) === 1;
      }
      case "refused":
        return REFUSED;
      case "null": {
        const extra = step.call === "update others" ? "extra" : "null";
        return this.#run(`update ${table} set n = ?, extra = ${extra} where id = ?`, step.row.n, step.row.id);
      }
      case "pages": {
        const columns = { "": ["id"], byN: ["n", "id"], byNU: ["n", "u is null", "u", "id"] };
        const order = columns[step.range.index ?? ""].map(
          (each) => `${each} ${step.reverse ? "desc" : "asc"}`,
        );
        return this.#all(
          `select id, n, u from ${table} ${where(step.range)} order by ${order} limit ${2 * step.limit}`,
        );
      }
      case "count":
        return this.#all(`select id from ${table} ${where(step.range)}`).length;
      case "deleteRange":
        return this.#run(`delete from ${table} ${where(step.range)}`);
      case "write":
      case "append":
      case "upsert":
        // A batch is checked as a whole, so the rows that it replaces are deleted first.
        if (step.kind === "write") this.#run(`delete from ${table}`);
        if (step.kind === "upsert")
          this.#run(`delete from ${table} where id in (${step.rows.map(({ id }) => id)})`);
        for (const row of step.rows) this.#insert(table, row);
        return undefined;
      case "read":
        return this.rows(step.table);
      case "has":
        return true;
      case "describe":
        return this.#all(`select id from ${table}`).length;
      case "nested": {
        const results = step.steps.map((each) => this.#step(each));
        if (step.isAborted) throw ABORTED;
        return results;
      }
      default:
        return undefined;
    }
  }

  #insert(table: string, { id, n, u, stamp = null }: Row & Partial<WholeRow>, clause = ""): undefined {
    this.#run(`insert into ${table} (id, n, u, stamp) values (?, ?, ?, ?) ${clause}`, id, n, u, stamp);
  }

  #atomically(work: () => unknown): unknown {
    this.#db.exec("savepoint operation");
    try {
      return work();
    } catch (error) {
      if (error !== ABORTED && !/UNIQUE constraint failed/.test(String(error))) throw error;
      this.#db.exec("rollback to operation");
      return error === ABORTED ? ABORTED : VIOLATED;
    } finally {
      this.#db.exec("release operation");
    }
  }

  #run(text: string, ...values: (number | string | null)[]): number {
    return Number(this.#db.prepare(text).run(...values).changes);
  }

  #all<T>(text: string, ...values: (number | string)[]): T[] {
    return this.#db
      .prepare(text)
      .all(...values)
      .map((row) => ({ ...row }) as T);
  }
}

const columnOf = ({ index }: Range) => (index === undefined ? "id" : "n");

const where = (range: Range) =>
  `where ${columnOf(range)} >= ${range.from} and ${columnOf(range)} < ${range.to}`;
