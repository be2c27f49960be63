/** The structures behind a table's indexes, against a sorted array or a map. */

import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Random } from "../../testkit/src/values/random.ts";
import type { KeyValue } from "../src/arrow/key-value.ts";
import { abbreviate } from "../src/engine/indexes/abbreviated-key.ts";
import { BTree } from "../src/engine/indexes/btree.ts";
import { EntryList } from "../src/engine/indexes/entry-list.ts";
import { HashIndex } from "../src/engine/indexes/hash-index.ts";
import { hashOf } from "../src/row-codec/row-key.ts";
import type { Bound, IndexRange } from "../src/table/index-range.ts";
import { comparePrefixes, type SortValue } from "../src/table/sort-value.ts";
import { finish } from "../src/table/steps.ts";

async function forSeeds(numRuns: number, check: (random: Random) => void): Promise<void> {
  await fc.assert(
    fc.property(fc.noShrink(fc.noBias(fc.integer())), (seed) => check(new Random(seed))),
    { numRuns },
  );
}

const EXTREMES = [Number.NaN, -0, 0, Number.MAX_VALUE, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];

/** The values of one column. Many of them are equal in the prefixes that a tree holds. */
const COLUMNS: readonly ((random: Random) => KeyValue)[] = [
  (random) => (random.chance(3) ? random.pick(EXTREMES) : (random.below(4000) - 2000) / 4),
  (random) => random.pick([2n ** 53n, -(2n ** 60n), 2n ** 63n]) + BigInt(random.below(900)),
  (random) =>
    "abcdefghijklmnop".slice(0, random.below(16)) + random.pick(["", "\0", "\xff", `${random.below(300)}`]),
  (random) =>
    (random.chance(10) ? random.pick(["", "cus", "customer", "customer.", "a", "customs-"]) : "customer-") +
    `${random.below(3000)}`.repeat(random.below(4)),
  (random) => random.below(2 ** 14) << 18,
  (random) => random.chance(),
];

/** Columns that may be packed into one prefix. Some values do not fit. */
const INTEGERS: readonly ((random: Random) => KeyValue)[] = [
  (random) => random.below(3),
  (random) => random.below(40) - 8,
  (random) => 2 ** random.pick([0, 5, 30, 31, 32, 40, 46, 47, 52]) + random.below(3) - 1,
  (random) => random.pick([-(2n ** 60n), 0, 2 ** 38, 2n ** 60n]),
];

/** Adds in the first third of the rounds, and mostly removes in the last. */
function isAdding(random: Random, round: number): boolean {
  return random.below(10) < [9, 5, 0][round % 3]!;
}

function isBefore(entry: readonly SortValue[], { values, isAfter }: Bound): boolean {
  const order = comparePrefixes(entry, values);
  return order < 0 || (order === 0 && isAfter);
}

