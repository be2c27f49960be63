// Tests changes of a definition next to other reads and writes.

import { ClusterSession, type ClusterTransaction } from "@khonsu/cluster";
import { optional, rowType } from "@khonsu/core";
import { Dictionary, Int32, makeData, makeVector, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const Before = rowType(
  { id: new Int32(), seat: new Int32() },
  { key: "id", indexes: { bySeat: { on: ["seat"] } } },
);
const After = rowType(
  { id: new Int32(), place: new Int32() },
  { key: "id", indexes: { bySeat: { on: ["place"] } } },
);

const CASES: [string, (tx: ClusterTransaction) => Promise<unknown>, unknown][] = [
  ["a range", async (tx) => (await tx.table("t", After).page()).rows, [{ id: 1, place: 10 }]],
  [
    "the table with its own append",
    async (tx) => {
      tx.append("t", After.toBatch([{ id: 2, place: 20 }]));
      return After.rows((await tx.read("t"))!);
    },
    [
      { id: 1, place: 10 },
      { id: 2, place: 20 },
    ],
  ],
  ["all rows without a row type", async (tx) => [...(await tx.table("t").rows())], [{ id: 1, place: 10 }]],
  [
    "the description",
    async (tx) => (await tx.describeTable("t"))?.columns.map(({ name }) => name),
    ["id", "place"],
  ],
];

test.each(CASES)(
  "after a concurrent rename, read committed reads %s with the new name",
  (_, read, expected) =>
    inCluster({ shards: 1 }, async (cluster) => {
      const session = cluster.node(1).session();
      const steps = async () => {
        await session.transact((tx) => tx.table("t", Before).insert({ id: 1, seat: 10 }));
        await using tx = session.begin({ isolation: "read-committed" });
        await tx.describeTable("t");
        await session.transact((other) => other.alterTable("t", { rename: { seat: "place" } }));
        return await read(tx);
      };
      expect(await cluster.runtime.settle(steps())).toEqual(expected);
    }),
);

test.each(
  (["read-committed", "repeatable-read", "serializable"] as const).flatMap((isolation) =>
    [true, false].map((isFirst) => [isolation, isFirst] as const),
  ),
)("%s: an update beside a new index loses no concurrent update (index first: %s)", (isolation, isFirst) =>
  inCluster({ shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    const raise = async (tx: ClusterTransaction) => {
      const table = tx.table("t", Before);
      await table.update(1, { seat: (await table.get(1))!.seat + 1 });
    };
    const define = (tx: ClusterTransaction) =>
      tx.defineTable("t", { key: "id", indexes: { more: { on: ["seat"] } } });
    const steps = async () => {
      await session.transact((tx) => tx.table("t", Before).insert({ id: 1, seat: 10 }));
      let attempts = 0;
      await session.transact(
        async (tx) => {
          await (isFirst ? define : raise)(tx);
          if (!isFirst && attempts++ === 0) await session.transact(raise);
          await (isFirst ? raise : define)(tx);
          if (isFirst && attempts++ === 0) await session.transact(raise);
        },
        { isolation },
      );
      return session.transact((tx) => tx.table("t", Before).get(1));
    };
    expect(await cluster.runtime.settle(steps())).toEqual({ id: 1, seat: 12 });
  }),
);

test.each<[string, (tx: ClusterTransaction) => unknown]>([
  [
    "the largest redefined table",
    (tx) => tx.defineTable(ODD, { key: "id", indexes: { more: { on: ["seat", "id"] } } }),
  ],
  [
    "many changed rows",
    (tx) => {
      for (let id = 0; id < 9000; id++) tx.table(ODD, Before).delete(id);
    },
  ],
])("TB-13: the shard of %s is the home, since the others have to vote in time", (_, change) =>
  inCluster({}, async (cluster) => {
    const { clock, coordinators, router } = cluster.node(1);
    let home: number | undefined;
    const session = new ClusterSession({
      shards: router,
      clock,
      runtime: cluster.runtime,
      coordinator: {
        recover: (id, participants) => coordinators.recover(id, participants),
        commit: (id, requests) => {
          home = id.home;
          return coordinators.commit(id, requests);
        },
      },
    });
    await cluster.runtime.settle(session.transact((tx) => tx.table(ODD, Before).insert({ id: 1, seat: 1 })));
    await cluster.runtime.settle(
      session.transact(async (tx) => {
        await tx.defineTable(EVEN, Before);
        await change(tx);
      }),
    );
    expect(home).toBe(router.placement.shardOf(ODD));
  }),
);

/** Makes every replica of a shard take this long for each expensive entry. */
function slowDown(cluster: TestCluster, shard: number, milliseconds: number): void {
  for (const node of [1, 2, 3]) {
    const { machine } = cluster.node(node).replicaOf(shard)!.log;
    const process = cluster.machine(node).process!;
    const [preparing, schedule] = [machine.preparing.bind(machine), process.schedule.bind(process)];
    let delayMs = 0;
    machine.preparing = (command) => {
      const steps = preparing(command);
      delayMs = steps === undefined ? 0 : milliseconds;
      return steps;
    };
    process.schedule = (ms, run) => {
      const total = ms + delayMs;
      delayMs = 0;
      return schedule(total, run);
    };
  }
}

test.each([
  ["without rules", {}],
  ["with a reference", { references: { toNext: { on: ["next"], table: "t" } } }],
] as const)("an update that declares its table %s and adds a column checks the new index", (_, rules) =>
  inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    const Unique = rowType(
      { id: new Int32(), seat: new Int32(), next: optional(new Int32()) },
      { key: "id", indexes: { bySeat: { on: ["seat"], unique: true } }, ...rules },
    );
    const steps = async () => {
      const rows = [1, 2].map((id) => ({ id, seat: 10 * id }));
      await session.transact((tx) => tx.write("t", Before.toBatch(rows)));
      await using tx = session.begin();
      await tx.table("t", Unique).update(1, { seat: 20 });
    };
    await expect(cluster.runtime.settle(steps())).rejects.toMatchObject({
      code: "KHONSU_CONSTRAINT_VIOLATED",
    });
  }),
);

