/**
 * A shortcut for `toEqual` on arrays of plain data, such as the rows of a table. Vitest takes seconds for a
 * large one. The shortcut only confirms equality, and leaves every other verdict to vitest.
 */
import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";

/** Deeper data may have a cycle. */
const DEPTH_MAX = 8;

/** False if the values differ, or contain an object whose own properties may not be all of its state. */
export function isSamePlainData(a: unknown, b: unknown, depth = 0): boolean {
  if (typeof a !== "object" || a === null) return Object.is(a, b);
  if (typeof b !== "object" || b === null || depth > DEPTH_MAX) return false;
  if (ArrayBuffer.isView(a)) return isDeepStrictEqual(a, b);
  const prototype = Object.getPrototypeOf(a);
  if (prototype !== Object.getPrototypeOf(b) || hasSymbols(a) || hasSymbols(b)) return false;
  const [keys, otherKeys] = [Object.keys(a), Object.keys(b)];
  if (keys.length !== otherKeys.length) return false;
  if (prototype !== Object.prototype) {
    if (prototype !== Array.prototype || (a as unknown[]).length !== (b as unknown[]).length) return false;
  }
  return keys.every(
    (key, i) => key === otherKeys[i] && isSamePlainData(a[key as never], b[key as never], depth + 1),
  );
}

function hasSymbols(value: object): boolean {
  return Object.getOwnPropertySymbols(value).length > 0;
}

expect.addEqualityTesters([
  (a, b) => ((Array.isArray(a) || ArrayBuffer.isView(a)) && isSamePlainData(a, b)) || undefined,
]);
