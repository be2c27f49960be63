/** TX-65: transactions that keep losing get their turn while a shard that they do not use is down. */
import { ClusterSession, type ClusterTransaction } from "@khonsu/cluster";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, numberIn, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { LOCK_SHARD } from "../../src/ports/advisory-lock-request.ts";
import type { ShardAccess } from "../../src/ports/index.ts";

const CALLERS = 8;

const OUTAGES: [string, () => ReturnType<ShardAccess["ask"]>][] = [
  ["is silent", () => new Promise(() => {})],
  ["cannot be reached", () => Promise.reject(new Error("No replica responds"))],
  ["has no leader", () => Promise.resolve({ kind: "turn", isGranted: false })],
];

test.each(OUTAGES)("while the lock shard %s, writers queue in their own shard", (_, respond) =>
  inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const { clock, coordinators: coordinator, router } = cluster.node(1);
    const key = [EVEN, ODD].find((each) => router.placement.shardOf(each) !== LOCK_SHARD)!;
    const back = Promise.withResolvers<void>();
    let isDown = true;
    let grantedBy = new Set<number>();
    const ask: ShardAccess["ask"] = async (shard, request) => {
      const serve = () => router.ask(shard, request);
      const response = await (isDown && shard === LOCK_SHARD
        ? Promise.race([respond(), back.promise.then(serve)])
        : serve());
      if (response.kind === "turn" && response.isGranted) grantedBy.add(shard);
      return response;
    };
    const shards = { placement: router.placement, ask };
    const increment = () =>
      new ClusterSession({ shards, coordinator, clock, runtime }).transact(
        async (tx) => tx.write(key, batch(numberIn(await tx.read(key)) + 1)),
        { timeout: 2000 },
      );
    const contend = () => runtime.settle(Promise.all(Array.from({ length: CALLERS }, increment)));
    const session = cluster.node(1).session();
    await runtime.settle(session.transact((tx) => tx.write(key, batch(0))));
    await contend();
    expect([...grantedBy]).toEqual([router.placement.shardOf(key)]);

    isDown = false;
    back.resolve();
    await runtime.elapse(100);
    grantedBy = new Set();
    await contend();
    expect([...grantedBy]).toEqual([LOCK_SHARD]);
    expect(numberIn(await runtime.settle(session.transact((tx) => tx.read(key))))).toBe(2 * CALLERS);
  }),
);

test.each(["reader", "writer"])("a slow %s of ever other keys commits beside a silent shard", (role) =>
  inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const { clock, coordinators: coordinator, router } = cluster.node(1);
    const names = Array.from({ length: 200 }, (_, i) => `key-${i}`);
    const keys = names.filter((key) => router.placement.shardOf(key) === LOCK_SHARD);
    const ask: ShardAccess["ask"] = (shard, request) =>
      shard === LOCK_SHARD ? router.ask(shard, request) : new Promise(() => {});
    const shards = { placement: router.placement, ask };
    const rival = cluster.node(2).session();
    let attempts = 0;
    const body = async (tx: ClusterTransaction) => {
      const key = keys[attempts++ % keys.length]!;
      await Promise.all([tx.read(key), tx.read(keys.at(-1)!)]);
      void rival.transact((other) => other.write(key, batch(1)));
      await runtime.sleep(400);
      if (role === "writer") tx.write(key, batch(2));
      return role;
    };
    const slow = new ClusterSession({ shards, coordinator, clock, runtime });
    expect(await runtime.settle(slow.transact(body, { timeout: 20_000 }))).toBe(role);
  }),
);
