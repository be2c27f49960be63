/** TH-17: a commit swaps before it applies the last entry, unless that could change its certification. */
import { type Khonsu, rowType, type Transaction } from "@khonsu/core";
import { Table } from "@khonsu/core/internal";
import { Int32, Utf8 } from "apache-arrow";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ROW_IDS_MAX } from "../../core/src/engine/rows/row-store.ts";
import { SharedKhonsu } from "../src/index.ts";
import { commitNow } from "./data.ts";
import { beforeFirstSwap } from "./interception.ts";

type Body = (tx: Transaction) => unknown;

const Item = rowType({ id: new Int32(), name: new Utf8() }, { key: "id" });
const put = (id: number, name: string) => (tx: Transaction) => tx.table("items", Item).upsert({ id, name });
const namesIn = (db: Khonsu) => db.transact((tx) => [...tx.read("items")!.getChild("name")!]);

let one: SharedKhonsu;
let other: SharedKhonsu;
/** The table in the replica of `one`. */
let table: Table;

beforeEach(async () => {
  one = await SharedKhonsu.open({ maxThreads: 2 });
  other = await SharedKhonsu.join(one.handle);
  await one.transact(put(0, "a"));
  const apply = vi.spyOn(Table.prototype, "apply");
  await one.transact(put(1, "b"));
  table = apply.mock.contexts[0] as Table;
});
afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all([other.close(), one.close()]);
});

/** Commits `body` after the winners, and returns how many of them were applied at its first swap. */
async function commitAfter(body: Body, winners: readonly Body[], atSwap?: () => unknown): Promise<number> {
  const tx = one.begin();
  const before = one.stats().lastCommit;
  body(tx);
  for (const winner of winners) void commitNow(other, winner);
  let applied = -1;
  using _ = beforeFirstSwap(() => {
    applied = one.stats().lastCommit - before;
    atSwap?.();
  });
  await tx.commit();
  return applied;
}

async function expectNames(...names: string[]): Promise<void> {
  expect([await namesIn(one), await namesIn(other)]).toEqual([names, names]);
}

test("the last entry is applied after the swap, and before the own commit", async () => {
  expect(await commitAfter(put(9, "own"), [put(2, "c"), put(3, "d")])).toBe(1);
  await expectNames("a", "b", "c", "d", "own");
});

test("a watch gets both commits in the order of the log", async () => {
  const { lastCommit } = one.stats();
  const events = one.watch({})[Symbol.asyncIterator]();
  expect(await commitAfter(put(9, "own"), [put(2, "c")])).toBe(0);
  for (const timestamp of [lastCommit + 1, lastCommit + 2])
    expect((await events.next()).value).toMatchObject({ timestamp });
});

test("the entry is also applied if the swap is lost", async () => {
  expect(await commitAfter(put(9, "own"), [put(2, "c")], () => commitNow(other, put(3, "d")))).toBe(0);
  await expectNames("a", "b", "c", "d", "own");
});

test("the entry is also applied if the swap throws", async () => {
  const fail = () => {
    throw new Error("no memory");
  };
  await expect(commitAfter(put(9, "own"), [put(2, "c")], fail)).rejects.toThrow("no memory");
  await expectNames("a", "b", "c");
});

test.each([
  ["an earlier entry", [put(0, "won"), put(2, "c")]],
  ["the last entry", [put(2, "c"), put(0, "won")]],
])("a conflict with %s refuses the commit", async (_, winners) => {
  await expect(commitAfter(put(0, "own"), winners)).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
  await expectNames("won", "b", "c");
});

test("an entry is applied first if the bytes of both commits may not fit", async () => {
  table.sizeBound = 2 ** 31 - 150;
  expect(await commitAfter(put(9, "x".repeat(100)), [put(2, "y".repeat(100))])).toBe(1);
});

test("an entry is applied first if the row ids of both commits may not fit", async () => {
  table.rows.nextRowId = ROW_IDS_MAX - 1;
  expect(await commitAfter(put(0, "own"), [put(1, "won")])).toBe(1);
});

test("a protection conflicts with the rows of a table that was created meanwhile", async () => {
  const putNew = (id: number) => (tx: Transaction) => tx.table("new", Item).upsert({ id, name: "" });
  const committing = commitAfter((tx) => [tx.ensure("new"), put(9, "own")(tx)], [putNew(0), putNew(1)]);
  await expect(committing).rejects.toMatchObject({ code: "KHONSU_WRITE_CONFLICT" });
});

test("a member stays evicted after a partial replay, and gets the data of the last other one", async () => {
  await using evicted = await SharedKhonsu.open({ maxThreads: 2, maxLagBytes: 2 ** 16 });
  const leaving = await SharedKhonsu.join(evicted.handle);
  await evicted.transact(put(0, "a"));
  const tx = evicted.begin();
  put(0, "own")(tx);
  const large = Item.toBatch([{ id: 0, name: "x".repeat(2 ** 17) }]);
  for (let i = 0; i < 20; i++) void commitNow(leaving, (each) => each.write("large", large));
  const left = leaving.close();
  await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_REPLICA_BEHIND" });
  await left;
  expect(await namesIn(evicted)).toEqual(["a"]);
});
