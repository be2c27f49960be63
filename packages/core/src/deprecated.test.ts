/** The expectations are what release 0.1.0+3 does. */
import { Dictionary, Float64, Int8, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { optional, rowType } from "./index.ts";
import { MemoryVersionStore } from "./isolation/version-store.ts";
import {
  ChangedRow,
  checkKeyUnchanged,
  DEFAULT_POLICY,
  DELETED,
  RowChange,
  RowsOperation,
  rowOf,
} from "./transactions.ts";
import { Rows } from "./values/rows.ts";
import { addLoads, loadOf, type StoredValue, toBatch } from "./values.ts";

const Item = rowType({ id: new Int32(), price: new Float64(), note: optional(new Utf8()) }, { key: "id" });
const Price = rowType({ id: new Int32(), price: new Float64() }, { key: "id" });
const items = Item.toBatch([1, 2, 3].map((id) => ({ id, price: id, note: `n${id}` })));

function change(id: number, row: ChangedRow, isInsert = false): RowChange {
  const policy = { ...DEFAULT_POLICY, onConflict: "replace" as const };
  return new RowChange({ key: id, row, plainKey: id, isInsert }, policy, undefined);
}

const priced = (id: number, price: number, isInsert = false) =>
  change(id, new ChangedRow(id, { id, price }, -1), isInsert);
const prices = (...changes: RowChange[]) => new RowsOperation("items", "id", Price.schema, changes);
const rowsOf = (value: StoredValue | undefined) => [...Item.each([toBatch(value!)])];

test("merge updates, deletes and adds rows, and keeps the columns that the writes lack", () => {
  const fromBatch = change(5, new ChangedRow(5, Price.toBatch([4, 5].map((id) => ({ id, price: 50 }))), 1));
  const merged = prices(priced(1, 9), change(2, DELETED), priced(1, 10), fromBatch).merge(items);
  expect(rowsOf(merged)).toEqual([
    { id: 1, price: 10, note: "n1" },
    { id: 3, price: 3, note: "n3" },
    { id: 5, price: 50, note: null },
  ]);
  expect(rowOf(merged, "items", Price, 5)).toEqual({ id: 5, price: 50 });
  expect(rowOf(merged, "items", Item, 2)).toBeUndefined();
  expect(rowOf(items, "items", Item, 2)).toEqual({ id: 2, price: 2, note: "n2" });
  expect(rowOf(undefined, "items", Item, 2)).toBeUndefined();
});

test("a row that is written after its deletion keeps no column, and `with` changes no earlier operation", () => {
  const first = prices(change(1, DELETED));
  const second = first.with([priced(1, 7)], Price.schema);
  expect(rowOf(second.merge(items), "items", Item, 1)).toEqual({ id: 1, price: 7, note: null });
  expect(first.find(1)?.row).toBe(DELETED);
  expect([first.addsRows, second.addsRows]).toEqual([false, true]);
});

test("only a write creates an absent table, and deleting an absent row changes nothing", () => {
  expect(prices(change(1, DELETED)).merge(undefined)).toBeUndefined();
  expect(rowOf(prices(priced(1, 7)).merge(undefined), "items", Price, 1)).toEqual({ id: 1, price: 7 });
  expect(prices(change(9, DELETED)).merge(items)).toBe(items);
});

test("an ignored change is in the view, but not in the result", () => {
  const rows = prices(priced(1, 7), priced(2, 8));
  rows.find(1)!.name = { isIgnored: true };
  expect(rows.hasIgnored).toBe(true);
  expect(rowsOf(rows.merge(items)).map(({ price }) => price)).toEqual([1, 8, 3]);
  expect(rowsOf(rows.viewOver(items)).map(({ price }) => price)).toEqual([7, 8, 3]);
});

test("a later change of an inserted row fails on a conflict, and can be read back", () => {
  const rows = prices(priced(4, 1, true));
  const later = priced(4, 2);
  rows.add(later);
  expect(rows.readBack(4)).toBe(later.row);
  expect(rows.effective()).toMatchObject([
    { isInsert: true, isReadBack: true, policy: { onConflict: "fail" } },
  ]);
  expect([rows.continuesWith("id", Price.schema), rows.continuesWith("id", Item.schema)]).toEqual([
    true,
    false,
  ]);
});

test("checkKeyUnchanged refuses a value for the key", () => {
  expect(() => checkKeyUnchanged("id", { price: 1, id: undefined })).not.toThrow();
  expect(() => checkKeyUnchanged("id", { id: 1 })).toThrow('Cannot change "id": it is the key of the row');
});

test("loads add up", () => {
  expect(addLoads(loadOf(items), loadOf(items))).toEqual([12]);
});

test("Rows finds the key of a row id, and checks a schema", () => {
  const rows = Rows.over(items, 0);
  expect([0, 2, 3].map((rowId) => rows.keyAt(rowId))).toEqual([1, 3, undefined]);
  expect(() => rows.checkSchema(Item.schema, "items")).not.toThrow();
  expect(() => rows.checkSchema(Price.schema, "items")).toThrow(
    expect.objectContaining({ code: "KHONSU_SCHEMA_MISMATCH" }),
  );
});

test("Rows has the changes of the last upsert or append", () => {
  const batchOf = (ids: number[]) => Item.toBatch(ids.map((id) => ({ id, price: 0, note: null })));
  const rows = Rows.over(items, 0);
  const added = { changed: [], addedFrom: 3, deletedKeys: [] };
  expect(rows.lastChanges).toBeUndefined();
  const next = rows.upsert(batchOf([2, 4]), "items");
  expect(next.lastChanges).toEqual({ ...added, changed: [1] });
  expect([rows, next].map((base) => next.changesSince(base))).toEqual([next.lastChanges, undefined]);
  for (const length of [1, 10_000]) {
    const ids = Array.from({ length }, (_, i) => 4 + i);
    expect(rows.append(batchOf(ids), "items").lastChanges).toEqual(added);
  }
});

test.each([true, false])("Rows tells whether its dictionaries have changed; ordered: %s", (isOrdered) => {
  const type = new Dictionary(new Utf8(), new Int8(), 0, isOrdered);
  const batchOf = (first: number, sizes: string[]) => {
    const id = vectorFromArray(Int32Array.from(sizes, (_, i) => first + i));
    return new Table({ id, size: vectorFromArray(sizes, type) }).batches[0]!;
  };
  const hundred = (prefix: string) => Array.from({ length: 100 }, (_, i) => `${prefix}${i}`);
  const base = Rows.over(batchOf(0, hundred("a")), 0);
  const isKept = (sizes: string[]) => base.upsert(batchOf(100, sizes), "sizes").hasDictionariesOf(base);
  expect([["a1"], ["b1"], hundred("b")].map(isKept)).toEqual([true, !isOrdered, false]);
});

test("a version store has no names of rows", () => {
  const store = new MemoryVersionStore();
  expect([store.obtain("a").isName, store.names, store.size]).toEqual([false, 0, 1]);
});
