import { expect, test } from "vitest";
import { KeyPlaces } from "../table/key-places.ts";
import { sortedPlaces } from "./build-index.ts";
import type { IndexEntries } from "./index-entries.ts";
import { comparePrefixes, type SortValue } from "./sort-value.ts";
import { hashAll, uniqueKeyOf } from "./unique-values.ts";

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

function finish<T>(steps: Generator<void, T, void>): T {
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
}

function entriesOf(rows: readonly SortValue[][], uniqueParts = 1): IndexEntries {
  return {
    places: rows.length,
    numRows: rows.length,
    has: () => true,
    at: (place: number) => rows[place]!,
    valueAt: (place: number, part: number) => rows[place]![part],
    keyAt: (place: number) => uniqueKeyOf(rows[place]!.slice(0, uniqueParts)),
  } as unknown as IndexEntries;
}

test.each(Object.entries(KINDS))(
  "TB-10: abbreviated keys sort %s in the order of their values",
  (_, values) => {
    const pick = (seed: number) => values[(Math.imul(seed, 0x9e3779b1) >>> 8) % values.length] as SortValue;
    const rows = Array.from({ length: 3000 }, (_, id) => [pick(id), pick(id * id), -id]);
    const expected = [...rows.keys()].sort((a, b) => comparePrefixes(rows[a]!, rows[b]!));
    expect([...finish(sortedPlaces(entriesOf(rows), 3))]).toEqual(expected);
  },
);

test.each(Object.entries(KINDS))("TB-6: only equal %s that are not null are duplicates", (_, values) => {
  const distinct = [...new Set(values), null].map((value) => [value, 7]);
  for (const uniqueParts of [1, 2]) {
    expect(finish(hashAll(entriesOf(distinct, uniqueParts)))).toBeInstanceOf(KeyPlaces);
    for (const value of values.filter((each) => each !== null)) {
      const rows = [...distinct, [value, 7]];
      expect(finish(hashAll(entriesOf(rows, uniqueParts)))).toBe(distinct.length);
    }
  }
});
