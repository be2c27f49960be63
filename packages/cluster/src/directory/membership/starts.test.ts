/** Tests how copies of a node's disk are recognized (WIRE-13). */
import { expect, test } from "vitest";
import { relationOf, type SeenStart, type Starts, startedAgain, withVerdict } from "./starts.ts";

const NOW = 1_800_000_000_000;

/** A disk after a successful start with each of the marks. */
function after(marks: readonly number[], disk?: Starts): Starts {
  const start = (starts: Starts | undefined, mark: number) =>
    withVerdict(startedAgain(starts, mark, NOW), "ready");
  return marks.reduce<Starts | undefined>(start, disk)!;
}

function seen({ count, marks }: Starts): SeenStart {
  return { incarnation: 2, count, mark: marks[0]! };
}

test("a restart counts as later than the start that was seen, however many starts went unobserved", () => {
  const first = after([1]);
  expect(relationOf(first, 2, undefined)).toBe("later");
  expect(relationOf(first, 2, seen(first))).toBe("same");
  for (const unseen of [1, 2, 31, 32, 100]) {
    const marks = Array.from({ length: unseen }, (_, i) => i + 2);
    expect(relationOf(after(marks, first), 2, seen(first))).toBe("later");
  }
});

test("an old copy is stale, even after it was started again", () => {
  const copy = after([1, 2]);
  const original = after([3], copy);
  for (let starts = copy, mark = 4; mark < 30; mark++) {
    starts = after([mark], starts);
    expect(relationOf(starts, 2, seen(original))).toBe("stale");
  }
  expect(relationOf(copy, 2, seen(original))).toBe("stale");
});

test.each([
  ["never ready", []],
  ["ready, and then refused", ["ready", "refused"]],
] as const)(
  "an old copy stays stale, and its original valid, after any number of starts that are %s",
  (_, verdicts) => {
    const copy = after([1, 2]);
    const original = after([3], copy);
    const restart = (starts: Starts, mark: number) =>
      verdicts.reduce(withVerdict, startedAgain(starts, mark, NOW));
    for (let [old, own, mark] = [copy, original, 4]; mark < 100; mark++) {
      const shown = seen(own);
      [old, own] = [restart(old, mark), restart(own, 100 + mark)];
      expect(relationOf(old, 2, seen(original))).toBe("stale");
      expect(relationOf(own, 2, shown)).not.toBe("stale");
      expect(after([200], withVerdict(own, "ready")).count).toBe(own.count + 1);
    }
  },
);

test("a new disk, and one whose starts an earlier version has dropped, are not copies", () => {
  const original = after([1, 2, 3]);
  expect(relationOf(after([9]), 3, seen(original))).toBe("later");
  expect(relationOf(original, 2, { ...seen(after([9])), incarnation: 3 })).toBe("stale");
  expect(relationOf(startedAgain(undefined, 9, NOW + 60_000), 2, seen(original))).toBe("later");
});
