/** Rows with dictionaries, lists and structs travel as records once the shard knows them (TX-52). */
import { backup, restore } from "@khonsu/cluster";
import { Khonsu, list, optional, rowType, struct, type TransactionContext, vector } from "@khonsu/core";
import { Dictionary, Int8, Int32, Utf8 } from "apache-arrow";
import { afterEach, expect, test, vi } from "vitest";
import { inCluster, migration, outsideSession } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { NESTED_RECORDS_VERSION } from "../../src/shard/feature-versions.ts";
import { RowList } from "../../src/values/row-list.ts";
import { range } from "../table-log.ts";

const Item = rowType(
  {
    id: new Dictionary(new Utf8(), new Int8()),
    size: new Int32(),
    tags: list(optional(new Utf8())),
    place: optional(struct({ zip: new Int32() })),
    at: vector(1536),
  },
  { key: "id", indexes: { bySize: { on: ["size"] } } },
);
const items = (tx: TransactionContext) => tx.table("t", Item);
const itemOf = (n: number) => ({
  id: `item ${n}`,
  size: n,
  tags: ["é", null],
  place: n % 2 === 0 ? null : { zip: n },
  at: new Float32Array(1536).fill(n),
});

type Body = (tx: TransactionContext) => unknown;

const BODIES: readonly Body[] = [
  (tx) => tx.defineTable("t", Item),
  ...range(0, 4).map(
    (n): Body =>
      (tx) =>
        items(tx).insert(itemOf(n)),
  ),
  (tx) => items(tx).update("item 1", { size: 9 }),
  (tx) => items(tx).update("item 2", { tags: [], place: { zip: 5 } }),
  (tx) => items(tx).delete("item 0"),
  (tx) => items(tx).get("item 0"),
  (tx) => items(tx).get("item 2"),
  async (tx) => (await items(tx).by("bySize").page({ limit: 5 })).rows,
];

async function resultsIn(store: { transact(body: Body): Promise<unknown> }): Promise<unknown[]> {
  const results: unknown[] = [];
  for (const body of BODIES) results.push(await store.transact(body));
  return results.slice(1);
}

afterEach(() => void vi.restoreAllMocks());

test.each(["node", "client"])("a %s has the results of an embedded store", async (where) => {
  const expected = await resultsIn(await Khonsu.open());
  const spies = [vi.spyOn(RowList, "encode"), vi.spyOn(RowList, "encodePartial")];
  await inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const session = where === "node" ? cluster.node(1).session() : outsideSession(cluster);
    expect(await cluster.runtime.settle(resultsIn(session))).toEqual(expected);
  });
  const records = spies.flatMap(({ mock }) => mock.results.flatMap(({ value }) => value ?? []));
  expect(records.some(RowList.isNested)).toBe(true);
});

const TABLES = range(0, 6).map((n) => `table-${n}`);
const CHANGED = [{ ...itemOf(1), tags: [] }, itemOf(2)];

/** Leaves tables whose last commits are a whole and a partial nested record. */
async function fill(store: { transact(body: Body): Promise<unknown> }): Promise<void> {
  const inEach = (write: (table: ReturnType<typeof items>) => unknown) =>
    store.transact((tx) => Promise.all(TABLES.map((name) => write(tx.table(name, Item)))));
  await store.transact((tx) => Promise.all(TABLES.map((name) => tx.defineTable(name, Item))));
  for (const n of [1, 2]) await inEach((table) => table.insert(itemOf(n)));
  await inEach((table) => table.update("item 1", { tags: [] }));
}

const rowsOfEach = (tx: TransactionContext) =>
  Promise.all(TABLES.map(async (name) => (await tx.table(name, Item).by("bySize").page()).rows));

test("the rows of nested records move to a new shard and back, and take further changes there", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const session = outsideSession(cluster);
    const settle = cluster.runtime.settle.bind(cluster.runtime);
    await settle(fill(session));
    await migration(cluster, { kind: "split", shard: 0 });
    const shards = TABLES.map((name) => cluster.placement.shardOf(name));
    expect(new Set(shards).size).toBe(2);
    const added = shards.find((shard) => shard !== 0)!;
    expect(cluster.node(1).replicaOf(added)!.log.machine.featureVersion).toBeGreaterThanOrEqual(
      NESTED_RECORDS_VERSION,
    );
    expect(await settle(session.transact(rowsOfEach))).toEqual(TABLES.map(() => CHANGED));
    const place = { zip: 7 };
    const update: Body = (tx) =>
      Promise.all(TABLES.map((name) => tx.table(name, Item).update("item 2", { place })));
    await settle(session.transact(update));
    await migration(cluster, { kind: "merge", shard: added, into: 0 });
    const expected = TABLES.map(() => [CHANGED[0], { ...itemOf(2), place }]);
    expect(await settle(cluster.node(2).session().transact(rowsOfEach))).toEqual(expected);
    expect(cluster.problems).toEqual([]);
  }));

test("a backup of the rows of nested records is restored", async () => {
  const chunks: Uint8Array[] = [];
  await inCluster({ nodes: 1 }, async (cluster) => {
    const session = outsideSession(cluster);
    await cluster.runtime.settle(fill(session));
    await cluster.runtime.settle(backup(session, { write: async (bytes) => void chunks.push(bytes) }));
  });
  await inCluster({ nodes: 1 }, async (cluster) => {
    const session = outsideSession(cluster);
    await cluster.runtime.settle(
      restore(session, async function* () {
        yield* chunks;
      }),
    );
    expect(await cluster.runtime.settle(session.transact(rowsOfEach))).toEqual(TABLES.map(() => CHANGED));
  });
});
