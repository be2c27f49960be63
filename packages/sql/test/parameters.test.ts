/** The types that the values of a program get as parameters. */
import { runInNewContext } from "node:vm";
import { rowsOf } from "@khonsu/files/values";
import { expect, test } from "vitest";
import type { Parameter } from "../src/index.ts";
import { fixture } from "./fixture.ts";

const { session, run } = await fixture();

async function first(text: string, ...values: readonly Parameter[]): Promise<unknown> {
  for await (const batch of (await session.execute(text, values)).rows!)
    return Object.values([...rowsOf(batch)][0]!)[0];
  return undefined;
}

test("an empty first list does not round the numbers of the lists after it", async () => {
  expect(await first("select flatten(?)[1]::double", [[], [1.5]])).toBe(1.5);
});

test("bytes, dates and large integers keep their types at any depth", async () => {
  const bytes = Uint8Array.of(1, 255);
  expect(await first("select hex(x) from (values (?)) as v(x)", bytes)).toBe("01FF");
  expect(await first("select hex((?).a[2])", { a: [null, bytes] })).toBe("01FF");
  expect(await first("select hex((?::blob[])[1])", ["test"])).toBe("74657374");
  expect(await first("select (? - interval 1 day)::text", new Date(0))).toBe("1969-12-31 00:00:00");
  expect(await first("select (? + 1)::text", 2n ** 70n)).toBe(String(2n ** 70n + 1n));
  await expect(first("select ?", [bytes, "text"])).rejects.toThrow(/mixes bytes/);
  await expect(first("select ?", new Date(Number.NaN))).rejects.toMatchObject({ code: "KHONSU_SQL_INVALID" });
});

test("dates and bytes of another realm keep their types", async () => {
  expect(await first("select len(?)::int", runInNewContext("Float32Array.of(1, 2)"))).toBe(2);
  expect(await first("select ?::text", runInNewContext("new Date(0)"))).toBe(
    await first("select ?::text", new Date(0)),
  );
  expect(await first("select hex(x) from (values (?)) as v(x)", runInNewContext("Uint8Array.of(1)"))).toBe(
    "01",
  );
});

test("a value that its column would round is refused where it is stored, but not where it is compared", async () => {
  await run("create table t (id int primary key, n int, due timestamptz, j json)");
  await session.execute("insert into t values (1, 1, ?, ?)", [new Date(0), { a: [1, "b"] }]);
  expect(await first("select due::text || j from t")).toBe('1970-01-01 00:00:00+00{"a":[1,"b"]}');
  const stored = [
    "update t set n = ?",
    "update t set n = case when id = 1 then ? else n end",
    "insert into t (id) values (1) on conflict do update set n = ?",
    "update t set n = $1 where id < $1",
  ];
  for (const text of stored)
    await expect(session.execute(text, [2.5]), text).rejects.toThrow(/not an integer/);
  const compared = [
    "update t set n = 2 where id < ?",
    "update t set n = case when id < ? then 2 end",
    "update t set n = 2 where id in (select id from t where case when true then id < ? end)",
  ];
  for (const text of compared) expect(await first(`${text} returning n`, 2.5), text).toBe(2);
});

