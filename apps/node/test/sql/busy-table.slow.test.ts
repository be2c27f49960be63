/** Statements of a cluster's client beside writers of other rows, other statements, and other tables. */
import { rowType } from "@khonsu/core";
import { rowsOf } from "@khonsu/files/values";
import { SqlDatabase, type SqlSession } from "@khonsu/sql";
import { Int32 } from "apache-arrow";
import { afterAll, expect, test, vi } from "vitest";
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

test("statements of one transaction that are started together run in order", async () => {
  const session = database.openSession();
  const texts = [
    "create table counts (id int primary key, n int, m int)",
    "insert into counts values (1, 0, 0)",
    "insert into counts values (1, 5, 5)",
    "update counts set n = n + 1 where id = 1",
    "update counts set n = abs(n) + 1",
    "update counts set m = n where id = 1",
  ];
  const results = await client.transact((tx) =>
    Promise.all(texts.map((text) => session.execute(text, [], { tx }).catch(({ code }) => code))),
  );
  expect(results.map((result) => result.changed ?? result)).toEqual([
    0,
    1,
    "KHONSU_CONSTRAINT_VIOLATED",
    1,
    1,
    1,
  ]);
  const transaction = await session.begin();
  const statement = await session.prepare(texts[3]!);
  await Promise.all([
    ...[1, 2, 3].map(() => statement.change(undefined, { transaction })),
    transaction.commit(),
  ]);
  expect(await client.transact((tx) => tx.table("counts").get(1))).toEqual({ id: 1, n: 5, m: 2 });
});

test("a waiting statement ends with its signal, or with a rollback to an earlier savepoint", async () => {
  const session = database.openSession();
  await session.execute("create table waiting as select 1 as id, 0 as n");
  await client.transact(async (tx) => {
    const update = (signal?: AbortSignal) => session.execute("update waiting set n = 7", [], { tx, signal });
    tx.savepoint("s");
    const [failing, undone] = [session.execute("from absent", [], { tx }), update()];
    const ends: string[] = [];
    await Promise.all([
      failing.catch(() => ends.push("failed") && tx.rollbackTo("s")),
      undone.catch(({ code }) => ends.push(code)),
      update(AbortSignal.abort()).catch(() => ends.push("signalled")),
    ]);
    expect(ends).toEqual(["signalled", "failed", "KHONSU_ABORTED"]);
  });
  expect((await client.transact((tx) => tx.read("waiting")))!.get(0)!.n).toBe(0);
});

test("a commit waits for an ingest that statements of its transaction feed", async () => {
  const session = database.openSession();
  const transaction = await session.begin();
  const beforeChange = async () => void (await session.tables({ transaction }));
  await session.execute("create table fed as select 1 as id", [], { transaction, beforeChange });
  const statement = await session.prepare("select 2 as id");
  async function* batches() {
    yield* await statement.query(undefined, { transaction });
  }
  const target = { table: "fed", ifAbsent: "fail", ifPresent: "append" } as const;
  const ingested = session.ingest(target, statement.schema, batches(), { transaction });
  await Promise.all([ingested, transaction.commit()]);
  expect((await client.transact((tx) => tx.read("fed")))!.numRows).toBe(2);
});

test("a change with a callback precedes the commit, and a rollback does not overtake that", async () => {
  const session = database.openSession();
  const transaction = await session.begin();
  const call = { transaction, beforeChange: async () => {} };
  const created = session.execute("create table called as select 1 as id", [], call);
  await Promise.all([created, transaction.commit(), transaction.rollback()]);
  expect(await client.transact((tx) => tx.has("called"))).toBe(true);
});

test("a definition that fails ends no statement that was started meanwhile", async () => {
  const session = database.openSession();
  using tx = client.begin();
  await session.execute("create table twice as select 1 as id from range(2)", [], { tx });
  let later: Promise<unknown> | undefined;
  const defineTable = tx.defineTable.bind(tx);
  tx.defineTable = (key, type) => {
    later ??= session.execute("create table later as select 1 as id", [], { tx });
    return defineTable(key, type);
  };
  const failing = session.execute("alter table twice add primary key (id)", [], { tx });
  await expect(failing).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
  expect(await later).toEqual({ changed: 1 });
});

test("under read committed a list of tables hides no conflict of a later scan", async () => {
  const session = database.openSession();
  const create = () => session.execute("create table scanned as select 1 as n");
  await create();
  using tx = client.begin({ isolation: "read-committed" });
  await session.tables({ tx });
  await session.execute("drop table scanned");
  expect((await tx.scan({ prefix: "scanned" }).next()).done).toBe(true);
  await create();
  tx.delete("scanned");
  await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
});

test("under read committed a list of tables makes no later write conflict", async () => {
  const session = database.openSession();
  await session.execute("create table shown as select 1 as n");
  using tx = client.begin({ isolation: "read-committed" });
  await session.tables({ tx });
  tx.delete("shown");
  await tx.commit();
  expect(await client.transact((tx) => tx.has("shown"))).toBe(false);
});

test("lists of tables show the transaction's changes, and fetch no other rows", async () => {
  const session = database.openSession();
  for (const name of ["changed", "dropped", "untouched"])
    await session.execute(`create table listed.${name} as select 1 as id`);
  using tx = client.begin();
  await session.execute("insert into listed.changed values (2)", [], { tx });
  await session.execute("drop table listed.dropped", [], { tx });
  const [scanning, reading] = [vi.spyOn(tx, "scan"), vi.spyOn(tx, "readTable")];
  await session.execute("create table listed.created (code int primary key)", [], { tx });
  const text = "select name, rows from khonsu_tables where schema = 'listed'";
  const { rows } = await session.execute(text, [], { tx });
  const listed = [];
  for await (const batch of rows!) listed.push(...rowsOf(batch));
  expect(listed).toEqual([
    { name: "changed", rows: 2n },
    { name: "created", rows: 0n },
    { name: "untouched", rows: 1n },
  ]);
  expect((await session.tables({ tx })).find(({ name }) => name === "created")!.primaryKey).toEqual(["code"]);
  expect(scanning).not.toHaveBeenCalled();
  expect(reading).not.toHaveBeenCalledWith("listed/untouched");
});

test("a prepared query reports that the columns of its table have changed", async () => {
  const session = database.openSession();
  await session.execute("create table altered (id int primary key)");
  const statement = await session.prepare("from altered");
  await session.execute("alter table altered add column n int");
  await expect(statement.query(undefined)).rejects.toThrow("prepare it again");
});
