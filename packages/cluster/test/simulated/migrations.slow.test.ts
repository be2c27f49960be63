/**
 * Tests that shards are split, merged and removed while members join and leave, disks are lost, nodes crash
 * and messages are lost (docs/internals/spec/key-migration.md).
 */
import { migrationsOf, spareShards } from "@khonsu/cluster/internal";
import { howMany } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import {
  checkMembers,
  checkShards,
  isSettled,
} from "../../../testkit/src/simulator/cluster/check-members.ts";
import { Churn, MIGRATIONS } from "./churn.ts";

const seeds = Array.from({ length: howMany(1, 20) }, (_, index) => index + 1);

test.each(seeds)("seed %i: nothing is lost, and each key has one owner", async (seed) => {
  const churn = await Churn.open(`shifts-${seed}`, {
    nodes: 3 + (seed % 3),
    shards: 1 + (seed % 2),
    retention: { outcomeMs: 1500 },
    loss: seed % 2 === 0 ? 0.02 : 0,
  });
  const { cluster } = churn;
  const done = () => migrationsOf(cluster.directory.state!).done;
  // A round may randomly pick no migration, or cancel them all.
  for (let round = 0; round < 3 && (round === 0 || done().length === 0); round++) {
    await churn.run(14, [...MIGRATIONS, ...MIGRATIONS]);
    await cluster.until(
      () => isSettled(cluster) && spareShards(cluster.directory.state!).length === 0,
      240_000,
    );
    checkMembers(cluster);
    checkShards(cluster);
    await churn.check();
  }
  expect(done().length).toBeGreaterThan(0);
  expect(cluster.placement.shardCount).toBeGreaterThan(1);
  expect(cluster.failure).toBeUndefined();
  cluster.close();
});
