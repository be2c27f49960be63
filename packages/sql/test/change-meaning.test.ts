/** A statement means on the engine's tables what it means on the store's, or it is refused (SQ-12, SQ-13). */
import { beforeEach, expect, test, vi } from "vitest";
import { Engine } from "../src/engine/engine.ts";
import type { PlanRequest } from "../src/engine/protocol.ts";
import { fixture, rows } from "./fixture.ts";

const { db, run } = await fixture();

const BEFORE = [1, 2, 3].map((id) => ({ id, v: id, s: null }));

beforeEach(() =>
  db.transact((tx) => {
    for (const key of ["t", "u", "own"]) tx.delete(key);
    tx.write("t", rows("id: int32, v: int32, s: utf8", ...BEFORE));
    tx.defineTable("t", { key: "id" });
    tx.write("u", rows("id: int32, w: int32", { id: 1, w: 7 }));
    tx.write("own", rows("rowid: int32, t: int32", { rowid: 2, t: 5 }, { rowid: 3, t: 6 }));
  }),
);

async function expectRefused(text: string, cause: RegExp): Promise<void> {
  await expect(run(text)).rejects.toMatchObject({
    code: "KHONSU_SQL_UNSUPPORTED",
    message: expect.stringMatching(cause),
  });
  expect(await run("from t order by id")).toEqual(BEFORE);
}

test.each([
  "delete from t where rowid in (select rowid from t limit 2)",
  "delete from t where rowid in (select rowid from u)",
  "delete from own where rowid in (select rowid from u)",
  "from own where rowid in (select rowid from u)",
  'delete from t x where x."ROWID" < 2',
  "delete from t using (select 1 as a) where rowid = a",
  "delete from t where id in (select id from (from u) where rowid > 0)",
  "delete from t where id = 1 returning rowid",
  "update t set s = rowid.abs() where id = 2",
  "update t set s = (from query('select rowid'))",
  "insert into t select id + 3, 0, rowid from t",
  "insert into t from query('select id + 3, 0, rowid from t')",
  "insert into t values (2, 0, '') on conflict do update set s = rowid",
])("rowid is refused in %s", (text) => expectRefused(text, /rowid/));

test.each([
  "with c as (update t set v = 0 returning id) insert into t select id + 3, 0, '' from c",
  "with c as (delete from t) insert or replace into t values (4, 0, '')",
  "with c as (insert into t values (4, 0, '')) update t set v = 0",
  "with c as (delete from t returning id) select * from c",
  "create table copied as with c as (delete from t returning id) from c",
])("a change inside WITH is refused in %s", (text) => expectRefused(text, /inside WITH/));

test.each([
  ["update t set s = (select count(*) from (pivot t on v))", /PIVOT without a list/],
  ["insert into t select id + 3, 0, '' from (pivot u on w)", /PIVOT without a list/],
  ["update t set v = #5 from u", /Name the column/],
] as const)("%s is refused, since no query has its meaning", expectRefused);

const ROW = '{"id":1,"v":1,"s":null}';

test.each([
  ["t.to_json()", ROW],
  ["to_json(main.t)", ROW],
  ["'é'[:0] ||\u00a0\u2003to_json(t) -- é\n", ROW],
  ["(select to_json(x) from query_table('t') x where id = 1)", ROW],
  ["(select to_json(x) from u join u y on true, t x where x.id = 1)", ROW],
  ["(select to_json(t) from t where id = 1)", ROW],
  ["(select to_json(t) from u t)", '{"id":1,"w":7}'],
  ["(select count(*) from (describe t))", "3"],
  ["(select sum(count) from histogram_values(chr(116), v))", "3"],
  ["(pivot_wider t using max(v))", "3"],
  ["(select count(*) from (pivot t on v in (1, 2)))", "3"],
  ["(select to_json(x) from (select t.*) x)", ROW],
  ["to_json(t) || (select t from (select 1 as t))", `${ROW}1`],
  ["(select count(*) from t tablesample 100%)", "3"],
  ["#2 + 1", "2"],
  ["(select max(t) from own)", "6"],
  ["main.t.v + (select count(*) from t)", "4"],
  ["(select max(rowid) from own)", "3"],
  ["(select max(rowid) from (select row_number() over () as rowid from t))", "3"],
  ["(select id as rowid from t order by rowid desc limit 1)", "3"],
  ["{rowid: 4}.rowid", "4"],
])("an update reads %s from the stored tables", async (value, s) => {
  expect(await run(`update t set s = ${value} where id = 1`)).toBe(1);
  expect(await run("select s from t where id = 1")).toEqual([{ s }]);
});

test("a column can have the name rowid", async () => {
  expect(await run("delete from own where rowid in (select rowid from own order by rowid limit 1)")).toBe(1);
  expect(await run("select rowid from own")).toEqual([{ rowid: 3 }]);
});

test("an insert reads its table under a computed name", async () => {
  await run('insert into t select 4, count(*), null from "query_table"(chr(116))');
  expect(await run("select v from t where id = 4")).toEqual([{ v: 3 }]);
});

test("a query by key reads all rows in a subquery", async () => {
  expect(await run("select id from t where id = 2 and v < (pivot_wider t using max(v))")).toEqual([
    { id: 2 },
  ]);
});

test("a query with a column named truncate changes nothing", async () => {
  expect(await run("with c as (select 1) select count(*) truncate from t")).toEqual([{ truncate: 3n }]);
  expect(await run("from t order by id")).toEqual(BEFORE);
});

test.each([
  `update t set v = x.from, s = 'a' from (select 5 as "from") x where id = 1`,
  "update t as set set v = 5, s = 'a' where id = 1",
])("every assignment of %s is stored", async (text) => {
  await run(text);
  expect(await run("from t where id = 1")).toEqual([{ id: 1, v: 5, s: "a" }]);
});

test("the end of a long list is checked too", async () => {
  const list = Array.from({ length: 1100 }, (_, i) => -i).join();
  await expectRefused(`delete from t where id in (${list}, rowid, 0)`, /rowid/);
  expect(await run(`delete from t where id in (${list}, (select max(id) from t), 0)`)).toBe(1);
});

test("rows that are equal but for the sign of a zero stay apart when they are read whole", async () => {
  await run("create or replace table zeros as from (values (0.0::double, ''), ('-0.0', '')) v(z, s)");
  await run("update zeros set s = to_json(zeros) ->> 'z'");
  expect(await run("select s from zeros")).toEqual([{ s: "0.0" }, { s: "-0.0" }]);
});

test("a row changes once, however many rows of FROM match it", async () => {
  expect(await run("update t set v = v + 1 from range(3) where id = 1 returning v")).toBe(1);
  expect(await run("delete from t using range(3) where id = 2")).toBe(1);
  expect(await run("select v from t order by id")).toEqual([{ v: 2 }, { v: 3 }]);
});

test("the engine runs nothing but queries for a change", async () => {
  const call = vi.spyOn(Engine.prototype, "call");
  await run("insert into t from t on conflict do update set v = abs(excluded.v) returning v + 1");
  await run("update t set s = upper('a')");
  await run("delete from t where abs(v) = 1");
  const texts = call.mock.calls.flatMap(([kind, request]) =>
    kind === "run" ? (request as PlanRequest).text : [],
  );
  call.mockRestore();
  expect(texts).toEqual(Array(5).fill(expect.stringMatching(/^SELECT /)));
});
