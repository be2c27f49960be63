import { expect, test } from "vitest";
import { sortedPlaces } from "./build-index.ts";
import type { IndexEntries } from "./index-entries.ts";
import { comparePrefixes, type SortValue } from "./sort-value.ts";

const KINDS: Record<string, SortValue[]> = {
  text: ["", "\0", "a", "abcdef", "abcdef\0", "abcdefg", "abcdefghijklm", "abcdefghijkln", "\xff", null],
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

function sort(rows: readonly SortValue[][], uniqueParts: number) {
  const entries = {
    at: (place: number) => rows[place]!,
    valueAt: (place: number, part: number) => rows[place]![part],
  };
  const table = { places: rows.length, numRows: rows.length, has: () => true };
  const steps = sortedPlaces(entries as IndexEntries, rows[0]!.length, uniqueParts, table);
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
}

test.each(Object.entries(KINDS))(
  "TB-10: abbreviated keys sort %s in the order of their values",
  (_, values) => {
    const pick = (seed: number) => values[(Math.imul(seed, 0x9e3779b1) >>> 8) % values.length] as SortValue;
    const rows = Array.from({ length: 3000 }, (_, id) => [pick(id), pick(id * id), -id]);
    const expected = [...rows.keys()].sort((a, b) => comparePrefixes(rows[a]!, rows[b]!));
    expect([...sort(rows, 0).places]).toEqual(expected);
  },
);

test.each(Object.entries(KINDS))("TB-6: only equal %s that are not null are duplicates", (_, values) => {
  const distinct = [...new Set(values), null].map((value, id) => [value, id]);
  expect(sort(distinct, 1).duplicate).toBeUndefined();
  for (const value of values.filter((each) => each !== null)) {
    const rows = [...distinct, [value, -1]];
    expect(comparePrefixes(rows[sort(rows, 1).duplicate!]!, [value])).toBe(0);
  }
});
