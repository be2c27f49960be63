/** The client of a cluster buffers rows, and merges them with what it reads, as the embedded store does. */
import type { ClusterSession } from "@khonsu/cluster";
import { Khonsu, optional, rowType, type TransactionContext } from "@khonsu/core";
import { Table as EngineTable } from "@khonsu/core/internal";
import { internalsOf, keyIndexOf } from "@khonsu/core/tables";
import { howMany } from "@khonsu/properties/how-many";
import {
  Binary,
  Bool,
  Decimal,
  Dictionary,
  Float16,
  Float64,
  Int32,
  Int64,
  TimestampNanosecond,
  Utf8,
} from "apache-arrow";
import { expect, test, vi } from "vitest";
import { inCluster, outsideSession } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { Prng } from "../../../testkit/src/simulator/prng.ts";

const [id, group] = [new Int32(), new Int32()];
const note = optional(new Dictionary(new Utf8(), new Int32()));
const Plain = rowType({ id, group, note }, { key: "id" });
const Indexed = rowType({ id, group, note }, { key: "id", indexes: { byGroup: { on: ["group"] } } });
const Wide = rowType(
  { id, extra: optional(new Int32()), group, note },
  { key: "id", indexes: { byGroup: { on: ["group"] } } },
);
const Narrow = rowType({ group, id }, { key: "id" });

type Step = (tx: TransactionContext, name: string, key: number, value: number) => unknown;

const rowOf = (key: number, value: number) => ({ id: key, group: value, note: `n${value}` });
const later = <T, R>(result: T | Promise<T>, use: (value: T) => R) => Promise.resolve(result).then(use);

const STEPS: Record<string, Step> = {
  get: (tx, name, key) => tx.table(name, Plain).get(key),
  getNarrow: (tx, name, key) => tx.table(name, Narrow).get(key),
  insert: (tx, name, key, value) => tx.table(name, Plain).insert(rowOf(key, value)),
  upsert: (tx, name, key, value) => tx.table(name, Plain).upsert(rowOf(key, value)),
  upsertNarrow: (tx, name, key, value) => tx.table(name, Narrow).upsert({ id: key, group: value }),
  upsertIndexed: (tx, name, key, value) => tx.table(name, Indexed).upsert(rowOf(key, value)),
  update: (tx, name, key, value) => tx.table(name, Plain).update(key, { note: `u${value}` }),
  updateNarrow: (tx, name, key, value) => tx.table(name, Narrow).update(key, { group: value }),
  updateWide: (tx, name, key, value) => tx.table(name, Wide).update(key, { group: value }),
  deleteRangeWide: (tx, name, key) => tx.table(name, Wide).deleteRange({ from: [key], to: [key + 3] }),
  getOwn: (tx, name, key) => tx.table(name).get(key),
  delete: (tx, name, key) => tx.table(name, Plain).delete(key),
  deleteNarrow: (tx, name, key) => tx.table(name, Narrow).delete(key),
  deleteRange: (tx, name, key) => tx.table(name, Plain).deleteRange({ from: [key], to: [key + 3] }),
  page: (tx, name, key, value) =>
    tx.table(name, Plain).page({ from: [key], limit: value, reverse: key % 2 === 0 }),
  byGroup: (tx, name, key, value) =>
    tx
      .table(name, Indexed)
      .by("byGroup")
      .page({ from: [value], limit: key }),
  count: (tx, name, key) => tx.table(name, Plain).count({ to: [key] }),
  read: (tx, name) =>
    later(tx.read(name), (batch) => batch && [...Plain.each([batch])].sort((a, b) => a.id - b.id)),
  upsertBatch: (tx, name, key, value) =>
    tx.upsert(name, Plain.toBatch([rowOf(key, value), rowOf(key + 1, value)])),
  write: (tx, name, key, value) => tx.write(name, Plain.toBatch([rowOf(key, value)])),
  savepoint: (tx) => tx.savepoint("s"),
  rollback: (tx) => tx.rollbackTo("s"),
};

type Program = (readonly [step: string, key: number, value: number, isAwaited: boolean])[];

async function run(tx: TransactionContext, name: string, program: Program): Promise<unknown[]> {
  tx.savepoint("s");
  const results: Promise<unknown>[] = [];
  for (const [step, key, value, isAwaited] of program) {
    const start = async () => await STEPS[step]!(tx, name, key, value);
    results.push(start().catch((error) => error.code ?? error));
    if (isAwaited) await results.at(-1);
  }
  return Promise.all(results);
}

