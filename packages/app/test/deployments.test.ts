/** AP-11, AP-30 to AP-32: what a deployment changes, and what its migrations can do. */
import { date, KhonsuError, optional, type Row, type RowTableContext, rowType } from "@khonsu/core";
import { Float64, Int32, Utf8 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { type AppStore, app, type MigrationContext, startApp, type TableTypes } from "../src/index.ts";
import { deployApp } from "../src/internal.ts";
import { STORES, start, type TestStore } from "./stores.ts";

type Context = Pick<MigrationContext<TableTypes>, "tx"> & {
  readonly orders: RowTableContext<Row, never, unknown>;
};
type Steps = Readonly<Record<string, (context: Context) => unknown>>;

const [id, text] = [new Int32(), new Utf8()];
const Plain = rowType({ id, note: text }, { key: "id" });
const Priced = rowType({ id, note: text, currency: text }, { key: "id" });
const uniqueOn = <C extends string>(column: C) => ({ byText: { on: [column] as [C], unique: true } });
const Unique = rowType({ id, note: text }, { key: "id", indexes: uniqueOn("note") });
const Renamed = rowType({ id, remark: text }, { key: "id", indexes: uniqueOn("remark") });

function version(orders: TableTypes[string], steps: Steps = {}, others: TableTypes = {}) {
  const migrations = Object.entries(steps).map(([name, step]) => ({
    name,
    run: ({ tables, tx }: MigrationContext<TableTypes>) => step({ tx, orders: tables.orders as never }),
  }));
  return app<TableTypes>({ tables: { orders, ...others }, migrations }).define({});
}

async function seed({ orders }: Context): Promise<void> {
  await orders.insert({ id: 1, note: "a" });
  await orders.insert({ id: 2, note: "b" });
}

async function fill({ orders }: Context): Promise<void> {
  for (const row of await orders.rows()) await orders.update(row.id, { currency: row.currency ?? "EUR" });
}

const renaming =
  (from: string, to: string) =>
  async ({ tx }: Context): Promise<void> => {
    const { columns } = (await tx.describeTable("orders"))!;
    if (columns.some(({ name }) => name === from)) await tx.alterTable("orders", { rename: { [from]: to } });
  };

async function removeDuplicates({ orders }: Context): Promise<void> {
  const { rows } = await orders.by("byText").page();
  for (const [i, row] of rows.entries()) if (row.note === rows[i - 1]?.note) await orders.delete(row.id);
}

function fail(): never {
  throw new Error("a mistake");
}

/** The definition as text, in which `?` marks an optional column and `!` a unique index, and the rows. */
function ordersIn({ runtime, store }: TestStore): Promise<unknown[]> {
  return runtime.settle(
    store.transact(async (tx) => {
      const { columns, indexes } = (await tx.describeTable("orders"))!;
      const definition = [
        ...columns.map(({ name, nullable }) => name + (nullable ? "?" : "")),
        ...Object.values(indexes).map(({ on, unique }) => `(${on})${unique ? "!" : ""}`),
      ];
      const { rows } = await tx.table("orders").page();
      return [definition.join(" "), ...rows.map((row) => Object.values(row).join(" "))];
    }),
  );
}

/** A store that refuses to commit a transaction in which `isTooLarge` has become true. */
function limited(subject: TestStore, isTooLarge: () => boolean): TestStore {
  const { store } = subject;
  const transact: AppStore["transact"] = (body, options) =>
    store.transact(async (tx) => {
      const result = await body(tx);
      if (isTooLarge()) throw new KhonsuError("KHONSU_TRANSACTION_TOO_LARGE", "Too large");
      return result;
    }, options);
  return { ...subject, store: { transact, live: (body) => store.live(body) } };
}

describe.each(STORES)("on %s", (_, open) => {
  async function seeded(type: TableTypes[string] = Plain): Promise<TestStore> {
    const subject = await open();
    await start(version(type, { seed }), subject);
    return subject;
  }

  test.each<[string, TableTypes[string], Steps, string]>([
    ["throws", Unique, { add: ({ orders }) => orders.insert({ id: 3, note: "c" }), fail }, "a mistake"],
    ["leaves nulls", Priced, { some: ({ orders }) => orders.update(1, { currency: "EUR" }) }, "holds null"],
    ["leaves duplicates", Unique, { same: ({ orders }) => orders.update(1, { note: "b" }) }, "two rows"],
    ["renames, and then throws", Renamed, { rename: renaming("note", "remark"), fail }, "a mistake"],
    [
      "does not await a change that fails",
      Plain,
      { drop: ({ tx }) => void tx.alterTable("orders", { drop: ["other"] }) },
      "no column",
    ],
  ])("a deployment changes nothing if a migration %s", async (_, type, steps, reason) => {
    await using subject = await seeded();
    const refused = version(type, { seed, ...steps }, { added: Plain });
    const { runtime, store } = subject;
    await expect(runtime.settle(deployApp(refused, store, { runtime }, {}))).rejects.toThrow(reason);
    expect(await ordersIn(subject)).toEqual(["id note", "1 a", "2 b"]);
    expect(await runtime.settle(store.transact((tx) => tx.has("added")))).toBe(false);
  });

  test("startApp keeps the migrations before one that fails, and changes nothing if the first does", async () => {
    await using subject = await seeded();
    await expect(start(version(Unique, { seed, fail }), subject)).rejects.toThrow("a mistake");
    expect(await ordersIn(subject)).toEqual(["id note", "1 a", "2 b"]);
    const add = ({ orders }: Context) => orders.insert({ id: 3, note: "c" });
    await expect(start(version(Unique, { seed, add, fail }), subject)).rejects.toThrow("a mistake");
    expect(await ordersIn(subject)).toEqual(["id note (note)!", "1 a", "2 b", "3 c"]);
  });

  const twin = ({ orders }: Context) => orders.insert({ id: 3, note: "a" });
  const seedRemarks = ({ orders }: Context) => orders.insert({ id: 3, remark: "c" });
  test.each<[string, TableTypes[string], Steps, unknown[]]>([
    ["fills a required column", Priced, { fill }, ["id note currency", "1 a EUR", "2 b EUR"]],
    ["removes duplicates", Unique, { twin, removeDuplicates }, ["id note (note)!", "1 a", "2 b"]],
  ])("a migration %s, on a store of any age and from two starts", async (_, type, steps, expected) => {
    for (const age of [0, 1, 2]) {
      await using subject = await open();
      const earlier = Object.entries<Steps[string]>({ seed, ...steps })
        .slice(0, -1)
        .slice(0, age);
      if (age > 0) await start(version(Plain, Object.fromEntries(earlier)), subject);
      const { runtime, store } = subject;
      const deploy = () => startApp(version(type, { seed, ...steps }), store, { runtime });
      await runtime.settle(Promise.all([deploy(), deploy()]));
      await runtime.settle(deploy());
      expect(await ordersIn(subject)).toEqual(expected);
    }
  });

  test("an index that exists becomes unique after a migration", async () => {
    await using subject = await seeded(
      rowType({ id, note: text }, { key: "id", indexes: { byText: { on: ["note"] } } }),
    );
    await start(version(Unique, { seed, twin, removeDuplicates }), subject);
    expect(await ordersIn(subject)).toEqual(["id note (note)!", "1 a", "2 b"]);
  });

  test.each([Plain, Unique])("a renamed column keeps its values, also the new ones (%#)", async (former) => {
    await using subject = await seeded(former);
    const renamed = () => version(Renamed, { seed, seedRemarks, rename: renaming("note", "remark") });
    await start(renamed(), subject);
    await start(renamed(), subject);
    expect(await ordersIn(subject)).toEqual(["id remark (remark)!", "1 a", "2 b", "3 c"]);
  });

  const Optional = rowType({ id, remark: optional(text) }, { key: "id" });
  const rename = { note: "remark" };
  test.each<[string, Steps]>([
    ["twice", { first: renaming("note", "comment"), second: renaming("comment", "remark") }],
    ["without await", { rename: ({ tx }) => void tx.alterTable("orders", { rename }) }],
    ["in a nested transaction", { rename: ({ tx }) => tx.nested((t) => t.alterTable("orders", { rename })) }],
    ["over a dropped one", { rename: ({ tx }) => tx.alterTable("orders", { drop: ["remark"], rename }) }],
  ])("a column is renamed %s", async (_, steps) => {
    await using subject = await seeded();
    await start(version(Optional, { seed, ...steps }), subject);
    expect(await ordersIn(subject)).toEqual(["id remark?", "1 a", "2 b"]);
  });

  test("a renaming that would lose a value is refused", async () => {
    await using subject = await seeded();
    const both = ({ orders }: Context) => orders.update(1, { remark: "other" });
    const refused = version(Optional, { seed, both, rename: renaming("note", "remark") });
    await expect(start(refused, subject)).rejects.toThrow('cannot get the name "remark"');
  });

  test("a migration renames the key, and then fills a new column", async () => {
    await using subject = await seeded();
    async function both(context: Context): Promise<void> {
      await renaming("id", "number")(context);
      for (const number of [1, 2]) await context.orders.update(number, { at: new Date(number) });
    }
    await start(
      version(rowType({ number: id, note: text, at: date() }, { key: "number" }), { both }),
      subject,
    );
    expect(await ordersIn(subject)).toEqual(["number note at", "1 a 1", "2 b 2"]);
  });

  test("a migration replaces a column by one of another type", async () => {
    await using subject = await seeded();
    async function convert({ tx }: Context): Promise<void> {
      await tx.defineTable("orders", rowType({ id, next: optional(new Float64()) }, { key: "id" }));
      for (const key of [1, 2]) await tx.table("orders").update(key, { next: key / 2 });
      await tx.alterTable("orders", { drop: ["note"], rename: { next: "note" } });
    }
    await start(version(rowType({ id, note: new Float64() }, { key: "id" }), { convert }), subject);
    expect(await ordersIn(subject)).toEqual(["id note", "1 0.5", "2 1"]);
  });

  test("a required column that the row type lacks stays required", async () => {
    await using subject = await seeded();
    await start(version(rowType({ id, currency: text }, { key: "id" }), { fill }), subject);
    expect(await ordersIn(subject)).toEqual(["id note currency", "1 a EUR", "2 b EUR"]);
  });

  test("a migration can use new tables, columns and indexes, and a new unique index refuses its rows", async () => {
    await using subject = await seeded();
    const Wider = rowType({ id, note: text, size: optional(id) }, { key: "id", indexes: uniqueOn("note") });
    async function use({ orders, tx }: Context): Promise<void> {
      await expect(async () => await orders.insert({ id: 3, note: "a" })).rejects.toThrow("two rows");
      const { columns } = (await tx.describeTable("added"))!;
      await tx.table("orders").update((await orders.by("byText").get("b"))!.id, { size: columns.length });
    }
    await start(version(Wider, { use }, { added: Plain }), subject);
    expect(await ordersIn(subject)).toEqual(["id note size? (note)!", "1 a ", "2 b 2"]);
  });

  test("migrations that are too large together commit one by one", async () => {
    await using subject = await seeded();
    let count = 0;
    const small = limited(subject, () => {
      const isTooLarge = count > 1;
      count = 0;
      return isTooLarge;
    });
    const counted = (step: Steps[string]) => (context: Context) => {
      count++;
      return step(context);
    };
    const add = counted(({ orders }) => orders.insert({ id: 3, note: "c" }));
    const { events } = await start(version(Priced, { add, fill: counted(fill) }), small);
    expect(events.map((event) => "name" in event && event.name)).toEqual(["add", "fill"]);
    expect(await ordersIn(subject)).toEqual(["id note currency", "1 a EUR", "2 b EUR", "3 c EUR"]);
  });

  test("a slow migration commits beside writers of its table", async () => {
    await using subject = await seeded();
    const { runtime, store } = subject;
    const pause = (ms: number) => new Promise<void>((resolve) => runtime.schedule(ms, resolve));
    let [isDeployed, count] = [false, 0];
    const writing = (async () => {
      for (; !isDeployed; await pause(40))
        await store.transact((tx) => tx.table("orders", Plain).insert({ id: 10 + count++, note: "" }));
    })();
    async function slow({ orders }: Context): Promise<void> {
      await orders.update(1, { size: 7 });
      await pause(100);
    }
    await start(version(rowType({ id, note: text, size: optional(id) }, { key: "id" }), { slow }), subject);
    isDeployed = true;
    await runtime.settle(writing);
    expect((await ordersIn(subject)).slice(0, 2)).toEqual(["id note size?", "1 a 7"]);
  });

  test.each<[string, Steps[string]]>([
    ["a promise", () => new Promise(() => {})],
    ["a row", async ({ orders, tx }) => (await orders.get(9)) ?? tx.retry()],
  ])("a deployment that waits for %s can be given up", async (_, wait) => {
    await using subject = await seeded();
    const { runtime, store } = subject;
    const abort = new AbortController();
    const onMigration = () => void runtime.schedule(1000, () => abort.abort());
    const control = { signal: abort.signal, onMigration };
    const deploying = deployApp(version(Unique, { wait }), store, { runtime }, control);
    await expect(runtime.settle(deploying)).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
    expect(await ordersIn(subject)).toEqual(["id note", "1 a", "2 b"]);
  });

  test("the signal of an app is aborted when its last instance closes, or its start fails", async () => {
    await using subject = await open();
    const { define, signal } = app({ tables: {} });
    const [first, second] = [await start(define({}), subject), await start(define({}), subject)];
    await first.running.close();
    await first.running.close();
    expect(signal.aborted).toBe(false);
    await second.running.close();
    expect(signal.aborted).toBe(true);

    const refused = app({ tables: {}, migrations: [{ name: "fail", run: fail }] });
    await expect(start(refused.define({}), subject)).rejects.toThrow("a mistake");
    expect(refused.signal.aborted).toBe(true);
  });
});
