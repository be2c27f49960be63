/**
 * The part of `tx.table` that TPC-C uses, on Node's SQLite in memory: the same keys and indexes, prepared
 * statements, one transaction at a time.
 */
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";
import type { PageOptions } from "@khonsu/core";
import { DataType, type Schema } from "apache-arrow";
import type { TableStore, TableTransaction } from "../workloads/tpcc/schema.ts";
import { OneAtATime } from "./one-at-a-time.ts";

interface Definition {
  readonly schema: Schema;
  readonly keyColumns: readonly string[];
  readonly indexes: Readonly<Record<string, { readonly on: readonly string[] }>>;
}

const listOf = (names: readonly string[]) => names.map((name) => `"${name}"`).join(", ");
const marksOf = ({ length }: readonly unknown[]) => Array(length).fill("?").join(", ");
const valuesOf = (key: unknown) => (Array.isArray(key) ? key : [key]) as SQLInputValue[];

export function sqliteTables(): TableStore & Disposable {
  const db = new DatabaseSync(":memory:");
  const [begin, commit, rollback] = ["BEGIN", "COMMIT", "ROLLBACK"].map((text) => db.prepare(text));
  const tables = new Map<string, SqliteTable>();
  const tx = {
    defineTable: (name: string, definition: Definition) =>
      void tables.set(name, new SqliteTable(db, name, definition)),
    table: (name: string) => tables.get(name),
  } as unknown as TableTransaction;
  const turns = new OneAtATime();
  return {
    transact: (body) =>
      turns.run(async () => {
        begin!.run();
        try {
          const result = await body(tx);
          commit!.run();
          return result;
        } catch (error) {
          rollback!.run();
          throw error;
        }
      }),
    [Symbol.dispose]: () => db.close(),
  };
}

class SqliteTable {
  readonly #db: DatabaseSync;
  readonly #name: string;
  readonly #definition: Definition;
  readonly #columns: readonly string[];
  readonly #get: StatementSync;
  readonly #upsert: StatementSync;
  readonly #delete: StatementSync;
  /** By the index and the form of the range. */
  readonly #pages = new Map<string, StatementSync>();

  constructor(db: DatabaseSync, name: string, definition: Definition) {
    const { schema, keyColumns, indexes } = definition;
    const typeOf = (type: DataType) =>
      DataType.isInt(type) ? "INTEGER" : DataType.isFloat(type) ? "REAL" : "TEXT";
    const columns = schema.fields.map((field) => `"${field.name}" ${typeOf(field.type)} NOT NULL`);
    const layout = keyColumns.length > 1 ? "WITHOUT ROWID" : "";
    db.exec(`CREATE TABLE "${name}" (${columns}, PRIMARY KEY (${listOf(keyColumns)})) ${layout}`);
    for (const [index, { on }] of Object.entries(indexes))
      db.exec(`CREATE INDEX "${name}/${index}" ON "${name}" (${listOf(on)})`);
    this.#db = db;
    this.#name = name;
    this.#definition = definition;
    this.#columns = schema.fields.map((field) => field.name);
    const byKey = `WHERE (${listOf(keyColumns)}) = (${marksOf(keyColumns)})`;
    const assigned = this.#columns
      .filter((column) => !keyColumns.includes(column))
      .map((column) => `"${column}" = excluded."${column}"`);
    const onConflict = assigned.length === 0 ? "NOTHING" : `UPDATE SET ${assigned}`;
    this.#get = db.prepare(`SELECT * FROM "${name}" ${byKey}`);
    this.#delete = db.prepare(`DELETE FROM "${name}" ${byKey}`);
    this.#upsert = db.prepare(
      `INSERT INTO "${name}" VALUES (${marksOf(this.#columns)}) ON CONFLICT DO ${onConflict}`,
    );
  }

  get(key: unknown): object | undefined {
    return this.#get.get(...valuesOf(key));
  }

  upsert(row: Record<string, SQLInputValue>): void {
    this.#upsert.run(...this.#columns.map((column) => row[column]!));
  }

  delete(key: unknown): void {
    this.#delete.run(...valuesOf(key));
  }

  rows(): object[] {
    return this.page({}).rows;
  }

  by(index: string): { page(options: PageOptions): { rows: object[] } } {
    return { page: (options) => this.page(options, index) };
  }

  page(
    { prefix = [], from = [], to = [], reverse, limit = -1 }: PageOptions,
    index = "",
  ): { rows: object[] } {
    const form = `${index} ${prefix.length} ${from.length} ${to.length} ${reverse} ${limit}`;
    let statement = this.#pages.get(form);
    if (statement === undefined) {
      const on = this.#definition.indexes[index]?.on ?? this.#definition.keyColumns;
      const bounds = [
        [prefix, "="],
        [from, ">="],
        [to, "<"],
      ] as const;
      const conditions = bounds
        .filter(([values]) => values.length > 0)
        .map(
          ([values, operator]) => `(${listOf(on.slice(0, values.length))}) ${operator} (${marksOf(values)})`,
        );
      const order = on.map((column) => `"${column}" ${reverse ? "DESC" : "ASC"}`);
      const where = conditions.join(" AND ") || "true";
      statement = this.#db.prepare(
        `SELECT * FROM "${this.#name}" WHERE ${where} ORDER BY ${order} LIMIT ${limit}`,
      );
      this.#pages.set(form, statement);
    }
    return { rows: statement.all(...valuesOf([...prefix, ...from, ...to])) };
  }
}
