import { expect, test } from "vitest";
import { shareStructure } from "./share-structure.ts";

const row = (id: number, name = `row ${id}`) => ({
  id: BigInt(id),
  name,
  at: new Date(id),
  tags: ["a"],
  vector: Float32Array.of(id, Number.NaN),
  ratio: Number.NaN,
});

test("an equal result is replaced by the previous one", () => {
  const make = () => ({ rows: [row(1), row(2)], byId: new Map([[1, row(1)]]), ids: new Set([1, 2]) });
  const previous = make();
  expect(shareStructure(previous, make())).toBe(previous);
});

test("rows keep their identity when others are inserted, changed, removed or reordered", () => {
  const previous = [row(1), row(2), row(3), row(4)];
  const next = [row(0), row(4), row(2, "changed"), row(1)];
  const shared = shareStructure(previous, next);
  expect(shared).toStrictEqual(next);
  expect(shared.map((each) => previous.indexOf(each))).toEqual([-1, 3, -1, 0]);
});

test("values that differ are never replaced", () => {
  class Point {
    x = 1;
  }
  const values = [
    ...[0, -0, "0", 0n, null, undefined, Number.NaN, [], [undefined], {}, { a: undefined }, { b: undefined }],
    ...[new Date(1), new Date(2), Int8Array.of(1), Uint8Array.of(1), Uint8Array.of(2), new Point(), { x: 1 }],
    ...[new Map([[1, 2]]), new Map([[1, 3]]), new Set([1]), new Set([2]), ["a,b"], ["a", "b"]],
  ];
  for (const previous of values) {
    for (const next of values)
      expect(shareStructure([{ v: previous }], [{ v: next }])).toStrictEqual([{ v: next }]);
  }
});

test("frozen values, cycles and a column named __proto__ are handled", () => {
  const make = (n: number) => Object.freeze(JSON.parse(`{"__proto__": {"a": 1}, "n": ${n}}`));
  const shared = shareStructure(make(1), make(2));
  expect(Object.entries(shared)).toEqual(Object.entries(make(2)));
  const cycle = () => {
    const node: Record<string, unknown> = {};
    return Object.assign(node, { left: node, right: node });
  };
  const next = cycle();
  expect(shareStructure(cycle(), next)).toBe(next);
});
