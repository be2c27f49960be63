import { expect, test } from "vitest";
import { type Bound, isInRange } from "../../../core/src/table/index-range.ts";
import type { SortValue } from "../../../core/src/table/sort-value.ts";
import { ChangedEntries } from "./changed-entries.ts";

test("TX-41: sorted entries give the result of a scan for every range, also with bounds of the wrong type", () => {
  const values: SortValue[] = [null, Number.NaN, -1, 2, 2n ** 60n, "", "10", "9", "a"];
  const prefixes = [[], ...values.flatMap((first) => [[first], [first, 2], [first, "9"], [first, null]])];
  const bounds: Bound[] = prefixes.flatMap((each) =>
    [true, false].map((isAfter) => ({ values: each, isAfter })),
  );
  const lists: SortValue[][][] = [
    [],
    [[null, null]],
    [
      [2, "a"],
      [Number.NaN, "10"],
      [null, "9"],
      [2, "10"],
      [2n ** 60n, null],
      [-1, ""],
    ],
    [
      ["9", 2],
      ["a", -1],
      ["10", null],
      ["10", 3],
      [null, 2],
      ["", 0],
    ],
  ];
  for (const entries of lists) {
    const changed = new ChangedEntries([...entries]);
    const ranges = bounds.flatMap((low) => bounds.map((high) => ({ index: "", low, high })));
    const wrong = ranges.filter(
      (range) => changed.hasAnyIn(range) !== entries.some((entry) => isInRange(entry, range)),
    );
    expect(wrong).toEqual([]);
  }
});
