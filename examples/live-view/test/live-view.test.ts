/** The view always equals the result of a scan. */
import { Khonsu } from "@khonsu/core";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { deliver, STOCK_PREFIX, totals } from "../src/stock.ts";

test("the view equals the result of a scan, after commits before and after its start", async () => {
  await using db = await Khonsu.open();
  await db.transact(deliver("lamp", 10));
  await using view = db.live(totals);
  expect((await view.next()).value).toEqual({ "stock/lamp": 10 });
  const deliveries = [deliver("chair", 4), deliver("lamp", -3), deliver("table", 1), deliver("lamp", 2)];
  await Promise.all(deliveries.map((body) => db.transact(body)));
  await db.transact((tx) => tx.delete(`${STOCK_PREFIX}table`));
  await db.transact((tx) => tx.write("order/1", tableFromArrays({ pieces: Int32Array.of(1) })));
  expect((await view.next()).value).toEqual({ "stock/chair": 4, "stock/lamp": 9 });
});

test("the signal ends the live query", async () => {
  await using db = await Khonsu.open();
  const controller = new AbortController();
  const view = db.live(totals, { signal: controller.signal });
  await view.next();
  const following = view.next();
  controller.abort();
  await expect(following).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
});