test("IS-14, TB-9: random operations have the results and effects that they have in an embedded store", () =>
  inCluster({}, async (cluster) => {
    await using db = await Khonsu.open();
    const sessions = [cluster.node(1).session(), outsideSession(cluster)];
    for (let seed = 0; seed < howMany(30, 800); seed++) {
      const session = sessions[(seed >> 1) % 2]!;
      const prng = new Prng(seed);
      const name = `t${seed}`;
      const isolation = (["serializable", "repeatable-read", "read-committed"] as const)[seed % 3];
      const inBoth = async (body: (tx: TransactionContext) => unknown, what: unknown) => {
        const expected = await db.transact(body, { isolation });
        const actual = await cluster.runtime.settle(session.transact(body, { isolation }));
        expect(actual, `seed ${seed}: ${what}`).toEqual(expected);
      };
      await inBoth(async (tx) => {
        tx.write(name, Plain.toBatch([0, 2, 4, 5, 7].map((key) => rowOf(key, key % 3))));
        if (seed % 2 === 0) await tx.defineTable(name, Indexed);
      }, "setup");
      const names = Object.keys(STEPS).filter(() => prng.chance(0.6));
      const program: Program = Array.from({ length: prng.integer(1, 16) }, () => [
        names[prng.integer(0, names.length - 1)]!,
        prng.integer(0, 11),
        prng.integer(0, 4),
        prng.chance(0.5),
      ]);
      await inBoth((tx) => run(tx, name, program), program.join(" "));
      await inBoth((tx) => STEPS.read!(tx, name, 0, 0), program.join(" "));
    }
  }));

test("IS-14: a read that was not awaited sees rows that a later rollback takes back", () =>
  inCluster({}, async (cluster) => {
    const session = cluster.node(1).session();
    const seen = session.transact(async (tx) => {
      tx.table("t", Plain).upsert(rowOf(1, 0));
      tx.savepoint("s");
      tx.table("t", Plain).upsert(rowOf(2, 0));
      tx.append("t", Plain.toBatch([rowOf(3, 0)]));
      tx.table("t", Plain).upsert(rowOf(4, 0));
      const read = tx.read("t");
      tx.table("t", Plain).upsert(rowOf(5, 0));
      tx.rollbackTo("s");
      return (await read)?.numRows;
    });
    expect(await cluster.runtime.settle(seen)).toBe(4);
  }));

test("AV-24: rows with an ordered dictionary are written and read by range as batches", () =>
  inCluster({}, async (cluster) => {
    const level = new Dictionary(new Utf8(), new Int32(), 7, true);
    const Task = rowType({ id, level }, { key: "id", indexes: { byLevel: { on: ["level"] } } });
    const session = cluster.node(1).session();
    const rows = ["low", "high", "low"].map((each, key) => ({ id: key, level: each }));
    await cluster.runtime.settle(
      session.transact((tx) => Promise.all(rows.map((row) => tx.table("t", Task).insert(row)))),
    );
    const found = session.transact(async (tx) => {
      const table = internalsOf(tx).batchTable("t");
      return (
        await table.page((await table.metadata())!, keyIndexOf("id"), {
          from: undefined,
          after: undefined,
          isReverse: false,
          limit: 9,
        })
      ).rows;
    });
    expect(Task.rows(await cluster.runtime.settle(found))).toEqual(rows);
  }));

test("a deletion reaches the shard with its exact key, whatever the key's types", () =>
  inCluster({}, async (cluster) => {
    const keys = {
      flag: [new Bool(), true],
      half: [new Float16(), 1.5],
      float: [new Float64(), Number.NaN],
      long: [new Int64(), 2n ** 60n + 1n],
      time: [new TimestampNanosecond(), 1_700_000_000_000],
      text: [new Dictionary(new Utf8(), new Int32()), "3:é"],
      bytes: [new Binary(), Uint8Array.of(0, 58, 255)],
      decimal: [new Decimal(2, 9), Uint32Array.of(5, 0, 0, 0)],
    };
    const columns = Object.fromEntries(Object.entries(keys).map(([name, [type]]) => [name, type]));
    const row = Object.fromEntries(Object.entries(keys).map(([name, [, value]]) => [name, value]));
    const session = cluster.node(1).session();
    const transact = (body: (tx: TransactionContext) => unknown) =>
      cluster.runtime.settle(session.transact(body));
    for (const key of [...Object.keys(keys), Object.keys(keys)]) {
      const table = (tx: TransactionContext) =>
        tx.table(`${key}`, rowType(columns as never, { key } as never));
      await transact((tx) => table(tx).insert(row as never));
      const value = Array.isArray(key) ? Object.values(row) : row[key];
      await transact((tx) => table(tx).delete(value as never));
      expect(await transact((tx) => table(tx).count()), `${key}`).toBe(0);
    }
  }));

