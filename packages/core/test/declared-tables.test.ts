/** Tests of declared tables that the transaction suite cannot cover: types, storages and index builds. */
import { Int32, Int64, IntervalDayTime, tableFromArrays, Utf8 } from "apache-arrow";
import { expect, expectTypeOf, test } from "vitest";
import {
  date,
  decimal,
  Khonsu,
  list,
  MemoryStorage,
  optional,
  type RowOf,
  rowType,
  struct,
  vector,
} from "../src/index.ts";
import { settle, VirtualRuntime } from "./virtual-runtime.ts";

const Pair = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const Indexed = rowType(
  { id: new Int32(), n: new Int32() },
  { key: "id", indexes: { byN: { on: ["n"], unique: true } } },
);

test("rows, keys and index names have inferred types", async () => {
  const Line = rowType(
    {
      order: new Int64(),
      item: new Utf8(),
      at: date(),
      price: decimal(9, 2),
      tags: list(new Utf8()),
      size: struct({ width: new Int32() }),
      embedding: optional(vector(2)),
    },
    { key: ["order", "item"], indexes: { byAt: { on: ["at"] } } },
  );
  expectTypeOf<RowOf<typeof Line>>().toEqualTypeOf<{
    order: bigint;
    item: string;
    at: Date;
    price: string;
    tags: string[];
    size: { width: number };
    embedding: Float32Array | null;
  }>();
  await using db = await Khonsu.open();
  await db.transact((tx) => {
    const lines = tx.table("lines", Line);
    lines.insert({ order: 1n, item: "pen", at: new Date(0), price: "1.50", tags: [], size: { width: 1 } });
    expect(lines.get([1n, "pen"])?.embedding).toBeNull();
    // @ts-expect-error The key has two columns.
    expect(() => lines.get(1n)).toThrow();
    // @ts-expect-error There is no such index.
    expect(() => lines.by("byPrice").count()).toThrow(/byPrice/);
    // @ts-expect-error A key does not change.
    expect(() => lines.update([1n, "pen"], { item: "ink" })).toThrow();
  });
});

test("TB-10: an interval cannot be indexed", () => {
  const columns = { id: new Int32(), span: new IntervalDayTime() };
  expect(() => rowType(columns, { key: "id", indexes: { bySpan: { on: ["span"] } } })).toThrow(/span/);
});

test("TB-1: defineTable fails with a specific error on a storage without definitions", async () => {
  const storage = Object.defineProperty(new MemoryStorage(), "takesDefinitions", { value: false });
  await using db = await Khonsu.open({ storage });
  await expect(db.transact((tx) => tx.defineTable("t", Indexed))).rejects.toThrow(/takesDefinitions/);
});

test.each([false, true])(
  "TB-13: writers continue while an index is built; duplicate: %s",
  async (isTwice) => {
    await using db = await Khonsu.open();
    const count = 150_000;
    const id = Int32Array.from({ length: count }, (_, at) => at);
    await db.transact((tx) => tx.write("t", tableFromArrays({ id, n: id.map((at) => (at * 7919) % count) })));
    await db.transact((tx) => tx.table("t", Pair).update(0, { n: 0 }));
    let isBuilding = true;
    const defining = db.transact((tx) => tx.defineTable("t", Indexed)).finally(() => (isBuilding = false));
    await db.transact((tx) => {
      expect(isBuilding).toBe(true);
      tx.table("t", Pair).update(1, { n: -1 });
      tx.table("t", Pair).delete(2);
      tx.table("t", Pair).upsert({ id: count, n: isTwice ? -1 : -2 });
    });
    if (isTwice) return await expect(defining).rejects.toMatchObject({ index: "byN", value: "-1" });
    await defining;
    await db.transact((tx) => {
      const byN = tx.table("t", Indexed).by("byN");
      expect(byN.page({ limit: 3 }).rows.map((row) => row.id)).toEqual([count, 1, 0]);
      expect([byN.count(), byN.get(7919), byN.get(2 * 7919)]).toEqual([count, undefined, undefined]);
    });
  },
);

test.each(["signal", "timeout"])(
  "TB-13: the %s of a transaction ends the build of its index",
  async (option) => {
    const runtime = new VirtualRuntime();
    let time = 0;
    // Each look at the clock ends a slice of the build.
    await using db = await Khonsu.open({
      runtime: {
        now: () => (time += 20),
        schedule: (ms, run) => runtime.schedule(ms, run),
        random: () => 0.5,
      },
    });
    const ids = Int32Array.from({ length: 50_000 }, (_, i) => i);
    await db.transact((tx) => tx.write("t", tableFromArrays({ id: ids, n: ids.toReversed() })));
    await db.transact((tx) => tx.table("t", Pair).update(0, { n: -1 }));
    const cancel = new AbortController();
    const options = option === "signal" ? { signal: cancel.signal } : { timeout: 1 };
    const defining = db.transact((tx) => tx.defineTable("t", Indexed), options).catch(({ code }) => code);
    await settle();
    cancel.abort();
    for (let slice = 0; slice < 100; slice++) {
      runtime.advance(1);
      await settle();
    }
    expect(await defining).toBe(option === "signal" ? "KHONSU_ABORTED" : "KHONSU_TIMEOUT");
    expect(await db.transact((tx) => tx.describeTable("t")!.indexes)).toEqual({});
  },
);

test("TB-13: a table that gets another key includes the rows that changed during the build", async () => {
  let time = 0;
  const schedule = (milliseconds: number, run: () => void) => {
    const timer = setTimeout(run, milliseconds);
    return () => clearTimeout(timer);
  };
  // Each look at the clock ends a slice of the build.
  await using db = await Khonsu.open({ runtime: { now: () => (time += 20), schedule, random: () => 0.5 } });
  const ByN = rowType({ id: new Int32(), n: new Int32() }, { key: "n" });
  const ids = Int32Array.from({ length: 20_001 }, (_, i) => i);
  await db.transact((tx) => tx.write("t", tableFromArrays({ id: ids, n: ids.slice() })));
  await db.transact((tx) => tx.upsert("t", Pair.toBatch([{ id: 0, n: 0 }])));
  const defining = db.transact((tx) => tx.defineTable("t", ByN));
  await db.transact((tx) => tx.upsert("t", Pair.toBatch([{ id: 5, n: -1 }])));
  await defining;
  const found = await db.transact((tx) => [-1, 5, 6].map((n) => tx.table("t", ByN).get(n)?.id));
  expect(found).toEqual([5, undefined, 6]);
});
