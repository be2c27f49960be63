// Tests that a slow transaction commits beside fast writers that never conflict with each other (TX-56).

import { ClusterSession, type ClusterTransaction } from "@khonsu/cluster";
import { type IsolationLevel, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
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
function startWriters(cluster: Cluster, steps: readonly Step[]): () => Promise<number[]> {
  const { runtime } = cluster;
  let isOver = false;
  const writers = steps.map(async (step, i) => {
    const session = cluster.node(2 + (i % 2)).session();
    let longestMs = 0;
    for (let count = 0; !isOver; count++) {
      await runtime.sleep(200);
      const begun = runtime.now();
      await session.transact((tx) => step(tx, count));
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
    expect(rivalMs).toBeLessThan(SLOW_MS + 500);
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
    expect((await stop())[0]).toBeLessThan(SLOW_MS + 500);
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
    expect(runtime.now() - begun).toBeLessThan(3 * SLOW_MS + 500);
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
    const reading = session.transact((tx) => slow(tx, 0), { maxRetries: 6 });
    await expect(runtime.settle(reading, 60_000)).rejects.toMatchObject({ code: "KHONSU_RETRIES_EXHAUSTED" });
    expect(Math.max(...(await stop()))).toBeLessThan(100);
  }));
