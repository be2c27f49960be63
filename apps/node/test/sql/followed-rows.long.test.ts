/**
 * The engine's copy of a table follows the rows that change, in an embedded store and on a cluster (SQ-7).
 */
import type { TransactionContext } from "@khonsu/core";
import { batchOf } from "@khonsu/files/internal/values";
import { parseSchema, rowsOf } from "@khonsu/files/values";
import { howMany } from "@khonsu/properties/how-many";
import type { SqlCall } from "@khonsu/sql";
import { afterAll, beforeEach, describe, expect, test, vi } from "vitest";
import { Engine } from "../../../../packages/sql/src/engine/engine.ts";
import { Random } from "../../../../packages/sql/test/duckdb/random.ts";
import { inMemory, oneNode } from "../model/subjects.ts";
import { withSql } from "./stores.ts";

const STORES = [withSql("embedded", await inMemory()), withSql("a node", await oneNode(false))];
const ROWS = 9000;
const calls = vi.spyOn(Engine.prototype, "call");
const loads = () => calls.mock.calls.splice(0).filter(([operation]) => operation === "load").length;
beforeEach(() => void loads());
afterAll(() => calls.mockRestore());

function ignoreConflict(error: unknown): void {
  const codes = ["KHONSU_WRITE_CONFLICT", "KHONSU_SERIALIZATION_FAILURE", "KHONSU_RETRIES_EXHAUSTED"];
  if (!codes.includes((error as { readonly code: string }).code)) throw error;
}

