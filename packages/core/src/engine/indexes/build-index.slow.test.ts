import { spawnSync } from "node:child_process";
import process from "node:process";
import { expect, test } from "vitest";
import { comparePrefixes, type SortValue } from "../../table/sort-value.ts";
import { finish } from "../../table/steps.ts";
import { sortedRowIds } from "./build-index.ts";
import { sortedByPrefixes } from "./sort-by-prefixes.ts";

const KINDS: Record<string, SortValue[]> = {
  text: ["", "\0", "a", "abcdef", "abcdef\0", "abcdefg", "abcdefghijklm", "abcdefghijkln", "\xff", null],
  "long text": ["", "a", "a\0", "b", "bb"].map((end) => "x".repeat(59) + end),
  floats: [-Infinity, -1.5, -0, 0, 1e300, Infinity, Number.NaN, null],
  integers: [
    -(2n ** 120n) - 1n,
    -(2n ** 120n),
    -1,
    2 ** 53 - 1,
    2n ** 53n,
    2n ** 53n + 1n,
    2n ** 120n + 2n ** 60n + 1n,
    2n ** 120n + 2n ** 60n,
    null,
  ],
  booleans: [true, false, null],
};

test.each(Object.entries(KINDS))(
  "TB-10: abbreviated keys sort %s in the order of their values",
  (_, values) => {
    const pick = (seed: number) => values[(Math.imul(seed, 0x9e3779b1) >>> 8) % values.length] as SortValue;
    const rows = Array.from({ length: 3000 }, (_, id) => [pick(id), pick(id * id), -id]);
    const expected = [...rows.keys()].sort((a, b) => comparePrefixes(rows[a]!, rows[b]!));
    const valueAt = (row: number, part: number) => rows[row]![part] as SortValue;
    expect([...finish(sortedRowIds(Int32Array.from(rows.keys()), 3, valueAt))]).toEqual(expected);
  },
);

test.each(Object.entries(KINDS))("TB-10: packed integers sort before a column of %s", (_, values) => {
  const integers = [0, 1, 2, -3, 2 ** 31, 2 ** 46, 2 ** 50, 2n ** 60n, null];
  const pick = (among: SortValue[], seed: number) =>
    among[(Math.imul(seed, 0x9e3779b1) >>> 8) % among.length]!;
  const rows = Array.from({ length: 40_000 }, (_, id) => [
    id < 20_000 ? 1 : pick(integers, id),
    id < 20_000 ? 1 : pick(integers, id * 7),
    pick(values, id * id),
    -id,
  ]);
  const valueAt = (row: number, part: number) => rows[row]![part] as SortValue;
  const sorted = { parts: 4, packedParts: 2, valueAt, compare: () => 0 };
  const { order } = finish(sortedByPrefixes(Int32Array.from(rows.keys()), sorted));
  expect(order.join()).toBe([...rows.keys()].sort((a, b) => comparePrefixes(rows[a]!, rows[b]!)).join());
});

test("TB-13: no step moves more rows in a larger table", () => {
  const rowIds = Int32Array.from(Array(300_000).keys());
  const valueAt = (row: number) => Math.imul(row, 0x9e3779b1) >> 14;
  const expected = Array.from(rowIds).sort((a, b) => valueAt(a) - valueAt(b));
  const before = rowIds.slice();
  const steps = sortedRowIds(rowIds, 1, valueAt);
  for (let isDone = false; !isDone; before.set(rowIds)) {
    isDone = steps.next().done === true;
    let moved = 0;
    for (let i = 0; i < rowIds.length; i++) if (rowIds[i] !== before[i]) moved++;
    expect(moved).toBeLessThanOrEqual(2 ** 17);
  }
  expect(rowIds.findIndex((row, i) => row !== expected[i])).toBe(-1);
});

test("a column that is larger than the heap is sorted", () => {
  const program = `
    import { sortedRowIds } from ${JSON.stringify(new URL("./build-index.ts", import.meta.url))};
    const valueAt = (row) => Buffer.alloc(2000, row + " ").toString("latin1");
    for (const _ of sortedRowIds(Int32Array.from(Array(50_000).keys()), 1, valueAt));`;
  const args = ["--max-old-space-size=48", "--input-type=module", "--eval", program];
  expect(spawnSync(process.execPath, args).status).toBe(0);
});
