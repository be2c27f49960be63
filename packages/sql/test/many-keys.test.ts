/** Reading many keys takes few calls of the engine and the store, and lets other work run. */
import { expect, test, vi } from "vitest";
import { listTables } from "../src/tables/catalog.ts";
import { readValue } from "../src/tables/table-value.ts";
import { fixture, rows } from "./fixture.ts";

const { db } = await fixture();
await db.transact((tx) => {
  for (let n = 0; n < 2000; n++) tx.write(`k/${n}`, rows("tag: dictionary<utf8>", { tag: `${n}` }));
});

test("small keys are combined into few batches", async () => {
  using tx = db.begin();
  const { batches } = (await readValue({ tx, written: new Set() }, { prefix: "k/" }))!;
  expect(batches.length).toBeLessThan(10);
  expect(batches.reduce((sum, { numRows }) => sum + numRows, 0)).toBe(2000);
});

test.for([
  ["an embedded store is read in one turn of the event loop", {}, 2000],
  ["a cluster without a snapshot is read in many turns", { snapshot: undefined }, 256],
] as const)("%s", async ([, members, reads]) => {
  using tx = Object.assign(db.begin(), members);
  const read = vi.spyOn(tx, "read");
  const readsInFirstTurn = new Promise((resolve) => setImmediate(() => resolve(read.mock.calls.length)));
  await readValue({ tx, written: new Set() }, { prefix: "k/" });
  expect(read).toHaveBeenCalledTimes(2000);
  expect(await readsInFirstTurn).toBe(reads);
});

test("keys that the transaction writes between two turns all have their new rows", async () => {
  using tx = Object.assign(db.begin(), { snapshot: undefined });
  setImmediate(() => {
    for (const key of ["k/0", "k/999"]) tx.write(key, rows("tag: dictionary<utf8>"));
  });
  const { keys } = (await readValue({ tx, written: new Set() }, { prefix: "k/" }))!;
  expect(keys!.filter(({ batch }) => batch.numRows === 0).map(({ key }) => key)).toEqual(["k/0", "k/999"]);
});

test("a listing opens no table, which would take a request to a cluster", async () => {
  using tx = db.begin();
  const open = vi.spyOn(tx, "batchTable");
  expect(await listTables(tx)).toHaveLength(2000);
  expect(open).toHaveBeenCalledTimes(0);
});
