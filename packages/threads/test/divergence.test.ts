/** Commits whose outcome must not depend on which replica computes it (TH-3). */
import { type Khonsu, list, optional, rowType } from "@khonsu/core";
import { Dictionary, Int8, Int32, makeData, RecordBatch, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";
import { commitNow } from "./data.ts";

const Id = rowType({ id: new Int32() }, { key: "id" });
const ids = (...all: number[]) => Id.toBatch(all.map((id) => ({ id })));
const count = (db: Khonsu) => db.transact((tx) => tx.read("t")!.numRows);

test("rows that precede a change of the definition bring their whole ordered dictionary", async () => {
  const type = new Dictionary(new Utf8(), new Int8(), undefined, true);
  const rowOf = (id: number, levels: string[]) => {
    const dictionary = vectorFromArray(levels, new Utf8());
    const level = makeData({ type, length: 1, data: Int8Array.of(levels.length - 1), dictionary });
    return new RecordBatch({ id: ids(id).data.children[0]!, level });
  };
  await using db = await SharedKhonsu.open();
  await using other = await SharedKhonsu.join(db.handle);
  for (const id of [1, 2]) await db.transact((tx) => tx.upsert("t", rowOf(id, ["low"]), { keyColumn: "id" }));
  await db.transact((tx) => {
    tx.upsert("t", rowOf(3, ["low", "mid", "high"]), { keyColumn: "id" });
    tx.defineTable("t", { key: "id" });
  });
  const levels = await other.transact((tx) => tx.read("t")!.getChild("level")!.data[0]!.dictionary!);
  expect([...levels]).toEqual(["low", "mid", "high"]);
});

test.each(["the same commit", "a commit that a reload skips"])(
  "deleting an absent row in %s declares the table in every member",
  async (when) => {
    await using db = await SharedKhonsu.open({ logBytes: 4096, maxLagBytes: 0 });
    await using other = await SharedKhonsu.join(db.handle);
    await db.transact((tx) => tx.write("t", ids(1, 2)));
    await db.transact((tx) => {
      tx.upsert("t", ids(3));
      if (when === "the same commit") tx.table("t", Id).delete(99);
    });
    await count(other);
    for (let i = 0; when !== "the same commit" && i < 600; i++)
      void commitNow(db, (tx) => (i === 300 ? tx.table("t", Id).delete(99) : tx.delete("absent")));
    const appended = other.transact((tx) => tx.append("t", ids(1)));
    await expect(appended).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
    expect([await count(db), await count(other)]).toEqual([3, 3]);
  },
);

test("a list of numbers fits a list of a dictionary of numbers", async () => {
  const Coded = rowType(
    { id: new Int32(), tags: list(new Dictionary(new Int32(), new Int8())) },
    { key: "id" },
  );
  const Plain = rowType({ id: new Int32(), tags: list(new Int32()) }, { key: "id" });
  await using db = await SharedKhonsu.open();
  await using other = await SharedKhonsu.join(db.handle);
  const row = { id: 1, tags: [5, 600] };
  await db.transact((tx) => tx.defineTable("t", Coded));
  await db.transact((tx) => tx.table("t", Plain).insert(row));
  expect(await other.transact((tx) => tx.table("t", Coded).get(1))).toEqual(row);
});

test("a row that is deleted and put again keeps no cell of a batch that has replaced its table", async () => {
  const Wider = rowType({ id: new Int32(), note: optional(new Utf8()) }, { key: "id" });
  await using db = await SharedKhonsu.open();
  await using other = await SharedKhonsu.join(db.handle);
  await db.transact((tx) => tx.table("t", Wider).upsert({ id: 1 }));
  const tx = db.begin({ isolation: "repeatable-read", onConflict: "replace" });
  tx.table("t", Id).delete(1);
  tx.table("t", Id).upsert({ id: 1 });
  await other.transact((winner) => winner.write("t", Wider.toBatch([{ id: 1, note: "old" }])));
  await tx.commit();
  for (const member of [db, other])
    expect(await member.transact((reader) => Wider.rows(reader.read("t")!))).toEqual([{ id: 1, note: null }]);
});

test.each([false, true])(
  "an upsert follows the key of a table made meanwhile (declared: %s)",
  async (isDeclared) => {
    const Item = rowType({ id: new Int32(), sku: new Int32() }, { key: "sku" });
    await using db = await SharedKhonsu.open();
    await using other = await SharedKhonsu.join(db.handle);
    using late = other.begin({ onConflict: "append" });
    late.upsert("t", Item.toBatch([{ id: 1, sku: 20 }]));
    await db.transact((tx) => {
      if (isDeclared) tx.defineTable("t", Item);
      tx.table("t", Item).insert({ id: 1, sku: 10 });
    });
    await late.commit();
    expect([await count(db), await count(other)]).toEqual([2, 2]);
  },
);
