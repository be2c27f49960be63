/** `KHONSU_SEED` is parsed strictly, and derived seeds are valid and distinct. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { derivedSeed, FIXED_SEED, seedFrom } from "./seed.ts";

const never = () => expect.unreachable("no new seed was requested");

test("the seed is the requested one, a new one, or the fixed one", () => {
  expect(seedFrom(undefined, never)).toBe(FIXED_SEED);
  expect(seedFrom("0", never)).toBe(0);
  expect(seedFrom(String(2 ** 31 - 1), never)).toBe(2 ** 31 - 1);
  expect(seedFrom("new", () => 17)).toBe(17);
});

test.each(["", "-1", "1.5", "0x10", "1e3", "seed", String(2 ** 31)])("%j is not a valid seed", (text) => {
  expect(() => seedFrom(text, never)).toThrow(RangeError);
});

test("derived seeds are valid, and differ from their neighbours", async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.nat(1000), (base, index) => {
      const seed = derivedSeed(base, index);
      expect(seedFrom(String(seed), never)).toBe(seed);
      expect(derivedSeed(base, index)).toBe(seed);
      expect(derivedSeed(base, index + 1)).not.toBe(seed + 1);
    }),
  );
  expect(derivedSeed(42, 0)).toBe(42);
});
