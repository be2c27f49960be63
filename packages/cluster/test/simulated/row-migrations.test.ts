/** Tests that tables whose rows change move to another shard with their rows and conflicts. */

import { shardsOf } from "@khonsu/cluster/internal";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { isSettled } from "../../../testkit/src/simulator/cluster/check-members.ts";
import { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { ShardLog } from "../../src/replica/shard-log.ts";

const Count = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const TABLES = Array.from({ length: 8 }, (_, table) => `table-${table}`);
const ROWS = 5;

test("no change of a row is lost while its table moves to another shard", async () => {
  const cluster = await TestCluster.open({ seed: 5, nodes: 3, shards: 1 });
  const { runtime } = cluster;
  let isOver = false;
  let made = 0;
  const client = async (number: number): Promise<void> => {
    const session = cluster.node(1 + (number % 3)).session();
    for (let turn = number; !isOver; turn += 3) {
      const [one, other] = [TABLES[turn % TABLES.length]!, TABLES[(turn * 5 + 1) % TABLES.length]!];
      await session.transact(async (tx) => {
        for (const table of new Set([one, other])) {
          const counts = tx.table(table, Count);
          const id = turn % ROWS;
          counts.upsert({ id, n: ((await counts.get(id))?.n ?? 0) + 1 });
        }
      });
      made += new Set([one, other]).size;
      await runtime.sleep(20);
    }
  };
  const clients = Promise.all([0, 1, 2].map(client));
  await runtime.elapse(300);
  await runtime.settle(cluster.member(1).changeShards({ kind: "split", shard: 0 }));
  await cluster.until(() => isSettled(cluster) && shardsOf(cluster.directory.state!).length === 2, 240_000);
  await runtime.elapse(500);
  isOver = true;
  await runtime.settle(clients);
  const sum = cluster
    .node(2)
    .session()
    .transact(async (tx) => {
      let total = 0;
      for (const table of TABLES) for (const { n } of await tx.table(table, Count).rows()) total += n;
      return total;
    });
  expect(await runtime.settle(sum)).toBe(made);
  expect(made).toBeGreaterThan(50);
  cluster.close();
});

test("SH-22: the source serves its keys until the target has indexed their tables", async () => {
  const cluster = await TestCluster.open({ seed: 5, nodes: 1, shards: 1 });
  const indexed = Promise.withResolvers<void>();
  const waiting = vi.spyOn(ShardLog.prototype, "whenArrivedIndexed").mockReturnValue(indexed.promise);
  onTestFinished(() => {
    waiting.mockRestore();
    cluster.close();
  });
  await cluster.runtime.settle(cluster.member(1).changeShards({ kind: "split", shard: 0 }));
  await cluster.until(() => waiting.mock.calls.length > 0);
  await cluster.runtime.elapse(3000);
  const { migration } = cluster.node(1).replicaOf(0)!.log.machine;
  expect([migration.epoch, migration.state.closing]).toEqual([0, undefined]);
  indexed.resolve();
  await cluster.until(() => migration.epoch === 1);
});
