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
  [
    "insert a row with the highest id plus one",
    async (tx) => {
      const { rows } = await jobs(tx).page({ limit: 1, reverse: true });
      await jobs(tx).insert({ id: rows[0]!.id + 1, rank: 0 });
    },
  ],
  [
    "count a range, and insert into it",
    async (tx) => {
      const range = { prefix: [7] } as const;
      await jobs(tx).insert({ id: 1000 + (await jobs(tx).by("byRank").count(range)), rank: 7 });
    },
  ],
  [
    "delete the last row of a page",
    async (tx) => jobs(tx).delete((await jobs(tx).page({ limit: 3 })).rows[2]!.id),
  ],
  [
    "write the key after the last one of a scan",
    async (tx) => {
      let last = 100;
      for await (const [key] of tx.scan({ prefix: "log/", limit: 1, reverse: true })) last = +key.slice(4);
      tx.write(`log/${last + 1}`, batch(0));
    },
  ],
];

test.each(QUEUES)("no worker starves if all %s", (_, work, isolation = "serializable") =>
  inCluster({ isOnTime: true }, async (cluster) => {
    await fill(cluster);
    expect(await contend(cluster, work, isolation)).toBeLessThanOrEqual(7);
  }),
);

test("the consumer of a queue does not yield to producers that count its rows", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    await fill(cluster);
    let [isOver, attempts, id] = [false, 0, 1000];
    const session = cluster.node(2).session();
    const producers = Array.from({ length: 4 }, async () => {
      while (!isOver)
        await session.transact(async (tx) => jobs(tx).insert({ id: id++, rank: await jobs(tx).count() }));
    });
    const consume = async (tx: ClusterTransaction) => {
      attempts++;
      await takeFirst(tx, 0);
      await runtime.sleep(20);
    };
    for (let job = 0; job < 4; job++) await runtime.settle(session.transact(consume));
    isOver = true;
    await runtime.settle(Promise.all(producers));
    expect(attempts).toBe(4);
  }));

const thenDelete = (id: number) => async (tx: ClusterTransaction) => {
  await jobs(tx).page({ limit: 3 });
  await jobs(tx).delete(id);
};

const thenWrite = (key: string, reverse: boolean) => async (tx: ClusterTransaction) => {
  for await (const _ of tx.scan({ prefix: "job/", limit: 3, reverse }));
  tx.write(key, batch(0));
};

/** The numbers are those under serializable and under repeatable read. Each written row or key has a name. */
const NAMES: [string, Work, number, number][] = [
  ["the first row of a page", thenDelete(0), 3, 2],
  ["another row of a page", thenDelete(1), 2, 1],
  ["a row outside a page", thenDelete(100), 1, 1],
  [
    "a new row outside a page",
    async (tx) => {
      await jobs(tx).page({ limit: 3 });
      await jobs(tx).insert({ id: 1000, rank: 0 });
    },
    1,
    1,
  ],
  [
    "a row, and then finds it first",
    async (tx) => {
      await jobs(tx).insert({ id: -1, rank: 0 });
      await jobs(tx).page({ limit: 3 });
    },
    2,
    1,
  ],
  [
    "a key, and then finds it first",
    async (tx) => {
      tx.write("job/", batch(0));
      for await (const _ of tx.scan({ prefix: "job/", limit: 1 }));
    },
    2,
    1,
  ],
  [
    "the first row of a page, after many other ranges",
    async (tx) => {
      for (let id = 1000; id < 1040; id++) await jobs(tx).page({ from: [id] });
      await thenDelete(0)(tx);
    },
    3,
    2,
  ],
  [
    "a key in a scan whose bounds are too long for a name",
    async (tx) => {
      for await (const _ of tx.scan({ from: "job/99", to: "k".repeat(4096) }));
      tx.write("job/999", batch(0));
    },
    1,
    1,
  ],
  ["a key within a scan", thenWrite("job/0a", false), 2, 1],
  ["a key beyond a scan", thenWrite("job/5", false), 1, 1],
  ["a key beyond a reverse scan", thenWrite("job/5", true), 1, 1],
  [
    "a key after all those of a complete scan",
    async (tx) => {
      for await (const _ of tx.scan({ prefix: "job/99" }));
      tx.write("job/999", batch(0));
    },
    2,
    1,
  ],
];

test("the lock of a transaction names a range that it writes into", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    await fill(cluster);
    let written: readonly string[] = [];
    for (const { advisoryLocks } of cluster.running.map((node) => node.replicaOf(0)!)) {
      const take = advisoryLocks.take.bind(advisoryLocks);
      advisoryLocks.take = (request) => {
        written = request.written;
        return take(request);
      };
    }
    const session = cluster.node(1).session();
    const countNames = async (work: Work, isolation: IsolationLevel) => {
      let attempts = 0;
      // The second attempt changes nothing, so that the next case finds the same rows.
      const overtaken = async (tx: ClusterTransaction) => {
        if (++attempts > 1) return;
        await tx.read(ODD);
        await work(tx, 0);
        tx.write(ODD, batch(2));
        await session.transact((other) => other.write(ODD, batch(1)));
      };
      written = [];
      await cluster.runtime.settle(session.transact(overtaken, { isolation }));
      return written.filter((name) => name !== ODD).length;
    };
    for (const [what, work, ...expected] of NAMES) {
      const found = [await countNames(work, "serializable"), await countNames(work, "repeatable-read")];
      expect(found, what).toEqual(expected);
    }
  }));
