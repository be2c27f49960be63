/** CREATE, ALTER and DROP, constraints, and statements beside `tx.table`. */
import { expect, test } from "vitest";
import type { SqlCall } from "../src/index.ts";
import { fixture, rows } from "./fixture.ts";

const { ask, run, db, session } = await fixture();

const codeOf = (text: string, call?: SqlCall) => ask(text, [], call).catch((error) => error.code);
const VIOLATED = "KHONSU_CONSTRAINT_VIOLATED";

test("a refused statement leaves its transaction usable and unchanged (TB-7)", async () => {
  await ask("create table seats (row int, no int, guest text unique, primary key (row, no))");
  const call = { transaction: await session.begin() };
  await ask("insert into seats values (1, 1, 'a'), (1, 2, 'b')", [], call);
  expect(await codeOf("insert into seats values (2, 1, 'c'), (1, 2, 'd')", call)).toBe(VIOLATED);
  expect(await codeOf("update seats set guest = 'a' where no = 2", call)).toBe(VIOLATED);
  expect(await codeOf("create unique index one on seats (row)", call)).toBe(VIOLATED);
  await ask("update seats set no = no + 1, guest = if(guest = 'a', 'b', 'a')", [], call);
  await call.transaction.commit();
  expect(await ask("from seats order by all")).toBe("1,2,b; 1,3,a");
});

test("definitions, statements and tx.table share one transaction and roll back together", async () => {
  const body = (fails: boolean) =>
    db.transact(async (tx) => {
      await ask("create table stock (sku text primary key, n int default 5)", [], { tx });
      tx.table("stock").insert({ sku: "lamp", n: 1 });
      await ask("insert into stock (sku) values ('desk')", [], { tx });
      expect(tx.table("stock").get("desk")).toEqual({ sku: "desk", n: 5 });
      if (fails) throw new Error("undo");
    });
  await expect(body(true)).rejects.toThrow("undo");
  expect(await codeOf("from stock")).toBe("KHONSU_TABLE_ABSENT");
  await body(false);
  expect(await ask("select sum(n) from stock")).toBe("6");
  await db.transact(async (tx) => {
    tx.table("stock").update("lamp", { n: 2 });
    expect(await ask("select sum(n) from stock", [], { tx })).toBe("7");
  });
});

test.for([
  ["create table x (a int references y (b) on delete set default)", "ON DELETE SET DEFAULT"],
  ["create table x (a int references y (b) on update set null)", "ON UPDATE SET NULL"],
  ["create table x (a text check (length(a) > 0))", "length(a) in CHECK"],
  ["create table x (a int, b int, check (0 < a + b))", "a + b in CHECK"],
  ["create table x (a text check (a like 'b%'))", "a like 'b%' in CHECK"],
  ["create table x (a text check (a::int > 0))", "a::int in CHECK"],
  ["create table x (a date check (a < current_date))", "current_date in CHECK"],
  ["create table x (a int unique deferrable initially deferred)", "deferred"],
  ["create table x (a int generated always as (1) stored)", "generated"],
  ["create table x (a int generated always as identity (increment by 2))", "INCREMENT"],
  ["create table x (a enum ('b'))", "ENUM"],
  ["create table x (a text collate nocase)", "COLLATE"],
  ["create table x (a int, b int as (a + 1))", "generated"],
  ["create table x (a timestamp default now() + interval 1 day)", "DEFAULT"],
  ["create table x (a timestamp default current_date)", "DEFAULT"],
  ["create index i on x (a) where a > 0", "partial"],
  ["create unique index i on x (a) nulls not distinct", "NULLS NOT DISTINCT"],
  ["create view v as select 1", "CREATE VIEW"],
  ["create trigger t after insert on x execute function f()", "CREATE TRIGGER"],
  ["create type mood as enum ('calm')", "CREATE TYPE"],
  ["create extension postgis", "CREATE EXTENSION"],
  ["do $$ begin perform 1; end $$", "DO"],
  ["copy x (a) from stdin", "COPY"],
  ["select nextval('s')", "nextval"],
  ["set search_path = other", "SET"],
  ["set standard_conforming_strings = off", "SET"],
  ["grant select on x to reader", "GRANT"],
  ["\\connect other", "\\connect"],
  ["create index i on x (lower(a))", "expression"],
  ["create temp table x (a int)", "CREATE TEMP"],
  ["alter table x enable row level security", "ENABLE ROW"],
  ["explain analyze set variable a = 5", "SET"],
  ["explain (analyze) create table x (a int)", "EXPLAIN CREATE"],
] as const)("%s is refused by name", async ([text, name]) => {
  await expect(ask(text)).rejects.toMatchObject({
    code: "KHONSU_SQL_UNSUPPORTED",
    message: expect.stringContaining(name),
  });
});

