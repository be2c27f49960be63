/** `sqlRows` gives the same values whether or not the engine has run the statement. */
import { Khonsu } from "@khonsu/core";
import { afterAll, expect, test } from "vitest";
import { sqlRows } from "../src/index.ts";

const db = await Khonsu.open();
afterAll(() => db.close());

const COLUMNS: readonly (readonly [type: string, literal: string, value: unknown])[] = [
  ["SMALLINT", "-3", -3],
  ["BIGINT", "7", 7n],
  ["UBIGINT", "18446744073709551615", 2n ** 64n - 1n],
  ["HUGEINT", "-5", -5n],
  ["DOUBLE", "'nan'", Number.NaN],
  ["BOOLEAN", "false", false],
  ["TEXT", "'\ufeffä😀'", "\ufeffä😀"],
  ["BLOB", "'a\\xFF'", Uint8Array.of(97, 255)],
  ["UUID", "'7FFFFFFF-0000-0000-0000-00000000000A'", "7fffffff-0000-0000-0000-00000000000a"],
  ["JSON", "'{\"a\": 1}'", '{"a": 1}'],
  ["DECIMAL(9, 2)", "-0.5", "-0.50"],
  ["DECIMAL(38, 20)", "-123456789012345.25", "-123456789012345.25000000000000000000"],
  ["DATE", "'1969-12-31'", new Date("1969-12-31")],
  ["DATE", "'-infinity'", Number.NEGATIVE_INFINITY],
  ["TIMESTAMP", "'1969-12-31 23:59:59.9995'", new Date(-1)],
  ["TIMESTAMP", "'infinity'", Number.POSITIVE_INFINITY],
  ["TIMESTAMP_S", "'2026-02-28 10:00:00'", new Date("2026-02-28T10:00:00Z")],
  ["TIMESTAMP_NS", "'1900-01-01 00:00:00.0019'", new Date("1900-01-01T00:00:00.001Z")],
  ["TIMESTAMPTZ", "'2026-02-28 11:00:00.5+01'", new Date("2026-02-28T10:00:00.5Z")],
  ["TIME", "'00:00:01'", 1_000_000n],
  ["BIGINT[]", "[1, 2]", [1n, 2n]],
  ["REAL[2]", "[0.5, 2]", [0.5, 2]],
  [
    "STRUCT(d DATE, n DECIMAL(4, 1)[])",
    "{d: '2026-01-01', n: [1, NULL]}",
    { d: new Date("2026-01-01"), n: ["1.0", null] },
  ],
];

test("values have the types of the row API", async () => {
  await sqlRows(db, `CREATE TABLE t (id INT PRIMARY KEY, ${COLUMNS.map(([type], i) => `c${i} ${type}`)})`);
  const insert = `INSERT INTO t VALUES (1, ${COLUMNS.map(([, literal]) => literal)}), (2, ${COLUMNS.map(() => "NULL")})`;
  expect(await sqlRows(db, insert)).toEqual([{ count: 2n }]);
  const row = (id: number) => ({
    id,
    ...Object.fromEntries(COLUMNS.map(([, , value], i) => [`c${i}`, id === 1 ? value : null])),
  });
  for (const [where, route] of [
    ["id > 0", /^Runs directly/],
    ["abs(id) > 0", /^Runs in DuckDB/],
  ] as const) {
    const text = `SELECT * FROM t WHERE ${where} ORDER BY id`;
    expect(await sqlRows(db, text)).toStrictEqual([row(1), row(2)]);
    expect((await sqlRows(db, `EXPLAIN ${text}`)).at(-1)!.explain_value).toMatch(route);
  }
  expect(
    await sqlRows(db, "SELECT INTERVAL '1 month 2 days 3 seconds' AS i, MAP {'a': 1::BIGINT} AS m"),
  ).toStrictEqual([{ i: { months: 1, days: 2, microseconds: 3_000_000n }, m: new Map([["a", 1n]]) }]);
});

test("a row has a property for each column, whatever its name", async () => {
  await sqlRows(db, "CREATE TABLE odd (id INT PRIMARY KEY, __proto__ INT, at_ TIMESTAMPTZ DEFAULT now())");
  const before = Date.now();
  const [row] = await sqlRows<{ at_: Date }>(
    db,
    "INSERT INTO odd (id, __proto__) VALUES (1, 2) RETURNING *, id",
  );
  expect(Object.entries(row!)).toEqual([
    ["id", 1],
    ["__proto__", 2],
    ["at_", expect.any(Date)],
    ["id_1", 1],
  ]);
  expect(row!.at_.getTime()).toBeGreaterThanOrEqual(before);
  expect(
    await sqlRows(db, "SELECT id FROM odd WHERE id = 1 AND at_ = ? AND at_ <= now()", [row!.at_]),
  ).toEqual([{ id: 1 }]);
});
