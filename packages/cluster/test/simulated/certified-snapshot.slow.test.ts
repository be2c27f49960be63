// Tests that a slow read-only transaction ends beside writers, stays strict, and barely delays them (TX-21).

import type { ClusterTransaction } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { batch, EVEN, inCluster, ODD, scanKeys } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const SLOW_MS = 1500;
const Counter = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const set = (tx: ClusterTransaction, key: string, n: number) => tx.table(key, Counter).upsert({ id: 1, n });

function keyIn(cluster: TestCluster, shard: number, prefix: string): string {
  const { placement } = cluster.node(1).router;
  return Array.from({ length: 99 }, (_, i) => `${prefix}${i}`).find(
    (key) => placement.shardOf(key) === shard,
  )!;
}

const READS = {
  rows: async (tx: ClusterTransaction, key: string) => (await tx.table(key, Counter).get(1))?.n,
  keys: async (tx: ClusterTransaction, key: string) => (await tx.read(key))?.get(0)?.n,
  ranges: async (tx: ClusterTransaction, prefix: string) =>
    (await tx.scan({ prefix }).next()).value?.[1].get(0)?.n,
};

test.each(Object.entries(READS))(
  "a slow reader of %s in two shards ends with its second attempt",
  (_, read) =>
    inCluster({ isOnTime: true }, async (cluster) => {
      const { runtime } = cluster;
      let [acknowledged, longestMs, isOver] = [0, 0, false];
      const writing = (async () => {
        const session = cluster.node(2).session();
        for (let n = 1; !isOver; n++) {
          const begun = runtime.now();
          await session.transact((tx) => [EVEN, ODD].map((key) => set(tx, key, n)));
          if (n > 1) longestMs = Math.max(longestMs, runtime.now() - begun);
          acknowledged = n;
        }
      })();
      await runtime.settle(runtime.sleep(1000));
      const atEnds: number[] = [];
      const body = async (tx: ClusterTransaction) => {
        const first = await read(tx, EVEN);
        await runtime.sleep(SLOW_MS);
        atEnds.push(acknowledged);
        return [first, await read(tx, ODD)];
      };
      const reading = cluster.node(1).session().transact(body, { readOnly: true, maxRetries: 1 });
      const [even, odd] = await runtime.settle(reading, 60_000).finally(() => (isOver = true));
      await runtime.settle(writing);
      expect(even).toBe(odd);
      expect(even).toBeGreaterThanOrEqual(atEnds[0]!);
      expect(even).toBeLessThan(atEnds[1]!);
      expect(longestMs).toBeLessThan(SLOW_MS / 5);
    }),
);

// The second attempt has the keys of the first certified, and the third all keys.
test.for([
  ["between many keys", "fghis", "m", 0, 2],
  ["between few keys", "fs", "m", 0, 3],
  ["below the others", "fghis", "a", 0, 3],
  ["above the others", "fghis", "z", 0, 3],
  ["in another shard", "fghis", "m", 1, 3],
] as const)(
  "a retry that also reads a key %s is validated unless that was certified",
  ([, names, name, shard, wanted]) =>
    inCluster({ isOnTime: true }, async (cluster) => {
      const { runtime } = cluster;
      const keys = Array.from(names, (each) => keyIn(cluster, 0, each));
      const [reader, writer] = [cluster.node(1).session(), cluster.node(2).session()];
      // A fresh snapshot would spare a reader of one shard its validation (TX-71).
      const { router } = cluster.node(1);
      const ask = router.ask.bind(router);
      vi.spyOn(router, "ask").mockImplementation((to, request, ...rest) =>
        ask(to, request.kind === "read" ? { ...request, namesPrepared: undefined } : request, ...rest),
      );
      const commit = vi.spyOn(cluster.node(1).coordinators, "commit");
      let attempts = 0;
      const body = async (tx: ClusterTransaction) => {
        const changed = ++attempts === 1 ? keys[0]! : keyIn(cluster, shard, name);
        for (const key of [...keys, changed]) await tx.read(key);
        await writer.transact((other) => set(other, changed, attempts));
        await runtime.sleep(SLOW_MS);
      };
      await runtime.settle(reader.transact(body, { readOnly: true, maxRetries: 12 }), 60_000);
      expect(attempts).toBe(wanted);
      const ranges = commit.mock.calls.flatMap(([, requests]) => requests.get(0)?.ranges ?? []);
      expect(ranges[0]).toMatchObject({ low: keys[0] });
    }),
);

// A refusal names one range, and a shard holds back the writers of a range only after two.
test("a slow reader of four busy ranges in each shard ends with its second attempt", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const prefixes = ["f", "h", "j", "l"];
    const rows = batch(1);
    // To shorten the simulation, the writers rest while that makes no difference to the reader.
    let [idleUntil, isOver] = [0, false];
    const keys = prefixes.flatMap((prefix) => [0, 1].map((shard) => keyIn(cluster, shard, prefix)));
    // A node's first commit in a shard waits for its feature version, which would shift the schedule below.
    const warming = cluster.node(1).session();
    await runtime.settle(warming.transact((tx) => keys.map((key) => tx.write(key, rows))));
    const writers = keys.map(async (key) => {
      const session = cluster.node(2).session();
      while (!isOver) {
        await session.transact((tx) => tx.write(key, rows));
        if (idleUntil > runtime.now()) await runtime.sleep(idleUntil - runtime.now());
      }
    });
    await runtime.elapse(50);
    const body = async (tx: ClusterTransaction) => {
      await Promise.all(prefixes.map((prefix) => scanKeys(tx, { prefix })));
      idleUntil = runtime.now() + SLOW_MS - 50;
      await runtime.sleep(SLOW_MS);
    };
    const reading = cluster.node(1).session().transact(body, { maxRetries: 1 });
    const error = await runtime.settle(reading, 60_000).catch((error: unknown) => error);
    isOver = true;
    await runtime.settle(Promise.all(writers));
    expect(error).toBeUndefined();
  }));
