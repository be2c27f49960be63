/** One function with the type `Store` runs on the embedded, the shared and the cluster store. */
import { Khonsu, rowType, type Store } from "@khonsu/core";
import type { SqlStore } from "@khonsu/sql";
import { SharedKhonsu } from "@khonsu/threads";
import { connectCluster } from "@khonsu/transport-connect";
import { Int32 } from "apache-arrow";
import { expect, expectTypeOf, test } from "vitest";
import { LocalCluster } from "./node/local-cluster.ts";

const Show = rowType(
  { id: new Int32(), left: new Int32() },
  { key: "id", indexes: { byLeft: { on: ["left"] } } },
);

async function use(opened: Store): Promise<void> {
  await using store = opened;
  await store.transact((tx) => tx.table("shows", Show).insert({ id: 1, left: 5 }));
  const tx = store.begin();
  const shows = tx.table("shows", Show);
  await shows.update(1, { ...(await shows.by("byLeft").get(5)), left: 4 });
  await tx.commit();
  using query = store.live(async (each) => JSON.stringify(await each.table("shows", Show).rows()));
  expect((await query.next()).value).toBe('[{"id":1,"left":4}]');
}

test("embedded and shared stores are a Store, which SQL accepts", async () => {
  expectTypeOf<Store>().toExtend<SqlStore>();
  await use(await Khonsu.open());
  await use(await SharedKhonsu.open());
});

test("the client of a cluster is a Store, with typed index values", async () => {
  const cluster = await LocalCluster.open(1);
  try {
    const client = await connectCluster({ addresses: [cluster.node(1).address] });
    await client.transact((tx) => tx.defineTable("shows", Show));
    // @ts-expect-error The column holds numbers.
    const reading = client.transact((tx) => tx.table("shows", Show).by("byLeft").get("5"));
    await expect(reading).rejects.toThrow(/Cannot select rows/);
    await use(client);
  } finally {
    await cluster.close();
  }
});
