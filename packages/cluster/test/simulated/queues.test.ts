// Tests the advisory locks of transactions whose rows depend on a range that they read (TX-33).

import type { ClusterTransaction } from "@khonsu/cluster";
import { type IsolationLevel, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const [WORKERS, COMMITS] = [9, 72];
const COLUMNS = { id: new Int32(), rank: new Int32() };
const Plain = rowType(COLUMNS, { key: "id" });
const Job = rowType(COLUMNS, { key: "id", indexes: { byRank: { on: ["rank"] } } });

type Work = (tx: ClusterTransaction, worker: number) => Promise<unknown>;

const jobs = (tx: ClusterTransaction) => tx.table(EVEN, Job);
const takeFirst: Work = async (tx) => jobs(tx).delete((await jobs(tx).page({ limit: 1 })).rows[0]!.id);

function fill({ runtime, running }: TestCluster): Promise<void> {
  const rows = Array.from({ length: 200 }, (_, id) => ({ id, rank: id }));
  return runtime.settle(
    running[0]!.session().transact(async (tx) => {
      await tx.defineTable(EVEN, Job);
      tx.append(EVEN, Job.toBatch(rows));
      tx.write("undeclared", Plain.toBatch(rows));
      for (const { id } of rows) tx.write(`job/${id}`, batch(id));
    }),
  );
}

/** Returns the most attempts of one transaction. A fast worker may do the work of the others. */
async function contend(cluster: TestCluster, work: Work, isolation: IsolationLevel = "serializable") {
  const { runtime } = cluster;
  let [commits, most] = [0, 0];
  const workers = Array.from({ length: WORKERS }, async (_, worker) => {
    const session = cluster.node(1 + (worker % 3)).session();
    for (; commits < COMMITS; commits++) {
      let attempts = 0;
      const counted = (tx: ClusterTransaction) => {
        most = Math.max(most, ++attempts);
        return work(tx, worker);
      };
      await session.transact(counted, { isolation });
    }
  });
  await runtime.settle(Promise.all(workers));
  return most;
}

const QUEUES: [string, Work, IsolationLevel?][] = [
  ["delete the first row", takeFirst],
  ["delete the first row under repeatable read", takeFirst, "repeatable-read"],
  [
    "delete the first row, and write to another shard",
    async (tx, id) => {
      await tx.table(ODD, Job).upsert({ id, rank: id });
      await takeFirst(tx, id);
    },
  ],
  [
    "move a row out of a page of an index",
    async (tx) => {
      const { rows } = await jobs(tx)
        .by("byRank")
        .page({ from: [0], limit: 5 });
      await jobs(tx).upsert({ id: rows[0]!.id, rank: -1 });
    },
  ],
  [
    "delete the first row of a table that is read whole",
    async (tx) => {
      const table = tx.table("undeclared", Plain);
      await table.delete((await table.page({ limit: 1 })).rows[0]!.id);
    },
  ],
  ...[false, true].map((reverse): [string, Work] => [
    `delete the ${reverse ? "last" : "first"} key of a scan`,
    async (tx) => {
      for await (const [key] of tx.scan({ prefix: "job/", limit: 1, reverse })) tx.delete(key);
    },
  ]),
];

test.each(QUEUES)("no worker starves if all %s", (_, work, isolation = "serializable") =>
  inCluster({ isOnTime: true }, async (cluster) => {
    await fill(cluster);
    expect(await contend(cluster, work, isolation)).toBeLessThanOrEqual(7);
  }),
);

const thenDelete = (id: number) => async (tx: ClusterTransaction) => {
  await jobs(tx).page({ limit: 3 });
  await jobs(tx).delete(id);
};

test.each<[string, Work, number]>([
  ["the first row of a page", thenDelete(0), 2],
  ["another row of a page", thenDelete(1), 1],
  ["a row outside a page", thenDelete(100), 1],
  [
    "a row, and then finds it first",
    async (tx) => {
      await jobs(tx).insert({ id: -1, rank: 0 });
      await jobs(tx).page({ limit: 3 });
    },
    1,
  ],
  [
    "a key, and then finds it first",
    async (tx) => {
      tx.write("job/", batch(0));
      for await (const _ of tx.scan({ prefix: "job/", limit: 1 }));
    },
    1,
  ],
])("the names in the lock of a transaction that writes %s", (_, work, names) =>
  inCluster({ isOnTime: true }, async (cluster) => {
    await fill(cluster);
    const written: number[] = [];
    for (const { advisoryLocks } of cluster.running.map((node) => node.replicaOf(0)!)) {
      const take = advisoryLocks.take.bind(advisoryLocks);
      advisoryLocks.take = (request) => {
        written.push(request.written.length);
        return take(request);
      };
    }
    const session = cluster.node(1).session();
    let attempts = 0;
    const overtaken = async (tx: ClusterTransaction) => {
      await tx.read(ODD);
      await work(tx, 0);
      if (++attempts === 1) await session.transact((other) => other.write(ODD, batch(1)));
    };
    await cluster.runtime.settle(session.transact(overtaken));
    expect(written[0]).toBe(names);
  }),
);
