/** Tests how copies of a node's disk are recognized (WIRE-13). */
import { expect, test } from "vitest";
import { relationOf, type SeenStart, type Starts, startedAgain } from "./starts.ts";

const NOW = 1_800_000_000_000;

/** A disk after a start with each of the marks. */
function after(marks: readonly number[], disk?: Starts): Starts {
  return marks.reduce<Starts | undefined>((starts, mark) => startedAgain(starts, mark, NOW), disk)!;
}

function seen({ count, marks }: Starts): SeenStart {
  return { incarnation: 2, count, mark: marks[0]! };
}

test("a restart counts as later than the start that was seen, however many starts went unobserved", () => {
  const first = after([1]);
  expect(relationOf(first, 2, undefined)).toBe("later");
  expect(relationOf(first, 2, seen(first))).toBe("same");
  for (const unseen of [1, 2, 1023, 1024, 1100]) {
    const marks = Array.from({ length: unseen }, (_, i) => i + 2);
    expect(relationOf(after(marks, first), 2, seen(first))).toBe("later");
  }
});

test("an old copy is stale, even after it was started again", () => {
  const copy = after([1, 2]);
  const original = after([3], copy);
  for (let starts = copy, mark = 4; mark < 1028; mark++) {
    starts = after([mark], starts);
    expect(relationOf(starts, 2, seen(original))).toBe("stale");
  }
  expect(relationOf(copy, 2, seen(original))).toBe("stale");
});

test("a refused start does not count against the original, even if that was its own", () => {
  const [first, second] = [after([1]), after([1, 2])];
  const marks = Array.from({ length: 1100 }, (_, i) => i + 3);
  // The handshake of an earlier process may arrive late.
  const remembered = { ...seen(second), refused: seen(first) };
  for (const unseen of [1, 1023, 1024, 1100])
    expect(relationOf(after(marks.slice(0, unseen), second), 2, remembered)).toBe("later");
});

test("a new disk, and one whose starts an earlier version has dropped, are not copies", () => {
  const original = after([1, 2, 3]);
  expect(relationOf(after([9]), 3, seen(original))).toBe("later");
  expect(relationOf(original, 2, { ...seen(after([9])), incarnation: 3 })).toBe("stale");
  expect(relationOf(startedAgain(undefined, 9, NOW + 60_000), 2, seen(original))).toBe("later");
});
