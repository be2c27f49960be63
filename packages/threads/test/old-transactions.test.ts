/** A transaction that is so old that the undo log has only a summary of some later changes (RW-19). */
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";

const Job = rowType({ id: new Int32(), rank: new Int32() }, { key: "id" });

test("an update that the last replay turns into an insert reaches all replicas", async () => {
  await using first = await SharedKhonsu.open({ logBytes: 2 ** 24 });
  await using second = await SharedKhonsu.join(first.handle);
  const put = (ids: number[]) =>
    first.transact((tx) => ids.map((id) => tx.table("jobs", Job).upsert({ id, rank: 0 })));
  const remove = (ids: number[]) => first.transact((tx) => ids.map((id) => tx.table("jobs", Job).delete(id)));
  const rankIn = (db: SharedKhonsu) => db.transact((tx) => tx.table("jobs", Job).get(5)?.rank);
  await put([0]);
  const old = second.begin({ isolation: "repeatable-read", onConflict: "replace" });
  old.table("jobs", Job).upsert({ id: 5, rank: 1 });
  // A replay keeps the undo records that concern the reads (TH-15).
  old.table("jobs", Job).count();
  await put([1, 5]);
  expect(await rankIn(second)).toBe(0);
  await remove([5]);
  const others = Array.from({ length: 500 }, (_, i) => 100 + i);
  for (let round = 0; round < 100; round++) await put(others).then(() => remove(others));
  await old.commit();
  expect([await rankIn(first), await rankIn(second)]).toEqual([1, 1]);
});
