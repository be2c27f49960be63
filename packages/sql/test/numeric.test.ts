/** NUMERIC without a precision stores a value exactly, or refuses it (SQ-23). */
import { decimal, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { beforeEach, expect, test, vi } from "vitest";
import { Engine } from "../src/engine/engine.ts";
import { fixture, rows } from "./fixture.ts";

const { db, session, ask, run } = await fixture();

const TOO_FINE = { code: "KHONSU_SQL_INVALID", message: expect.stringContaining("digits after the decimal") };

beforeEach(async () => {
  await ask("create or replace table t (id int primary key, n numeric, other text)");
  await ask("insert into t values (1, 100, '0.5')");
});

const STORING = [
  "insert into t values (2, #, null)",
  "insert into t values (3, 1e0, null), (2, '#', null)",
  "insert into t (n, id) values (#::numeric, 2) returning n",
  "insert into t (id, n) (values (2, cast('#' as decimal)))",
  "insert into t (id, n) values (2, numeric '#')",
  "insert into t (id, n) values (2, 0 + #)",
  "insert into t (id, n) values (2, '#'::double)",
  "insert into t (id, n) select 2, #",
  "insert into t (id, n) select 2, v::numeric from (values ('#')) s(v)",
  "with s as (select # as n, 2 as id) insert into t by name from s on conflict do nothing",
  "insert or replace into t (id, n) values (2, #)",
  "insert into t (id) values (1), (5) on conflict (id) do update set n = #, other = 'x' where t.id = 1",
  "update t set n = # where id = 1",
  "update t set other = 'x', n = n * # * 0.01",
  "update t set n = coalesce(#, n)",
  "update t set n = if(id = 1, #, n)",
  "update t set n = coalesce(case when id = 1 then # else n end, n)",
  "update t set n = (case when id = 1 then greatest(#, -n) end)",
  "update t set n = case when id = 1 then '#' else n end",
  "update t set (other, n) = ('x', #)",
  "update t set n = (select max(#) from t)",
  "update t set n = s.v from (values (#)) s(v) where true",
  "alter table t alter n type numeric using #",
  "alter table t alter n type decimal using concat('#', '')::numeric",
];

test.each(STORING)("%s stores the value or fails", async (text) => {
  await expect(ask(text.replace("#", "0.00005800001"))).rejects.toMatchObject(TOO_FINE);
  await ask(text.replace("#", "0.000058"));
  expect(await ask("select count(*) from t where n = 0.000058")).toBe("1");
});

test.each(["?", "?::numeric", "(select ?)", "coalesce(?::numeric, n)"])(
  "a parameter is checked as %s",
  async (value) => {
    const text = `update t set n = ${value} where id = 1`;
    for (const each of ["0.00005800001", 1e-12])
      await expect(ask(text, [each])).rejects.toMatchObject(TOO_FINE);
    await expect(run(text, rows("v: float64", { v: 1e-12 }))).rejects.toMatchObject(TOO_FINE);
    await ask(text, [0.000058]);
    expect(await ask("select n::text from t")).toBe("0.0000580000");
  },
);

test("text is checked before the engine casts it to the type of another value", async () => {
  await expect(ask("update t set n = coalesce(?, n)", ["1e-11"])).rejects.toMatchObject(TOO_FINE);
});

test("a floating-point number gets no digits that its text lacks", async () => {
  await ask("update t set n = 0.1::real");
  expect(await ask("select n::text from t")).toBe("0.1000000000");
});

test("a floating-point number counts with 15 digits, as in PostgreSQL", async () => {
  await ask("update t set n = n * ?::float8", [1.1]);
  await ask("insert into t (id, n) values (2, 1e-1 + 2e-1), (3, (0.1::float8 + 0.7)::numeric)");
  await run("insert into t (id, n) values (4, ?)", rows("v: float64", { v: 19.99 * 3 + 0.1 }));
  expect(await ask("select n::text from t order by id")).toBe(
    "110.0000000000; 0.3000000000; 0.8000000000; 60.0700000000",
  );
  await expect(ask("update t set n = 1.00000000000001::float8")).rejects.toMatchObject(TOO_FINE);
  await expect(ask("update t set n = n + 0.000000000000000001")).rejects.toMatchObject(TOO_FINE);
});

test("all digits of a large number are kept", async () => {
  const large = "1234567890123456789012345678.1234567891";
  await ask(`insert into t values (2, ${large}000, null), (3, -12345678901234567891e-5, null)`);
  expect(await ask("select n::text from t where id > 1")).toBe(`${large}; -123456789012345.6789100000`);
  await expect(ask(`insert into t values (4, 1${large}, null)`)).rejects.toThrow("DECIMAL(38,10)");
});

test.each([
  ["create or replace table u (v numeric)", "#"],
  ["create or replace table u (v dec[])", "[1, #]"],
  ["create or replace table u (v numeric array)", "'[#]'"],
  ["create or replace table u (v struct(decimal int, a numeric))", "{decimal: 1, a: #}"],
  ["create or replace table u as select 1::numeric as v where false", "#"],
  ["create or replace table u as select n as v from t where false", "#"],
  ["create or replace table u (v decimal(65, 30))", "# * 0.00000001"],
])("%s makes such a column", async (definition, value) => {
  await ask(definition);
  await expect(ask(`insert into u values (${value.replace("#", "0.00000000001")})`)).rejects.toMatchObject(
    TOO_FINE,
  );
  await ask(`insert into u values (${value.replace("#", "0.000058")})`);
  expect(await ask("select v::text from u")).toContain("000058");
});

test("defaults and converted columns are checked", async () => {
  await expect(ask("alter table t add a numeric default 1e-11")).rejects.toMatchObject(TOO_FINE);
  await ask(
    "alter table t add a numeric default '0.000058'::numeric, add b numeric default (1 + 0.00001)::numeric",
  );
  await ask("alter table t add c numeric[] default '{0.000058}'::numeric[]");
  expect(await ask("select concat_ws(' ', a, b, c::text) from t")).toBe(
    "0.0000580000 1.0000100000 [0.0000580000]",
  );
  await ask("insert into t (id, other) values (2, '0.12345678901')");
  await expect(ask("alter table t alter other type numeric")).rejects.toMatchObject(TOO_FINE);
  await expect(ask("create table v as select other::numeric from t")).rejects.toMatchObject(TOO_FINE);
});

test("a precision rounds, also where the type is the same", async () => {
  await ask("alter table t alter n type numeric(38, 10)");
  await ask("update t set n = 0.00000000015");
  await ask("alter table t alter n type numeric");
  await expect(ask("update t set n = 0.00000000015")).rejects.toMatchObject(TOO_FINE);
  expect(await ask("select n::text from t")).toBe("0.0000000002");
});

test("a floating-point quotient is rounded, and products of everyday numbers fit", async () => {
  await ask("update t set n = n::float8 / 3");
  expect(await ask("select n::text from t")).toBe("33.3333333333");
  await expect(ask("update t set n = n / 1e15")).rejects.toMatchObject(TOO_FINE);
  await expect(ask("update t set n = n * 1.19")).rejects.toThrow(
    /^39.666666666627 has more than 10 digits.*"n"/,
  );
  await ask("update t set n = round(n * 1.19, 2)");
  expect(await ask("select (n * n * 1000000000)::bigint, (n * n * n)::int from t")).toBe(
    "1573708900000,62429",
  );
});

test.each([
  ["0.000000000000058::numeric", "0.000000000000058"],
  ["-.5::numeric + 1.::numeric", "0.5000000000"],
  ["t.other::varchar(9)::numeric::numeric", "0.5000000000"],
  ["2 * (id + 1)::numeric", "4.0000000000"],
  ["case when id = 1 then other end::numeric", "0.5000000000"],
  ["sum(id) filter (where true) over ()::numeric", "1.0000000000"],
  ["[other][1]::double precision::numeric", "0.5000000000"],
  ["array[other]::numeric[]", "[0.5000000000]"],
  ["pi()::numeric", "3.1415926536"],
  ["round((n * 0.123456789012345)::numeric, 2)", "12.35"],
  ["try_cast(other || '0000000001' as numeric)", "null"],
  ["1e22::double::numeric", "10000000000000000000000.0000000000"],
  ["other like (0.5 + 0)::numeric::text", "false"],
  ["rank() over (order by other::numeric)", "1"],
  ["null::numeric", "null"],
])("the cast %s gives %s", async (expression, value) => {
  expect(await ask(`select (${expression})::text as numeric from t`)).toBe(value);
});

test("a query can group by a cast, and its errors keep their positions", async () => {
  expect(await ask("select other::numeric::text, count(*) from t group by other::numeric")).toBe(
    "0.5000000000,1",
  );
  await expect(ask("select id::numeric, lost from t")).rejects.toMatchObject({ position: 20 });
});

test("programs and ingests cannot round either", async () => {
  const Row = rowType({ id: new Int32(), n: decimal(38, 10) }, { key: "id" });
  await db.transact((tx) => tx.table("t", Row).insert({ id: 2, n: "0.000058" }));
  const batch = rows("id: int32, n: decimal(20, 12)", { id: 3, n: "0.000000000001" });
  await expect(db.transact((tx) => tx.append("t", batch))).rejects.toThrow();
  const target = { table: "t", ifAbsent: "fail", ifPresent: "append" } as const;
  async function* batches() {
    yield batch;
  }
  await expect(session.ingest(target, batch.schema, batches())).rejects.toMatchObject(TOO_FINE);
  await expect(ask("update t set n = 1e-11")).rejects.toMatchObject(TOO_FINE);
  expect(await ask("select n::text from t where id > 1")).toBe("0.0000580000");
});

test("a cast keeps the name of its column short", async () => {
  const { schema } = await session.prepare("select (id::numeric + abs(id)::numeric)::numeric from t");
  const cast = (operand: string) => `CAST(${operand} AS DECIMAL(38, 10))`;
  expect(schema.names).toEqual([cast(`(${cast("id")} + ${cast("abs(id)")})`)]);
});

test("the engine gets no check for the values of an INSERT that are known to fit", async () => {
  await ask("create or replace table u (id int primary key, n numeric, ns numeric[])");
  const call = vi.spyOn(Engine.prototype, "call");
  const text = "insert into u values (1, ?, ?), (2, '1.5'::numeric, '[0.5, null]') on conflict do nothing";
  await ask(text, ["0.5", ["1.5"]]);
  expect(
    JSON.stringify(call.mock.calls.map(([, request]) => (request as { text?: string }).text)),
  ).not.toContain("lambda");
  call.mockRestore();
  const doubles = rows("a: float64, b: list<int32>", { a: 1e-12, b: [] });
  await expect(run(text, doubles)).rejects.toMatchObject(TOO_FINE);
});
