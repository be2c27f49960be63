import { expect, test } from "vitest";
import { isSamePlainData } from "./plain-equality.ts";

class Hidden {
  readonly #value: number;

  constructor(value: number) {
    this.#value = value;
  }

  *[Symbol.iterator]() {
    yield this.#value;
  }
}

const MARK = Symbol();

test("equal rows take the shortcut", () => {
  const rows = () => [{ id: 1n, price: Number.NaN, tags: ["a", null], bytes: Uint8Array.of(1) }];
  expect(isSamePlainData(rows(), rows())).toBe(true);
});

test.for<[string, unknown, unknown]>([
  ["the sign of zero", 0, -0],
  ["the sign of zero in a typed array", Float64Array.of(0), Float64Array.of(-0)],
  ["the type of an array", Int8Array.of(1), Uint8Array.of(1)],
  ["a further property", { a: 1 }, { a: 1, b: 2 }],
  ["the name of a property", { a: undefined }, { b: 1 }],
  ["a symbol", {}, { [MARK]: 1 }],
  ["the length", [], new Array(1)],
  ["a property of an array", [1], Object.assign([1], { more: 1 })],
  ["a date", new Date(0), new Date(1)],
  ["a map", new Map([[1, 1]]), new Map([[1, 2]])],
  ["private state", new Hidden(1), new Hidden(2)],
])("a difference in %s is still found", ([, a, b]) => {
  expect([a]).not.toEqual([b]);
  expect([b]).not.toEqual([a]);
});

test("cycles, matchers and the order of properties are left to vitest", () => {
  const cycle = () => {
    const array: unknown[] = [];
    array.push(array);
    return array;
  };
  expect([cycle(), 1, { a: 1, b: 2 }]).toEqual([cycle(), expect.any(Number), { b: 2, a: 1 }]);
});
