/** PT-14: a client that does not say that it knows partitions is refused whatever concerns one. */
import { rowType } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { Int32 } from "apache-arrow";
import { afterAll, expect, test, vi } from "vitest";
import { RequestDispatcher } from "../src/clients/server/request-dispatcher.ts";
import { one } from "./helpers/batches.ts";
import { MemoryCluster } from "./helpers/memory-cluster.ts";

const Sale = rowType({ id: new Int32() }, { key: "id", partitionBy: ["id"], partitions: 4 });
const REFUSED = {
  code: "KHONSU_STORAGE_FORMAT",
  message: expect.stringMatching(/^Cannot use "(sales|later)": the table is partitioned.*Upgrade the client/),
};

const cluster = await MemoryCluster.open();
const current = await cluster.connect();
await current.transact((tx) => tx.table("sales", Sale).insert({ id: 1 }));
await current.transact((tx) => tx.write("plain", one(1)));

// The node sees the requests of later sessions as those of a released client.
const { openAccount } = RequestDispatcher.prototype;
const spy = vi.spyOn(RequestDispatcher.prototype, "openAccount");
spy.mockImplementation(function (this: RequestDispatcher, ...args) {
  const { serve, leave } = openAccount.apply(this, args);
  return { serve: (request, onReply) => serve({ ...request, knowsPartitions: false }, onReply), leave };
});
const earlier = await cluster.connect();
await earlier.transact((tx) => tx.has("plain"));
spy.mockRestore();

afterAll(async () => {
  await Promise.all([current.close(), earlier.close()]);
  await cluster.close();
});

test("no read shows a marker", async () => {
  const reads: Parameters<typeof earlier.transact>[0][] = [
    (tx) => tx.read("sales"),
    (tx) => tx.has("sales"),
    (tx) => tx.table("sales").get(1),
    (tx) => tx.describeTable("sales"),
    (tx) => tx.scan({ from: "p" }).next(),
    (tx) => internalsOf(tx).listTables!(),
  ];
  for (const read of reads) await expect(earlier.transact(read)).rejects.toMatchObject(REFUSED);
  expect(await current.transact((tx) => tx.table("sales").count())).toBe(1);
});

test("other keys are served, also to a watch", async () => {
  const fromTimestamp = await earlier.transact(async (tx) => (await tx.version("plain"))!);
  await current.transact((tx) => tx.write("plain", one(2)));
  for await (const { changes } of earlier.watch({ prefix: "pl", fromTimestamp })) {
    expect(changes.map(({ key }) => key)).toEqual(["plain"]);
    break;
  }
});

test("a watch ends if its range has a partitioned table, or gets one", async () => {
  await expect(earlier.watch({ key: "sales" })[Symbol.asyncIterator]().next()).rejects.toMatchObject(REFUSED);
  const fromTimestamp = await earlier.transact(async (tx) => (await tx.version("plain"))!);
  const watch = earlier.watch({ key: "later", fromTimestamp })[Symbol.asyncIterator]();
  await current.transact((tx) => tx.write("later", one(1)));
  await watch.next();
  const next = expect(watch.next()).rejects.toMatchObject(REFUSED);
  await current.transact(async (tx) => {
    tx.delete("later");
    await tx.defineTable("later", Sale);
  });
  await next;
});
