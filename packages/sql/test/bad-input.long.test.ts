/** Statements and names that are strange, too large, or would take all memory. The engine continues. */
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { setImmediate as turn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Khonsu } from "@khonsu/core";
import { rowsOf } from "@khonsu/files/values";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { SqlDatabase, sql } from "../src/index.ts";
import { fixture, rows } from "./fixture.ts";

/** The processes of the engine in the order of their start. */
const engines: ChildProcess[] = [];
subscribe("child_process", (message) => engines.push((message as { process: ChildProcess }).process));

const { db, run } = await fixture();
await db.transact((tx) => {
  tx.write('we"ird\n; drop', rows("a: int64", { a: 1 }));
  tx.write("system/metrics", rows("a: int64", { a: 2 }));
  tx.write(
    "odd",
    rows('id: int64, ID: int64, "": utf8, "from": utf8, "a\\nb": int64', {
      id: 1,
      ID: 2,
      "": "x",
      from: "y",
      "a\nb": 3,
    }),
  );
});

test("keys and columns of any name can be read and changed", async () => {
  expect(await run('select * from "we""ird\n; drop"')).toEqual([{ a: 1n }]);
  expect(await run('select * from "system/metrics"')).toEqual([{ a: 2n }]);
  await expect(run("select * from system.metrics")).rejects.toThrow('write "system/metrics"');
  expect(await run('select id, "ID_1", _, "from", "a\nb" from odd')).toEqual([
    { id: 1n, ID_1: 2n, _: "x", from: "y", "a\nb": 3n },
  ]);
  expect(await run(`update odd set "ID_1" = 20, "from" = '; drop', _ = '"' where "a\nb" = 3`)).toBe(1);
  expect(await run("insert into odd values (5, 6, '', '''', 7)")).toBe(1);
  expect(await run('select id + "ID_1" as s, _ || "from" as t from odd')).toEqual([
    { s: 21n, t: '"; drop' },
    { s: 11n, t: "'" },
  ]);
});

const many = (text: string, count: number) => text.repeat(count);

test.each([
  ["parentheses", `select ${many("(", 10_000)}1${many(")", 10_000)}`],
  ["calls", `select ${many("abs(", 10_000)}1${many(")", 10_000)}`],
  ["sums", `select ${many("1+", 100_000)}1`],
  ["subqueries", `${many("select * from (", 10_000)}select 1${many(")", 10_000)}`],
  ["unions", `${many("select 1 union all ", 20_000)}select 1`],
  ["text", `select '${many("x", 2 ** 24)}'`],
])("10,000 and more %s are refused", async (_, statement) => {
  await expect(run(statement)).rejects.toMatchObject({ code: "KHONSU_SQL_TOO_LARGE" });
  expect(await run("select 1 as x")).toEqual([{ x: 1 }]);
});

test("a statement that needs more memory than there is fails, and the next one runs", async () => {
  const large = "select length(string_agg(repeat('x', 1000000), '')) from range(100000)";
  await expect(run(large)).rejects.toMatchObject({ code: "KHONSU_SQL_TOO_LARGE" });
  // The engine does not count what this takes, so its process ends.
  const ended = once(engines.at(-1)!, "exit");
  await expect(run("select range(1000000000)")).rejects.toMatchObject({ code: "KHONSU_SQL_TOO_LARGE" });
  await ended;
  expect(await run('select a from "system/metrics"')).toEqual([{ a: 2n }]);
  expect(existsSync(".tmp")).toBe(false);
});

test("an abort stops a query, also one that has begun to give rows", async () => {
  const controller = new AbortController();
  const endless = run("select count(*) from range(1000000000000)", undefined, { signal: controller.signal });
  setImmediate(() => controller.abort());
  await expect(endless).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
  expect(await run("select 1 as x")).toEqual([{ x: 1 }]);
});

test("a table that has no room in the engine takes none from the next one", async () => {
  const numbers = (count: number) => tableFromArrays({ n: new Float64Array(count).map((_, i) => i) });
  await db.transact((tx) => {
    tx.write("large", numbers(5e6));
    tx.write("small", numbers(2e6));
  });
  await using narrow = new SqlDatabase(db, { memoryBytes: 2 ** 25 });
  const session = narrow.openSession();
  await expect(session.execute("select sum(n) from large")).rejects.toMatchObject({
    code: "KHONSU_SQL_TOO_LARGE",
  });
  const { rows: sum } = await session.execute("select sum(n) as sum from small");
  for await (const batch of sum!) expect([...rowsOf(batch)]).toEqual([{ sum: 1999999e6 }]);
});

test("a table that was replaced leaves its memory, however often it was read", async () => {
  await using narrow = new SqlDatabase(db, { memoryBytes: 2 ** 25 });
  const session = narrow.openSession();
  for (let round = 1; round <= 5; round++) {
    const numbers = tableFromArrays({ n: new Float64Array(1.5e6).fill(round) });
    await db.transact((tx) => tx.write("replaced", numbers));
    for (let times = 0; times < 3; times++) {
      const { rows: highest } = await session.execute("select max(n) as n from replaced");
      for await (const batch of highest!) expect([...rowsOf(batch)]).toEqual([{ n: round }]);
    }
  }
});

test("the engine of a store that has gone ends", async () => {
  await useOnce();
  const engine = engines.at(-1)!;
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  while (engine.signalCode === null) {
    collect();
    await turn();
  }
});

async function useOnce(): Promise<void> {
  await using store = await Khonsu.open();
  await sql(store, "select 1");
}
