/** node:sqlite as the peer of an application: its settings, and its transactions. */
import { DatabaseSync } from "node:sqlite";

/** Like Khonsu, SQLite may keep all data in memory, and need not share its files with other processes. */
const PRAGMAS = ["cache_size = -4000000", "temp_store = memory", "locking_mode = exclusive"];
const DURABLE_PRAGMAS = ["journal_mode = wal", "synchronous = full", "wal_autocheckpoint = 10000"];

/** @param file without one, the database is in memory */
export function openTunedSqlite(file?: string): DatabaseSync {
  const db = new DatabaseSync(file ?? ":memory:");
  for (const pragma of [...PRAGMAS, ...(file === undefined ? [] : DURABLE_PRAGMAS)])
    db.exec(`pragma ${pragma}`);
  return db;
}

/** @returns a function that runs a body in a transaction */
export function transactionsOn(db: DatabaseSync): <T>(body: () => T) => T {
  const [begin, commit, rollback] = [db.prepare("begin"), db.prepare("commit"), db.prepare("rollback")];
  return (body) => {
    begin.run();
    try {
      const result = body();
      commit.run();
      return result;
    } catch (error) {
      if (db.isTransaction) rollback.run();
      throw error;
    }
  };
}
