/**
 * A watch of a partitioned table resumes anywhere, also after splits and merges, and of a directory (PT-15).
 */
import { join } from "node:path";
import type { ClusterWatch, ClusterWatchOptions } from "@khonsu/cluster";
import { Khonsu, rowType, type TransactionContext } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";
import { Int32 } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { migration } from "../../../../packages/testkit/src/simulator/cluster/in-cluster.ts";
import { TestCluster } from "../../../../packages/testkit/src/simulator/cluster/test-cluster.ts";
import { watchDirectory } from "../../src/client/directory-watch.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { Mirror } from "./mirror.ts";

const Sale = rowType({ shop: new Int32(), id: new Int32() }, { key: ["shop", "id"] });
const salesWith = (id: number) => Sale.toBatch([0, 1, 2, 3, 4, 5].map((shop) => ({ shop, id })));
const BY_SHOP = { partitionBy: ["shop"], partitions: 8 };

test.for(["keeps running", "resumes after each event"])(
  "a watch that %s gets each change once",
  async (kind) => {
    const cluster = await TestCluster.open({ seed: 1, nodes: 3, shards: 2 });
    onTestFinished(() => cluster.close());
    const { runtime } = cluster;
    const session = cluster.node(1).session();
    const open = (start: Pick<ClusterWatchOptions, "fromTimestamp" | "resume">) =>
      session.watch({ key: "sales", ...start });
    await runtime.settle(session.transact((tx) => tx.defineTable("sales", Sale)));
    let watch: ClusterWatch = open({ fromTimestamp: session.observed });
    const seen: string[] = [];
    const mirror = new Mirror();
    const followUntil = async (isDone: () => boolean) => {
      while (!isDone()) {
        const { changes, timestamp } = (await runtime.settle(watch.next())).value!;
        mirror.apply(changes);
        seen.push(...changes.map(({ partition }) => `${timestamp} ${partition}`));
        if (kind === "keeps running") continue;
        const resume = watch.position;
        await watch.return();
        watch = open({ resume });
      }
    };
    const steps = [
      async () => {},
      () => runtime.settle(session.transact((tx) => tx.alterTable("sales", BY_SHOP))),
      () => migration(cluster, { kind: "split", shard: 0 }),
      () => migration(cluster, { kind: "merge", shard: 1, into: 0 }),
    ];
    for (const [id, step] of steps.entries()) {
      await step();
      await runtime.settle(session.transact((tx) => tx.append("sales", salesWith(id))));
      await followUntil(() => mirror.has(6 * (id + 1), id));
      // A watch of an ordinary table does not depend on other shards.
      if (id === 0) expect(Object.keys(watch.position!)).toHaveLength(1);
    }
    const fromTimestamp = session.observed;
    await runtime.settle(session.transact((tx) => tx.table("sales", Sale).insert({ shop: 1, id: 9 })));
    await runtime.settle(session.transact((tx) => tx.delete("sales")));
    await followUntil(() => mirror.isDropped);
    expect(seen).toEqual([...new Set(seen)]);

    // The table is gone, but a watch of the past still finds its partitions.
    const past = open({ fromTimestamp });
    const kinds: string[] = [];
    while (kinds.length < 10)
      kinds.push(...(await runtime.settle(past.next())).value!.changes.map((each) => each.kind));
    expect(kinds.filter((each) => each === "put")).toHaveLength(1);
  },
);

test.for([300, 11_000])("a watch finds a marker whose shard learns of its commit %i ms late", async (ms) => {
  const cluster = await TestCluster.open({ seed: 1, nodes: 3, shards: 2 });
  onTestFinished(() => cluster.close());
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  let decided = Promise.resolve();
  for (const replica of cluster.ids.flatMap((id) => [...cluster.node(id).replicas])) {
    const participate = replica.participate.bind(replica);
    vi.spyOn(replica, "participate").mockImplementation((request) =>
      ["prepare", "commit"].includes(request.kind)
        ? participate(request)
        : decided.then(() => participate(request)),
    );
  }
  // The markers are in different shards, and only one of these decides.
  const keys = ["a", "b"];
  const forBoth = (step: (tx: TransactionContext, key: string) => unknown) =>
    runtime.settle(
      session.transact(async (tx) => {
        for (const key of keys) await step(tx, key);
      }),
    );
  for (const key of keys) await runtime.settle(session.transact((tx) => tx.defineTable(key, Sale)));
  decided = new Promise((resolve) => runtime.schedule(ms, resolve));
  await forBoth((tx, key) => tx.alterTable(key, BY_SHOP));
  const watches = keys.map((key) => session.watch({ key, fromTimestamp: session.observed }));
  const mirrors = keys.map(() => new Mirror());
  const following = watches.map(async (watch, i) => {
    for await (const { changes } of watch) mirrors[i]!.apply(changes);
  });
  await runtime.settle(decided);
  await forBoth((tx, key) => tx.append(key, salesWith(0)));
  await runtime.elapse(1000);
  expect(mirrors.map((mirror) => mirror.has(6, 0))).toEqual([true, true]);
  await runtime.settle(Promise.all([...watches.map((watch) => watch.return()), ...following]));
});

test("a watch of a directory reports partitions", async () => {
  using directory = new TemporaryDirectory("khonsu-partition-watch-");
  const path = join(directory.path, "store");
  await using db = await Khonsu.open({ storage: await LevelStorage.open(path) });
  await db.transact((tx) => tx.defineTable("sales", Sale));
  const events = watchDirectory(path, { key: "sales", fromTimestamp: 0 as never });
  const mirror = new Mirror();
  const layouts = [
    { partitionBy: null },
    BY_SHOP,
    { partitionBy: [] },
    { partitions: 2 },
    { partitionBy: null },
  ];
  for (const [id, layout] of layouts.entries()) {
    await db.transact((tx) => {
      tx.alterTable("sales", layout);
      tx.append("sales", salesWith(id));
    });
    while (!mirror.has(6 * (id + 1), id)) mirror.apply((await events.next()).value!.changes);
  }
  await events.return();
  expect([...mirror.keys]).toEqual(["sales"]);
});
