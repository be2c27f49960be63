/**
 * Tests that the keys of records can be decoded, and that LevelDB's order keeps the segments of a key
 * together.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { numberedKey, parseNumberedKey, schemaIdOf, schemaKey, segmentKey, TAG } from "./key-codec.ts";

const storeKey = fc.oneof(
  fc.string({ unit: "binary", maxLength: 12 }),
  fc.string({ unit: fc.constantFrom("\u0000", "\u0001", "ÿ", "a"), maxLength: 6 }),
);
const number = fc.oneof(fc.nat(3), fc.integer({ min: 0, max: 2 ** 32 - 1 }));

test("a key and a number round-trip through a segment key", async () => {
  await fc.assert(
    fc.property(storeKey, number, (key, n) => {
      expect(parseNumberedKey(segmentKey(key, n))).toEqual({ key, number: n });
    }),
  );
});

test("segments sort by UTF-8 key and then by number, so keys do not interleave", async () => {
  await fc.assert(
    fc.property(storeKey, number, storeKey, number, (key, n, otherKey, m) => {
      const byKey = Buffer.compare(Buffer.from(key), Buffer.from(otherKey));
      const expected = byKey === 0 ? Math.sign(n - m) : byKey;
      expect(Buffer.compare(segmentKey(key, n), segmentKey(otherKey, m))).toBe(expected);
    }),
  );
});

test("other bytes are not mistaken for a segment key", () => {
  const bad = ["04", "0400010000", "0461000200000000", "0461000500010000000000", "04ff000100000000"];
  for (const hex of bad) expect(parseNumberedKey(Buffer.from(hex, "hex"))).toBeUndefined();
});

test("a schema number round-trips through its key", () => {
  expect(schemaIdOf(schemaKey(0xfffffffe))).toBe(0xfffffffe);
  expect(schemaIdOf(Uint8Array.of(3))).toBeUndefined();
});

test("the number of a pack may exceed 32 bits", () => {
  expect(parseNumberedKey(numberedKey(TAG.pack, "t", 2 ** 40 + 5))).toEqual({
    key: "t",
    number: 2 ** 40 + 5,
  });
});
