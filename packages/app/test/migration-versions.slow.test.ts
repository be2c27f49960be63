/** AP-11: for versions and conditions, each migration of a deployment is like a transaction of its own. */
import { rowType, type TransactionContext } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { app } from "../src/index.ts";
import { STORES, start, type TestStore } from "./stores.ts";

type Step = (tx: TransactionContext) => unknown;
type Version = Awaited<ReturnType<TransactionContext["version"]>>;

const columns = { id: new Int32(), n: new Int32() };
const Item = rowType(columns, { key: "id" });
const Indexed = rowType(columns, { key: "id", indexes: { byN: { on: ["n"] } } });
const Checked = rowType(columns, { key: "id", checks: { positive: ["n", ">=", 0] } });
const Spread = rowType(columns, { key: "id", partitionBy: ["id"], partitions: 2 });
const rows = (id: number) => Item.toBatch([{ id, n: id }]);
const MISMATCH = { code: "KHONSU_VERSION_MISMATCH" };

const STORED: Record<string, (tx: TransactionContext, key: string) => unknown> = {
  absent: () => {},
  "a value": (tx, key) => tx.write(key, rows(1)),
  "a table": (tx, key) => tx.table(key, Indexed).insert({ id: 1, n: 1 }),
  "a table with rules": (tx, key) => tx.table(key, Checked).insert({ id: 1, n: 1 }),
  "a partitioned table": (tx, key) => tx.table(key, Spread).insert({ id: 1, n: 1 }),
};

const WRITES: typeof STORED = {
  nothing: () => {},
  write: (tx, key) => tx.write(key, rows(2)),
  update: (tx, key) => tx.update(key, () => rows(2)),
  "an update that is not awaited": (tx, key) => void tx.update(key, () => rows(2)),
  append: (tx, key) => tx.append(key, rows(4)),
  upsert: (tx, key) => tx.upsert(key, rows(2)),
  delete: (tx, key) => tx.delete(key),
  "delete and append": async (tx, key) => [await tx.delete(key), await tx.append(key, rows(2))],
  "write and delete": async (tx, key) => [await tx.write(key, rows(2)), await tx.delete(key)],
  insert: (tx, key) => tx.table(key, Item).insert({ id: 5, n: 2 }),
  "an update of a row": (tx, key) => tx.table(key, Item).update(1, { n: 5 }),
  "a deletion of a row": (tx, key) => tx.table(key, Item).delete(1),
  defineTable: (tx, key) => tx.defineTable(key, Indexed),
  "a new partitioned table": async (tx, key) => [await tx.delete(key), await tx.defineTable(key, Spread)],
  "a joined table": async (tx, key) => {
    await tx.defineTable(key, Item);
    await tx.alterTable(key, { partitionBy: null });
  },
  "a nested write that is undone": (tx, key) =>
    tx
      .nested(async (inner) => {
        await inner.table(key, Item).insert({ id: 6, n: 2 });
        await inner.delete(key);
        throw new Error("undone");
      })
      .catch(() => {}),
};

type Condition = (tx: TransactionContext, key: string, seen: Version[]) => unknown;
const CONDITIONS: Record<string, Condition> = {
  "write ifAbsent": (tx, key) => tx.write(key, rows(3), { ifAbsent: true }),
  "update ifAbsent": (tx, key) => tx.update(key, () => rows(3), { ifAbsent: true }),
  "delete ifVersion": (tx, key, seen) => tx.delete(key, { ifVersion: seen.at(-1) }),
  "write with an earlier version": (tx, key, seen) => tx.write(key, rows(3), { ifVersion: seen[0] }),
};

let deployments = 0;

function deploy(store: TestStore, steps: readonly Step[], tables = {}) {
  const migrations = steps.map((step, i) => ({
    name: `${deployments}.${i}`,
    run: ({ tx }: { tx: TransactionContext }) => step(tx),
  }));
  deployments++;
  return start(app({ tables, migrations }).define({}), store).then(({ running }) =>
    store.runtime.settle(running.close()),
  );
}

async function oneByOne({ runtime, store }: TestStore, steps: readonly Step[]): Promise<void> {
  for (const step of steps) await runtime.settle(store.transact(async (tx) => void (await step(tx))));
}

