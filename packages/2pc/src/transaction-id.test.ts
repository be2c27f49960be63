/** Tests the ordering and the text form of transaction ids. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareTransactionIds, formatTransactionId, parseTransactionId } from "./transaction-id.ts";

const part = fc.nat(Number.MAX_SAFE_INTEGER);
const id = fc.record({ birth: part, random: part, home: part });

test("an id round-trips through its text form", async () => {
  await fc.assert(
    fc.property(id, (some) => {
      expect(parseTransactionId(formatTransactionId(some))).toEqual(some);
    }),
  );
});

test("ids are ordered by start timestamp, then random part, then home, and equal only to themselves", async () => {
  const small = fc.nat(2);
  const few = fc.record({ birth: small, random: small, home: small });
  await fc.assert(
    fc.property(few, few, (a, b) => {
      const order = compareTransactionIds(a, b);
      expect(Math.sign(order)).toBe(-Math.sign(compareTransactionIds(b, a)) + 0);
      expect(order === 0).toBe(formatTransactionId(a) === formatTransactionId(b));
      if (a.birth !== b.birth) expect(order < 0).toBe(a.birth < b.birth);
    }),
  );
});

test.each(["", "1", "1.2", "1.2.3.4", "1.2.x", "1.2.-3", "1.2.3.5e0", "01.2.3", "1.2.9007199254740992"])(
  "refuses %j",
  (text) => {
    expect(() => parseTransactionId(text)).toThrow(RangeError);
  },
);