test.each([
  ["timestamp", "2026-03-04T05:06:07.089Z", "2026-03-04 05:06:07.089"],
  ["timestamp", "2026-03-04T05:06:07-02:30", "2026-03-04 05:06:07"],
  ["timestamp", "2026-03-04T05:06:07.123456189Z", "2026-03-04 05:06:07.123456"],
  ["timestamp", "infinity", "infinity"],
  ["timestamp(3)", "2026-03-04 05:06:07.089+02", "2026-03-04 05:06:07.089"],
  ["timestamp(0)", "2026-03-04T05:06:07.689Z", "2026-03-04 05:06:08"],
  ["timestamptz", "2026-03-04T05:06:07-00:30", "2026-03-04 05:36:07+00"],
  ["timestamptz", "2026-03-04 05:06:07 Europe/Berlin", "2026-03-04 04:06:07+00"],
  ["date", "2026-03-04T00:00:00.000Z", "2026-03-04"],
  ["date", "2026-03-04T23:06:07-02:00", "2026-03-04"],
  ["time", "05:06:07.089+02:00", "05:06:07.089"],
  ["interval", "1 day 02:00:00", "1 day 02:00:00"],
  ["uuid", "{A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11}", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"],
  ["numeric(5, 2)", "1.235", "1.24"],
  ["numeric", " +01.5 ", "1.5000000000"],
  ["boolean", "TRUE", "true"],
  ["int", "+007", "7"],
  ["real", "0.123456789", "0.12345679"],
  ["double", "0.1234567890123456789", "0.12345678901234568"],
])("text for a %s is read as a literal is: %s", async (type, text, stored) => {
  const literal = `'${text}'`;
  const key = type === "interval" ? "" : "primary key";
  for (const [value, values] of [
    [literal, []],
    ["$1", [text]],
  ] as const) {
    await run(`create or replace table texts (v ${type} ${key}, w ${type}, x ${type}[])`);
    await session.execute(`insert into texts (v) values (${value})`, values);
    await session.execute(`update texts set w = ${value} where v = ${value}`, values);
    await session.execute(`update texts set x = [w] where w = ${value} or false`, values);
    expect(await first("select concat_ws('|', v, w, x[1]) from texts")).toBe(
      [stored, stored, stored].join("|"),
    );
    await run("delete from texts");
    await session.execute(`insert into texts (v, x) values (${value}, list_value()) returning 1`, values);
    await session.execute("update texts set x = ?", [[text, null]]);
    expect(await first("select concat_ws('|', v, x[1]) from texts")).toBe([stored, stored].join("|"));
  }
});

test("text with a fraction is no integer", async () => {
  await run("create or replace table texts (n int, ns int[])");
  await expect(session.execute("insert into texts (n) values (?)", ["2.5"])).rejects.toThrow(
    "not an integer",
  );
  await expect(session.execute("insert into texts (ns) values (?)", [["2.5"]])).rejects.toThrow(
    "not an integer",
  );
});

test.each<[string, unknown, RegExp]>([
  ["text", undefined, /\$1 is undefined\. Pass null/],
  ["int", undefined, /\$1 is undefined/],
  ["int[]", [1, undefined], /contains undefined/],
  ["text", () => 1, /is a function/],
  ["json", { tags: new Set([1]) }, /class Set/],
  ["json", { ratio: Number.NaN }, /has NaN/],
  ["json", { bytes: Buffer.from("a") }, /has bytes/],
  ["json", { when: new Date(Number.NaN) }, /invalid Date/],
])("a %s refuses %o, which it would not keep", async (type, value, message) => {
  await run(`create or replace table kept (v ${type})`);
  const refusal = { code: "KHONSU_SQL_INVALID", message: expect.stringMatching(message) };
  for (const text of ["insert into kept values (?)", `from kept where v = ?::${type}`])
    await expect(session.execute(text, [value as Parameter]), text).rejects.toMatchObject(refusal);
});

test("an object is written as JSON.stringify writes it, also beside a list of keys", async () => {
  await run("create or replace table kept (id int primary key, j jsonb, s text)");
  await run("insert into kept values (1, '{}', '')");
  const value = {
    sizes: [38, "XL"],
    none: {},
    sent: new Date(0),
    link: new URL("https://a.example"),
    u: undefined,
  };
  for (const set of ["j = $1", "j = $1::jsonb", "j = json_merge_patch('{}', $1)", "s = $1"]) {
    const text = `update kept set ${set} where id = ANY($2) returning ${set[0]}`;
    expect(await first(text, value, [1]), set).toBe(JSON.stringify(value));
  }
  expect(await first("update kept set j = ? returning j", { n: 2n ** 70n })).toBe(`{"n":${2n ** 70n}}`);
  const circular: Record<string, Parameter> = {};
  circular.self = circular;
  await expect(first("update kept set j = ?", circular)).rejects.toThrow(/contains itself/);
  await expect(first("select ?", [38, "XL"])).rejects.toThrow(/several types/);
});

test("a factor of a decimal is a decimal, and a value for two columns must fit both", async () => {
  await run("create or replace table kept (price numeric(9, 2), n int)");
  await run("insert into kept values (1.15, 0)");
  expect(await first("update kept set price = price * ? returning price::text", 0.1)).toBe("0.12");
  await expect(first("update kept set price = $1, n = $1", 1.5)).rejects.toThrow(/not an integer/);
});
