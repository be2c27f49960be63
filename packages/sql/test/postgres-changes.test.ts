/** A change that PostgreSQL accepts too stores the same values in the same rows, or is refused (SQ-27). */
import { beforeEach, expect, test } from "vitest";
import { fixture, rows } from "./fixture.ts";

const { ask, run, db } = await fixture();

const BEFORE = "1,7,2.01,4.5,a_b,null";

beforeEach(async () => {
  await ask(
    "create or replace table t (id int primary key, n int, p numeric(9, 2), d float8, s text, b bytea)",
  );
  await ask("insert into t values (1, 7, 2.01, 4.5, 'a_b', null)");
});

const refusal = (message: RegExp) => ({
  code: "KHONSU_SQL_INVALID",
  message: expect.stringMatching(message),
});

test.each([
  ["update t set n = n / 2", /^7 \/ 2 has no exact quotient.*a \/\/ b/],
  ["update t set p = p / 7", /^2.01 \/ 7 has no exact quotient/],
  ["delete from t where n / 2 = 3", /no exact quotient/],
  ["insert into t (id, d) values (2, 1 / 3)", /no exact quotient/],
  ["insert into t (id) values (1) on conflict do update set n = t.n / 2", /no exact quotient/],
  ["create table u as select n / 2 from t", /no exact quotient/],
  ["alter table t add m int default 7 / 2", /no exact quotient/],
  ["update t set d = d / 0", /division by zero/],
  ["update t set n = n / 0", /division by zero/],
  ["update t set p = p / 0.0", /division by zero/],
  ["update t set s = s::varchar(2)", /too long.*left\(value, 2\)/],
  [String.raw`update t set b = '\xdead'`, /unhex\('dead'\)/],
  [String.raw`insert into t (id, b) values (2, '\xdead')`, /unhex/],
  [String.raw`delete from t where b = '\xdead'`, /unhex/],
  [String.raw`update t set n = octet_length('\xdead'::bytea)`, /unhex/],
  [String.raw`delete from t where s like 'a\_b'`, /ESCAPE/],
  [String.raw`delete from t where s like 'a\b'`, /ESCAPE/],
  [String.raw`from t where s not ilike 'a' || '\%'`, /ESCAPE/],
  ["insert into t (id) values (1), (1) on conflict do update set n = 0", /rows 1 and 2 have the same \(id\)/],
  ["insert into t (id) select 2 from range(2) on conflict do update set n = 0", /a second time/],
])("%s is refused", async (text, message) => {
  await expect(ask(text)).rejects.toMatchObject(refusal(message));
  expect(await ask("from t")).toBe(BEFORE);
});

test.each([
  ["n = (n + 1) / 2", "4"],
  ["n = n // 2", "3"],
  ["s = 'x' || (n + 1) / 2", "x4"],
  ["s = 9007199254740993 / 1", "9007199254740993"],
  ["p = p / 2", "1.01"],
  ["d = d / 2", "2.25"],
  ["d = n::float8 / 2", "3.5"],
  ["d = 47.3768866::float", "47.3768866"],
  ["d = cast(47.3768866 as float)", "47.3768866"],
  ["n = null / 0", "null"],
  ["n = try(n / 2)", "null"],
  ["s = s::varchar(3)", "a_b"],
  [String.raw`s = '\xdead'`, String.raw`\xdead`],
  [String.raw`n = octet_length('\xde\xad'::bytea)`, "2"],
  [String.raw`n = (s like 'a\_b' escape '\')::int + (s like 'a\_b' escape '')::int`, "1"],
])("SET %s stores %s", async (assignment, stored) => {
  expect(await ask(`update t set ${assignment} returning ${assignment[0]}::text`)).toBe(stored);
});

test("a query keeps DuckDB's division, and a backslash before an ordinary character", async () => {
  expect(await ask(String.raw`select n / 2, 'C:\temp' like 'C:\t%' from t`)).toBe("3.5,true");
  await ask("create or replace table u as select n * 2 / 7 from t");
  expect(await run("from u")).toEqual([{ "((n * 2) / 7)": 2 }]);
});

test("parameters are checked like literals", async () => {
  const pattern = String.raw`a\_b`;
  await expect(ask("from t where s like '%' || ?", [pattern])).rejects.toMatchObject(refusal(/ESCAPE/));
  const patterns = rows("p: utf8", { p: "x" }, { p: pattern });
  await expect(run("delete from t where s like ?", patterns)).rejects.toMatchObject(refusal(/ESCAPE/));
  await expect(ask("update t set b = ?", [String.raw`\xdead`])).rejects.toMatchObject(refusal(/unhex/));
  await expect(ask("update t set n = n / ?", [2])).rejects.toMatchObject(refusal(/no exact quotient/));
});

test.each(["1.5", "1.555"])("RETURNING follows the new rows, with the price %s", async (price) => {
  const text = `insert into t (id, p) values (3, ${price}), (1, 0), (2, 0)
    on conflict (id) do update set p = t.p + excluded.p returning id`;
  expect(await ask(text)).toBe("3; 1; 2");
});

test("a statement has one time, in its defaults and its expressions", async () => {
  await ask("create or replace table u (id int primary key, a timestamptz default now(), b timestamptz)");
  await ask("insert into u (id) values (0)");
  const text = `insert into u (id, b) select range, current_timestamp from range(2)
    on conflict do update set a = default, b = now() returning a = b and b = now()`;
  expect(await ask(text)).toBe("true; true");
});

test.each([
  ["update t set n = abs(n) * 2 + ? where id = 1", "67"],
  ["insert into t (id, n) values (1, abs(?)) on conflict do update set n = t.n * 2 + excluded.n", "67"],
  ["insert into t (id, n) select max(id) + 1, max(n) * 2 + ? from t", "67"],
  ["update t set n = n + 1 where abs(n) = 6 + ?", "10"],
])("each row of parameters sees the earlier ones in %s", async (text, largest) => {
  expect(await run(text, rows("k: int32", { k: 1 }, { k: 2 }, { k: 3 }))).toBe(3);
  expect(await ask("select max(n) from t")).toBe(largest);
});

test("a failure for a later row of parameters undoes the earlier ones, and leaves the transaction usable", async () => {
  await db.transact(async (tx) => {
    const divisors = rows("k: int32", { k: 7 }, { k: 2 });
    await expect(run("update t set n = n / ?", divisors, { tx })).rejects.toThrow(/^1 \/ 2 has no exact/);
    expect(await ask("from t", [], { tx })).toBe(BEFORE);
  });
});

test("a quotient works in HAVING, and takes a number that is passed as text", async () => {
  expect(await ask("insert into t (id) select 2 from t group by id having avg(n) / 2 > 3")).toBe("1");
  const text = "update t set p = p / ?, n = n / ? where id = 1 returning p, n";
  expect(await ask(text, ["0.5", "7"])).toBe("4.02,1");
});

test("a change can group and sort by the time", async () => {
  expect(await ask("insert into t (id, s) select 2, now() from t group by now() order by now()")).toBe("1");
});

test("a real column does not round a parameter for its other uses", async () => {
  await ask("create or replace table u as select 0::real as f, 0.1::double as d");
  expect(await ask("update u set f = $1, d = $1 + 0 where d = $1 returning d", [0.1])).toBe("0.1");
});

test("a change of no rows succeeds for nested columns", async () => {
  await db.transact((tx) => tx.write("nested", rows("tags: list<dictionary<utf8>>", { tags: ["a"] })));
  expect(await ask("insert into nested from nested where false")).toBe("0");
  expect(await ask("update nested set tags = tags where false returning tags")).toBe("");
});
