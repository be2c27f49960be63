/** A statement by key with many rows of parameters runs without the engine, and gives its results (SQ-8). */
import { collectGarbage } from "@khonsu/properties/collect-garbage";
import { afterAll, beforeEach, expect, test, vi } from "vitest";
import { Engine } from "../src/engine/engine.ts";
import { Random } from "./duckdb/random.ts";
import { fixture, rows } from "./fixture.ts";

const { session, run } = await fixture();
const call = vi.spyOn(Engine.prototype, "call");
afterAll(() => call.mockRestore());

const triples = (count: number, of: (i: number) => [number, number, number]) =>
  rows(
    "a: int32, b: int32, c: int32",
    ...Array.from({ length: count }, (_, i) => of(i)).map(([a, b, c]) => ({ a, b, c })),
  );

beforeEach(async () => {
  for (const name of ["t", "u"]) {
    await run(`drop table if exists ${name}`);
    await run(`create table ${name} (x int, y int, n int, primary key (x, y))`);
  }
});

test("thousands of inserts, updates and deletions run no statement in the engine", async () => {
  const grid = triples(4_000, (i) => [1, i >> 6, i & 63]);
  for (const text of [
    "insert into t (n, x, y) values (?, ?, ?)",
    "update t set n = n + ? where x = ? and y = ?",
    "delete from t where n > ? and x = ? and y in (?, 64)",
  ]) {
    const statement = await session.prepare(text);
    call.mockClear();
    expect([await statement.change(grid), call.mock.calls.length], text).toEqual([4_000, 0]);
  }
});

test.for([
  "update TABLE set n = n * 2 + ? where x = ? and y = ?",
  "update TABLE set n = n + 1 where n = ? and x = ? and y in (3, ?, 1)",
  "update TABLE set y = y + 10 where x = ? and y in (?, 11) and n <= ?",
  "delete from TABLE where x in (?, ?) and y = ?",
])("each row of parameters sees the changes of the earlier ones: %s", async (text) => {
  const random = new Random(1);
  const draw = () => random.pick([0, 1, 2, 3]);
  const parameters = triples(30, () => [draw(), draw(), draw()]);
  const outcome = async (name: string, end: string) => {
    await run(`insert into ${name} select i // 4, i % 4, 0 from range(16) r(i)`);
    const count = await run(`${text.replace("TABLE", name)}${end}`, parameters);
    return [count, await run(`from ${name} order by all`)];
  };
  expect(await outcome("t", "")).toEqual(await outcome("u", " and true"));
});

test("the rows of a long insert into a wide table do not stay in the heap", async () => {
  const columns = Array.from({ length: 100 }, (_, i) => `c${i} int`);
  await run(`create table wide (x int primary key, label text, n int, ${columns})`);
  const statement = await session.prepare("insert into wide (x, label, n) values (?, 'a', ?)");
  const parameters = rows(
    "a: int32, b: int32",
    ...Array.from({ length: 10_000 }, (_, i) => ({ a: i, b: i < 5_000 ? null : i })),
  );
  const used: number[] = [];
  const measure = () => {
    collectGarbage();
    used.push(process.memoryUsage().heapUsed);
    timer = setImmediate(measure);
  };
  let timer = setImmediate(measure);
  await statement.change(parameters).finally(() => clearImmediate(timer));
  // As objects, the rows would take over 30 MB.
  expect(used.at(-1)! - used[0]!).toBeLessThan(10e6);
  expect(await run("select count(label) as labels, min(n) as n from wide")).toEqual([
    { labels: 10_000n, n: 5_000 },
  ]);
});

test("a long statement lets other work run, and can be cancelled", async () => {
  const statement = await session.prepare("insert into t values (?, ?, ?)");
  const controller = new AbortController();
  call.mockClear();
  setImmediate(() => controller.abort());
  const inserting = statement.change(
    triples(40_000, (i) => [i, i, i]),
    { signal: controller.signal },
  );
  await expect(inserting).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
  expect([call.mock.calls.length, await run("from t")]).toEqual([0, []]);
});
