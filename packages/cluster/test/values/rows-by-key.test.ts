/** Tests how single rows of a value are found and deleted by the keys in a batch. */
import { Dictionary, Field, Int32, Schema, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { RowCodec } from "../../../core/src/index.ts";
import { keysIn } from "../../../core/src/values.ts";
import { batchOfColumns, tuplesOf } from "../../../core/test/arrow/batches.ts";
import { deleteRows, findRows, keyColumnOf } from "../../src/values/rows-by-key.ts";
import { appendRows, toBatch } from "../../src/values/stored-value.ts";

const towns = new RowCodec<{ name: string | null; size: number }>(
  new Schema([new Field("name", new Utf8(), true), new Field("size", new Int32(), false)]),
);
const names = new RowCodec<{ name: string | null }>(new Schema([new Field("name", new Utf8(), true)]));
const value = towns.toBatch([
  { name: "Oslo", size: 7 },
  { name: "Ærø", size: 1 },
  { name: null, size: 0 },
]);
const keys = names.toBatch([{ name: "Ærø" }, { name: "Rome" }, { name: null }, { name: "Ærø" }]);

test("rows are found by the keys of another batch, and nothing matches null", () => {
  expect(towns.rows(findRows(value, keys, "name", "t")).map(({ size }) => size)).toEqual([1, 1]);
  expect(findRows(value, names.toBatch([]), "name", "t").numRows).toBe(0);
});

test("rows are deleted by the keys of another batch", () => {
  const rest = deleteRows(value, keys, "name", "t");
  expect(towns.rows(toBatch(rest)).map(({ name }) => name)).toEqual(["Oslo", null]);
  expect(keyColumnOf(value)).toBeUndefined();
  expect(keyColumnOf(rest)).toBe("name");
  const none = deleteRows(rest, names.toBatch([{ name: "Oslo" }]), "name", "t");
  expect(towns.rows(toBatch(appendRows(none, value, "name", "t")))).toHaveLength(4);
});

test("equal keys match whether or not they are dictionary-encoded", () => {
  const dictionary = batchOfColumns([
    vectorFromArray(["Ærø", "Oslo"], new Dictionary(new Utf8(), new Int32())).data[0]!,
  ]);
  const plain = names.toBatch([{ name: "Ærø" }, { name: "Oslo" }]);
  expect(keysIn(dictionary, "c0", "t")).toEqual(keysIn(plain, "name", "t"));
  const rest = deleteRows(dictionary, dictionary.slice(0, 1), "c0", "t");
  expect(tuplesOf(toBatch(rest))).toHaveLength(1);
});
