// Tests that a slow transaction commits beside fast writers that never conflict with each other (TX-56).

import { ClusterSession, type ClusterTransaction, type ClusterTransactOptions } from "@khonsu/cluster";
import { type IsolationLevel, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import {
  batch,
  EVEN,
  inCluster,
  migration,
  ODD,
  outsideSession,
} from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { withinLimit } from "../../../testkit/src/simulator/cluster/values/message-limit.ts";

const SLOW_MS = 2500;
const Seat = rowType(
  { id: new Int32(), seat: new Int32() },
  { key: "id", indexes: { bySeat: { on: ["seat"] } } },
);

type Cluster = Parameters<Parameters<typeof inCluster>[1]>[0];
type Step = (tx: ClusterTransaction, count: number) => Promise<unknown>;

const seats = (tx: ClusterTransaction, key = EVEN) => tx.table(key, Seat);
const get =
  (id: number, key = EVEN): Step =>
  (tx) =>
    seats(tx, key).get(id);
const put =
  (id: number, key = EVEN): Step =>
  async (tx, seat) =>
    seats(tx, key).upsert({ id, seat });
const both =
  (...steps: Step[]): Step =>
  async (tx, count) => {
    for (const step of steps) await step(tx, count);
  };
const readAll: Step = (tx) => tx.read(EVEN);
const writeAll: Step = async (tx) => tx.write(EVEN, Seat.toBatch([{ id: 1, seat: 1 }]));
const readLast: Step = (tx) => seats(tx).by("bySeat").page({ reverse: true, limit: 1 });
const scan: Step = async (tx) => {
  for await (const _ of tx.scan({ prefix: "log/" }));
};

/** Runs each step in a loop, as a client of its own. Resolves with the longest transaction of each. */
function startWriters(
  cluster: Cluster,
  steps: readonly Step[],
  options: ClusterTransactOptions = {},
  firstNode = 2,
): () => Promise<number[]> {
  const { runtime } = cluster;
  let isOver = false;
  const writers = steps.map(async (step, i) => {
    const session = cluster.node(firstNode + (i % 2)).session();
    let longestMs = 0;
    for (let count = 0; !isOver; count++) {
      await runtime.sleep(200);
      const begun = runtime.now();
      await session.transact((tx) => step(tx, count), options);
      longestMs = Math.max(longestMs, runtime.now() - begun);
    }
    return longestMs;
  });
  return () => {
    isOver = true;
    return runtime.settle(Promise.all(writers), 60_000);
  };
}

async function withTables(cluster: Cluster) {
  const session = cluster.node(1).session();
  const fill = (tx: ClusterTransaction) => both(put(1), put(2), put(1, ODD), put(2, ODD))(tx, 0);
  await cluster.runtime.settle(session.transact(fill));
  return session;
}

/** What the slow transaction does before and after its pause, and what the fast ones do. */
const CASES: [string, Step, Step, Step, IsolationLevel?][] = [
  ["a whole table", readAll, writeAll, put(1)],
  ["a summary of a table in another shard", readAll, put(1, ODD), put(1)],
  ["a row", get(1), put(1), both(get(1), put(1))],
  ["a row under repeatable read", get(1), put(1), put(1), "repeatable-read"],
  ["a table under repeatable read", readAll, writeAll, put(1), "repeatable-read"],
  ["rows in two shards", both(get(1), get(1, ODD)), put(1), both(put(1), put(1, ODD))],
  ["the end of an index", readLast, put(2, ODD), (tx, count) => put(100 + count)(tx, count + 1)],
  ["a range of keys", scan, put(1), async (tx, count) => tx.write(`log/${count}`, batch(count))],
];

test.each(CASES)("%s", (_, before, after, fast, isolation = "serializable") =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [fast, put(3, ODD)]);
    let attempts = 0;
    const slow = both(before, () => runtime.sleep(SLOW_MS), after);
    await runtime.settle(
      session.transact((tx) => slow(tx, ++attempts), { isolation, maxRetries: 2 }),
      60_000,
    );
    const [rivalMs, otherMs] = await stop();
    expect(attempts).toBe(3);
    expect(rivalMs).toBeLessThan(SLOW_MS + 600);
    expect(otherMs).toBeLessThan(100);
  }),
);

