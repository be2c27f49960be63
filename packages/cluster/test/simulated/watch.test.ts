import type { ClusterCommitEvent } from "@khonsu/cluster";
import { optional, type RowTableContext, rowType } from "@khonsu/core";
import { Int32, type RecordBatch, tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const batch = (value: number): RecordBatch => tableFromArrays({ value: Int32Array.of(value) }).batches[0]!;
const valueIn = (found: RecordBatch | undefined): unknown => found?.getChild("value")?.get(0);

/** Takes events until they contain `count` keys. */
async function take(events: AsyncIterator<ClusterCommitEvent>, count: number): Promise<ClusterCommitEvent[]> {
  const taken: ClusterCommitEvent[] = [];
  for (let reported = 0; reported < count;) {
    const { value, done } = await events.next();
    if (done === true) break;
    taken.push(value);
    reported += value.changes.length;
  }
  return taken;
}

const flat = (events: readonly ClusterCommitEvent[]) =>
  events.flatMap(({ changes }) => changes.map((change) => [change.key, change.kind, valueIn(change.batch)]));

test("a watch reports later commits in the order of each shard, and resumes from a timestamp", async () => {
  const cluster = await TestCluster.open({ seed: 3, nodes: 3, shards: 2 });
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  const write = (key: string, value: number) =>
    runtime.settle(session.transact((tx) => tx.write(key, batch(value))));
  await write("w/before", 0);
  const watching = cluster.node(2).session().watch({ prefix: "w/" });
  const first = take(watching, 6);
  await runtime.elapse(500);
  for (let value = 1; value <= 3; value++) await write("w/a", value);
  await runtime.settle(
    session.transact((tx) => {
      tx.write("w/a", batch(4));
      tx.write("w/b", batch(4));
      tx.write("unwatched", batch(4));
    }),
  );
  await runtime.settle(session.transact((tx) => tx.delete("w/a")));
  const seen = await runtime.settle(first);
  for (const shard of [0, 1]) {
    const timestamps = seen.filter((event) => event.shard === shard).map(({ timestamp }) => timestamp);
    expect(timestamps).toEqual([...timestamps].sort((a, b) => a - b));
  }
  const ofKey = (key: string) => flat(seen).filter(([each]) => each === key);
  expect(ofKey("w/a")).toEqual([
    ...[1, 2, 3, 4].map((value) => ["w/a", "put", value]),
    ["w/a", "delete", undefined],
  ]);
  expect(ofKey("w/b")).toEqual([["w/b", "put", 4]]);
  const both = seen.filter(({ changes }) => changes.some((change) => valueIn(change.batch) === 4));
  expect(new Set(both.map(({ timestamp }) => timestamp)).size).toBe(1);
  const second = seen.find(({ changes }) => changes.some((change) => valueIn(change.batch) === 2))!;
  const again = cluster.node(3).session().watch({ key: "w/a", fromTimestamp: second.timestamp });
  expect(flat(await runtime.settle(take(again, 3)))).toEqual(ofKey("w/a").slice(2));
  cluster.close();
});

test("a watch that starts below the GC threshold, or is aborted, ends with the matching error", async () => {
  const cluster = await TestCluster.open({
    seed: 4,
    nodes: 3,
    shards: 1,
    retention: { snapshotMs: 100, everyMs: 50 },
  });
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  await runtime.settle(session.transact((tx) => tx.write("a", batch(1))));
  const early = session.observed;
  await runtime.elapse(3000);
  await runtime.settle(session.transact((tx) => tx.write("a", batch(2))));
  await runtime.elapse(3000);
  const late = session.watch({ key: "a", fromTimestamp: early }).next();
  await expect(runtime.settle(late)).rejects.toMatchObject({ code: "KHONSU_WATCH_TOO_OLD" });
  const controller = new AbortController();
  const waiting = session.watch({ key: "a", signal: controller.signal }).next();
  await runtime.elapse(100);
  controller.abort(new Error("enough"));
  await expect(runtime.settle(waiting)).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
  cluster.close();
});

test("a watch resumes from the position of another, without duplicates or gaps", async () => {
  const cluster = await TestCluster.open({ seed: 5, nodes: 3, shards: 3 });
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  const keys = ["w/a", "w/b", "w/c", "w/d"];
  let next = 0;
  const writeSome = async (count: number) => {
    for (let i = 0; i < count; i++, next++) {
      await runtime.settle(session.transact((tx) => tx.write(keys[next % keys.length]!, batch(next))));
    }
  };
  const first = cluster.node(2).session().watch({ prefix: "w/" });
  expect(first.position).toBeUndefined();
  await runtime.settle(first.started);
  await writeSome(8);
  const reported = await runtime.settle(take(first, 5));
  const position = JSON.parse(JSON.stringify(first.position));
  await first.return();
  await writeSome(8);
  const second = cluster.node(3).session().watch({ prefix: "w/", resume: position });
  reported.push(...(await runtime.settle(take(second, 11))));
  const values = flat(reported).map(([, , value]) => Number(value));
  expect([...values].sort((a, b) => a - b)).toEqual(Array.from({ length: 16 }, (_, index) => index));
  // The position advances even while nothing is written, so that it does not become too old.
  const before = second.position!;
  await runtime.settle(
    session.transact((tx) => {
      for (const key of keys) tx.write(`other/${key}`, batch(0));
    }),
  );
  const waiting = second.next();
  await runtime.elapse(25_000);
  const after = second.position!;
  expect(Object.keys(after)).toEqual(["0", "1", "2"]);
  expect(Object.entries(after).every(([shard, timestamp]) => timestamp >= before[shard]!)).toBe(true);
  expect(Object.entries(after).some(([shard, timestamp]) => timestamp > before[shard]!)).toBe(true);
  waiting.catch(() => {});
  cluster.close();
});

test("the resume position is validated before any request is sent", async () => {
  const cluster = await TestCluster.open({ seed: 6, nodes: 1, shards: 2 });
  const session = cluster.node(1).session();
  const invalid = expect.objectContaining({ code: "KHONSU_INVALID_OPTION" });
  expect(() => session.watch({ resume: { "0": session.observed } })).toThrow(invalid);
  expect(() => session.watch({ resume: { "0": Number.NaN as never, "1": session.observed } })).toThrow(
    invalid,
  );
  const both = { resume: { "0": session.observed, "1": session.observed }, fromTimestamp: session.observed };
  expect(() => session.watch(both)).toThrow(invalid);
  cluster.close();
});

test("a watch reports the rows that a commit has changed, with the whole table", async () => {
  const cluster = await TestCluster.open({ seed: 3, nodes: 3, shards: 1 });
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  const Count = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
  const change = (body: (counts: RowTableContext<{ id: number; n: number }, "id">) => unknown) =>
    runtime.settle(session.transact(async (tx) => void (await body(tx.table("counts", Count)))));
  await change((counts) => counts.upsert({ id: 1, n: 1 }));
  const watching = cluster.node(2).session().watch({ key: "counts" });
  const reported = take(watching, 6);
  await runtime.elapse(500);
  await change((counts) => counts.upsert({ id: 2, n: 2 }));
  await change((counts) => {
    counts.upsert({ id: 3, n: 3 });
    return counts.delete(1);
  });
  await change((counts) => counts.update(2, { n: 4 }));
  await runtime.settle(session.transact((tx) => tx.write("counts", Count.toBatch([{ id: 5, n: 5 }]))));
  await change((counts) => counts.upsert({ id: 6, n: 6 }));
  await change((counts) => counts.delete(5));
  const rowsOf = (found: RecordBatch | undefined) => found && Count.rows(found).map(({ id, n }) => [id, n]);
  const changes = (await runtime.settle(reported)).flatMap((event) => event.changes);
  expect(changes.map(({ rows }) => rows && [rowsOf(rows.put), rows.deletedKeys])).toEqual([
    [[[2, 2]], []],
    [[[3, 3]], [1]],
    [[[2, 4]], []],
    undefined,
    [[[6, 6]], []],
    [[], [5]],
  ]);
  expect(changes.map((each) => rowsOf(each.batch)?.sort())).toEqual([
    [
      [1, 1],
      [2, 2],
    ],
    [
      [2, 2],
      [3, 3],
    ],
    [
      [2, 4],
      [3, 3],
    ],
    [[5, 5]],
    [
      [5, 5],
      [6, 6],
    ],
    [[6, 6]],
  ]);
  cluster.close();
});

test("the changed rows of a commit have the table's columns, whichever of its writes allowed null", async () => {
  const cluster = await TestCluster.open({ seed: 3, nodes: 3, shards: 1 });
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  const Strict = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
  const Loose = rowType({ id: new Int32(), n: optional(new Int32()) }, { key: "id" });
  await runtime.settle(session.transact((tx) => tx.table("counts", Loose).upsert({ id: 1, n: 1 })));
  const reported = take(cluster.node(2).session().watch({ key: "counts" }), 1);
  await runtime.elapse(500);
  await runtime.settle(
    session.transact((tx) => {
      tx.table("counts", Strict).upsert({ id: 2, n: 2 });
      tx.upsert("counts", Loose.toBatch([{ id: 3, n: null }]));
    }),
  );
  const { put } = (await runtime.settle(reported))[0]!.changes[0]!.rows!;
  expect(put.schema.fields[1]!.nullable).toBe(true);
  expect([...Loose.each([put])]).toEqual([
    { id: 2, n: 2 },
    { id: 3, n: null },
  ]);
  cluster.close();
});

test("watches get a large table one at a time, from one encoding", async () => {
  const cluster = await TestCluster.open({ seed: 5, nodes: 1, shards: 1, replicas: 1 });
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  const ids = Int32Array.from({ length: 150_000 }, (_, id) => id);
  for (const id of [ids.slice(0, 75_000), ids.slice(75_000)])
    await runtime.settle(session.transact((tx) => tx.append("t", tableFromArrays({ id, value: id }))));
  const order: string[] = [];
  const events = Array.from({ length: 4 }, async () => {
    const [event] = await take(session.watch({ key: "t" }), 1);
    order.push("event");
    runtime.schedule(0, () => order.push("other work"));
    return event!.changes[0]!.batch!.numRows;
  });
  await runtime.elapse(500);
  await runtime.settle(session.transact((tx) => tx.table("t").update(0, { value: 7 })));
  expect(await runtime.settle(Promise.all(events))).toEqual(Array(4).fill(ids.length));
  expect(order.indexOf("other work")).toBeLessThan(order.lastIndexOf("event"));
  expect(order).toContain("other work");
  const { value } = cluster.node(1).replicas[0]!.log.machine.versions.newest("t")!;
  expect(new Set([...value!.rows(), ...value!.rows()]).size).toBe(1);
  cluster.close();
});
