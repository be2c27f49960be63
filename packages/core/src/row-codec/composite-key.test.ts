import * as fc from "fast-check";
import { expect, test } from "vitest";
import { joinKey, splitKey } from "./composite-key.ts";

test("a joined key is the length and the text of each part, whatever their sizes", async () => {
  const part = fc.oneof(
    fc.integer(),
    fc.nat(120),
    fc.double(),
    fc.bigInt(),
    fc.boolean(),
    fc.string({ maxLength: 70, size: "max" }),
    fc.string({ unit: "binary", maxLength: 3 }),
  );
  await fc.assert(
    fc.property(fc.array(part, { minLength: 1, maxLength: 4 }), (parts) => {
      const texts = parts.map(String);
      expect(joinKey(parts)).toBe(texts.map((text) => `${text.length}:${text}`).join(""));
      expect(splitKey(joinKey(parts) as string)).toEqual(texts);
      expect(joinKey([...parts, null])).toBeNull();
    }),
    { numRuns: 2000 },
  );
});