describe.for(STORES)("$name", ({ store, session, run, name }) => {
  const stored = async (key: string) =>
    (await store.transact((tx) => tx.readTable(key), {}))!.batches.flatMap((batch) => [...rowsOf(batch)]);
  const rows = (from: number, count: number, lists = "") => {
    const ids = Array.from({ length: count }, (_, i) => from + i);
    return batchOf(parseSchema(`id: int32 not null, v: float64, s: dictionary<utf8>, b: bool${lists}`), [
      ids,
      ids.map((id) => (id % 7 === 0 ? null : id)),
      ids.map((id) => `n${id % 50}`),
      ids.map((id) => id % 3 === 0),
      ids.map((id) => [id]),
    ]);
  };
  const create = (key: string, count: number, lists = "") =>
    store.transact(async (tx) => {
      tx.write(key, rows(0, count, lists));
      await tx.defineTable(key, { key: "id" });
    }, {});

  test("scans between changes load nothing, and give the rows of the store in their order", async () => {
    await create("t", ROWS);
    await run("from t");
    loads();
    const random = new Random(Number(process.env.KHONSU_SEED));
    // Most changes meet near the end of a chunk and of the table.
    const id = () => random.pick([0, 4090, ROWS - 6]) + random.below(12);
    const change = () =>
      random.pick([
        `update t set v = ${random.pick(["null", "-v", "1e9"])} where id = ${id()}`,
        `update t set s = 's${id()}', b = not b where id between ${id()} and 4100 and id > 4000`,
        `update t set v = 2 where id + 0 = ${id()}`,
        `delete from t where id in (${id()}, ${id()})`,
        `insert or replace into t values (${id()}, null, 'new', true)`,
      ]);
    for (let round = 0; round < howMany(12, 200); round++) {
      for (let i = random.below(3); i >= 0; i--) await run(change());
      const all = await stored("t");
      const near = all.filter(({ id }) => (id as number) % 4090 < 12 || (id as number) > ROWS - 9);
      expect(await run(`from t where id % 4090 < 12 or id > ${ROWS - 9}`)).toEqual(near);
      const values = all.flatMap(({ v }) => (v as number | null) ?? []);
      expect(
        await run("select count(*)::int n, count(v)::int m, max(v) x from t where v < 1e10 or v is null"),
      ).toEqual([{ n: all.length, m: values.length, x: Math.max(...values) }]);
    }
    expect(loads()).toBe(0);
  }, 60_000);

  test("an older snapshot and a transaction's own changes do not disturb the copy", async () => {
    await create("u", 500);
    const sum = async (call?: SqlCall) =>
      ((await run("select sum(v) from u", call)) as object[]).map(Object.values)[0]![0];
    const first = await sum();
    const [old, own] = [{ transaction: await session.begin() }, { transaction: await session.begin() }];
    expect(await sum(old)).toBe(first);
    await run("update u set v = v + 5 where id = 1", own);
    loads();
    expect(await sum(own)).toBe(first + 5);
    await run("delete from u where id = 2");
    const sums = await Promise.all([sum(), sum(), run("delete from u where id = 3").then(() => sum())]);
    expect(sums[2]).toBe(first - 5);
    for (const each of sums) expect([first - 2, first - 5]).toContain(each);
    expect(await sum(old)).toBe(first);
    await Promise.all([old.transaction.rollback(), own.transaction.rollback()]);
    expect(await sum()).toBe(first - 5);
    // A column that is loaded later lines up with the rows that are left.
    expect(await run("from u")).toEqual(await stored("u"));
  });

  test("overlapping transactions each see their snapshot and their own changes", async () => {
    await create("o", 5000, ", l: list<int32>");
    await run("from o");
    const random = new Random(Number(process.env.KHONSU_SEED));
    const id = () => random.pick([0, 4090, 4994]) + random.below(12);
    const change = () =>
      random.pick([
        `update o set v = ${random.pick(["null", "-v", "0", "v + 1e9"])} where id = ${id()}`,
        `update o set v = v + 1, s = 's${id()}' where id in (${id()}, ${id()}, ${id()}, ${id()}, ${id()})`,
        `insert or replace into o values (${id()}, 5, 'new', true, [1])`,
        `insert or replace into o values (${5000 + random.below(50)}, 6, 'end', null, null)`,
        `delete from o where id = ${id()}`,
      ]);
    const isNear = ({ id }: { readonly id?: unknown }) => (id as number) % 4090 < 12 || (id as number) > 4990;
    const round = async (tx: TransactionContext) => {
      await tx.has("o");
      for (let i = random.below(4); i >= 0; i--) {
        await run(change(), random.below(2) === 0 ? { tx } : {}).catch(ignoreConflict);
        const list = random.pick(["id, v", "id, s, b", "id, v, s, b, l"]);
        const [seen, counted] = await Promise.all([
          run(`select ${list} from o where id % 4090 < 12 or id > 4990`, { tx }),
          run("select count(*)::int n from o", { tx }),
          run("select sum(v) from o"),
        ]);
        const all = [...rowsOf((await tx.read("o"))!)];
        const names = list.split(", ");
        const own = all
          .filter(isNear)
          .map((row) => Object.fromEntries(names.map((name) => [name, row[name]])));
        expect([seen, counted]).toEqual([own, [{ n: all.length }]]);
      }
    };
    const options = { isolation: "repeatable-read" } as const;
    for (let i = 0; i < howMany(4, 30); i++)
      await Promise.all([1, 2, 3].map(() => store.transact(round, options).catch(ignoreConflict)));
  }, 120_000);

  test("a query after a write of its transaction loads nothing", async () => {
    await create("own", 500);
    await store.transact((tx) => tx.write("ownlog", rows(0, 500)), {});
    for (let i = 1; i <= 3; i++) {
      const call = { transaction: await session.begin() };
      await run(`update own set v = 1e9 where id = ${i}`, call);
      await run("insert into ownlog (id, v) values (1, 1e9)", call);
      for (const table of ["own", "ownlog"])
        expect(await run(`select count(*)::int n from ${table} where v + 0 = 1e9`, call)).toEqual([{ n: i }]);
      await call.transaction.commit();
      expect(loads() > 0).toBe(i === 1);
    }
  });

  test("a scan that fetched no rows still conflicts with a change of any row", async () => {
    await create("w", 10);
    await run("select sum(v) from w");
    const [a, b] = [{ transaction: await session.begin() }, { transaction: await session.begin() }];
    for (const call of [a, b]) await run("select sum(v) from w", call);
    await run("update w set v = 0 where id = 1", a);
    await run("update w set v = 0 where id = 2", b);
    await a.transaction.commit();
    await expect(b.transaction.commit()).rejects.toMatchObject({ retryable: true });
  });

  test("rows appended to a table without a key are followed, and a whole write is loaded", async () => {
    await store.transact((tx) => tx.write("log", rows(0, 300)), {});
    await run("from log");
    loads();
    for (const from of [300, 0]) {
      await store.transact((tx) => tx.append("log", rows(from, 3)), {});
      expect(await run("from log")).toEqual(await stored("log"));
    }
    expect(loads()).toBe(0);
    await store.transact((tx) => tx.write("log", rows(5, 306)), {});
    expect(await run("from log")).toEqual(await stored("log"));
  });

  test("updated lists and many deletions keep the order of the rows", async () => {
    await create("lists", 100, ", l: list<int32>");
    await run("from lists");
    await run("update lists set l = [7, 8] where id = 3");
    expect(await run("from lists")).toEqual(await stored("lists"));
    if (name !== "embedded") return;
    await create("many", 30_000);
    for (const from of [0, 3000, 6000]) {
      await run(`delete from many where id between ${from + 1} and ${from + 2500}`);
      await run(`update many set v = -1 where id = ${from + 2600}`);
      expect(await run("select id from many where v = -1 or id % 3000 = 0")).toEqual(
        (await stored("many")).flatMap(({ id, v }) =>
          v === -1 || (id as number) % 3000 === 0 ? [{ id }] : [],
        ),
      );
    }
  });
});