test("TB-13: a long index build costs no leader and no commit, and other shards continue", () =>
  inCluster({ nodes: 3, shards: 3, restores: 0 }, async (cluster) => {
    const { runtime } = cluster;
    const node = cluster.node(1);
    const session = node.session();
    const keyIn = (shard: number, prefix: string) =>
      Array.from({ length: 50 }, (_, i) => prefix + i).find(
        (key) => node.router.placement.shardOf(key) === shard,
      )!;
    const write = (key: string) => session.transact((tx) => tx.write(key, batch(1)), { maxRetries: 0 });
    for (const shard of [0, 1, 2]) await runtime.settle(write(keyIn(shard, "t")));
    // The nodes first spread the leaders among themselves.
    await runtime.elapse(5000);
    const leaders = [0, 1, 2].map((shard) => cluster.leaderOf(shard));
    for (const shard of [0, 1]) slowDown(cluster, shard, 4000);
    const finished: string[] = [];
    const defined = session.transact(
      async (tx) => {
        for (const shard of [0, 1]) await tx.defineTable(keyIn(shard, "t"), { key: "id" });
        tx.write(keyIn(2, "t"), batch(2));
      },
      { maxRetries: 0 },
    );
    const all = [defined.then(() => finished.push("index"))];
    await runtime.elapse(500);
    all.push(write(keyIn(1, "other")).then(() => finished.push("same shard")));
    all.push(write(keyIn(2, "other")).then(() => finished.push("other shard")));
    await runtime.settle(Promise.all(all));
    expect(finished).toEqual(["other shard", "same shard", "index"]);
    expect([0, 1, 2].map((shard) => cluster.leaderOf(shard))).toEqual(leaders);
  }));

test("TB-14: a definition makes a column optional", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const Optional = rowType({ id: new Int32(), seat: optional(new Int32()) }, { key: "id" });
    const transact = <T>(body: (tx: ClusterTransaction) => Promise<T>) =>
      cluster.runtime.settle(cluster.node(1).session().transact(body));
    await transact((tx) => tx.defineTable("t", Before));
    await transact((tx) => tx.defineTable("t", Optional));
    await transact((tx) => tx.table("t", Optional).insert({ id: 1 }));
    expect(await transact((tx) => tx.table("t", Optional).get(1))).toEqual({ id: 1, seat: null });
  }));

test("a put of damaged rows is refused, since no read or backup could return them", () =>
  inCluster({}, async (cluster) => {
    const type = new Dictionary(new Utf8(), new Int32());
    const dictionary = vectorFromArray(["a"], new Utf8());
    const rows = new Table({
      v: makeVector(makeData({ type, length: 1, data: Int32Array.of(1), dictionary })),
    });
    const writing = cluster
      .node(1)
      .session()
      .transact(async (tx) => tx.write("t", rows));
    await expect(cluster.runtime.settle(writing)).rejects.toMatchObject({ code: "KHONSU_INVALID_BATCH" });
  }));

test("only a change of the definition counts its table towards the next checkpoint", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    const { log } = cluster.node(1).replicaOf(0)!;
    const rebuiltAfter = async (body: (tx: ClusterTransaction) => unknown) => {
      await cluster.runtime.settle(session.transact(body));
      await cluster.runtime.elapse(1000);
      return log.rebuiltBytes();
    };
    const rows = Before.toBatch(Array.from({ length: 1_000 }, (_, id) => ({ id, seat: id })));
    expect(await rebuiltAfter((tx) => tx.defineTable("t", Before))).toBe(0);
    expect(await rebuiltAfter((tx) => tx.append("t", rows))).toBe(0);
    const bytes = await rebuiltAfter((tx) => tx.alterTable("t", { rename: { seat: "berth" } }));
    expect(bytes).toBeGreaterThanOrEqual(8 * 1_000);
    expect(await rebuiltAfter((tx) => tx.table("t").update(1, { berth: 0 }))).toBeLessThan(bytes + 100);
  }));