test("a transaction that has to upload its rows passes its own claim", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    await withTables(cluster);
    const stop = startWriters(cluster, [put(1)]);
    const { clock, coordinators, router } = cluster.node(1);
    const coordinator = withinLimit(coordinators, 2 ** 16);
    const rows = Seat.toBatch(Array.from({ length: 10_000 }, (_, id) => ({ id, seat: id })));
    const slow = both(
      readAll,
      () => runtime.sleep(SLOW_MS),
      async (tx) => tx.write(EVEN, rows),
    );
    const session = new ClusterSession({ shards: router, coordinator, clock, runtime });
    await runtime.settle(
      session.transact((tx) => slow(tx, 0), { maxRetries: 2 }),
      60_000,
    );
    expect((await stop())[0]).toBeLessThan(SLOW_MS + 600);
  }));

test("if the nodes reject claims, as earlier releases do, the attempts continue without delay", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    for (const replica of cluster.running.flatMap(({ replicas }) => replicas)) {
      const serve = replica.serve.bind(replica);
      replica.serve = async (request) =>
        request.kind === "claim" ? { kind: "unavailable", message: "" } : serve(request);
    }
    const stop = startWriters(cluster, [put(1)]);
    const begun = runtime.now();
    const slow = both(readAll, () => runtime.sleep(SLOW_MS), writeAll);
    const writing = session.transact((tx) => slow(tx, 0), { maxRetries: 2 });
    await expect(runtime.settle(writing, 60_000)).rejects.toMatchObject({ code: "KHONSU_RETRIES_EXHAUSTED" });
    expect(runtime.now() - begun).toBeLessThan(3 * SLOW_MS + 600);
    await stop();
  }));

test("a transaction that uses other rows each time claims their table in the end", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    let attempts = 0;
    const stop = startWriters(cluster, [(tx, count) => put(100 + attempts)(tx, count)]);
    const slow = (tx: ClusterTransaction) =>
      both(get(100 + ++attempts), () => runtime.sleep(SLOW_MS), put(1))(tx, 0);
    await runtime.settle(session.transact(slow, { maxRetries: 4 }), 60_000);
    await stop();
    expect(attempts).toBe(5);
  }));

test("slow transactions commit one after the other, and the fast ones continue between them", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    await withTables(cluster);
    const stop = startWriters(cluster, [put(1), both(get(2), put(2))]);
    const slow = [1, 2, 3].map((id) => {
      const body = both(readAll, () => runtime.sleep(SLOW_MS), put(10 + id));
      return cluster
        .node(id)
        .session()
        .transact((tx) => body(tx, 0), { maxRetries: 8 });
    });
    await runtime.settle(Promise.all(slow), 60_000);
    expect(Math.max(...(await stop()))).toBeLessThan(4 * SLOW_MS);
  }));

test.each([
  ["throws", () => Promise.reject(new Error("no")), 200],
  ["writes nothing", () => Promise.resolve(), 200],
  ["never ends", () => new Promise(() => {}), 2 * SLOW_MS + 1500],
])("if the attempt with the claim %s, the others continue", (_, last, waitMs) =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [put(1)]);
    let attempts = 0;
    const slow = both(readAll, () => runtime.sleep(SLOW_MS), writeAll);
    session.transact((tx) => (++attempts < 3 ? slow(tx, 0) : last())).catch(() => {});
    await runtime.elapse(2 * SLOW_MS + 1000);
    expect(attempts).toBe(3);
    expect((await stop())[0]).toBeLessThan(waitMs);
  }),
);

test("a slow reader holds back no writer", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [put(1), put(1, ODD)]);
    const slow = both(
      get(1),
      () => runtime.sleep(SLOW_MS),
      get(1, ODD),
      () => runtime.sleep(SLOW_MS),
    );
    const reading = session.transact((tx) => slow(tx, 0), { maxRetries: 1 });
    await runtime.settle(reading, 60_000);
    expect(Math.max(...(await stop()))).toBeLessThan(100);
  }));

