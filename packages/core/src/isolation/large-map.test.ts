/** Tests that a map split into several parts behaves like a single map. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { LargeMap } from "./large-map.ts";

test("LargeMap behaves like a Map across its parts", async () => {
  const step = fc.record({ key: fc.nat(12), isDeletion: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: "max" }), (steps) => {
      const [large, plain] = [new LargeMap<number, object>(3), new Map<number, object>()];
      for (const each of steps) {
        for (const map of [large, plain]) each.isDeletion ? map.delete(each.key) : map.set(each.key, each);
        expect([large.size, large.get(each.key)]).toEqual([plain.size, plain.get(each.key)]);
      }
      expect(new Map(Array.from(large.keys(), (key) => [key, large.get(key)]))).toEqual(plain);
    }),
  );
});
