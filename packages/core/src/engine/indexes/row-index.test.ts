/** A search compares keys only after their hashes were equal, so other tests rarely see a mismatch. */
import { Int32, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { joinKey, keyNameOf } from "../../row-codec/composite-key.ts";
import { compositeKeyOf } from "../../row-codec/row-key.ts";
import { rowType } from "../../schema/row-type.ts";
import { comparePrefixes } from "../../table/sort-value.ts";
import { RowStore } from "../rows/row-store.ts";
import { Table } from "../table.ts";

const Row = rowType({ name: new Utf8(), number: new Int32() }, { key: "name" });
const NAMES = [
  "",
  "1",
  "1:1",
  "a",
  "abcd",
  "abce",
  "bbcd",
  "abcde",
  "abcdf",
  "abcdefghij",
  "abcdefghik",
  "é",
  "è",
];
const LONG_NAMES = [60, 64, 65, 3000].flatMap((length) =>
  ["a", "b"].map((last) => last.padStart(length, "x")),
);

function primaryOf(key: readonly string[], rows: { name: string; number: number }[]) {
  return new Table("t", RowStore.over(Row.toBatch(rows)), keyNameOf(key), undefined).primary;
}

test.each([
  { key: ["name"], numbers: [0] },
  { key: ["name", "number"], numbers: [0, 1, -1, 10, 2 ** 31 - 1] },
  { key: ["number", "name"], numbers: [0, 1, -1, 10] },
])("a row has its own key and no other, by $key", ({ key, numbers }) => {
  const rows = [...NAMES, ...LONG_NAMES].flatMap((name) => numbers.map((number) => ({ name, number })));
  const index = primaryOf(key, rows);
  const rowIds = [...rows.keys()];
  for (const rowId of rowIds) {
    const wanted = index.keyAt(rowId)!;
    expect(rowIds.filter((other) => index.hasKey(other, wanted))).toEqual([rowId]);
    expect(index.find(wanted)).toBe(rowId);
  }
});

test("a row compares with an entry as its own entry does", () => {
  const rows = [...NAMES, ...LONG_NAMES].flatMap((name) => [0, 1].map((number) => ({ name, number })));
  const index = primaryOf(["name", "number"], rows);
  const entries = [...rows.keys()].map((rowId) => index.entryAt(rowId));
  for (const values of [...entries, [null], ["abc"]]) {
    const orders = entries.map((_, rowId) => Math.sign(index.compare(rowId, values)));
    expect(orders).toEqual(entries.map((entry) => comparePrefixes(entry, values)));
  }
});

test("another spelling of a composite key is another key", () => {
  const index = primaryOf(["name", "number"], [{ name: "a", number: 7 }]);
  const spellings = ["1:a1:7", "01:a1:7", "1:a2:07", "1:a1:7 ", "1:a1:", "1:a", "1;a1:7", "1:š1:7", ""];
  expect(spellings.filter((key) => index.hasKey(0, key))).toEqual(["1:a1:7"]);
});

test("the same key leads to the row of each table", () => {
  const [a, b] = [
    { name: "a", number: 0 },
    { name: "b", number: 0 },
  ];
  const indexes = [primaryOf(["name"], [a, b]), primaryOf(["name"], [b, a])];
  expect(indexes.map((index) => index.find("a"))).toEqual([0, 1]);
});

test("composite keys with the same hash lead to their own rows, in any order", () => {
  const rowsByHash = new Map<number, { name: string; number: number }>();
  let rows: { name: string; number: number }[] = [];
  for (let i = 0; rows.length === 0; i++) {
    const row = { name: `a${i}`, number: Math.imul(i, 0x9e3779b1) >>> 1 };
    const { hash } = compositeKeyOf([row.name, row.number])!;
    if (rowsByHash.has(hash)) rows = [rowsByHash.get(hash)!, row];
    rowsByHash.set(hash, row);
  }
  const index = primaryOf(["name", "number"], rows);
  for (const [rowId, { name, number }] of rows.entries())
    for (const keyOf of [joinKey, compositeKeyOf]) expect(index.find(keyOf([name, number])!)).toBe(rowId);
});
