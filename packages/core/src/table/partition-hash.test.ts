/** Stored tables depend on these values. They come from the reference implementation of XXH32. */
import { Dictionary, Int8, Int32, Int64, Utf8 } from "apache-arrow";
import { expect, test } from "vitest";
import { partitionKey, partitionNameOf } from "../partition-key.ts";
import { routerOf } from "../partitions/partition-router.ts";
import type { Column } from "../schema/column-types.ts";
import { rowType, type SomeRowType } from "../schema/row-type.ts";
import { decodeDefinition, encodeDefinition } from "./definition.ts";
import { hashOfPartitionValue } from "./partition-hash.ts";
import { PartitionLayout } from "./partition-layout.ts";

const VECTORS: [hash: number, ...columns: (readonly [Column, unknown])[]][] = [
  [0x20b06902, [new Int32(), 7]],
  [0x20b06902, [new Int64(), 7n]],
  [0x20b06902, [new Utf8(), "7"]],
  [0x48454cb2, [new Int32(), 0]],
  [0x23eb6208, [new Int8(), -1]],
  [0xde3507fb, [new Int32(), 2 ** 31 - 1]],
  [0xac651632, [new Int64(), 2n ** 40n]],
  [0xa441ca23, [new Int64(), 2n ** 63n - 1n]],
  [0x02cc5d05, [new Utf8(), ""]],
  [0xb49c39f2, [new Utf8(), "öst 五 \u{10000}"]],
  [0x9d4259cf, [new Dictionary(new Utf8(), new Int8()), "north"]],
  [0x998ab68c, [new Utf8(), "0190b2f4-7c1e-7a3b-9d55-0123456789ab"]],
  [0xcc28ca3c, [new Int32(), 7], [new Utf8(), "north"]],
  [0x9fa91b32, [new Utf8(), "north"], [new Int64(), 7n]],
];

test.each(VECTORS)(
  "PT-1: the values with the hash %i are in the partition of its first byte",
  (hash, ...given) => {
    const by = given.map((_, i) => `c${i}`);
    const columns = Object.fromEntries(given.map(([column], i) => [by[i]!, column]));
    const row = Object.fromEntries(given.map(([, value], i) => [by[i]!, value]));
    const type = rowType(columns, { key: by }) as unknown as SomeRowType;
    const layout = PartitionLayout.of("t", { by, count: 256 });
    const texts = given.map(([, value]) => String.fromCharCode(...new TextEncoder().encode(String(value))));
    expect(texts.reduce((seed, text) => hashOfPartitionValue(text, seed), 0) >>> 0).toBe(hash);
    expect([
      ...layout.split(type.toBatch([row])).keys(),
      routerOf(layout, type).ofRow(row),
      layout.numberOfKey(type.keyColumn, type.keyFrom(Object.values(row))),
    ]).toEqual(Array(3).fill(hash >>> 24));
  },
);

test("the key of a partition and of a copy", () => {
  for (const [isCopy, key] of [
    [false, "\u0000khonsu\u0000orders\u000016.3"],
    [true, "\u0000khonsu\u0000orders\u000016*3"],
  ] as const) {
    const name = { table: "orders", count: 16, number: 3, isCopy };
    expect([partitionKey(name), partitionNameOf(key)]).toEqual([key, name]);
  }
});

test("a stored definition with partitions is read, and written as the same text", () => {
  const text =
    '{"format":2,"partitioning":{"by":["shop"],"count":16},"key":["shop","id"],' +
    '"indexes":[{"name":"byDay","on":["shop","day"],"unique":true}],"retiredColumns":[],"retiredIndexes":[]}';
  expect(decodeDefinition(text).partitioning).toEqual({ by: ["shop"], count: 16 });
  expect(encodeDefinition(decodeDefinition(text))).toBe(text);
  for (const damaged of [text.replace("16", "12"), text.replace('["shop"]', '["day"]')])
    expect(() => decodeDefinition(damaged)).toThrow(
      expect.objectContaining({ code: "KHONSU_STORAGE_CORRUPT" }),
    );
});
