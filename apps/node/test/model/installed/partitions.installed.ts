/** An app in the installed command outgrows its node. Its operator only deploys it, and starts two nodes. */
import { internalsOf } from "@khonsu/core/tables";
import { connectCluster } from "@khonsu/transport-connect";
import { expect, test } from "vitest";
import type { NodeStatus } from "../../../src/node/node-status.ts";
import { InstalledNode } from "./installed-node.ts";
import type { makeApp } from "./partitions-app.ts";

const PATIENTLY = { timeout: 120_000, interval: 500 };
const SETTINGS = ["placement.replicas=1", "placement.shardBytes=400000", "placement.cooldownMs=1000"];

test("tables are converted and spread over new nodes while calls continue, and a node is killed", async () => {
  const node = await InstalledNode.start<ReturnType<typeof makeApp>>("partitions-app.ts", SETTINGS);
  const { api } = node;
  let [started, isOver] = [0, false];
  const sell = async () => {
    while (!isOver) {
      const number = started++;
      await api.sell({ shop: number % 40, paidTo: (number % 9 === 0 ? number + 7 : number) % 40 });
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  };
  const selling = Promise.all(Array.from({ length: 4 }, sell));
  const grow = async () => {
    await expect.poll(() => started, PATIENTLY).toBeGreaterThan(200);
    await node.reload();
    await node.addPeer();
    await node.addPeer();
    await expect.poll(() => nodesWithSales(node.address), PATIENTLY).toEqual([1, 2, 3]);
    await node.restart();
    const soFar = started;
    await expect.poll(() => started, PATIENTLY).toBeGreaterThan(soFar + 100);
  };
  const growing = grow().finally(() => {
    isOver = true;
  });
  await Promise.all([selling, growing]);
  await expect
    .poll(() => api.totals(), PATIENTLY)
    .toEqual({ sales: started, cents: 3 * started, receipts: started });
});

/** The leaders of the shards that have rows of the table. */
async function nodesWithSales(address: string): Promise<(number | null | undefined)[]> {
  await using client = await connectCluster({ addresses: [address] });
  const [table] = await client.transact((tx) => internalsOf(tx).listTables({ key: "sales" }), {
    consistency: "snapshot",
  });
  const { shards } = (await (await fetch(`http://${address}/status.json`)).json()) as NodeStatus;
  const used = table!.partitions!.filter(({ rows }) => rows > 0);
  return [...new Set(used.map(({ shard }) => shards.find((each) => each.shard === shard)?.leader))].sort();
}
