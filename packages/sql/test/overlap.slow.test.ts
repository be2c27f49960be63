/** Calls of a transaction that are made while one of its changes runs (SQ-11). */
import type { OpenTransaction } from "@khonsu/core";
import { rowsOf } from "@khonsu/files/values";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Engine } from "../src/engine/engine.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, run } = await fixture();
let tx: OpenTransaction;

beforeEach(async () => {
  await run("create or replace table t (id int primary key, a int, b int)");
  await run("insert into t values (1, 0, 0), (2, 0, 0)");
  await run("create or replace table plain as select 0 as a");
  for (const key of ["p.x", "p.y"]) await run(`create or replace table ${key} as from t where id = 1`);
  tx = db.begin();
});

afterEach(() => {
  vi.restoreAllMocks();
  tx.rollback();
});

/**
 * Calls `overlap` each time that the engine has run something for the statement. Resolves with that count.
 *
 * @param onCalled runs before the statement reads
 */
async function overlapped(
  text: string,
  overlap: (runs: number) => unknown,
  onCalled?: () => void,
): Promise<number> {
  const statement = await session.prepare(text, { tx });
  const { call } = Engine.prototype;
  let runs = 0;
  const spy = vi.spyOn(Engine.prototype, "call").mockImplementation(async function (this: Engine, ...args) {
    const response = await call.apply(this, args);
    if (args[0] === "run") overlap(++runs);
    return response;
  });
  const changing = statement.change(undefined, { tx });
  onCalled?.();
  await changing.finally(() => spy.mockRestore());
  return runs;
}

async function stored(key: string): Promise<unknown[]> {
  const batch = await tx.read(key);
  return batch === undefined ? [] : [...rowsOf(batch)];
}

test.for([
  "update t set a = a + 1",
  "update t set a = abs(a) + 1 where id = 1",
  "insert into t select * from t where id = 1 on conflict do update set a = t.a + 1",
])("a row that is written during %s keeps both changes", async (text) => {
  // The second write joins the entry of this one.
  await tx.table("t").update(2, { b: 2 });
  await overlapped(text, (runs) => runs === 1 && tx.table("t").update(1, { b: 5 }));
  expect(await tx.table("t").get(1)).toEqual({ id: 1, a: 1, b: 5 });
});

test.for(["update plain set a = abs(a)", "alter table plain add column b int default 1"])(
  "rows that are appended during %s stay",
  async (text) => {
    const runs = await overlapped(text, (a) => a <= 5 && tx.append("plain", rows("a: int32", { a })));
    expect(await stored("plain")).toHaveLength(1 + Math.min(runs, 5));
  },
);

test("a change of several keys keeps a write of the last one, and changes the first once", async () => {
  const row = rows("id: int32, a: int32, b: int32", { id: 1, a: 0, b: 5 });
  await overlapped('update "p/*" set a = a + 1', (runs) => runs === 1 && tx.write("p/y", row));
  expect([...(await stored("p/x")), ...(await stored("p/y"))]).toEqual([
    { id: 1, a: 1, b: 0 },
    { id: 1, a: 1, b: 5 },
  ]);
});

test("a definition that fails before it writes undoes no other write", async () => {
  const text = "alter table plain add column b int not null";
  const failing = overlapped(text, () => tx.table("t").update(1, { b: 5 }));
  await expect(failing).rejects.toThrow("DEFAULT");
  expect(await tx.table("t").get(1)).toEqual({ id: 1, a: 0, b: 5 });
});

test("a change whose table is written during each run fails, and writes nothing", async () => {
  const failing = overlapped("update t set a = a + 1", (b) => tx.table("t").update(1, { b }));
  await expect(failing).rejects.toMatchObject({ code: "KHONSU_TRANSACTION_BUSY" });
  expect(await stored("t")).toMatchObject([{ a: 0 }, { a: 0 }]);
});

test("a change runs once after earlier writes of its table, and beside writes of another", async () => {
  tx.append("t", rows("id: int32 not null, a: int32, b: int32", { id: 3, a: 0, b: 0 }));
  const text = "update t set a = abs(a) + 1 where id = 3";
  expect(await overlapped(text, () => tx.delete("plain"))).toBe(1);
});

test.for([
  "update t set a = 1 where id = 1",
  "delete from t where id = 1",
  "insert into t values (3, 0, 0)",
  "create index by_a on t (a)",
])("%s ends during a loop that writes other rows", async (text) => {
  const statement = await session.prepare(text, { tx });
  let hasEnded = false;
  const changing = statement.change(undefined, { tx }).finally(() => (hasEnded = true));
  let b = 0;
  while (!hasEnded && b < 10_000) await tx.table("t").update(2, { b: ++b });
  await changing;
  expect(await tx.table("t").get(2)).toMatchObject({ b });
});

test("an insert into a table without a key runs once beside appends", async () => {
  const append = (a: number) => tx.append("plain", rows("a: int32", { a }));
  expect(await overlapped("insert into plain select 7", append)).toBe(1);
  expect(await stored("plain")).toHaveLength(3);
});

test("a change does not move a row onto one that is written meanwhile", async () => {
  await tx.table("t").update(2, { b: 2 });
  const insert = (runs: number) => runs === 1 && tx.table("t").insert({ id: 3, a: 0, b: 5 });
  await expect(overlapped("update t set id = 3 where id + 0 = 1", insert)).rejects.toMatchObject({
    code: "KHONSU_CONSTRAINT_VIOLATED",
  });
});

test.for([
  ["update t set a = a + 1", "t"],
  ["insert into plain select count(*) from t", "plain"],
  ['delete from "p/*" where a = 0', "p/x"],
  ["create or replace table plain as from t", "plain"],
])("a rollback to an earlier savepoint ends %s", async ([text, key]) => {
  const before = await stored(key!);
  tx.savepoint("s");
  await expect(overlapped(text!, () => tx.rollbackTo("s"))).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
  expect(await stored(key!)).toEqual(before);
});

test("a change does not write back what a rollback to a later savepoint has undone", async () => {
  const write = () => {
    tx.savepoint("s");
    tx.table("t").update(1, { b: 5 });
  };
  await overlapped("update t set a = a + 1", (runs) => runs === 1 && tx.rollbackTo("s"), write);
  expect(await tx.table("t").get(1)).toEqual({ id: 1, a: 1, b: 0 });
});

test("a rollback ends a change that was started during a definition that failed", async () => {
  tx.savepoint("s");
  let later: Promise<unknown> | undefined;
  const defineTable = tx.defineTable.bind(tx);
  tx.defineTable = (...args) => {
    later ??= session.execute("update t set a = 1", [], { tx });
    return defineTable(...args);
  };
  await expect(session.execute("create unique index u on t (a)", [], { tx })).rejects.toThrow();
  tx.rollbackTo("s");
  await expect(later).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
});

test("a definition that fails changes nothing in a transaction of another kind of store", async () => {
  Object.assign(tx, { atomically: undefined, removeRollbackHook: undefined });
  await expect(session.execute("create unique index u on t (a)", [], { tx })).rejects.toThrow();
  expect((await tx.describeTable("t"))!.indexes).toEqual({});
});

test("a change of a transaction that has ended says so", async () => {
  await expect(overlapped("update t set a = 1", () => tx.rollback())).rejects.toMatchObject({
    code: "KHONSU_TRANSACTION_CLOSED",
  });
});
