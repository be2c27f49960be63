import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { changedRows, replaceRows, takeRows } from "./merge-rows.ts";

const batchOf = (values: readonly number[]) =>
  tableFromArrays({ n: Int32Array.from(values), kind: values.map((n) => `kind ${n % 3}`) }).batches[0]!;
const rowsOf = (batch: ReturnType<typeof takeRows>) =>
  ["n", "kind"].map((name) => [...batch.getChild(name)!]);

const ALL = Array.from({ length: 2200 }, (_, n) => n);
const ODD = ALL.filter((n) => n % 2 === 1);

test("scattered rows that are taken in several steps keep their order", () => {
  expect(rowsOf(takeRows([batchOf(ALL)], ODD))).toEqual(rowsOf(batchOf(ODD)));
});

test("scattered rows that are replaced in several steps keep their order", () => {
  const replaced = replaceRows(batchOf(ALL), { positions: ODD, rows: batchOf(ODD.map((n) => -n)) });
  expect(rowsOf(replaced)).toEqual(rowsOf(batchOf(ALL.map((n) => (n % 2 === 1 ? -n : n)))));
});

test("the last change of each row counts, and the other columns are shared with the old rows", () => {
  const values = tableFromArrays({ n: Int32Array.of(-1, -2, -3, -4) }).batches[0]!;
  const { old, positions, rows } = changedRows([batchOf(ALL)], [2199, 0, 2199, 7], values);
  expect(positions).toEqual([0, 7, 2199]);
  expect([rowsOf(old)[0], rowsOf(rows)[0]]).toEqual([positions, [-2, -4, -3]]);
  expect(rows.data.children[1]).toBe(old.data.children[1]);
});
