/** LQ-1 and LQ-2 across replicas. */
import { MemoryStorage, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";

const Item = rowType(
  { id: new Int32(), group: new Int32() },
  { key: "id", indexes: { byGroup: { on: ["group"] } } },
);

test.each([
  ["in memory", () => ({})],
  ["with a storage", () => ({ storage: new MemoryStorage() })],
])("%s, a live query follows the rows and ranges that another member changes", async (_, options) => {
  await using opener = await SharedKhonsu.open(options());
  await using member = await SharedKhonsu.join(opener.handle);
  const put = (id: number, group: number) =>
    opener.transact((tx) => tx.table("items", Item).upsert({ id, group }));
  await opener.transact((tx) => tx.defineTable("items", Item));
  const row = member.live((tx) => tx.table("items", Item).get(1)?.group);
  const range = member.live((tx) =>
    tx
      .table("items", Item)
      .by("byGroup")
      .count({ prefix: [2] }),
  );
  expect([(await row.next()).value, (await range.next()).value]).toEqual([undefined, 0]);
  await put(5, 3);
  expect(member.stats().parkedTransactions).toBe(2);
  const next = [row.next(), range.next()];
  await put(2, 2);
  expect((await next[1]!).value).toBe(1);
  expect(member.stats().parkedTransactions).toBe(2);
  await put(1, 7);
  expect((await next[0]!).value).toBe(7);
  const ends = Promise.all([row.next(), range.next()]);
  await opener.close();
  expect(await ends).toEqual([{ done: true }, { done: true }]);
});
