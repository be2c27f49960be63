/** Statements in one call, and live queries. */
import { Khonsu } from "@khonsu/core";
import { rowsOf } from "@khonsu/files/values";
import type { Table } from "apache-arrow";
import { afterAll, expect, test, vi } from "vitest";
import { Engine } from "../src/engine/engine.ts";
import { live, sql } from "../src/index.ts";
import { inOrder } from "../src/transaction/statement-order.ts";
import { rows } from "./fixture.ts";

const db = await Khonsu.open();
afterAll(() => db.close());
await db.transact((tx) => tx.write("t", rows("id: int64, name: utf8", { id: 1, name: "one" })));

function plain(table: Table): unknown[] {
  return table.batches.flatMap((batch) => [...rowsOf(batch)]);
}

test("queries and changes, with parameters in order and by name", async () => {
  expect(plain(await sql(db, "insert into t values (?, ?)", [2, "it's; drop table t"]))).toEqual([
    { count: 1n },
  ]);
  expect(plain(await sql(db, "select name from t where id = $id", { id: 2n }))).toEqual([
    { name: "it's; drop table t" },
  ]);
  expect(plain(await sql(db, "select id + ? as sum from t where name = ?", [0.5, "one"]))).toEqual([
    { sum: 1.5 },
  ]);
  const day = new Date("2026-01-02T03:04:05.678Z");
  expect(plain(await sql(db, "select ?::timestamp as at", [day]))).toEqual([
    { at: "2026-01-02T03:04:05.678" },
  ]);
  await expect(sql(db, "select id from t where id = ?")).rejects.toMatchObject({
    code: "KHONSU_SQL_INVALID",
  });
  await expect(sql(db, "select id from t where id = ?", ["x"])).rejects.toMatchObject({
    code: "KHONSU_SQL_INVALID",
  });
  await expect(sql(db, "select id from t where id = $id", { other: 1 })).rejects.toMatchObject({
    code: "KHONSU_SQL_INVALID",
  });
});

test("a live query runs again when a table that it reads changes", async () => {
  await db.transact((tx) => tx.write("account/a", rows("v: int64", { v: 1 })));
  const sum = live(db, 'select sum(v)::bigint as s from "account/*"');
  const next = async () => plain((await sum.next()).value as Table);
  expect(await next()).toEqual([{ s: 1n }]);
  await db.transact((tx) => tx.write("elsewhere", rows("v: int64", { v: 100 })));
  await db.transact((tx) => tx.write("account/b", rows("v: int64", { v: 2 })));
  expect(await next()).toEqual([{ s: 3n }]);
  const waiting = next();
  await db.transact((tx) => tx.delete("account/a"));
  expect(await waiting).toEqual([{ s: 2n }]);
  await sum.return();
  expect(db.stats()).toMatchObject({ watchers: 0 });
});

test("an abort ends a live query that waits", async () => {
  const controller = new AbortController();
  const query = live(db, "select count(*) as n from t", [], { signal: controller.signal });
  await query.next();
  const end = query.next();
  controller.abort();
  expect(await end).toEqual({ done: true, value: undefined });
});

test("a statement on many tables is planned with few calls of the engine", async () => {
  const names = Array.from({ length: 40 }, (_, n) => `part${n}`);
  await db.transact((tx) => {
    for (const [n, name] of [...names, "hidden"].entries()) tx.write(name, rows("n: int32", { n }));
  });
  using calls = vi.spyOn(Engine.prototype, "call");
  const parts = [...names, "PART1", "hidden", "range(0)"].map((name) => `from ${name}`).join(" union all ");
  const text = `with hidden as (select 1000 as n) select sum(n)::int as sum from (${parts}) where 'a' is distinct from ''`;
  expect(plain(await sql(db, text))).toEqual([{ sum: 780 + 1 + 1000 }]);
  expect(calls.mock.calls.filter(([kind]) => kind === "plan")).toHaveLength(17);
  expect(
    JSON.stringify(calls.mock.calls.map(([, request]) => "setup" in request && request.setup)),
  ).not.toContain("hidden");
});

test("queries of one transaction overlap each other, and no change", async () => {
  const transaction = {};
  const events: string[] = [];
  const statement = (name: string) => async () => {
    events.push(name);
    await new Promise(setImmediate);
    events.push("end");
  };
  await Promise.all([..."qqcqqc"].map((name) => inOrder({ transaction }, statement(name), name === "q")));
  expect(events.join(" ")).toBe("q q end end c end q q end end c end");
});

test.for(["read", "scan"])("under read committed SHOW TABLES hides no change since a %s", async (kind) => {
  await using db = await Khonsu.open();
  await sql(db, "create table job as select 1 as n");
  using tx = db.begin({ isolation: "read-committed" });
  const rows = kind === "read" ? tx.read("job")! : [...tx.scan()][0]![1];
  await sql(db, "update job set n = 2");
  await sql(db, "show tables", [], { tx });
  tx.write("job", rows);
  await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
});

test("under read committed the last SHOW TABLES is the baseline of a table that it does not show", async () => {
  await using db = await Khonsu.open();
  const writeAfter = async (...steps: string[]) => {
    using tx = db.begin({ isolation: "read-committed" });
    for (const text of steps) await sql(db, text, [], text === "show tables" ? { tx } : {});
    tx.write("job", rows("n: int32", { n: 2 }));
    await tx.commit();
  };
  await expect(writeAfter("show tables", "create table job as select 1 as n")).rejects.toMatchObject({
    code: "KHONSU_WRITE_CONFLICT",
  });
  await writeAfter("show tables", "drop table job", "show tables");
});
