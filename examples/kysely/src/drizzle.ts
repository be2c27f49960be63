/** Connects Drizzle to a store, through its proxy driver for PostgreSQL. */
import type { TransactionContext } from "@khonsu/core";
import { type SqlStore, sqlRows } from "@khonsu/sql";
import { drizzle, type PgRemoteDatabase } from "drizzle-orm/pg-proxy";

/** @param tx without one, each statement is a transaction of its own */
export function connect(store: SqlStore, tx?: TransactionContext): PgRemoteDatabase {
  return drizzle(async (text, parameters, method) => {
    const rowMode = method === "all" ? "array" : "object";
    return { rows: await sqlRows(store, text, parameters, { tx, rowMode, values: "drizzle" }) };
  });
}
