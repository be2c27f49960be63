/** A store with an engine for the tests of a file, and statements as plain rows. */
import { Khonsu } from "@khonsu/core";
import { batchOfRows, type PlainRow, parseSchema, rowsOf } from "@khonsu/files/values";
import type { RecordBatch } from "apache-arrow";
import { type Parameters, type SqlCall, SqlDatabase, type SqlSession } from "../src/index.ts";

export interface Fixture {
  readonly db: Khonsu;
  readonly sql: SqlDatabase;
  readonly session: SqlSession;
  /** The rows of a query, or the number of rows that a change changed. */
  run(text: string, parameters?: RecordBatch, call?: SqlCall): Promise<unknown>;
  /** The rows as "1,a; 2,b", or the number of changed rows. */
  ask(text: string, values?: Parameters, call?: SqlCall): Promise<string>;
}

/** An engine takes most of a second to start, so the files of a worker share one. It ends with the worker. */
const db = await Khonsu.open();
const sql = new SqlDatabase(db, { memoryBytes: 2 ** 29 });

/** An empty store and a new session. Call it once in a file. */
export async function fixture(): Promise<Fixture> {
  await db.transact((tx) => {
    const keys = [...tx.scan({})].map(([key]) => key);
    for (const key of keys) {
      const dropRules = tx.describeTable(key)?.rules?.references.map(({ name }) => name) ?? [];
      if (dropRules.length > 0) tx.alterTable(key, { dropRules });
    }
    for (const key of keys) tx.delete(key);
  });
  const session = sql.openSession();
  const run: Fixture["run"] = async (text, parameters, call) => {
    const statement = await session.prepare(text, call);
    if (statement.kind === "change") return statement.change(parameters, call);
    const rows: unknown[] = [];
    for await (const batch of await statement.query(parameters, call)) rows.push(...rowsOf(batch));
    return rows;
  };
  const ask: Fixture["ask"] = async (text, values, call) => {
    const { rows, changed } = await session.execute(text, values, call);
    if (rows === undefined) return String(changed);
    const lines: string[] = [];
    for await (const batch of rows)
      for (const row of rowsOf(batch)) lines.push(Object.values(row).map(String).join());
    return lines.join("; ");
  };
  return { db, sql, session, run, ask };
}

/** @param schema such as "id: int64, name: utf8" */
export function rows(schema: string, ...values: readonly PlainRow[]): RecordBatch {
  return batchOfRows(values, parseSchema(schema));
}