test("an operation that waits for a row keeps the arguments that it was called with", () =>
  inCluster({}, async (cluster) => {
    const File = rowType({ id, bytes: new Binary() }, { key: "id" });
    const session = cluster.node(1).session();
    const written = session.transact(async (tx) => {
      const row = { id: 0, bytes: Buffer.of(0) };
      const files = tx.table("files", File);
      for (; row.id < 4; row.id++, row.bytes[0]!++)
        void (row.id % 2 === 0 ? files.insert(row) : files.upsert(row));
      return [...(await files.rows())].map(({ bytes }) => bytes[0]);
    });
    expect(await cluster.runtime.settle(written)).toEqual([0, 1, 2, 3]);
  }));

test("RW-3: changes through two row types conflict by row", () =>
  inCluster({}, async (cluster) => {
    const session = cluster.node(1).session();
    const { runtime } = cluster;
    await runtime.settle(
      session.transact((tx) => tx.upsert("t", Plain.toBatch([0, 1, 2].map((key) => rowOf(key, 0))))),
    );
    await runtime.settle(session.transact((tx) => tx.table("t", Plain).update(2, { group: 1 })));
    const tx = session.begin();
    await runtime.settle(tx.table("t", Plain).update(0, { note: "mine" }));
    await runtime.settle(tx.table("t", Narrow).update(1, { group: 9 }));
    expect(await runtime.settle(tx.table("t", Plain).get(1))).toEqual({ id: 1, group: 9, note: "n0" });
    await runtime.settle(session.transact((other) => other.table("t", Plain).update(2, { group: 2 })));
    await runtime.settle(tx.commit());
  }));

test("rows that are read together take one request, and later ones none inside a node", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const session = cluster.node(1).session();
    const rows = Plain.toBatch([0, 1, 2, 3].map((key) => rowOf(key, key)));
    await runtime.settle(session.transact((tx) => tx.upsert("t", rows)));
    await runtime.settle(runtime.sleep(500));
    const ask = vi.spyOn(cluster.node(1).router, "ask");
    await using tx = session.begin();
    const table = tx.table("t", Plain);
    const together = await runtime.settle(Promise.all([2, 9, 0].map((key) => table.get(key))));
    expect([...together, await table.get(3)].map((row) => row?.group)).toEqual([2, undefined, 0, 3]);
    expect(ask.mock.calls.filter(([, { kind }]) => kind === "read")).toHaveLength(1);
  }));

test("TB-9: a client's page is full although the transaction has deleted many rows at its start", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const session = outsideSession(cluster);
    const rows = Indexed.toBatch(Array.from({ length: 50 }, (_, key) => rowOf(key, 0)));
    const load = session.transact(async (tx) => {
      await tx.defineTable("t", Indexed);
      tx.append("t", rows);
    });
    await cluster.runtime.settle(load);
    const page = session.transact(async (tx) => {
      const table = tx.table("t", Indexed);
      await table.deleteRange({ to: [40] });
      return table.page({ limit: 2 });
    });
    expect((await cluster.runtime.settle(page)).rows.map((row) => row.id)).toEqual([40, 41]);
  }));

const Note = rowType({ id, note }, { key: "id" });
const READ_COMMITTED = { isolation: "read-committed" } as const;

type Store = Pick<ClusterSession, "begin" | "transact">;

/** Runs a test with an embedded store and with a session inside a node, whose table "t" has rows 1 and 2. */
async function inBothStores(run: (store: Store) => Promise<void>): Promise<void> {
  const start = async (store: Store) => {
    for (const name of ["t", "other"])
      await store.transact(async (tx) => {
        await tx.defineTable(name, Indexed);
        for (const key of [1, 2]) tx.table(name, Plain).upsert(rowOf(key, key));
      });
    await run(store);
  };
  await using db = await Khonsu.open();
  await start(db as unknown as Store);
  await inCluster({ shards: 1 }, (cluster) => cluster.runtime.settle(start(cluster.node(1).session())));
}

const codeOf = async (run: () => unknown) => (async () => void (await run()))().catch(({ code }) => code);

test("TB-7: a duplicate is refused at the call, also if a local replica serves the first read", () =>
  inBothStores(async (store) => {
    const Unique = rowType(
      { id, group, note },
      { key: "id", indexes: { u: { on: ["group"], unique: true } } },
    );
    await store.transact((tx) => tx.defineTable("t", Unique));
    for (const step of ["insert", "updateNarrow"]) {
      const code = await store.transact(async (tx) => {
        await tx.table("other", Plain).get(1);
        return codeOf(() => STEPS[step]!(tx, "t", step === "insert" ? 3 : 1, 2));
      });
      expect(code).toBe("KHONSU_CONSTRAINT_VIOLATED");
    }
  }));

