// Tests that the shards of a partitioned table build an index before its commit locks them (TB-15).

import type { ClusterTransaction, MemoryEstimate } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const LAYOUT = { key: ["shop", "id"], partitionBy: ["shop"], partitions: 2 } as const;
const Seat = rowType({ shop: new Int32(), id: new Int32(), seat: new Int32() }, LAYOUT);
const [SHOPS, ROWS] = [16, 80_000];

const index = (tx: ClusterTransaction, unique = false) =>
  tx.defineTable("seats", { ...LAYOUT, indexes: { bySeat: { on: ["shop", "seat"], unique } } });

async function loaded(cluster: TestCluster, seatOf = (id: number) => id) {
  const session = cluster.node(1).session();
  await cluster.runtime.settle(session.transact((tx) => tx.defineTable("seats", Seat)));
  const rows = Array.from({ length: ROWS }, (_, id) => ({ shop: id % SHOPS, id, seat: seatOf(id) }));
  await cluster.runtime.settle(session.transact(async (tx) => tx.append("seats", Seat.toBatch(rows))));
  return session;
}

test.each([
  [2, 1],
  [3, 3],
])("on %i nodes with %i replicas, an index takes one attempt and holds back no writer", (nodes, replicas) =>
  inCluster({ nodes, replicas }, async (cluster) => {
    const { runtime } = cluster;
    const session = await loaded(cluster);
    cluster.buildStepMs = 250;
    let [attempts, written, slowestMs, isDone] = [0, 0, 0, false];
    const begun = runtime.now();
    const built = session
      .transact((tx) => index(tx).then(() => attempts++))
      .finally(() => {
        isDone = true;
      });
    for (; !isDone; await runtime.elapse(200)) {
      const row = { shop: written % SHOPS, id: ROWS + written++, seat: -1 };
      const sentAt = runtime.now();
      await runtime.settle(session.transact((tx) => tx.table("seats", Seat).upsert(row)));
      slowestMs = Math.max(slowestMs, runtime.now() - sentAt);
    }
    await built;
    expect(runtime.now() - begun).toBeGreaterThan(5000);
    expect(attempts).toBe(1);
    expect(slowestMs).toBeLessThan(1000);
    const count = session.transact((tx) => tx.table("seats").by("bySeat").count());
    expect(await runtime.settle(count)).toBe(ROWS + written);
  }),
);

test("a duplicate refuses a unique index", () =>
  inCluster({}, async (cluster) => {
    const session = await loaded(cluster, (id) => (id === SHOPS ? 0 : id));
    cluster.buildStepMs = 20;
    const built = cluster.runtime.settle(session.transact((tx) => index(tx, true)));
    await expect(built).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
  }));

test("TX-54: no build starts that does not fit into the memory", () => {
  let isFull = false;
  const hasMemoryFor = ({ bufferBytes }: MemoryEstimate) => !isFull || bufferBytes < 2 ** 22;
  return inCluster({ hasMemoryFor }, async (cluster) => {
    const session = await loaded(cluster);
    [isFull, cluster.buildStepMs] = [true, 250];
    const built = cluster.runtime.settle(session.transact((tx) => index(tx)));
    await expect(built).rejects.toMatchObject({ code: "KHONSU_STORAGE_FULL" });
    for (const { log } of cluster.node(1).replicas) expect(log.builds!.isBuilding).toBe(false);
  });
});

test("a transaction that times out during the builds is not in doubt", () =>
  inCluster({}, async (cluster) => {
    const session = await loaded(cluster);
    cluster.buildStepMs = 250;
    const built = cluster.runtime.settle(session.transact((tx) => index(tx), { timeout: 2000 }));
    await expect(built).rejects.toMatchObject({ code: "KHONSU_TIMEOUT" });
  }));

test("shards that reject the request for a build, as earlier releases do, build during the commit", () =>
  inCluster({}, async (cluster) => {
    const session = await loaded(cluster);
    for (const replica of cluster.ids.flatMap((node) => [...cluster.node(node).replicas])) {
      const serve = replica.serve.bind(replica);
      replica.serve = async (request) =>
        request.kind === "build" ? { kind: "unavailable", message: "" } : serve(request);
    }
    cluster.buildStepMs = 20;
    await cluster.runtime.settle(session.transact((tx) => index(tx)));
    const count = session.transact((tx) => tx.table("seats").by("bySeat").count());
    expect(await cluster.runtime.settle(count)).toBe(ROWS);
  }));
