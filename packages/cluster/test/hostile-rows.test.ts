/**
 * Tests that a shard survives forged rows from a client: it merges them or refuses them. If merging them
 * threw, every replica of the shard would stop.
 */
import { encodeBatches, xxHash32 } from "@khonsu/core/values";
import { howMany } from "@khonsu/properties/how-many";
import { type Table, tableFromArrays } from "apache-arrow";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RowError } from "../src/shard/row-error.ts";
import { ShardValue } from "../src/shard/values/shard-value.ts";

const TRAILER_BYTES = 16;

/** Corrupted bytes with a valid checksum. */
function sealed(bytes: Uint8Array, changes: readonly (readonly [number, number])[]): Uint8Array {
  const copy = bytes.slice();
  const stream = copy.subarray(0, copy.length - TRAILER_BYTES);
  for (const [place, value] of changes) stream[place % stream.length] = value;
  new DataView(copy.buffer).setUint32(copy.length - 4, xxHash32(stream), true);
  return copy;
}

const tables: readonly Table[] = [
  tableFromArrays({ id: Int32Array.from([1, 2, 3]), value: Float64Array.from([1, 2, 3]) }),
  tableFromArrays({ id: ["a", "b", "c"], value: Int32Array.from([1, 2, 3]) }),
];
const originals = tables.map((table) => encodeBatches(table.batches));

const change = fc.tuple(fc.nat(), fc.oneof(fc.nat({ max: 255 }), fc.constantFrom(0, 1, 0x7f, 0x80, 0xff)));
const changes = fc.array(change, { maxLength: 3 });

test("merging forged rows gives a readable value or a row error", async () => {
  const met = { merged: 0, refused: 0 };
  const property = fc.property(
    fc.constantFrom(...originals),
    changes,
    changes,
    fc.boolean(),
    (original, ofBase, ofRows, isKeyed) => {
      const base = ShardValue.of(sealed(original, ofBase));
      const by = isKeyed ? { keyColumn: "id", isRequired: true } : undefined;
      try {
        const merged = ShardValue.merge(base, sealed(original, ofRows), by, "k");
        ShardValue.ofChunks(merged.chunks()).decode();
        met.merged++;
      } catch (error) {
        if (!(error instanceof RowError)) throw error;
        met.refused++;
      }
    },
  );
  await fc.assert(property, { numRuns: howMany(400, 4000) });
  expect(met.merged).toBeGreaterThan(20);
  expect(met.refused).toBeGreaterThan(20);
});
