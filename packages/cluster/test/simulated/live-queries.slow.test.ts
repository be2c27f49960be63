/** LQ-1, LQ-2 and LQ-6 in a simulated cluster, in which an outage of minutes takes no real time. */
import type { ClusterSession, ClusterTransaction } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32, tableFromArrays } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const Item = rowType(
  { id: new Int32(), group: new Int32() },
  { key: "id", indexes: { byGroup: { on: ["group"] } } },
);
const one = (n: number) => tableFromArrays({ n: Int32Array.of(n) });
const numberAt = async (tx: ClusterTransaction, key: string): Promise<number> =>
  (await tx.read(key))?.getChild("n")?.get(0) ?? 0;

async function open(shards: number) {
  const cluster = await TestCluster.open({ seed: 3, nodes: 3, shards });
  onTestFinished(() => cluster.close());
  const { runtime } = cluster;
  const pass = (milliseconds: number) =>
    runtime.settle(new Promise<void>((resolve) => runtime.schedule(milliseconds, resolve)), 2 * milliseconds);
  const commit = (body: (tx: ClusterTransaction) => unknown, node = 2) =>
    runtime.settle(cluster.node(node).session().transact(body));
  return { cluster, pass, commit };
}

function follow<R>(session: ClusterSession, body: (tx: ClusterTransaction) => R | Promise<R>) {
  const [results, connections] = [[] as R[], [] as boolean[]];
  const query = session.live(body, { onConnectionChange: (connected) => connections.push(connected) });
  void (async () => {
    for await (const result of query) results.push(result);
  })();
  onTestFinished(() => query[Symbol.dispose]());
  return { query, results, connections };
}

test("LQ-1: queries of rows and ranges stay idle for minutes while other rows change", async () => {
  const { cluster, pass, commit } = await open(1);
  const put = (id: number, group: number) => commit((tx) => tx.table("items", Item).upsert({ id, group }));
  await commit((tx) => tx.defineTable("items", Item));
  await put(1, 1);
  const session = cluster.node(1).session();
  const row = follow(session, async (tx) => (await tx.table("items", Item).get(1))?.group);
  const range = follow(session, (tx) =>
    tx
      .table("items", Item)
      .by("byGroup")
      .count({ prefix: [2] }),
  );
  for (let id = 10; id < 40; id++) await put(id, 3).then(() => pass(5000));
  expect([row.results, range.results]).toEqual([[1], [0]]);
  await put(2, 2).then(() => pass(500));
  expect([row.results, range.results]).toEqual([[1], [0, 1]]);
  await put(1, 2).then(() => pass(500));
  expect([row.results, range.results]).toEqual([
    [1, 2],
    [0, 1, 2],
  ]);
});

test("LQ-2: every result over several shards is one snapshot, and the last one is current", async () => {
  const { cluster, pass, commit } = await open(3);
  const keys = ["a", "b", "c", "d", "e"];
  const { results } = follow(cluster.node(1).session(), async (tx) => {
    const values: number[] = [];
    for (const key of keys) values.push(await numberAt(tx, key));
    return values;
  });
  for (let n = 1; n <= 30; n++) await commit((tx) => keys.map((key) => tx.write(key, one(n))));
  await pass(1000);
  expect(results.filter((values) => new Set(values).size > 1)).toEqual([]);
  const firsts = results.map(([first]) => first!);
  expect(firsts).toEqual([...new Set(firsts)].sort((a, b) => a - b));
  expect(firsts.length).toBeGreaterThan(5);
  expect(firsts.at(-1)).toBe(30);
});

test("LQ-6: queries survive the loss of a majority, even if they start during it, and report it", async () => {
  const { cluster, pass, commit } = await open(1);
  await commit((tx) => tx.write("a", one(1)));
  const before = follow(cluster.node(1).session(), (tx) => numberAt(tx, "a"));
  await pass(500);
  for (const node of [2, 3]) cluster.crash(node);
  await pass(5000);
  const during = follow(cluster.node(1).session(), (tx) => numberAt(tx, "a"));
  await pass(180_000);
  expect([before.query.connected, during.query.connected]).toEqual([false, false]);
  await cluster.runtime.settle(Promise.all([cluster.start(2), cluster.start(3)]));
  await pass(15_000);
  await commit((tx) => tx.write("a", one(2))).then(() => pass(500));
  for (const { results, connections } of [before, during])
    expect([results, connections]).toEqual([
      [1, 2],
      [false, true],
    ]);
});
