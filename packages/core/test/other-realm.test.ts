/** Jest runs code in another realm than Node's modules, whose values then fail `instanceof`. */
import { runInNewContext } from "node:vm";
import { Binary, Field, Int32, Map_, Struct, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { messageOf } from "../src/errors.ts";
import { date, Khonsu, rowType } from "../src/index.ts";

test("a row may have dates and bytes of another realm", async () => {
  const Row = rowType({ id: new Int32(), at: date(), bytes: new Binary() }, { key: "id" });
  await using db = await Khonsu.open();
  const row = await db.transact(async (tx) => {
    await tx.defineTable("t", Row);
    await tx.table("t", Row).insert(runInNewContext("({ id: 1, at: new Date(5), bytes: Uint8Array.of(7) })"));
    return tx.table("t", Row).get(1);
  });
  expect(row).toEqual({ id: 1, at: new Date(5), bytes: Uint8Array.of(7) });
});

test("a map of another realm fits a map column", () => {
  const entry = new Struct([new Field("key", new Utf8(), false), new Field("value", new Int32())]);
  const Row = rowType(
    { id: new Int32(), counts: new Map_(new Field("entries", entry as never, false)) },
    { key: "id" },
  );
  const batch = Row.toBatch([{ id: 1, counts: runInNewContext('new Map([["a", 1]])') }]);
  expect(batch.get(0)!.counts.toJSON()).toEqual({ a: 1 });
});

test("an error of another realm has its message", () => {
  expect(messageOf(runInNewContext('new Error("gone")'))).toBe("gone");
});
