import fc from "fast-check";
import { expect, test } from "vitest";
import { joinKey, splitKey } from "./composite-key.ts";
import { textKeyOf } from "./text-key.ts";

test("a joined key is the length and the text of each part, whatever their sizes", () => {
  const part = fc.oneof(
    fc.integer(),
    fc.nat(120),
    fc.double(),
    fc.bigInt(),
    fc.boolean(),
    fc.string({ maxLength: 70, size: "max" }),
    fc.string({ unit: "binary", maxLength: 3 }),
  );
  fc.assert(
    fc.property(fc.array(part, { minLength: 1, maxLength: 4 }), (parts) => {
      const texts = parts.map(String);
      expect(joinKey(parts)).toBe(texts.map((text) => `${text.length}:${text}`).join(""));
      expect(splitKey(joinKey(parts) as string)).toEqual(texts);
      expect(joinKey([...parts, null])).toBeNull();
    }),
    { numRuns: 2000 },
  );
});

test("what is remembered of a key does not depend on the keys before it", () => {
  // Texts with the same last character evict each other, also one that fails after its first bytes.
  const part = fc.constantFrom("a", "ba", "ca", "b\u0161a", "a".repeat(70), 97, 1, "1");
  const step = fc.tuple(fc.array(part, { minLength: 1, maxLength: 2 }), fc.boolean());
  const textOf = (parts: readonly unknown[]) =>
    parts.map((each) => `${String(each).length}:${each}`).join("");
  const hashes = new Map();
  fc.assert(
    fc.property(fc.array(step, { minLength: 50, maxLength: 50 }), (steps) => {
      for (const [parts, isJoined] of steps) {
        const text = textOf(parts);
        if (isJoined) expect(joinKey(parts)).toBe(text);
        const known = textKeyOf(text);
        if (known.hasBytes) expect(String.fromCharCode(...known.bytes.subarray(0, text.length))).toBe(text);
        expect(textOf(known.parts ?? parts)).toBe(text);
        expect(known.hash).toBe(hashes.get(text) ?? known.hash);
        hashes.set(text, known.hash);
      }
    }),
  );
});
