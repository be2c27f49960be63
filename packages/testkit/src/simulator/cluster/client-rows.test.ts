/** The client of a cluster buffers rows, and merges them with what it reads, as the embedded store does. */
import { Khonsu, optional, rowType, type TransactionContext } from "@khonsu/core";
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
import { Prng } from "../prng.ts";
import { inCluster, outsideSession } from "./in-cluster.ts";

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
    for (let seed = 0; seed < howMany(100, 800); seed++) {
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
