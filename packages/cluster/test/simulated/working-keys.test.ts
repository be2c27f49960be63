/** TB-34: what becomes of the working keys that releases before 0.6.0 have left in a cluster. */
import { optional, rowType, type TransactionContext } from "@khonsu/core";
import { internalsOf, RANGES } from "@khonsu/core/tables";
import { encodeBatches } from "@khonsu/core/values";
import { Int32, RecordBatch, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { partitionKey } from "../../../core/src/partition-key.ts";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { ClusterSession } from "../../src/session/cluster-session.ts";
import type { ShardTransaction } from "../../src/shard/transaction.ts";

type Body = (tx: TransactionContext) => unknown;

const Item = rowType({ sku: new Utf8(), id: new Int32(), note: optional(new Utf8()) }, { key: "sku" });

/** Khonsu keeps its own records of a partition, such as its jobs and ranges of sequences, under such keys. */
const BESIDE_PARTITION = partitionKey({ table: RANGES, count: 4, number: 2, isCopy: false });

function items(rows: readonly (readonly [sku: string | null, id: number])[]): RecordBatch {
  const column = (values: unknown[], type: Int32 | Utf8) => vectorFromArray(values, type).data[0]!;
  return new RecordBatch({
    sku: column(
      rows.map(([sku]) => sku),
      new Utf8(),
    ),
    id: column(
      rows.map(([, id]) => id),
      new Int32(),
    ),
    note: column(
      rows.map(() => null),
      new Utf8(),
    ),
  });
}

const many = items(Array.from({ length: 4100 }, (_, i) => [`many ${i}`, 10 + i] as const));

/** Changes a row of an undeclared table as a client of 0.5.0 does, which leaves a working key. */
async function changeRowAsBefore(cluster: TestCluster, key: string): Promise<void> {
  const { clock, coordinators, router: shards } = cluster.node(1);
  const put = encodeBatches([items([["lamp", 1]])]);
  const step = {
    put,
    deleted: undefined,
    onConflict: "fail",
    baseline: undefined,
    isReadBack: false,
  } as const;
  const operation = { kind: "rows", keyColumn: "sku", steps: [{ ...step, isPartial: true }] } as const;
  const asBefore = (request: ShardTransaction): ShardTransaction => ({
    ...request,
    writes: [{ ...request.writes[0]!, operation }],
    declaresKeys: undefined,
  });
  const session = new ClusterSession({
    shards,
    clock,
    runtime: cluster.runtime,
    coordinator: {
      commit: (id, requests) => coordinators.commit(id, new Map([[0, asBefore(requests.get(0)!)]])),
      recover: (id, participants) => coordinators.recover(id, participants),
    },
  });
  await session.transact((tx) => tx.write(key, items([])));
}

function afterUpgrade(
  rows: RecordBatch,
  check: (session: ClusterSession) => Promise<void>,
  isFull = false,
): Promise<void> {
  return inCluster({ shards: 1, measuresRoom: isFull }, async (cluster) => {
    const { runtime } = cluster;
    const before = cluster.node(1).session();
    await runtime.settle(before.transact((tx) => tx.write("items", rows)));
    for (const key of ["items", BESIDE_PARTITION]) await runtime.settle(changeRowAsBefore(cluster, key));
    if (isFull) for (const node of cluster.ids) cluster.shortages.set(node, "it has no room");
    await runtime.elapse(6000);
    await runtime.settle(check(cluster.node(2).session()));
    expect(cluster.problems).toEqual([]);
  });
}

const skusOf = (session: ClusterSession) =>
  session.transact(async (tx) =>
    Array.from((await tx.read("items"))!, ({ sku }) => String(sku))
      .filter((sku) => !sku.startsWith("many"))
      .sort(),
  );
const listedKeyOf = (session: ClusterSession) =>
  session.transact(async (tx) => {
    const [table] = await internalsOf(tx).listTables({ key: "items", bytesMin: Number.POSITIVE_INFINITY });
    return table?.definition?.key;
  });

test.each<[string, Body]>([
  ["write", (tx) => tx.write("items", items([["lamp", 1]]))],
  ["large upsert", (tx) => tx.upsert("items", many)],
  ["append", (tx) => tx.append("items", items([["many", 9]]))],
])("a working key becomes the primary key with the next %s", (_, write) =>
  afterUpgrade(items([["lamp", 1]]), async (session) => {
    await session.transact(write);
    await session.transact((tx) => tx.upsert("items", items([["desk", 1]])));
    expect(await skusOf(session)).toEqual(["desk", "lamp"]);
    const description = await session.transact((tx) => tx.describeTable("items"));
    expect(description).toMatchObject({ key: ["sku"], isDeclared: true });
  }),
);

test("concurrent changes of rows by a working key all commit at the first attempt", () =>
  afterUpgrade(items([["lamp", 1]]), async (session) => {
    const [first, second] = [session.begin(), session.begin()];
    await first.table("items", Item).update("lamp", { note: "new" });
    await second.table("items", Item).insert({ sku: "desk", id: 1, note: null });
    await first.commit();
    await second.commit();
    await session.transact((tx) => tx.write("items", items([["lamp", 1]])));
    await session.transact((tx) => tx.upsert("items", items([["desk", 1]])));
    expect(await skusOf(session)).toEqual(["desk", "lamp"]);
  }));

test("a system table beside a partition takes writes, and its working key becomes the primary key", () =>
  afterUpgrade(items([["lamp", 1]]), async (session) => {
    await session.transact((tx) => tx.table(BESIDE_PARTITION, Item).update("lamp", { note: "new" }));
    await session.transact((tx) => tx.append(BESIDE_PARTITION, items([["desk", 2]])));
    const description = await session.transact((tx) => tx.describeTable(BESIDE_PARTITION));
    expect(description).toMatchObject({ key: ["sku"], isDeclared: true });
  }));

test("a list of tables, from which a backup takes the definitions, has the key before any write", () =>
  afterUpgrade(items([["lamp", 1]]), async (session) => {
    await session.transact((tx) => tx.table("items", Item).get("lamp"));
    expect(await listedKeyOf(session)).toEqual(["sku"]);
  }));

test("a working key with a null becomes no primary key, and its rows stay", () =>
  afterUpgrade(
    items([
      ["lamp", 1],
      [null, 2],
    ]),
    async (session) => {
      await session.transact((tx) => tx.table("items", Item).get("lamp"));
      expect(await listedKeyOf(session)).toBeUndefined();
      await session.transact((tx) => tx.append("items", items([["lamp", 3]])));
      expect(await skusOf(session)).toEqual(["lamp", "lamp", "null"]);
      expect(await session.transact((tx) => tx.describeTable("items"))).toMatchObject({
        key: [],
        isDeclared: false,
      });
    },
  ));

test("full nodes still delete rows by a working key", () =>
  afterUpgrade(
    items([["lamp", 1]]),
    async (session) => {
      const adding = session.transact((tx) => tx.append("items", items([["desk", 2]])));
      await expect(adding).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
      await session.transact((tx) => tx.table("items", Item).delete("lamp"));
      expect(await skusOf(session)).toEqual([]);
    },
    true,
  ));
