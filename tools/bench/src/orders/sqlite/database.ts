/** Order entry on node:sqlite. A transaction blocks the thread, so callers run one after another. */
import { join } from "node:path";
import { openTunedSqlite, transactionsOn } from "../../peers/sqlite-application.ts";
import { TOTALS_SQL, totalsOfRows } from "../audit/totals.ts";
import type { Database } from "../stores/database.ts";
import { piecesOf } from "../workload/population.ts";
import { columnsOf, TABLE_NAMES } from "../workload/schema.ts";
import { type Dialect, sqlKeyOf, sqlSchema } from "../workload/sql-schema.ts";
import type { Kind, OrderRequest } from "../workload/transactions.ts";
import { bodiesOn, insertInto, query } from "./bodies.ts";

const DIALECT: Dialect = {
  timestamp: "integer",
  // The rows are then stored in the tree of their key, which saves a second search.
  optionsOf: (table) => (sqlKeyOf(table).length > 1 ? "without rowid" : ""),
};

/** @param directory without one, the database is in memory */
export function sqliteDatabase(directory?: string): Database {
  const db = openTunedSqlite(directory && join(directory, "orders.db"));
  const isNew = db.prepare("select name from sqlite_schema").get() === undefined;
  if (isNew) db.exec(sqlSchema(DIALECT));
  const bodies = bodiesOn(db);
  const transact = transactionsOn(db);
  return {
    load: async (scale) =>
      transact(() => {
        for (const table of TABLE_NAMES) {
          const [insert, columns] = [insertInto(db, table), columnsOf(table)];
          for (const rows of piecesOf(table, scale))
            for (const row of rows) insert.run(...columns.map((column) => row[column]?.valueOf() ?? null));
        }
      }),
    call: async <K extends Kind>({ kind, input }: OrderRequest<K>) => transact(() => bodies[kind](input)),
    totals: async () => totalsOfRows(query(db, TOTALS_SQL).all()),
    close: async () => db.close(),
  };
}
