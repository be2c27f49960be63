/** A key that one transaction deletes and appends moves to the end of its table, in place (RW-8). */
import { Khonsu, rowType, type Transaction } from "@khonsu/core";
import { Dictionary, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { describe, expect, onTestFinished, test } from "vitest";
import { SharedKhonsu } from "../src/index.ts";

const Item = rowType(
  { id: new Utf8(), n: new Int32() },
  { key: "id", indexes: { byN: { on: ["n"], unique: true } } },
);
const level = new Dictionary(new Utf8(), new Int32(), 5, true);
const Alert = rowType({ id: new Int32(), level }, { key: "id" });

const levelsOf = (tx: Transaction) => [...tx.read("alerts")!.data.children[1]!.dictionary!];
const items = (numbers: Record<string, number>) =>
  Item.toBatch(Object.entries(numbers).map(([id, n]) => ({ id, n })));
const show = (rows: Iterable<{ id: string; n: number }>) => Array.from(rows, ({ id, n }) => id + n).join(" ");
const read = (tx: Transaction) => show(Item.rows(tx.read("t")!));

function replace(tx: Transaction, numbers: Record<string, number>): void {
  for (const id of Object.keys(numbers).sort()) tx.table("t", Item).delete(id);
  tx.append("t", items(numbers));
}

describe.each(["one store", "two members"])("%s", (kind) => {
  async function open(): Promise<{ writer: Khonsu; other: Khonsu }> {
    const writer = await (kind === "one store" ? Khonsu : SharedKhonsu).open();
    onTestFinished(() => writer.close());
    const other = writer instanceof SharedKhonsu ? await SharedKhonsu.join(writer.handle) : writer;
    onTestFinished(() => other.close());
    await writer.transact((tx) => {
      tx.defineTable("t", Item);
      tx.write("t", items({ a: 1, b: 2, c: 3 }));
    });
    return { writer, other };
  }

  test.each([false, true])("rows are in the order of their appends; on a copy: %s", async (isCopied) => {
    const { writer, other } = await open();
    const seen = await writer.transact((tx) => {
      if (isCopied) tx.alterTable("t", { dropIndexes: ["byN"] });
      replace(tx, { b: 1, a: 2 });
      tx.table("t", Item).insert({ id: "d", n: 4 });
      tx.table("t", Item).update("b", { n: 5 });
      tx.savepoint("s");
      replace(tx, { c: 6, b: 7 });
      tx.rollbackTo("s");
      return read(tx);
    });
    expect([seen, await writer.transact(read), await other.transact(read)]).toEqual(
      Array(3).fill("c3 b5 a2 d4"),
    );
  });

  test("older snapshots stay, and only writers of that key conflict", async () => {
    const { writer, other } = await open();
    const [reader, ofSameRow, ofOtherRow] = [other.begin(), other.begin(), other.begin()];
    ofSameRow.table("t", Item).update("a", { n: 7 });
    ofOtherRow.table("t", Item).update("b", { n: 8 });
    await writer.transact((tx) => replace(tx, { a: 9 }));
    await ofOtherRow.commit();
    await expect(ofSameRow.commit()).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
    const byN = reader.table("t", Item).by("byN");
    expect([read(reader), show(byN.page({ limit: 9 }).rows), byN.count({ from: [1] })]).toEqual([
      "a1 b2 c3",
      "a1 b2 c3",
      3,
    ]);
    expect(await other.transact(read)).toBe("b8 c3 a9");
  });

  test.each(["before", "after"])("a duplicate that is appended %s is refused", async (when) => {
    const { writer } = await open();
    const commit = writer.transact((tx) => {
      replace(tx, when === "before" ? { b: 7 } : { a: 7 });
      tx.append("t", items({ a: 8 }));
      replace(tx, { a: 9 });
    });
    await expect(commit).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
  });

  test("a watch does not report the key as deleted", async () => {
    const { writer } = await open();
    const watch = writer.watch({ prefix: "t" });
    await writer.transact((tx) => {
      tx.table("t", Item).delete("b");
      replace(tx, { a: 9 });
    });
    const { put, deletedKeys } = (await watch.next()).value!.changes[0]!.rows!;
    expect([show(Item.rows(put)), deletedKeys]).toEqual(["a9", ["b"]]);
  });

  test.each([0, 9])("an ordered dictionary has its values in order of arrival; id: %i", async (id) => {
    const { writer, other } = await open();
    await writer.transact((tx) => tx.table("alerts", Alert).insert({ id: 0, level: "low" }));
    await writer.transact((tx) => {
      tx.table("alerts", Alert).insert({ id: 5, level: "medium" });
      tx.table("alerts", Alert).delete(0);
      tx.append("alerts", Alert.toBatch([{ id, level: "high" }]));
      tx.table("alerts", Alert).update(5, { level: "severe" });
      tx.append("alerts", Alert.toBatch([{ id: 7, level: "fatal" }]));
    });
    expect(await other.transact(levelsOf)).toEqual(["low", "medium", "high", "severe", "fatal"]);
  });

  test("columns that share an ordered dictionary have one order everywhere", async () => {
    const { writer, other } = await open();
    const Change = rowType({ id: new Int32(), from: level, to: level }, { key: "id" });
    await writer.transact((tx) => tx.table("alerts", Change).insert({ id: 0, from: "a", to: "a" }));
    await writer.transact((tx) => {
      tx.upsert("alerts", Change.toBatch([{ id: 1, from: "b", to: "c" }]));
      tx.table("alerts", Change).update(1, { from: "d", to: "e" });
    });
    for (const db of [writer, other]) expect(await db.transact(levelsOf)).toEqual([..."abcde"]);
  });

  test.each([0, 2])("an emptied table takes the order of the new dictionary; first id: %i", async (id) => {
    const { writer, other } = await open();
    const alerts = (first: number, levels: string[]) =>
      new Table({
        id: vectorFromArray([first, first + 1], new Int32()),
        level: vectorFromArray(levels, level),
      }).batches[0]!;
    await writer.transact((tx) => tx.defineTable("alerts", Alert));
    await writer.transact((tx) => tx.append("alerts", alerts(0, ["high", "low"])));
    await writer.transact((tx) => {
      for (const each of [0, 1]) tx.table("alerts", Alert).delete(each);
      tx.append("alerts", alerts(id, ["low", "high"]));
    });
    expect(await other.transact(levelsOf)).toEqual(["low", "high"]);
  });
});
