/** Tests that shards which grow beyond their limit are split automatically, and merged when they shrink. */
import { migrationsOf, shardsOf } from "@khonsu/cluster/internal";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import {
  checkMembers,
  checkShards,
  isSettled,
} from "../../../testkit/src/simulator/cluster/check-members.ts";
import { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const batch = tableFromArrays({ text: ["x".repeat(500)] }).batches[0]!;

test("large shards are split until each is small enough, unless one prefix has most of the data", async () => {
  const cluster = await TestCluster.open({
    seed: "growth",
    nodes: 3,
    shards: 1,
    retention: { outcomeMs: 2000 },
    delimiter: "/",
    shardBytesMax: 20_000,
  });
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  const write = (keys: readonly string[]) =>
    runtime.settle(
      session.transact((tx) => {
        for (const key of keys) tx.write(key, batch);
      }),
      60_000,
    );
  await write(Array.from({ length: 60 }, (_, index) => `one/${index}`));
  await runtime.elapse(20_000);
  expect(shardsOf(cluster.directory.state!)).toEqual([0]);

  await write(Array.from({ length: 60 }, (_, index) => `${index}/key`));
  await cluster.until(
    () => migrationsOf(cluster.directory.state!).done.length > 0 && isSettled(cluster),
    120_000,
  );
  await runtime.elapse(60_000);
  checkMembers(cluster);
  checkShards(cluster);
  const migrations = migrationsOf(cluster.directory.state!).last;
  expect(migrations).toBeLessThan(6);
  await runtime.elapse(60_000);
  expect(migrationsOf(cluster.directory.state!).last).toBe(migrations);

  await runtime.settle(
    session.transact((tx) => {
      for (let index = 0; index < 60; index++)
        for (const key of [`one/${index}`, `${index}/key`]) tx.delete(key);
    }),
  );
  await cluster.until(() => shardsOf(cluster.directory.state!).length === 1 && isSettled(cluster), 120_000);
  checkMembers(cluster);
  checkShards(cluster);
  cluster.close();
});
