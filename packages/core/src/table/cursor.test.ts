import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeCursor, encodeCursor } from "./cursor.ts";

test("a cursor is the JSON of its index and its entry, in base64url", async () => {
  const value = fc.oneof(
    fc.integer(),
    fc.maxSafeNat(),
    fc.nat(15).map((power) => 10 ** power),
    fc.nat(200).map((length) => "x".repeat(length)),
    fc.nat(255).map((byte) => String.fromCharCode(byte)),
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.boolean(),
    fc.string(),
  );
  await fc.assert(
    fc.property(
      fc.string({ unit: "grapheme" }),
      fc.array(fc.option(value), { maxLength: 3 }),
      (index, entry) => {
        const json = JSON.stringify([encodeURIComponent(index), ...entry]);
        expect(encodeCursor(index, entry)).toBe(Buffer.from(json, "latin1").toString("base64url"));
      },
    ),
    { numRuns: 1000 },
  );
});

test("a cursor keeps the values that JSON lacks", () => {
  const entry = [2n ** 70n, Number.NaN, Number.NEGATIVE_INFINITY, "\u00ff"];
  expect(decodeCursor("", encodeCursor("", entry), entry.length)).toEqual(entry);
});