test.each([true, false])(
  "trees (abbreviated keys: %s) and entry lists match a sorted array",
  async (hasKeys) => {
    await forSeeds(howMany(12, 150), (random) => {
      const packedParts = random.pick([0, 0, 2, 3]);
      const columns = Array.from({ length: Math.max(2, packedParts + 1) }, (_, part) =>
        random.pick(part < packedParts ? INTEGERS : COLUMNS),
      );
      const randomValues = () => columns.map((column) => (random.chance(10) ? null : column(random)));
      const entries: SortValue[][] = [];
      const newRow = () => entries.push([...randomValues(), entries.length]) - 1;
      const rows = {
        parts: columns.length + 1,
        packedParts,
        valueAt: (rowId: number, part: number) => entries[rowId]![part]!,
        compare: (rowId: number, values: readonly SortValue[]) => comparePrefixes(entries[rowId]!, values),
      };
      const sorted = (rowIds: readonly number[]) => rowIds.toSorted((a, b) => rows.compare(a, entries[b]!));
      const bound = (): Bound => ({
        values: randomValues().slice(0, random.below(columns.length + 1)),
        isAfter: random.chance(),
      });
      const check = (index: BTree | EntryList<number>, rowIds: readonly number[]) => {
        for (let i = 0; i < 8; i++) {
          const range: IndexRange = { index: "", low: bound(), high: bound() };
          const expected = rowIds.filter(
            (id) => !isBefore(entries[id]!, range.low) && isBefore(entries[id]!, range.high),
          );
          const [isReverse, limit, found] = [random.chance(), random.pick([1, 40, 1e6]), [] as number[]];
          index.scan(range, isReverse, (rowId) => found.push(rowId) < limit);
          expect(found.join()).toBe((isReverse ? expected.toReversed() : expected).slice(0, limit).join());
          expect(index.count(range)).toBe(expected.length);
        }
      };
      const present = Array.from({ length: random.pick([0, 28, 29, 800, 2000]) }, newRow);
      let tree = finish(BTree.build(rows, Int32Array.from(sorted(present)), hasKeys));
      const list = new EntryList<number>();
      for (const rowId of present) list.add(entries[rowId]!, rowId);
      for (let round = 0; round < 5; round++) {
        const [original, before] = [tree, sorted(present)];
        tree = tree.copy(rows);
        for (let left = 1500; left > 0; left--) {
          if (isAdding(random, round)) {
            const rowId = newRow();
            present.push(rowId);
            // An update moves the entry before it changes the row.
            const entry = entries.pop()!;
            for (const index of [tree, list]) index.add(entry, rowId);
            entries.push(entry);
          } else if (present.length > 0) {
            const rowId = present.splice(random.below(present.length), 1)[0]!;
            for (const index of [tree, list]) index.remove(entries[rowId]!, rowId);
          }
        }
        check(original, before);
        for (const index of [tree, list]) check(index, sorted(present));
      }
    });
  },
);

test("abbreviated keys never decrease along the prefixes, whatever their base", async () => {
  const magnitudes = [
    0,
    5e-324,
    1e-45,
    2 ** -63,
    0.1,
    1,
    255,
    257,
    2 ** 24,
    2 ** 53,
    3.4e38,
    Number.MAX_VALUE,
    Infinity,
  ];
  await forSeeds(howMany(300, 20_000), (random) => {
    const centers = [0, 1].map(() => random.pick(magnitudes) * random.pick([1, -1]));
    const near = () =>
      random.pick(centers) * (1 + random.pick([0, 0, 2 ** -52, -(2 ** -30), 2 ** -8])) +
      random.pick([0, 0, 1, -2]);
    const base = Float64Array.of(near(), near());
    const entries = Array.from({ length: 60 }, () => [near(), near()] as const).sort(comparePrefixes);
    const keys = entries.map(([first, second]) => abbreviate({ first, second }, base, 0));
    expect(keys).toEqual(keys.toSorted((a, b) => a - b));
  });
});

test.each<[string, (rowId: number) => SortValue]>([
  ["ascending times", (rowId) => 1.7e12 + 3 * rowId],
  ["descending times", (rowId) => 1.7e12 - 3 * rowId],
  ["scattered fractions", (rowId) => Math.imul(rowId, 0x9e3779b1) / 100],
  ["customers", (rowId) => (rowId * 7919) % 2000],
  ["order numbers", (rowId) => `ORD-10${100_000 + ((rowId * 7919) % 900_000)}`],
  ["names with a long stem", (rowId) => `customer-number-${(rowId * 7919) % 90_000}`],
  ["short codes", (rowId) => (1296 + ((rowId * 7919) % 2000)).toString(36)],
  ["states", (rowId) => ["open", "paid", null][rowId % 3] ?? null],
])("a tree of %s compares few rows, and takes under 22 bytes for each", (_, firstOf) => {
  const count = 20_000;
  const entryOf = (rowId: number) => [firstOf(rowId), rowId];
  let comparisons = 0;
  const compare = (rowId: number, values: readonly SortValue[]) => {
    comparisons++;
    return comparePrefixes(entryOf(rowId), values);
  };
  const valueAt = (rowId: number, part: number) => entryOf(rowId)[part]!;
  const tree = finish(BTree.build({ parts: 2, valueAt, compare }, new Int32Array(), true));
  for (let rowId = 0; rowId < count; rowId++) tree.add(entryOf(rowId), rowId);
  expect(comparisons / count).toBeLessThan(0.5);
  expect(tree.arrays.reduce((sum, { byteLength }) => sum + byteLength, 0) / count).toBeLessThan(22);
});

