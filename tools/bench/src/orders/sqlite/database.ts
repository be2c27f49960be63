/** Order entry on node:sqlite. A transaction blocks the thread, so callers run one after another. */
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { TOTALS_SQL, totalsOfRows } from "../audit/totals.ts";
import type { Database } from "../stores/database.ts";
import { piecesOf } from "../workload/population.ts";
import { columnsOf, TABLE_NAMES } from "../workload/schema.ts";
import { type Dialect, sqlKeyOf, sqlSchema } from "../workload/sql-schema.ts";
import type { Kind, OrderRequest } from "../workload/transactions.ts";
import { bodiesOn, insertInto, query } from "./bodies.ts";

/** Like Khonsu, SQLite may keep all data in memory, and need not share its files with other processes. */
const PRAGMAS = ["cache_size = -4000000", "temp_store = memory", "locking_mode = exclusive"];
const DURABLE_PRAGMAS = ["journal_mode = wal", "synchronous = full", "wal_autocheckpoint = 10000"];

const DIALECT: Dialect = {
  timestamp: "integer",
  // The rows are then stored in the tree of their key, which saves a second search.
  optionsOf: (table) => (sqlKeyOf(table).length > 1 ? "without rowid" : ""),
};

/** @param directory without one, the database is in memory */
export function sqliteDatabase(directory?: string): Database {
  const db = new DatabaseSync(directory === undefined ? ":memory:" : join(directory, "orders.db"));
  for (const pragma of [...PRAGMAS, ...(directory === undefined ? [] : DURABLE_PRAGMAS)])
    db.exec(`pragma ${pragma}`);
  const isNew = db.prepare("select name from sqlite_schema").get() === undefined;
  if (isNew) db.exec(sqlSchema(DIALECT));
  const bodies = bodiesOn(db);
  const [begin, commit, rollback] = [db.prepare("begin"), db.prepare("commit"), db.prepare("rollback")];
  return {
    async load(scale) {
      begin.run();
      for (const table of TABLE_NAMES) {
        const [insert, columns] = [insertInto(db, table), columnsOf(table)];
        for (const rows of piecesOf(table, scale))
          for (const row of rows) insert.run(...columns.map((column) => row[column]?.valueOf() ?? null));
      }
      commit.run();
    },
    async call<K extends Kind>({ kind, input }: OrderRequest<K>) {
      begin.run();
      try {
        const result = bodies[kind](input);
        commit.run();
        return result;
      } catch (error) {
        if (db.isTransaction) rollback.run();
        throw error;
      }
    },
    totals: async () => totalsOfRows(query(db, TOTALS_SQL).all()),
    close: async () => db.close(),
  };
}