const slowWrite =
  (cluster: Cluster, milliseconds: number, more: Step = writeAll) =>
  (tx: ClusterTransaction) =>
    both(readAll, () => cluster.runtime.sleep(milliseconds), more)(tx, 0);

test("writers that read nothing wait without a retry, also in two shards", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [put(1), both(put(2), put(2, ODD))], { maxRetries: 0 });
    await cluster.runtime.settle(session.transact(slowWrite(cluster, SLOW_MS, put(9))), 60_000);
    expect(Math.min(...(await stop()))).toBeGreaterThan(SLOW_MS / 2);
  }));

test("a writer that times out while it waits has no unknown outcome", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [put(1)]);
    const writing = session.transact(slowWrite(cluster, SLOW_MS));
    await runtime.elapse(2 * SLOW_MS + 500);
    const rival = cluster
      .node(2)
      .session()
      .transact((tx) => put(2)(tx, 0), { timeout: 1000 });
    await expect(runtime.settle(rival)).rejects.toMatchObject({ code: "KHONSU_TIMEOUT" });
    await runtime.settle(writing);
    await stop();
  }));

test("an attempt that no claim can cover holds back nobody", () =>
  inCluster({ isOnTime: true, nodes: 1 }, async (cluster) => {
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [put(1)], {}, 1);
    const writing = session.transact(slowWrite(cluster, 30_000), { maxRetries: 2 });
    await expect(cluster.runtime.settle(writing, 100_000)).rejects.toMatchObject({
      code: "KHONSU_RETRIES_EXHAUSTED",
    });
    expect((await stop())[0]).toBeLessThan(100);
  }));

test("a body that waits for a writer which it holds back soon requests no claims", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [put(1)]);
    const inner: Step = () => session.transact((tx) => put(2)(tx, 0));
    const writing = session.transact(slowWrite(cluster, 100, both(inner, put(3))), { maxRetries: 30 });
    await expect(cluster.runtime.settle(writing, 60_000)).rejects.toMatchObject({
      code: "KHONSU_RETRIES_EXHAUSTED",
    });
    expect((await stop())[0]).toBeLessThan(5000);
  }));

test("a write whose conflicts are resolved is not claimed", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const session = await withTables(cluster);
    const log: Step = async (tx) => tx.append("log", batch(1), { onConflict: "append", keyColumn: null });
    const stop = startWriters(cluster, [put(1), log]);
    await cluster.runtime.settle(
      session.transact(slowWrite(cluster, SLOW_MS, log), { maxRetries: 2 }),
      60_000,
    );
    expect((await stop())[1]).toBeLessThan(100);
  }));

test("a writer on a node without a replica is held back too", () =>
  inCluster({ isOnTime: true, nodes: 5, shards: 1 }, async (cluster) => {
    await cluster.runtime.elapse(2000);
    const replicas = cluster.node(1).router.placement.replicasOf(0);
    const outside = [1, 2, 3, 4, 5].find((node) => !replicas.includes(node))!;
    // A router that knows no leader tries the first replica.
    const placement = cluster.node(outside).router.placement;
    const replicasOf = placement.replicasOf.bind(placement);
    const isLeader = (node: number) => Number(node === cluster.leaderOf(0));
    placement.replicasOf = (shard) => replicasOf(shard).toSorted((a, b) => isLeader(a) - isLeader(b));
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [put(1)], {}, outside);
    await cluster.runtime.settle(session.transact(slowWrite(cluster, SLOW_MS), { maxRetries: 2 }), 60_000);
    expect((await stop())[0]).toBeGreaterThan(SLOW_MS / 2);
  }));

test("a node without a replica waits only once for a leader that has died", () =>
  inCluster({ isOnTime: true, nodes: 5, shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    await runtime.elapse(2000);
    const replicas = cluster.node(1).router.placement.replicasOf(0);
    const session = cluster.node([1, 2, 3, 4, 5].find((node) => !replicas.includes(node))!).session();
    await runtime.settle(session.transact((tx) => put(1)(tx, 0)));
    cluster.crash(cluster.leaderOf(0)!);
    let waits = 0;
    for (let i = 0; i < 3; i++) {
      await runtime.elapse(2500);
      const begun = runtime.now();
      await runtime.settle(session.transact((tx) => get(1)(tx, 0)));
      if (runtime.now() - begun > 1000) waits++;
    }
    expect(waits).toBeLessThanOrEqual(1);
  }));

