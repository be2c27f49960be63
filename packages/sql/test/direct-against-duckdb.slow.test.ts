/**
 * Generated statements by key give the same results without the engine, in the engine with access by key, in
 * the engine on the whole table, and in plain DuckDB (SQ-4, SQ-8).
 */
import { batchOf, columnReaders, toJson } from "@khonsu/files/internal/values";
import { parseSchema } from "@khonsu/files/values";
import { howMany } from "@khonsu/properties/how-many";
import { Field, type RecordBatch, Schema, Utf8View } from "apache-arrow";
import { afterAll, expect, test, vi } from "vitest";
import { Engine } from "../src/engine/engine.ts";
import { KINDS, type Kind } from "./duckdb/literal-kinds.ts";
import { PlainDuckDb } from "./duckdb/plain-duckdb.ts";
import { Random } from "./duckdb/random.ts";
import { fixture } from "./fixture.ts";

const FIRST_SEED = Number(process.env.KHONSU_SEED);
const SEEDS = howMany(3, 40);

const { db, session, run } = await fixture();
const plain = await PlainDuckDb.open();
const call = vi.spyOn(Engine.prototype, "call");
afterAll(() => call.mockRestore());

function linesOf(batches: readonly RecordBatch[]): readonly string[] {
  return batches
    .flatMap((batch) => {
      const readers = columnReaders(batch);
      const line = (row: number) => readers.map((read) => (Object.is(read(row), -0) ? "-0" : read(row)));
      return Array.from({ length: batch.numRows }, (_, row) => toJson(line(row)));
    })
    .sort();
}

/** A parameter of the type that `PlainDuckDb` binds. */
type Value = string | number | null;

async function ours(text: string, values: readonly Value[]): Promise<readonly string[]> {
  const typeOf = (value: Value) =>
    typeof value !== "number" ? "utf8" : value % 1 === 0 ? "int64" : "float64";
  const schema = () => parseSchema(values.map((value, i) => `p${i}: ${typeOf(value)}`).join(", "));
  const row =
    values.length === 0
      ? undefined
      : batchOf(
          schema(),
          values.map((value) => [value]),
        );
  const statement = await session.prepare(text);
  if (!statement.hasRows) return [`[${await statement.change(row)}]`];
  const batches: RecordBatch[] = [];
  for await (const batch of await statement.run(row)) batches.push(batch);
  return linesOf(batches);
}

async function create(name: string, kinds: Readonly<Record<string, Kind>>): Promise<void> {
  const fields = Object.entries(kinds).map(([column, { arrow }]) =>
    arrow === "utf8_view"
      ? new Field(column, new Utf8View(), true)
      : parseSchema(`${column}: ${arrow}`).fields[0]!,
  );
  await db.transact((tx) => {
    tx.delete(name);
    tx.write(
      name,
      batchOf(
        new Schema(fields),
        fields.map(() => []),
      ),
    );
    tx.defineTable(name, { key: "k", indexes: { byA: { on: ["a"] } } });
  });
}

/** The same statement for each path. A function keeps it from one path, or from both. */
const PATHS = [
  { table: "direct", where: (text: string) => `(${text})` },
  { table: "by_key", where: (text: string) => `${text} AND abs(1) = 1` },
  { table: "scanned", where: (text: string) => `(${text}) OR abs(1) = 0` },
] as const;

function generator(random: Random, kinds: Readonly<Record<string, Kind>>) {
  const values: Value[] = [];
  const constant = (column: string) => {
    const { exact, odd } = kinds[column]!;
    const literal = random.oneIn(12) ? "NULL" : random.pick(random.oneIn(5) ? odd : exact);
    const isNumber = /^-?\d{1,12}(\.\d+)?$/.test(literal) && literal !== "-0";
    if (!random.oneIn(3) || !(isNumber || literal === "NULL" || /^'.*'$/.test(literal))) return literal;
    values.push(
      isNumber ? Number(literal) : literal === "NULL" ? null : literal.slice(1, -1).replaceAll("''", "'"),
    );
    return "?";
  };
  const other = () => random.pick(["a", "b"]);
  const compared = (column: string) =>
    random.either(
      () => `${column} ${random.pick(["=", "<", "<=", ">", ">="])} ${constant(column)}`,
      () => `${column} IN (${constant(column)}, ${constant(column)})`,
      () => `${column} BETWEEN ${constant(column)} AND ${constant(column)}`,
    );
  const where = () =>
    random.either(
      () => `k = ${constant("k")}`,
      () => `t.k = ${constant("k")} AND b <> ${constant("b")}`,
      () => `${compared("k")} AND ${compared(other())}`,
      () => compared("a"),
    );
  const operator = () => random.pick(["+", "-", "*"]);
  const expression = (column: string) =>
    random.either(
      () => constant(column),
      () => other(),
      () => `${column} ${operator()} ${constant(column)}`,
      () => `${constant(column)} ${operator()} ${column} ${operator()} ${other()}`,
    );
  const returning = random.pick(["", " RETURNING *", " RETURNING b, k AS x"]);
  type Path = (typeof PATHS)[number];
  const insert = () => {
    const row = `${constant("k")}, ${constant("a")}`;
    const last = constant("b");
    return (path: Path) =>
      `${path === PATHS[0] ? "" : "WITH unused AS (SELECT 1) "}INSERT INTO ${path.table} VALUES (${row}, ${last})${returning}`;
  };
  const filtered = (start: (path: Path) => string, end: string) => {
    const condition = where();
    return (path: Path) => `${start(path)} WHERE ${path.where(condition)}${end}`;
  };
  const update = () => {
    const column = random.pick(["a", "b", "b"]);
    const value = expression(column);
    return filtered(({ table }) => `UPDATE ${table} t SET ${column} = ${value}`, returning);
  };
  const select = () => filtered(({ table }) => `SELECT *, t.a AS z FROM ${table} AS t`, "");
  const remove = () => filtered(({ table }) => `DELETE FROM ${table} t`, returning);
  return {
    textFor: random.either(insert, insert, insert, update, update, update, select, select, remove),
    values,
  };
}

