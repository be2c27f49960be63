/** Kinds of store with an engine each, for the tests of a file. */
import { rowsOf } from "@khonsu/files/values";
import { type SqlCall, SqlDatabase, type SqlSession, type SqlStore } from "@khonsu/sql";
import { afterAll } from "vitest";
import type { Subject } from "../model/subjects.ts";

export interface StoreWithSql {
  readonly name: string;
  readonly store: SqlStore;
  readonly session: SqlSession;
  /** The rows of a query, or the number of rows that a change changed. */
  run(text: string, call?: SqlCall): Promise<unknown>;
  restart(): Promise<void>;
}

export function withSql(name: string, subject: Subject): StoreWithSql {
  const store: SqlStore = {
    begin: (options) => subject.store.begin(options),
    transact: (body, options) => subject.store.transact(body, options),
  };
  const database = new SqlDatabase(store, { memoryBytes: 2 ** 29 });
  const session = database.openSession();
  afterAll(async () => {
    await database.close();
    await subject.close();
  });
  const run: StoreWithSql["run"] = async (text, call) => {
    const { rows, changed } = await session.execute(text, [], call);
    if (rows === undefined) return changed;
    const all: unknown[] = [];
    for await (const batch of rows) all.push(...rowsOf(batch));
    return all;
  };
  return { name, store, session, run, restart: () => subject.restart() };
}