test("a writer that waits sends its commit only once more", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    const stop = startWriters(cluster, [put(1)]);
    const writing = session.transact(slowWrite(cluster, SLOW_MS, put(9)));
    await runtime.elapse(2 * SLOW_MS + 200);
    using commits = vi.spyOn(cluster.node(3).coordinators, "commit");
    await runtime.settle(
      cluster
        .node(3)
        .session()
        .transact((tx) => both(put(2), put(2, ODD))(tx, 0)),
    );
    expect(commits).toHaveBeenCalledTimes(2);
    await runtime.settle(writing);
    await stop();
  }));

test("a claimant passes its own claim again after a function has resolved a conflict", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { placement, runtime } = cluster;
    const session = await withTables(cluster);
    const keys = [..."cdefghijklmn"].filter((key) => placement.shardOf(key) === placement.shardOf(ODD));
    let attempts = 0;
    const stop = startWriters(cluster, [
      put(1),
      async (tx, count) => tx.write(keys[attempts]!, batch(count)),
    ]);
    const resolved: Step = async (tx) => tx.write(keys[attempts]!, batch(1), { onConflict: () => "drop" });
    const slow = slowWrite(cluster, SLOW_MS, both(put(9), resolved));
    const begun = runtime.now();
    await runtime.settle(
      session.transact((tx) => {
        attempts++;
        return slow(tx);
      }),
    );
    expect(runtime.now() - begun).toBeLessThan(3 * SLOW_MS + 500);
    await stop();
  }));

test.each([0, 1, 2, 3, 4])(
  "a writer that is aborted %i microtasks after its wait reports the truth",
  (delay) =>
    inCluster({ isOnTime: true, nodes: 1 }, async (cluster) => {
      const { runtime } = cluster;
      const session = await withTables(cluster);
      const { clock, coordinators: coordinator, router } = cluster.node(1);
      const request = { token: 7, since: clock.next(), holdMs: 500, keys: [EVEN], ranges: [], rows: [] };
      await runtime.settle(router.ask(router.placement.shardOf(EVEN), { kind: "claim", request }));
      const controller = new AbortController();
      const abortSoon = async () => {
        for (let i = 0; i < delay; i++) await undefined;
        controller.abort();
      };
      const ask: typeof router.ask = async (shard, asked) => {
        const response = await router.ask(shard, asked);
        if (asked.kind === "awaitClaim") void abortSoon();
        return response;
      };
      const shards = { placement: router.placement, ask };
      const rival = new ClusterSession({ shards, coordinator, clock, runtime });
      const writing = rival.transact((tx) => put(9)(tx, 0), { signal: controller.signal });
      const code = await runtime.settle(writing.catch((error) => error.code));
      await runtime.elapse(1000);
      const row = await runtime.settle(session.transact((tx) => get(9)(tx, 0)));
      expect(code).toBe(row === undefined ? "KHONSU_ABORTED" : "KHONSU_IN_DOUBT");
    }),
);

test.each([
  ["each attempt", 1],
  ["only the attempt with the claim", 3],
])("the older of two claimants goes first in a shard where %s writes without a claim", (_, firstToWrite) =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    // Shorter bodies would take turns at an advisory lock.
    const slowMs = 8000;
    const log: Step = async (tx, seat) =>
      tx.table(ODD, Seat, { onConflict: "replace" }).upsert({ id: 1, seat });
    const stop = startWriters(cluster, [put(1), log]);
    let attempts = 0;
    const older = session.transact((tx) => {
      const last = ++attempts < firstToWrite ? put(8) : log;
      return slowWrite(cluster, slowMs, last)(tx);
    });
    await runtime.elapse(300);
    const body = both(
      (tx) => tx.read(ODD),
      () => runtime.sleep(slowMs),
      put(9),
    );
    const younger = cluster
      .node(2)
      .session()
      .transact((tx) => body(tx, 0));
    await runtime.settle(Promise.all([older, younger]), 120_000);
    expect(attempts).toBe(3);
    expect(Math.max(...(await stop()))).toBeLessThan(2.5 * slowMs);
  }),
);

