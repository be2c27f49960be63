/** Tests where a shard is split, for any keys and value sizes. */
import { finish } from "@khonsu/core/tables";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { KeyMap } from "../../placement/key-map.ts";
import { isWithin } from "../../placement/span-table.ts";
import { splitPoint } from "./split-point.ts";

const ALL = [{ from: 0, to: 2 ** 32 }];

function versionsOf(sizes: ReadonlyMap<string, number>): Parameters<typeof splitPoint>[0] {
  return {
    *allKeys() {
      yield* sizes.keys();
    },
    newest: (key) => ({ value: { byteLength: sizes.get(key) } }) as never,
  };
}

test("each side gets at least a fifth of the data, or there is no split", async () => {
  const sizes = fc.dictionary(fc.string({ minLength: 1 }), fc.nat(10_000), { minKeys: 1, maxKeys: 60 });
  await fc.assert(
    fc.property(sizes, (found) => {
      const map = new Map(Object.entries(found));
      const keys = new KeyMap({ shardCount: 1 });
      const spans = finish(splitPoint(versionsOf(map), keys, ALL));
      const entries = [...map].map(([key, size]) => [keys.hashOf(key), size + 100] as const);
      const total = entries.reduce((sum, [, size]) => sum + size, 0);
      if (spans === undefined) {
        expect(Math.max(...entries.map(([, size]) => size))).toBeGreaterThan(0.3 * total);
        return;
      }
      const upper = entries.reduce((sum, [hash, size]) => sum + (isWithin(spans, hash) ? size : 0), 0);
      expect(upper).toBeGreaterThanOrEqual(0.2 * total);
      expect(total - upper).toBeGreaterThanOrEqual(0.2 * total);
    }),
  );
});

test("keys of one placement prefix stay together", () => {
  const map = new Map(Array.from({ length: 100 }, (_, index) => [`one/${index}`, 100]));
  const keys = new KeyMap({ shardCount: 1, delimiter: "/" });
  expect(finish(splitPoint(versionsOf(map), keys, ALL))).toBeUndefined();
});
