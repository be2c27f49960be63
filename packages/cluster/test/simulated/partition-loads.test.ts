// Large writes of partitioned tables, which are prepared in several shards.

import { rowType } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

const COLUMNS = { id: new Int32(), text: new Utf8() };
const Note = rowType(COLUMNS, { key: "id", partitionBy: ["id"], partitions: 8 });
const notes = (count: number, length: number) =>
  Note.toBatch(Array.from({ length: count }, (_, id) => ({ id, text: "x".repeat(length) })));

test("UP-11: neither a reader nor recovery aborts a load while one of its shards is slow", () =>
  inCluster({ shards: 3 }, async (cluster) => {
    const { runtime } = cluster;
    const [loader, reader] = [cluster.node(1).session(), cluster.node(2).session()];
    await runtime.settle(loader.transact((tx) => tx.defineTable("notes", Note)));
    const upload = await runtime.settle(loader.upload("notes", [notes(100, 100_000)], { inlineBytes: 0 }));
    let slow: { readonly shard: number; readonly ready: Promise<void> } | undefined;
    for (const replica of cluster.ids.flatMap((id) => [...cluster.node(id).replicas])) {
      const certify = replica.certify.bind(replica);
      vi.spyOn(replica, "certify").mockImplementation((request) => {
        const { shard } = replica.log;
        if (request.kind !== "prepare") return certify(request);
        slow ??= { shard, ready: new Promise((resolve) => runtime.schedule(4000, resolve)) };
        return slow.shard === shard ? slow.ready.then(() => certify(request)!) : certify(request);
      });
    }
    const loading = loader.transact((tx) => tx.load(upload), { maxRetries: 0 });
    await runtime.elapse(500);
    // A snapshot from before the prepare would not wait for it.
    await runtime.settle(reader.transact((tx) => tx.write("other", notes(1, 0))));
    const counting = reader.transact((tx) => tx.table("notes", Note).count());
    const [, count] = await runtime.settle(Promise.all([loading, counting]));
    expect([0, 100]).toContain(count);
    expect(await runtime.settle(reader.transact((tx) => tx.table("notes", Note).count()))).toBe(100);
  }));

test("PT-10: a conversion that would write too many rows is refused", () =>
  inCluster({ shards: 2 }, async (cluster) => {
    const session = cluster.node(1).session();
    const run = <T>(body: Parameters<typeof session.transact<T>>[0]) =>
      cluster.runtime.settle(session.transact(body));
    await run((tx) => tx.defineTable("notes", rowType(COLUMNS, { key: "id" })));
    await run((tx) => tx.append("notes", notes(8000, 0)));
    for (const partitions of [2, 4]) {
      const copying = run((tx) => tx.alterTable("notes", { partitionBy: [], partitions: 256 }));
      await expect(copying).rejects.toThrow(/would write 2048000 rows.*export it/);
      await run((tx) => tx.alterTable("notes", { partitionBy: ["id"], partitions }));
    }
    expect(await run((tx) => tx.table("notes").count())).toBe(8000);
  }));