test("the older of two claimants goes first in a shard whose leader has lost its claim", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    const slowMs = 8000;
    const stop = startWriters(cluster, [put(1), put(1, ODD)]);
    const { clock, coordinators: coordinator, router } = cluster.node(1);
    const shard = router.placement.shardOf(ODD);
    let isLost = false;
    const ask: typeof router.ask = (to, asked) => {
      if (isLost || to !== shard || asked.kind !== "claim") return router.ask(to, asked);
      isLost = true;
      return Promise.reject(new Error("The leader has changed"));
    };
    const shards = { placement: router.placement, ask };
    let attempts = 0;
    const older = new ClusterSession({ shards, coordinator, clock, runtime }).transact((tx) => {
      attempts++;
      return slowWrite(cluster, slowMs, put(8, ODD))(tx);
    });
    await runtime.elapse(300);
    const body = both(
      (tx) => tx.read(ODD),
      () => runtime.sleep(slowMs),
      put(9),
    );
    await runtime.settle(Promise.all([older, session.transact((tx) => body(tx, 0))]), 120_000);
    expect([isLost, attempts]).toEqual([true, 3]);
    await stop();
  }));

test("if claimed keys migrate, their writers continue and the next claim goes to the new shard", () =>
  inCluster({ isOnTime: true, shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withTables(cluster);
    const seatOf = async (tx: ClusterTransaction) => (await seats(tx, ODD).get(1))!.seat;
    const increment = async (tx: ClusterTransaction) => put(1, ODD)(tx, (await seatOf(tx)) + 1);
    let fastCommits = 0;
    const stop = startWriters(cluster, [
      (tx, count) => {
        fastCommits = count + 1;
        return increment(tx);
      },
    ]);
    let attempts = 0;
    const slow = both(seatOf, () => runtime.sleep(SLOW_MS), increment);
    const writing = outsideSession(cluster).transact((tx) => slow(tx, ++attempts), { maxRetries: 3 });
    await runtime.elapse(2 * SLOW_MS + 500);
    await migration(cluster, { kind: "split", shard: 0 });
    expect([attempts, cluster.placement.shardOf(ODD)]).toEqual([3, 1]);
    await runtime.settle(writing, 2 * SLOW_MS);
    expect((await stop())[0]).toBeLessThan(2 * SLOW_MS + 600);
    expect(await runtime.settle(session.transact(seatOf))).toBe(fastCommits + 1);
  }));

test("no increment is lost if claimed keys are merged away and their new leader then dies", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    await withTables(cluster);
    // The leaders are balanced at first.
    await runtime.elapse(20_000);
    const [doomed, shard] = [cluster.leaderOf(0)!, cluster.placement.shardOf(ODD)];
    const [own, rival] = [
      cluster.node((doomed % 3) + 1).session(),
      cluster.node(((doomed + 1) % 3) + 1).session(),
    ];
    const seatOf = async (tx: ClusterTransaction) => (await seats(tx, ODD).get(1))!.seat;
    const increment = async (tx: ClusterTransaction) => put(1, ODD)(tx, (await seatOf(tx)) + 1);
    let [attempts, fastCommits, isOver] = [0, 0, false];
    const slow = both(seatOf, () => runtime.sleep(SLOW_MS), increment);
    const writing = own.transact((tx) => slow(tx, ++attempts), { maxRetries: 4 });
    const fast = (async () => {
      for (; !isOver; fastCommits++) {
        await runtime.sleep(200);
        await rival.transact(increment);
      }
    })();
    await cluster.until(() => attempts === 3);
    await migration(cluster, { kind: "merge", shard, into: 0 });
    expect([attempts, shard, cluster.leaderOf(0)]).toEqual([3, 1, doomed]);
    cluster.crash(doomed);
    await runtime.settle(writing, 6 * SLOW_MS);
    isOver = true;
    await runtime.settle(fast);
    expect(await runtime.settle(own.transact(seatOf))).toBe(fastCommits + 1);
  }));
