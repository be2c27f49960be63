import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { replaceRows, takeRows } from "./merge-rows.ts";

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