test("a tree of four small integers compares few rows", () => {
  const entries = Array.from({ length: 20_000 }, (_, i) => [
    1 + (i % 2),
    i % 10,
    3000 + Math.floor(i / 90),
    i % 9,
  ]);
  let comparisons = 0;
  const compare = (rowId: number, values: readonly SortValue[]) => {
    comparisons++;
    return comparePrefixes(entries[rowId]!, values);
  };
  const valueAt = (rowId: number, part: number) => entries[rowId]![part]!;
  const tree = finish(BTree.build({ parts: 4, packedParts: 3, valueAt, compare }, new Int32Array(), true));
  for (const [rowId, entry] of entries.entries()) tree.add(entry, rowId);
  expect(comparisons / entries.length).toBeLessThan(0.5);
});

test("a tree keeps its leaves full and in order while rows arrive all over it", () => {
  const random = new Random(1);
  const entries = Array.from({ length: 26_000 }, (_, rowId) => [random.below(1e6), rowId]);
  const stored = entries.slice(0, 20_000);
  const sorted = () => Int32Array.from(stored.toSorted(comparePrefixes), (entry) => entry[1]!);
  const valueAt = (rowId: number, part: number) => stored[rowId]![part]!;
  const compare = (rowId: number, values: readonly SortValue[]) => comparePrefixes(stored[rowId]!, values);
  const tree = finish(BTree.build({ parts: 2, valueAt, compare }, sorted(), true));
  for (const entry of entries.slice(stored.length)) {
    tree.add(entry, stored.length);
    stored.push(entry);
  }
  const low = { values: [], isAfter: false };
  const rankOf = (rowId: number) => tree.count({ index: "", low, high: { ...low, values: stored[rowId]! } });
  expect(sorted().every((rowId, rank) => rankOf(rowId) === rank)).toBe(true);
  expect(tree.arrays.reduce((sum, { byteLength }) => sum + byteLength, 0) / stored.length).toBeLessThan(15);
});

test("a hash index and its copies find what a map finds", async () => {
  await forSeeds(howMany(20, 300), (random) => {
    const column = random.pick(COLUMNS);
    const keys: KeyValue[] = [];
    const rows = { hasKey: (rowId: number, key: KeyValue) => [keys[rowId]].includes(key) };
    const check = (index: HashIndex, model: ReadonlyMap<KeyValue, number>) =>
      expect(
        keys.filter((key) => index.find(hashOf(key, false), key, rows) !== (model.get(key) ?? -1)),
      ).toEqual([]);
    const model = new Map<KeyValue, number>();
    let index = new HashIndex(random.below(100));
    for (let round = 0; round < 5; round++) {
      const [original, before] = [index, new Map(model)];
      index = index.copy();
      for (let left = 1000; left > 0; left--) {
        if (isAdding(random, round)) {
          const key = column(random);
          if (model.has(key)) continue;
          model.set(key, keys.push(key) - 1);
          index.add(hashOf(key, false), keys.length - 1);
        } else if (model.size > 0) {
          const [key, rowId] = model.entries().next().value!;
          index.remove(hashOf(key, false), rowId);
          model.delete(key);
        }
      }
      check(original, before);
      check(index, model);
    }
  });
});
