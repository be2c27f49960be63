/**
 * Tests transactions on all nodes that need the same keys. They use advisory locks (TX-33), even if nodes
 * that hold a lock are lost.
 */
import type { ClusterSession, ClusterTransaction } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { batch, EVEN, inCluster, numberIn, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const SYNC_MEAN_US = 500;

/** Adds one to a key of each shard. */
async function increment(tx: ClusterTransaction): Promise<void> {
  for (const key of [EVEN, ODD]) tx.write(key, batch((numberIn(await tx.read(key)) || 0) + 1));
}

/**
 * Each of `callers` callers on the given nodes increments the keys several times. Returns how often the
 * bodies ran, and the longest duration in milliseconds.
 */
async function contend(cluster: TestCluster, nodes: readonly number[], callers: number, times: number) {
  const { runtime } = cluster;
  let [attempts, longest] = [0, 0];
  const call = async (session: ClusterSession) => {
    for (let done = 0; done < times; done++) {
      const begun = runtime.now();
      await session.transact((tx) => {
        attempts++;
        return increment(tx);
      });
      longest = Math.max(longest, runtime.now() - begun);
    }
  };
  const sessions = Array.from({ length: callers }, (_, caller) =>
    cluster.node(nodes[caller % nodes.length]!).session(),
  );
  await runtime.settle(Promise.all(sessions.map(call)), 300_000);
  return { attempts, longest };
}

async function totals(cluster: TestCluster, node: number): Promise<number[]> {
  const session = cluster.node(node).session();
  const read = async (tx: ClusterTransaction) => [
    numberIn(await tx.read(EVEN)),
    numberIn(await tx.read(ODD)),
  ];
  return cluster.runtime.settle(session.transact(read, { readOnly: true }));
}

describe("transactions that contend for the same keys", () => {
  test("commit one after the other, with few attempts and short waits", () =>
    inCluster({ syncMeanUs: SYNC_MEAN_US }, async (cluster) => {
      const [callers, times] = [24, 5];
      const { attempts, longest } = await contend(cluster, [1, 2, 3], callers, times);
      expect(await totals(cluster, 1)).toEqual([callers * times, callers * times]);
      expect(attempts / (callers * times)).toBeLessThan(3.5);
      expect(longest).toBeLessThan(1500);
      const given = cluster.running.reduce(
        (sum, node) => sum + node.replicaOf(0)!.advisoryLocks.counters.granted,
        0,
      );
      expect(given).toBeGreaterThan(callers);
      await cluster.runtime.elapse(1000);
      for (const node of cluster.running) {
        const { waiting, held } = node.replicaOf(0)!.advisoryLocks;
        expect([waiting, held, node.advisoryLocks.isEmpty]).toEqual([0, 0, true]);
      }
    }));

  test("TX-33 hand a lock over at the commit, without the client's release", () =>
    inCluster({}, async (cluster) => {
      await cluster.until(() => cluster.leaderOf(0) !== undefined);
      const { advisoryLocks } = cluster.node(cluster.leaderOf(0)!).replicaOf(0)!;
      const node = cluster.node(1);
      node.advisoryLocks.add({ written: [EVEN], read: [] });
      const ask = node.router.ask.bind(node.router);
      node.router.ask = (shard, sent, ...rest) =>
        sent.kind === "turn" && sent.request.written.length === 0
          ? new Promise(() => {})
          : ask(shard, sent, ...rest);
      await cluster.runtime.settle(node.session().transact((tx) => tx.write(EVEN, batch(1))));
      expect([advisoryLocks.held, advisoryLocks.counters]).toEqual([
        0,
        { granted: 1, expired: 0, denied: 0 },
      ]);
    }));

  test("TX-1 get a new random id for each attempt under one lock", () =>
    inCluster({}, async (cluster) => {
      await cluster.until(() => cluster.leaderOf(0) !== undefined);
      const replica = cluster.node(cluster.leaderOf(0)!).replicaOf(0)!;
      const ids: number[] = [];
      const certify = replica.certify.bind(replica);
      replica.certify = (request) => {
        ids.push(request.id.random);
        return certify(request);
      };
      const node = cluster.node(cluster.leaderOf(0)!);
      let attempts = 0;
      const overtaken = async (tx: ClusterTransaction) => {
        await tx.read(EVEN);
        if (++attempts <= 3)
          await node.session().transact((other) => other.write(EVEN, batch(0)), { maxRetries: 0 });
        tx.write(EVEN, batch(1));
      };
      await cluster.runtime.settle(node.session().transact(overtaken));
      expect([attempts, new Set(ids).size]).toEqual([4, 7]);
    }));

  test("keep their locks and their order while the bodies are slower than a lease", () =>
    inCluster({}, async (cluster) => {
      const { runtime } = cluster;
      let attempts = 0;
      const slow = async (tx: ClusterTransaction) => {
        attempts++;
        await increment(tx);
        await new Promise<void>((resolve) => runtime.schedule(1500, resolve));
      };
      const calls = [1, 2, 3, 1, 2, 3].map((node) => cluster.node(node).session().transact(slow));
      await runtime.settle(Promise.all(calls), 60_000);
      expect(await totals(cluster, 1)).toEqual([6, 6]);
      expect(attempts).toBeLessThanOrEqual(3 * calls.length);
      expect(cluster.node(cluster.leaderOf(0)!).replicaOf(0)!.advisoryLocks.counters.expired).toBe(0);
    }));

  test("continue if the body of a lock holder hangs", () =>
    inCluster({}, async (cluster) => {
      await cluster.until(() => cluster.leaderOf(0) !== undefined);
      const { advisoryLocks } = cluster.node(cluster.leaderOf(0)!).replicaOf(0)!;
      const node = cluster.node(1);
      node.advisoryLocks.add({ written: [EVEN], read: [] });
      let ran = 0;
      void node.session().transact((tx) => (++ran === 1 ? increment(tx) : new Promise<void>(() => {})));
      await cluster.until(() => ran === 2);
      await cluster.runtime.settle(node.session().transact(increment), 10_000);
      expect([advisoryLocks.counters.expired, await totals(cluster, 1)]).toEqual([1, [1, 1]]);
    }));

  test("continue after a node that holds locks is lost, as soon as the locks expire", () =>
    inCluster({ syncMeanUs: SYNC_MEAN_US }, async (cluster) => {
      await cluster.until(() => cluster.leaderOf(0) !== undefined);
      const leader = cluster.leaderOf(0)!;
      const lost = cluster.ids.find((id) => id !== leader)!;
      const request = { token: 7, since: 0 as never, written: [EVEN, ODD], read: [] };
      const { router } = cluster.node(lost);
      const response = await cluster.runtime.settle(router.ask(0, { kind: "turn", request }));
      expect(response).toEqual({ kind: "turn", isGranted: true });
      cluster.crash(lost);
      const nodes = cluster.ids.filter((id) => id !== lost);
      await contend(cluster, nodes, 8, 2);
      expect(await totals(cluster, leader)).toEqual([16, 16]);
    }));

  test("continue after the leader that grants the locks is lost", () =>
    inCluster({ syncMeanUs: SYNC_MEAN_US }, async (cluster) => {
      await cluster.until(() => cluster.leaderOf(0) !== undefined);
      const leader = cluster.leaderOf(0)!;
      const nodes = cluster.ids.filter((id) => id !== leader);
      const contending = contend(cluster, nodes, 8, 5);
      await cluster.runtime.elapse(30);
      cluster.crash(leader);
      await contending;
      const [even, odd] = await totals(cluster, nodes[0]!);
      expect([even, odd]).toEqual([40, 40]);
    }));
});

test.each([
  ["a transaction that can retry yields to the lock holders", {}, 2],
  ["a transaction that cannot retry proceeds anyway", { maxRetries: 0 }, 1],
])("%s", (_, options, attempts) =>
  inCluster({}, async (cluster) => {
    const node = cluster.node(1);
    node.advisoryLocks.add({ written: [EVEN], read: [] });
    let ran = 0;
    const body = (tx: ClusterTransaction) => {
      ran++;
      return increment(tx);
    };
    await cluster.runtime.settle(node.session().transact(body, options));
    expect(ran).toBe(attempts);
    expect(await totals(cluster, 2)).toEqual([1, 1]);
  }),
);

test.each([
  ["waits", (): Promise<void> => new Promise(() => {})],
  ["returns", () => undefined],
])("whose body %s when it is aborted while holding a lock has released the lock", (_, end) =>
  inCluster({}, async (cluster) => {
    await cluster.until(() => cluster.leaderOf(0) !== undefined);
    const node = cluster.node(1);
    const others = { written: [EVEN], read: [] };
    node.advisoryLocks.add(others);
    const { advisoryLocks } = cluster.node(cluster.leaderOf(0)!).replicaOf(0)!;
    const aborting = new AbortController();
    let ran = 0;
    const body = (tx: ClusterTransaction) => {
      if (++ran === 1) return increment(tx);
      expect([advisoryLocks.held, advisoryLocks.counters.granted]).toEqual([1, 1]);
      aborting.abort();
      return end();
    };
    const aborted = node.session().transact(body, { signal: aborting.signal });
    await expect(cluster.runtime.settle(aborted)).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
    node.advisoryLocks.remove(others);
    expect(node.advisoryLocks.isEmpty).toBe(true);
    await cluster.runtime.elapse(50);
    expect([advisoryLocks.held, advisoryLocks.counters.expired]).toEqual([0, 0]);
  }),
);

test.each([
  [EVEN, 0],
  [ODD, 1],
])("the shard of a contended row of %s is the home, where no prepare locks the row", (hot, shard) =>
  inCluster({}, async (cluster) => {
    const Count = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });
    const node = cluster.node(1);
    const upsert = (ids: (table: string) => number) =>
      node.session().transact(async (tx) => {
        for (const table of [EVEN, ODD]) {
          const value = (await tx.table(table, Count).get(ids(table)))?.value ?? 0;
          tx.table(table, Count).upsert({ id: ids(table), value: value + 1 });
        }
      });
    await cluster.runtime.settle(upsert(() => 0));
    const homes: number[] = [];
    const commit = node.coordinators.commit.bind(node.coordinators);
    node.coordinators.commit = (id, requests) => {
      if (node.advisoryLocks.wanted(`${hot}\u00000`) > 1) homes.push(id.home);
      return commit(id, requests);
    };
    const calls = [1, 2, 3, 4, 5, 6].map((caller) => upsert((table) => (table === hot ? 0 : caller)));
    await cluster.runtime.settle(Promise.all(calls));
    expect(new Set(homes)).toEqual(new Set([shard]));
  }),
);

test("a follower denies a lock request", () =>
  inCluster({}, async (cluster) => {
    await cluster.until(() => cluster.leaderOf(0) !== undefined);
    const follower = cluster.ids.find((id) => id !== cluster.leaderOf(0))!;
    const request = { token: 7, since: 0 as never, written: [EVEN], read: [] };
    const asked = cluster.node(follower).serve(0, { kind: "turn", request });
    expect(await cluster.runtime.settle(asked)).toEqual({ kind: "turn", isGranted: false });
  }));
