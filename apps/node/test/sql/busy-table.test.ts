/** Statements that read a whole table, or the names of all tables, finish beside writers of other rows. */
import { rowType } from "@khonsu/core";
import { SqlDatabase, type SqlSession } from "@khonsu/sql";
import { Int32 } from "apache-arrow";
import { afterAll, expect, test } from "vitest";
import { oneNode } from "../model/subjects.ts";

const Row = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const subject = await oneNode(false);
const { store } = subject;
/** A client of its own, which cannot make the writers yield. */
const client = await subject.connect();
const database = new SqlDatabase(client, { memoryBytes: 2 ** 29 });
afterAll(async () => {
  await database.close();
  await client.close();
  await subject.close();
});

await store.transact((tx) => {
  for (let id = 0; id < 10; id++) tx.table("orders", Row).upsert({ id, n: id });
}, {});

async function besideWriters<R>(work: (session: SqlSession) => Promise<R>): Promise<R> {
  let isDone = false;
  const writers = [7, 8, 9].map(async (id) => {
    for (let n = 100; !isDone; n++)
      await store.transact((tx) => tx.table("orders", Row).update(id, { n }), {});
  });
  try {
    return await work(database.openSession());
  } finally {
    isDone = true;
    await Promise.all(writers);
  }
}

test.for([
  ["delete from orders where n < 2", 2],
  ["update ORDERS set n = 3 where id = 2", 1],
  ["create table copied as from orders", 8],
  ["drop table if exists absent", 0],
  ["drop index if exists absent", 0],
] as const)("%s", async ([text, changed]) => {
  expect(await besideWriters((session) => session.execute(text))).toEqual({ changed });
});

test.for([
  ["select count(n) from orders", 8n],
  ["select count(*) from information_schema.tables where table_name = 'orders'", 1n],
] as const)("%s", async ([text, count]) => {
  const { rows } = await besideWriters((session) => session.execute(text));
  const counts: unknown[] = [];
  for await (const batch of rows!) counts.push(...batch.getChildAt(0)!);
  expect(counts).toEqual([count]);
});

test("an ingest creates a table or adds to the busy one, and the tables are listed", async () => {
  const rows = Row.toBatch([{ id: 20, n: 1 }]);
  async function* stream() {
    yield rows;
  }
  const tables = await besideWriters(async (session) => {
    for (const table of ["ingested", "Orders"])
      await session.ingest({ table, ifAbsent: "create", ifPresent: "append" }, rows.schema, stream());
    return session.tables();
  });
  expect(tables.map(({ name }) => name)).toContain("ingested");
});
