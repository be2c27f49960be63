import { Binary, Bool, type DataType, Float64, Int16, Int64, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import type { Cell } from "../../cells/cell.ts";
import { cellTypeOf } from "../../cells/cell-types.ts";
import { emptyColumn } from "./columns.ts";

const SLOTS = 40;
/** The longest text has a buffer of its own. */
const TEXTS = ["", "a", "x".repeat(60), "y".repeat(3000)];

const CELLS: [DataType, Cell[]][] = [
  [new Int16(), [0, -7, 300]],
  [new Int64(), [1, -(2 ** 40), 2n ** 62n]],
  [new Float64(), [0.5, -0, 0x7ff8000000000123n]],
  [new Bool(), [0, 1, 1]],
  [new Utf8(), TEXTS],
  [new Binary(), TEXTS],
];

test.each(CELLS)("a slice of a writable %s column keeps its cells after later writes", (arrowType, some) => {
  const type = cellTypeOf(arrowType);
  const column = emptyColumn(type, SLOTS);
  const cells = Array.from({ length: SLOTS }, (_, slot) =>
    slot % 7 === 3 ? null : some[slot % some.length]!,
  );
  // The bytes of a heap are then in another order than the slots.
  for (const parity of [1, 0])
    for (let slot = parity; slot < SLOTS; slot += 2) column.set(slot, cells[slot]!);
  const slices = [...cells.keys()].flatMap((start) =>
    [start + 1, Math.min(SLOTS, start + 11)].map((end) => ({ start, end, data: column.slice(start, end) })),
  );
  for (let slot = 0; slot < SLOTS; slot++) column.set(slot, cells[slot] === null ? some[1]! : null);
  for (const { start, end, data } of slices) {
    const expected = cells.slice(start, end);
    expect(Array.from({ length: data.length }, (_, row) => type.read(data, row))).toEqual(expected);
    expect(data.nullCount).toBe(expected.filter((cell) => cell === null).length);
  }
});