test.for(Array.from({ length: SEEDS }, (_, i) => FIRST_SEED + i))(
  "all paths give the results of plain DuckDB with seed %i",
  { timeout: 120_000 },
  async (seed) => {
    const random = new Random(seed);
    const a = random.pick(KINDS);
    const kinds = { k: random.pick(KINDS), a, b: random.oneIn(2) ? a : random.pick(KINDS) };
    const history = [
      `CREATE OR REPLACE TABLE direct (k ${kinds.k.sql} PRIMARY KEY, a ${a.sql}, b ${kinds.b.sql})`,
    ];
    await plain.exec(history[0]!);
    for (const { table } of PATHS) await create(table, kinds);
    const outcome = (result: Promise<readonly string[]>) =>
      result.catch((error: { readonly code?: string }) => {
        expect(error.code ?? "KHONSU_", history.join(";\n")).toMatch(/^KHONSU_(?!SQL_ENGINE)/);
        return "fails" as const;
      });
    for (let i = 0; i < 30; i++) {
      const { textFor, values } = generator(random, kinds);
      history.push(`${textFor(PATHS[0])} -- ${JSON.stringify(values)}`);
      const expected = await outcome(plain.run(textFor(PATHS[0]), values).then(linesOf));
      const found = [];
      for (const path of PATHS) found.push(await outcome(ours(textFor(path), values)));
      // SQL leaves open whether a cast fails for a row that another condition excludes.
      const hasCast = /WHERE/.test(textFor(PATHS[0])) && [expected, found[2]].includes("fails");
      if (hasCast && found[0] !== "fails")
        return void expect(found[0], history.join(";\n")).toEqual(found[1]);
      expect(found, history.join(";\n")).toEqual([expected, expected, expected]);
    }
    const expected = linesOf(await plain.run("FROM direct", []));
    for (const { table } of PATHS)
      expect(await ours(`FROM ${table}`, []), history.join(";\n")).toEqual(expected);
  },
);

test.for(KINDS.filter(({ sql }) => sql !== "DECIMAL(38, 30)"))(
  "statements by a key of the type $arrow do not call the engine again for other literals",
  async (kind) => {
    await create("direct", { k: kind, a: kind, b: KINDS[1]! });
    const all = async (key: string) => [
      await run(`insert into direct (k, b) values (${key}, 1)`),
      await run(`update direct set b = b + 1, a = k where k = ${key} and b < 5`),
      await run(`select b from direct where a = ${key}`),
      await run(`delete from direct where k = ${key}`),
    ];
    const key = kind.exact[1]!;
    expect(await all(key)).toEqual([1, 1, [{ b: 2 }], 1]);
    call.mockClear();
    expect(await all(key.replace("69", "68").replace(/^1/, "0"))).toEqual([1, 1, [{ b: 2 }], 1]);
    expect(call.mock.calls).toEqual([]);
  },
);

test.for(KINDS.filter(({ sql }) => sql === "VARCHAR"))(
  "the engine gets the byte order mark of $arrow",
  async (kind) => {
    await create("marked", { k: kind, a: kind });
    await run("insert into marked values ('\ufeffa', '')");
    expect(await run("select length(k)::int as n from marked")).toEqual([{ n: 2 }]);
  },
);

test("each row of parameters sees the changes of the rows before it", async () => {
  await run("create or replace table counts (k int primary key, n tinyint not null default 100)");
  const keys = (...values: number[]) => batchOf(parseSchema("k: int32"), [values]);
  expect(await run("insert into counts (k) values (?)", keys(1, 2))).toBe(2);
  const add = "update counts set n = n + 10 where k = ?";
  await expect(run(add, keys(2, 1, 1, 1))).rejects.toThrow(/overflow/i);
  expect(await run(add, keys(1, 2, 1))).toBe(3);
  await expect(run("update counts set n = null where k = 1")).rejects.toThrow(/NOT NULL/);
  expect(await run("delete from counts where k = ?", keys(2, 2))).toBe(1);
  expect(await run("from counts")).toEqual([{ k: 1, n: 120 }]);
});

test("a row with an infinite timestamp, or a byte order mark, is changed by key and keeps its values", async () => {
  await create("far", {
    k: KINDS.at(-1)!,
    a: KINDS.at(-1)!,
    b: KINDS.find(({ arrow }) => arrow === "large_utf8")!,
  });
  await session.execute(
    "insert into far values ('infinity', '-infinity', ?), ('2026-01-01', 'infinity', '')",
    ["\ufeffa"],
  );
  expect(await run("update far set b = b || '!' where k = '2026-01-01'")).toBe(1);
  expect(await run("select a::text as a, b from far")).toEqual([
    { a: "-infinity", b: "\ufeffa" },
    { a: "infinity", b: "!" },
  ]);
  expect(await run("delete from far where k = 'infinity'")).toBe(1);
});
