import * as fc from "fast-check";
import { expect, test } from "vitest";
import { differenceFrom, withDifference } from "./shared-bytes.ts";

test("bytes that share their middle with a template are restored from a short difference", async () => {
  const some = (minLength: number, maxLength: number) => fc.uint8Array({ minLength, maxLength, size: "max" });
  const parts = fc.tuple(some(0, 40), some(100, 600), some(0, 100), some(0, 100));
  await fc.assert(
    fc.property(parts, ([head, middle, tail, otherTail]) => {
      const template = Uint8Array.of(...head.toReversed(), ...middle, ...otherTail);
      const bytes = Uint8Array.of(...head, ...middle, ...tail);
      const difference = differenceFrom(template, bytes)!;
      expect(difference.length).toBeLessThanOrEqual(4 + head.length + tail.length);
      expect(withDifference(template, difference)).toEqual(bytes);
    }),
  );
});

test("there is no difference from a template that has too little in common, or for long bytes", () => {
  const counting = (length: number, from = 0) => Uint8Array.from({ length }, (_, i) => from + i);
  expect(differenceFrom(counting(500), counting(500, 1))).toBeUndefined();
  expect(differenceFrom(counting(100), counting(500))).toBeUndefined();
  expect(differenceFrom(counting(10_000), counting(10_000))).toBeUndefined();
});

test("bytes that would be no good template get a difference from any other", async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), fc.uint8Array(), (template, bytes) => {
      expect(withDifference(template, differenceFrom(template, bytes, false)!)).toEqual(bytes);
    }),
  );
});
