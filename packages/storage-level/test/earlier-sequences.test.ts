/**
 * TB-29, TB-30: a store of the release in which explicit values raised no sequence. Its partitioned table has
 * the key (shop, id), the generated id 1, the loaded ids 2, 40 and 70, and a row with the largest id.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Khonsu, type Transaction } from "@khonsu/core";
import { expect, onTestFinished, test } from "vitest";
import { LevelStorage } from "../src/index.ts";
import { unpacked } from "./earlier-stores.ts";

/** Each transaction has a store of its own, which has no reserved values. */
async function stored(): Promise<<T>(body: (tx: Transaction) => T) => Promise<T>> {
  const root = mkdtempSync(join(tmpdir(), "khonsu-sequences-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const location = await unpacked("loaded-ids", root);
  return async (body) => {
    await using db = await Khonsu.open({ storage: await LevelStorage.open(location) });
    return await db.transact(body);
  };
}

const addOrder = (tx: Transaction) => tx.table("orders").insert({ shop: 1 });

test("its rows stay as they are, and a new one gets an id above them and the default", async () => {
  const transact = await stored();
  await transact((tx) => tx.table("orders").upsert({ shop: 1 }));
  const { rows } = await transact((tx) => tx.table("orders").page({ prefix: [1] }));
  expect(rows).toEqual([
    { shop: 1, id: 1, state: "open" },
    { shop: 1, id: 2, state: null },
    { shop: 1, id: 71, state: "open" },
  ]);
});

test("the sequence is raised before the largest row is deleted", async () => {
  const transact = await stored();
  await transact((tx) => tx.table("orders").delete([2, 70]));
  expect(await transact(addOrder)).toEqual([1, 71]);
});

test("a sequence that is set back is not raised again", async () => {
  const transact = await stored();
  await transact((tx) => tx.alterTable("orders", { restartSequences: { id: 10 } }));
  expect([await transact(addOrder), await transact(addOrder)]).toEqual([
    [1, 10],
    [1, 11],
  ]);
});