test("information_schema and the session list tables, columns and keys", async () => {
  await ask("create table eu.lines (a int, b int, c text default 'x', primary key (b, a))");
  const where = "where table_schema = 'eu' order by ordinal_position";
  expect(
    await ask(`select column_name, is_nullable, column_default from information_schema.columns ${where}`),
  ).toBe("a,NO,null; b,NO,null; c,YES,'x'");
  expect(await ask(`select column_name from INFORMATION_SCHEMA.key_column_usage ${where}`)).toBe("b; a");
  expect(await session.tables()).toContainEqual({ schema: "eu", name: "lines", primaryKey: ["b", "a"] });
});

test.for([
  ["update pairs set n = n + 1 where id = ?", true],
  ["delete from pairs where id in (?)", true],
  ["update pairs set n = 1 where g = ?", true],
  ["insert into pairs values (?, 0, 0) on conflict do update set n = 7", true],
  ["update pairs set n = n + 1 where id + 0 = ?", false],
] as const)("two transactions on different rows with: %s", async ([text, bothCommit]) => {
  await ask("create or replace table pairs (id int primary key, g int, n int)");
  await ask("create index by_g on pairs (g)");
  await ask("insert into pairs values (1, 1, 0), (2, 2, 0)");
  const both = [await session.begin(), await session.begin()];
  for (const [i, transaction] of both.entries()) expect(await ask(text, [i + 1], { transaction })).toBe("1");
  await both[0]!.commit();
  expect(
    await both[1]!.commit().then(
      () => true,
      () => false,
    ),
  ).toBe(bothCommit);
});

test("id is an ordinary column of a table that CREATE TABLE made without a key", async () => {
  await ask("create table log (id int not null, n int)");
  await ask("insert into log values (1, 1), (2, 2)");
  await ask("update log set n = 5 where id = 1");
  await ask("update log set n = 2 where id = 2");
  await ask("insert into log values (1, 6)");
  expect(await ask("from log")).toBe("1,5; 2,2; 1,6");
});

test("UPDATE and DELETE on a prefix change all its keys", async () => {
  await db.transact((tx) => {
    for (const name of "abc") tx.write(`acct/${name}`, rows("n: int32", { n: 1 }, { n: 2 }));
  });
  expect(await ask(`update "acct/*" set n = n * 10 where _key <> 'acct/b' and n = 2`)).toBe("2");
  expect(await ask('delete from "acct/*" where n = 1')).toBe("3");
  expect(await ask('from "acct/*" order by 1')).toBe("acct/a,20; acct/b,2; acct/c,20");
});

test.for([
  ["select * from (values (1)) a(id), (values ('x')) b(id)", [], "1,x"],
  ["with nums as (from nums where id > 2) select id from nums", [], "3"],
  ["pivot nums on id % 2 using sum(id)", [], "2,4"],
  ["select id from nums where id = any(?) order by id", [[1, 3]], "1; 3"],
  ["select id from nums where id > ?", [2.5], "3"],
  ["select list_distance([0, 0], ?::double[])", [Float32Array.of(3, 4)], "5"],
] as const)("the query %s gives DuckDB's result", async ([text, values, expected]) => {
  await ask("create or replace table nums as select range::int as id from range(1, 4)");
  expect(await ask(text, values)).toBe(expected);
});

test("a change sees only the columns of its table in * and in a whole row", async () => {
  await ask("create table rates as from (values (1, 'a'), (2, 'b')) v(id, note)");
  expect(await ask("update rates set note = to_json(rates) where id = 1 returning *")).toBe(
    '1,{"id":1,"note":"a"}',
  );
  expect(await ask("delete from rates where (id, note) in (select * from rates where id = 2)")).toBe("1");
});

test("a default may call functions, unless their result can change", async () => {
  await run(
    "create table leases (id int, term interval default interval 1 day, tag text default upper('a'))",
  );
  await run("insert into leases (id) values (1)");
  expect(await run("select term::text || tag as line from leases")).toEqual([{ line: "1 dayA" }]);
  for (const call of [
    "today()",
    "abs(random())",
    "age(date '2020-01-01')",
    "ago(interval 1 day)",
    "upper(uuidv7()::text)",
  ])
    await expect(run(`create table changing (v text default ${call})`), call).rejects.toMatchObject({
      code: "KHONSU_SQL_UNSUPPORTED",
    });
});

test("constraints and indexes are added as dumps of PostgreSQL spell them", async () => {
  await ask("create table shops (id int not null, name text, town text)");
  await ask('alter table if exists only shops add constraint "shops_pkey" primary key (id)');
  await ask("alter table only shops add constraint one_name unique (name)");
  await ask("create unique index one_town on only shops using btree (town)");
  await ask("alter table if exists nowhere add constraint one_name unique (name)");
  await ask("insert into shops values (1, 'a', 'x')");
  for (const row of ["1, 'b', 'y'", "2, 'a', 'y'", "2, 'b', 'x'"])
    expect(await codeOf(`insert into shops values (${row})`)).toBe(VIOLATED);
  await ask('create table "only" (a int)');
  await ask("alter table only add b int");
});
