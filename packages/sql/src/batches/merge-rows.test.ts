import { finish } from "@khonsu/core/tables";
import { RecordBatch, tableFromArrays } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { changingRows, removingRows, replacingRows, takeRows } from "./merge-rows.ts";

const batchOf = (values: readonly number[]) =>
  tableFromArrays({ n: Int32Array.from(values), kind: values.map((n) => `kind ${n % 3}`) }).batches[0]!;
const rowsOf = (batch: ReturnType<typeof takeRows>) =>
  ["n", "kind"].map((name) => [...batch.getChild(name)!]);

const ALL = Array.from({ length: 10_000 }, (_, n) => n);
const ODD = ALL.filter((n) => n % 2 === 1);

test("scattered rows that are taken in several steps keep their order", () => {
  expect(rowsOf(takeRows([batchOf(ALL)], ODD))).toEqual(rowsOf(batchOf(ODD)));
});

test("scattered rows that are replaced in several steps keep their order", () => {
  const replaced = finish(replacingRows(batchOf(ALL), { positions: ODD, rows: batchOf(ODD.map((n) => -n)) }));
  expect(rowsOf(replaced)).toEqual(rowsOf(batchOf(ALL.map((n) => (n % 2 === 1 ? -n : n)))));
});

test("scattered rows are removed without a slice for each, which takes ten microseconds", () => {
  using slice = vi.spyOn(RecordBatch.prototype, "slice");
  const rest = finish(removingRows(batchOf(ALL), ODD));
  expect(slice.mock.calls.length).toBeLessThan(3);
  expect(rowsOf(rest)).toEqual(rowsOf(batchOf(ALL.filter((n) => n % 2 === 0))));
});

test.for([[], [4], [1, 2, 3, 4, 5], [7, 0, 0, 3, 2, 6, 7]].map((positions) => ({ positions })))(
  "the rows $positions are taken from several batches, some of them empty",
  ({ positions }) => {
    const none = batchOf([0]).slice(0, 0);
    const batches = [none, batchOf([0, 1]), none, batchOf([2]), batchOf(ALL).slice(3, 8), none];
    expect(rowsOf(takeRows(batches, positions))).toEqual([positions, positions.map((n) => `kind ${n % 3}`)]);
  },
);

test("the last change of each row counts, and the other columns are shared with the old rows", () => {
  const values = tableFromArrays({ n: Int32Array.of(-1, -2, -3, -4) }).batches[0]!;
  const { old, positions, rows } = finish(changingRows([batchOf(ALL)], [2199, 0, 2199, 7], values));
  expect(positions).toEqual([0, 7, 2199]);
  expect([rowsOf(old)[0], rowsOf(rows)[0]]).toEqual([positions, [-2, -4, -3]]);
  expect(rows.data.children[1]).toBe(old.data.children[1]);
});
