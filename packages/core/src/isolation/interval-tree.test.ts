import { expect, test } from "vitest";
import { type Interval, IntervalTree } from "./interval-tree.ts";
import { contains } from "./predicate.ts";

test("IntervalTree finds the same ranges as a linear search, as ranges are added and removed", () => {
  let seed = 1;
  const below = (limit: number) => {
    seed = (seed * 48_271) % 0x7fff_ffff;
    return seed % limit;
  };
  const key = () => below(400).toString(20);
  const tree = new IntervalTree<number>();
  const all: Interval<number>[] = [];
  for (let step = 0; step < 3000; step++) {
    if (below(5) < 2 && all.length > 0) tree.delete(all.splice(below(all.length), 1)[0]!);
    else {
      const [low, high] = [key(), key()].sort() as [string, string];
      all.push(
        tree.add({ low, high: below(30) === 0 ? undefined : high, isHighIncluded: below(2) === 0 }, step),
      );
    }
    const sought = key();
    const found: number[] = [];
    tree.eachContaining(sought, (value) => found.push(value));
    const expected = all.filter(({ range }) => contains(range, sought)).map(({ value }) => value);
    expect(found.sort((a, b) => a - b).join()).toBe(expected.join());
  }
});
