/**
 * Tests that a key always has the same shard, and that a scan reads only the shards that may hold its keys
 * (PL-1, PL-2).
 */
import { contains, prefixRange } from "@khonsu/core/isolation";
import { ShardMap } from "@khonsu/hash-ring";
import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { KeyMap } from "./key-map.ts";

const key = fc.string({ unit: fc.constantFrom("a", "b", ".", "/", "0", "é", "\u{1f30d}"), maxLength: 6 });

describe("a key map", () => {
  test("PL-1: always maps a key to the same shard", () => {
    const map = new KeyMap({ shardCount: 256 });
    expect(
      ["", "a", "account/alice", "κλειδί", "\u{1f30d}"].map((each) => map.shardOf(each)),
    ).toMatchInlineSnapshot(`
      [
        184,
        178,
        49,
        39,
        249,
      ]
    `);
  });

  test("PL-1: the shard of a key of any length is that of its UTF-8 encoding", async () => {
    const map = new KeyMap({ shardCount: 256 });
    const bytes = new ShardMap({ shardCount: 256 });
    const ofAnyLength = fc
      .tuple(fc.string({ unit: "binary" }), fc.nat({ max: 60 }))
      .map(([text, n]) => text.repeat(n));
    await fc.assert(
      fc.property(ofAnyLength, (each) => {
        expect(map.shardOf(each)).toBe(bytes.shardOf(new TextEncoder().encode(each)));
      }),
      { numRuns: howMany(30, 100) },
    );
  });

  test("PL-2: reads one shard for a scan within one placement prefix, and for one key", () => {
    const map = new KeyMap({ shardCount: 256, delimiter: "/" });
    const account = map.shardOf("account/alice");
    expect(map.shardOf("account/bob")).toBe(account);
    expect(map.shardsOf(prefixRange("account/"))).toEqual([account]);
    expect(map.shardsOf(prefixRange("account/a"))).toEqual([account]);
    expect(map.shardsOf({ low: "account/a", high: "account0", isHighIncluded: false })).toEqual([account]);
    expect(map.shardsOf({ low: "x", high: "x", isHighIncluded: true })).toEqual([map.shardOf("x")]);
    expect(map.shardsOf({ low: "account/a", high: "account0", isHighIncluded: true })).toHaveLength(256);
    expect(map.shardsOf(prefixRange("account"))).toHaveLength(256);
    expect(map.shardsOf({ low: "account/a", high: undefined, isHighIncluded: false })).toHaveLength(256);
  });

  test("PL-2: every key of a range is in a shard that the scan reads", async () => {
    const maps = [
      new KeyMap({ shardCount: 64 }),
      new KeyMap({ shardCount: 64, delimiter: "/" }),
      new KeyMap({ shardCount: 1, delimiter: "." }),
    ];
    await fc.assert(
      fc.property(
        fc.constantFrom(...maps),
        key,
        fc.option(key, { nil: undefined }),
        fc.boolean(),
        key,
        (map, low, high, isHighIncluded, tail) => {
          const range = { low, high, isHighIncluded };
          const shards = map.shardsOf(range);
          for (const each of [tail, low + tail, (high ?? "") + tail, low, high ?? ""]) {
            if (contains(range, each)) expect(shards).toContain(map.shardOf(each));
          }
        },
      ),
      { numRuns: howMany(300, 3000) },
    );
  });

  test("rejects options that are out of range", () => {
    expect(() => new KeyMap({ shardCount: 0 })).toThrow(RangeError);
    for (const delimiter of ["", "//", "é"]) {
      expect(() => new KeyMap({ shardCount: 1, delimiter })).toThrow(/delimiter/);
    }
  });
});

test("PT-6: the token of a partition follows from its number alone, whatever the table and the delimiter", () => {
  for (const delimiter of [undefined, "/", "\u0000"]) {
    const map = new KeyMap({ shardCount: 3, delimiter });
    for (const table of ["orders", "a/b"]) {
      const keys = ["1.0", "16.3", "16*3", "64.12", "2.1", "256.255"].map(
        (suffix) => `\u0000khonsu\u0000${table}\u0000${suffix}`,
      );
      expect(keys.map((key) => map.hashOf(key))).toEqual([
        0, 0x30000000, 0x30000000, 0x30000000, 0x80000000, 0xff000000,
      ]);
      expect(keys.map((key) => map.shardOf(key))).toEqual([0, 0, 0, 0, 1, 2]);
    }
  }
});
