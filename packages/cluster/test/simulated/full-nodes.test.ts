/** TX-63, TX-64: what a shard accepts and who leads it while some of its nodes are full. */
import { rowType } from "@khonsu/core";
import { Int32, tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import type { ClusterTransaction } from "../../src/index.ts";

const OPTIONS = { measuresRoom: true };
const FULL = "KHONSU_STORAGE_FULL";
const Row = rowType({ id: new Int32() }, { key: "id" });
const rows = (count: number) => tableFromArrays({ n: new Int32Array(count) });

function outcome(cluster: TestCluster, node: number, body: (tx: ClusterTransaction) => unknown) {
  const committed = cluster.node(node).session().transact(body);
  return cluster.runtime.settle(committed.then(() => "done").catch(({ code }) => code));
}

function write(cluster: TestCluster, node: number) {
  return outcome(cluster, node, (tx) => tx.write(EVEN, batch(1)));
}

/** Makes exactly these nodes full, and waits until the others know it. */
function fill(cluster: TestCluster, ...nodes: number[]): Promise<void> {
  cluster.shortages.clear();
  for (const node of nodes) cluster.shortages.set(node, "it has no room");
  return cluster.runtime.elapse(4000);
}

async function roles(cluster: TestCluster): Promise<[number, number, number]> {
  await cluster.runtime.elapse(3000);
  const leader = cluster.leaderOf(0)!;
  return [leader, ...cluster.ids.filter((id) => id !== leader)] as [number, number, number];
}

test("a full leader hands over, does not get its shards back, and commits continue through it", () =>
  inCluster(OPTIONS, async (cluster) => {
    const [leader] = await roles(cluster);
    await fill(cluster, leader);
    for (let second = 0; second < 20; second++) {
      expect([cluster.leaderOf(0), cluster.leaderOf(1), cluster.directoryLeader]).not.toContain(leader);
      await cluster.runtime.elapse(1000);
    }
    expect(await write(cluster, leader)).toBe("done");
  }));

test("with both followers full, a shard accepts only what adds no data, until one has room", () =>
  inCluster({ ...OPTIONS, messageBytes: 2 ** 15 }, async (cluster) => {
    const [leader, ...followers] = await roles(cluster);
    const run = (body: (tx: ClusterTransaction) => unknown) => outcome(cluster, leader, body);
    await run((tx) => tx.write("keyless", rows(100)));
    await run((tx) => tx.write("undeclared", Row.toBatch([{ id: 1 }, { id: 2 }])));
    await run((tx) => tx.defineTable("keyed", Row));
    await run((tx) => tx.table("keyed", Row).insert({ id: 1 }));
    await fill(cluster, ...followers);
    expect(await write(cluster, leader)).toBe(FULL);
    expect(await run((tx) => tx.append("keyless", rows(1)))).toBe(FULL);
    expect(await run((tx) => tx.write("uploaded", rows(2 ** 15)))).toBe(FULL);
    expect(await run((tx) => tx.table("keyed", Row).insert({ id: 2 }))).toBe(FULL);
    expect(await run((tx) => [tx.delete(ODD), tx.write(EVEN, batch(1))])).toBe(FULL);
    expect(await run((tx) => tx.write("keyless", rows(10)))).toBe("done");
    expect(await run((tx) => tx.write("empty", rows(0)))).toBe("done");
    expect(await run((tx) => tx.defineTable("new", Row))).toBe("done");
    expect(await run((tx) => tx.table("keyed", Row).delete(1))).toBe("done");
    expect(await run((tx) => tx.table("undeclared", Row).insert({ id: 3 }))).toBe(FULL);
    expect(await run((tx) => tx.table("undeclared", Row).delete(1))).toBe("done");
    expect(await run((tx) => tx.append("keyed/khonsu.calls.v2", rows(1)))).toBe("done");
    expect(await run((tx) => [tx.delete("keyless"), tx.ensure(EVEN)])).toBe("done");
    await fill(cluster, followers[0]);
    expect(await write(cluster, leader)).toBe("done");
  }));

test("a replica that is down has no room while another is full", () =>
  inCluster(OPTIONS, async (cluster) => {
    const [leader, full, down] = await roles(cluster);
    cluster.crash(down);
    await fill(cluster, full);
    expect(await write(cluster, leader)).toBe(FULL);
    await cluster.runtime.settle(cluster.start(down));
    await cluster.runtime.elapse(4000);
    expect(await write(cluster, leader)).toBe("done");
  }));

test("the report of a full node expires if that node restarts with room", () =>
  inCluster(OPTIONS, async (cluster) => {
    const [leader, ...followers] = await roles(cluster);
    await fill(cluster, ...followers);
    cluster.crash(followers[0]);
    cluster.shortages.delete(followers[0]);
    await cluster.runtime.settle(cluster.start(followers[0]));
    await cluster.runtime.elapse(6000);
    expect(await write(cluster, leader)).toBe("done");
  }));