describe.each(STORES)("in %s", (_, open) => {
  test.each(Object.keys(STORED))(
    "migrations see the versions that transactions would, for %s",
    async (stored) => {
      await using store = await open();
      let keys = 0;
      async function outcomeOf(run: typeof oneByOne, writes: string[], condition: string) {
        const key = `key${keys++}`;
        await oneByOne(store, [(tx) => STORED[stored]!(tx, key)]);
        const [seen, refusals] = [[] as Version[], [] as unknown[]];
        const look = (i: number) => async (tx: TransactionContext) => {
          try {
            seen[i] = await tx.version(key);
          } catch (error) {
            refusals[i] = codeOf(error);
          }
        };
        const write =
          (name: string): Step =>
          (tx) =>
            WRITES[name]!(tx, key);
        const last: Step = (tx) => CONDITIONS[condition]!(tx, key, seen);
        const steps = [write(writes[0]!), look(0), write(writes[1]!), look(1), last];
        const failure = await run(store, steps).then(() => undefined, codeOf);
        const ids = await store.runtime.settle(
          store.store.transact(async (tx) => (await tx.read(key))?.getChild("id")?.toArray().sort().join()),
        );
        const found = seen.map((version) => version !== undefined);
        return JSON.stringify({
          writes,
          condition,
          failure,
          refusals,
          found,
          isSame: seen[0] === seen[1],
          ids,
        });
      }
      const conditions = Object.keys(CONDITIONS);
      const pairs = Object.keys(WRITES).flatMap((name) => [
        ["nothing", name],
        [name, "nothing"],
        ["upsert", name],
      ]);
      for (const writes of pairs)
        for (const condition of conditions)
          expect
            .soft(await outcomeOf(deploy, writes, condition))
            .toEqual(await outcomeOf(oneByOne, writes, condition));
    },
  );

  test("the declared tables exist for the first migration", async () => {
    await using store = await open();
    const overwrite: Step = (tx) => tx.write("items", rows(1), { ifAbsent: true });
    await expect(deploy(store, [overwrite], { items: Item })).rejects.toMatchObject(MISMATCH);
  });

  test("a migration's own writes have no version, and the deployment is one commit", async () => {
    await using store = await open();
    await deploy(store, [
      async (tx) => {
        tx.write("a", rows(1));
        expect(await tx.version("a")).toBeUndefined();
        tx.write("a", rows(2), { ifAbsent: true });
      },
      async (tx) => {
        const ifVersion = await tx.version("a");
        for (const id of [3, 4]) tx.write("a", rows(id), { ifVersion });
        tx.write("b", rows(1));
      },
    ]);
    const versions = store.store.transact(async (tx) => [await tx.version("a"), await tx.version("b")]);
    const [a, b] = await store.runtime.settle(versions);
    expect(a).toBe(b);
  });

  test("ensure keeps a version, and a condition that is undone does not count", async () => {
    await using store = await open();
    await oneByOne(store, [(tx) => tx.write("a", rows(1))]);
    let ifVersion: Version;
    const tryOut = async (tx: TransactionContext) => {
      tx.write("b", rows(2), { ifAbsent: true });
      throw new Error("undone");
    };
    await deploy(store, [
      async (tx) => {
        ifVersion = await tx.version("a");
        await tx.ensure("a");
        tx.write("b", rows(1));
      },
      (tx) => tx.nested(tryOut).catch(() => {}),
      (tx) => tx.write("a", rows(2), { ifVersion }),
    ]);
    expect((await store.runtime.settle(store.store.transact((tx) => tx.read("a"))))?.get(0)?.id).toBe(2);
  });

  test("the version of an earlier migration's write fits no other key, and no later commit", async () => {
    await using store = await open();
    await oneByOne(store, [(tx) => tx.write("stored", rows(1))]);
    let ifVersion: Version;
    await deploy(store, [(tx) => tx.write("a", rows(1)), async (tx) => (ifVersion = await tx.version("a"))]);
    for (const key of ["a", "stored"])
      await expect(oneByOne(store, [(tx) => tx.write(key, rows(2), { ifVersion })])).rejects.toMatchObject(
        MISMATCH,
      );
  });

  test.each(["new", "stored"])(
    "a failed condition on a %s key leaves the migrations before it",
    async (key) => {
      await using store = await open();
      await oneByOne(store, [(tx) => tx.write("stored", rows(1))]);
      const steps: Step[] = [
        (tx) => tx.write("new", rows(1)),
        (tx) => tx.write(key, rows(2), { ifAbsent: true }),
        (tx) => tx.write("later", rows(1)),
      ];
      await expect(deploy(store, steps)).rejects.toMatchObject(MISMATCH);
      const found = store.store.transact(async (tx) => [await tx.has("new"), await tx.has("later")]);
      expect(await store.runtime.settle(found)).toEqual([true, false]);
    },
  );
});