test("IS-4: an upsert that lacks a required column is no read of the row", () =>
  inBothStores(async (store) => {
    const race = async (options: Parameters<Store["begin"]>[0], readKey: number, other: string) => {
      await using tx = store.begin(options);
      await tx.table("t", Note).get(readKey);
      await store.transact((second) => STEPS[other]!(second, "t", 1, 0));
      for (const note of ["first", "second"]) tx.table("t", Note).upsert({ id: 1, note });
      return await codeOf(() => tx.commit());
    };
    expect(await race(READ_COMMITTED, 1, "update")).toBe("KHONSU_WRITE_CONFLICT");
    expect(await race({ onConflict: "replace" }, 2, "update")).toBeUndefined();
    expect(await race({ onConflict: "replace" }, 2, "delete")).toBeDefined();
    expect(await store.transact((tx) => tx.table("t", Plain).count())).toBe(1);
  }));

test("read committed: a deletion finds a table that was absent at an earlier read", () =>
  inBothStores(async (store) => {
    await using tx = store.begin(READ_COMMITTED);
    await tx.table("new", Plain).count();
    await store.transact((second) => second.table("new", Plain).upsert(rowOf(1, 1)));
    await tx.table("new", Plain).delete(1);
    expect(await tx.table("new", Plain).get(1)).toBeUndefined();
  }));

test("read committed: a write may use a column that was added after an earlier read", () =>
  inBothStores(async (store) => {
    await using tx = store.begin(READ_COMMITTED);
    await tx.table("t", Plain).get(1);
    expect(await codeOf(() => tx.table("t", Wide).update(2, { extra: 5 }))).toBe("KHONSU_SCHEMA_MISMATCH");
    await store.transact((second) => second.defineTable("t", Wide));
    await tx.table("t", Wide).update(2, { extra: 5 });
    await tx.commit();
    expect(await store.transact((last) => last.table("t", Wide).get(2))).toMatchObject({ extra: 5 });
  }));

test("IS-5: a row stays read back after a rollback of writes through another row type", () =>
  inBothStores(async (store) => {
    await using tx = store.begin({ onConflict: "ignore" });
    tx.table("t", rowType({ note, group, id }, { key: "id" })).upsert(rowOf(1, 7));
    await tx.table("t", Plain).get(2);
    tx.savepoint("s");
    tx.table("t", Plain).upsert(rowOf(5, 5));
    await tx.table("t", Plain).get(1);
    tx.rollbackTo("s");
    await store.transact((second) => second.table("t", Plain).update(1, { group: 8 }));
    await expect(async () => tx.commit()).rejects.toMatchObject({ retryable: true });
  }));

test("a deletion of a range that declares its table includes the rows that were added before", () =>
  inBothStores(async (store) => {
    const Checked = rowType(
      { id, extra: optional(new Int32()), group, note },
      { key: "id", checks: { grouped: ["group", ">=", 0] } },
    );
    for (const [name, type] of Object.entries({ indexed: Wide, checked: Checked })) {
      await store.transact((tx) => tx.write(name, Plain.toBatch([rowOf(5, 0), rowOf(7, 0)])));
      const deleted = await store.transact(async (tx) => {
        await STEPS.upsertBatch!(tx, name, 5, 3);
        return tx.table(name, type as typeof Wide).deleteRange({ from: [5], to: [8] });
      });
      expect(deleted).toBe(3);
      expect(await store.transact((tx) => tx.table(name, Plain).count())).toBe(0);
    }
  }));

test("a deletion from an absent table does not decide its columns", () =>
  inBothStores(async (store) => {
    for (const step of ["upsert", "upsertBatch"]) {
      await store.transact(async (tx) => {
        await tx.table(step, Narrow).delete(0);
        await tx.table(step, Plain).count();
        await STEPS[step]!(tx, step, 1, 1);
      });
      expect(await store.transact((tx) => tx.table(step, Plain).get(1))).toEqual(rowOf(1, 1));
    }
  }));

test("a new row that lacks a required column is never read with a null in it", () =>
  inBothStores(async (store) => {
    await using tx = store.begin();
    const code = await codeOf(() => {
      tx.table("t", Note).upsert({ id: 3, note: "new" });
      return tx.table("t", Plain).get(3);
    });
    expect(code).toBe("KHONSU_SCHEMA_MISMATCH");
  }));

test("appends that alternate with updates are not applied again for each read", () =>
  inBothStores(async (store) => {
    using appending = vi.spyOn(EngineTable.prototype, "append");
    await using tx = store.begin();
    for (let key = 100; key < 140; key++) {
      tx.append("t", Plain.toBatch([rowOf(key, 0)]));
      expect(await tx.table("t", Plain).update(key, { group: key })).toBe(true);
    }
    expect(await tx.table("t", Plain).get(120)).toEqual({ ...rowOf(120, 0), group: 120 });
    expect(appending.mock.calls.length).toBeLessThan(2 * 40);
  }));
