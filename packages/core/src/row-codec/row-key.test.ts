import * as fc from "fast-check";
import { expect, test } from "vitest";
import { joinKey, splitKey } from "./composite-key.ts";
import {
  CompositeKey,
  compositeKeyOf,
  hashOf,
  hashOfPart,
  hashOfTextPart,
  INTEGER_LENGTH_MAX,
  isSameRowKey,
} from "./row-key.ts";
import { hashOfBytes } from "./text-key.ts";

const EDGES = [0, -0, 2 ** 31, -(2 ** 31), 2 ** 53 - 1, 1 - 2 ** 53, 2 ** 53, 2n ** 53n + 1n, 5n, Number.NaN];
const part = fc.oneof(
  fc.integer(),
  fc.maxSafeInteger(),
  fc.double(),
  fc.bigInt(),
  fc.boolean(),
  fc.constantFrom(...EDGES, "", "-", "-0", "007", "1:1", "9007199254740993"),
  fc.string({ maxLength: 70, size: "max" }),
  fc.string({ unit: "binary", maxLength: 3 }),
);

test("a composite key, its text and the texts of its parts are one key with one hash", async () => {
  await fc.assert(
    fc.property(fc.array(part, { minLength: 2, maxLength: 4 }), (parts) => {
      const text = joinKey(parts) as string;
      const forms = [compositeKeyOf(parts)!, text, compositeKeyOf(splitKey(text))!];
      expect(forms.map((key) => hashOf(key, true))).toEqual(forms.map(() => hashOf(text, true)));
      for (const a of forms) for (const b of forms) expect(isSameRowKey(a, b)).toBe(true);
      expect(compositeKeyOf([...parts, null])).toBeNull();
    }),
    { numRuns: 3000, seed: 1 },
  );
});

test("keys with one hash and other parts differ", () => {
  const a = compositeKeyOf(["7", 1])!;
  const b = new CompositeKey(["007", 1], a.hash);
  expect([isSameRowKey(a, b), isSameRowKey(a, b.text), isSameRowKey(a.text, b)]).toEqual([
    false,
    false,
    false,
  ]);
});

test("a long part has the hash of its bytes", () => {
  const text = "1".repeat(INTEGER_LENGTH_MAX + 1);
  const ofBytes = hashOfBytes(new TextEncoder().encode(text), 0, text.length);
  expect(hashOfPart(text)).toBe(hashOfTextPart(ofBytes));
});

test.each([2, 3, 4])("no two keys of %i integers share a hash that is not negative", (width) => {
  const powers = [2, 3, 4, 7, 11, 14, 15, 16, 22, 26, 27, 31, 32].flatMap((i) => [2 ** i - 1, 2 ** i]);
  const values = [-1, 0, 1, 2, ...powers.filter((_, i) => width < 4 || i < 12)];
  let keys: number[][] = [[]];
  for (let i = 0; i < width; i++) keys = keys.flatMap((key) => values.map((value) => [...key, value]));
  const packed = keys.map((key) => compositeKeyOf(key)!.hash).filter((hash) => hash >= 0);
  expect(packed.length).toBeGreaterThan(100);
  expect(new Set(packed).size).toBe(packed.length);
});
