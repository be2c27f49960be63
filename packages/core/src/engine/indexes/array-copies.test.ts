import { expect, test } from "vitest";
import { copyOf, preparingCopies } from "./array-copies.ts";

test("a prepared copy has the items of the moment of copying, and its memory serves only once", () => {
  const arrays = [new Int32Array(300_000), new Float64Array(5)];
  expect([...preparingCopies(arrays)]).toHaveLength(2);
  for (const array of arrays) {
    array[3] = 7;
    const first = copyOf(array);
    array[3] = 8;
    const second = copyOf(array);
    expect([first.constructor, first.length]).toEqual([array.constructor, array.length]);
    expect([first[3], second[3], first.includes(1)]).toEqual([7, 8, false]);
  }
});
