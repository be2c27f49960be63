import { type CommitTimestamp, contains, type KeyRange } from "@khonsu/core/isolation";
import { howMany } from "@khonsu/properties/how-many";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ShardValue } from "./values/shard-value.ts";
import { Versions } from "./versions.ts";

const BYTES = Uint8Array.of(255, 255, 255, 255, 0, 0, 0, 0);
const VALUE = ShardValue.of(BYTES);
const at = (timestamp: number) => timestamp as CommitTimestamp;

const key = fc.constantFrom(..."abcdefghijkl");
const range = fc.record({ low: key, high: fc.option(key, { nil: undefined }), isHighIncluded: fc.boolean() });
const step = fc.record({
  kind: fc.constantFrom("write", "write", "write", "delete", "receive", "purge", "give away"),
  key,
  // The decisions of two-phase commit arrive out of order.
  lag: fc.nat(3),
});

test("newerIn names the same key as a search of the range, whatever a replica has received or purged", async () => {
  const property = fc.property(fc.array(step, { size: "medium" }), range, (steps, range) => {
    const versions = new Versions(at(0));
    for (const [i, { kind, key, lag }] of steps.entries()) {
      const last = Math.max(versions.newest(key)?.timestamp ?? 0, versions.gcThreshold);
      const timestamp = at(Math.max(last + 1, i - lag));
      if (kind === "receive") versions.receive({ key, timestamp, chunksBefore: 0, chunks: [BYTES] });
      else if (kind === "purge") {
        versions.raiseThreshold(at(Math.max(0, i - 4 * lag)));
        versions.purge(lag);
      } else if (kind === "give away") {
        const ownershipOf = (each: string) => (each === key ? "gone" : "own");
        versions.sort({ isExpecting: false, hasGiven: true, ownershipOf });
      } else versions.install(key, timestamp, kind === "write" ? VALUE : undefined);
    }
    const chains = [...versions.chainsIn(range)];
    for (let snapshot: number = versions.gcThreshold; snapshot <= steps.length; snapshot++) {
      const newer = chains.find(({ newest }) => newest.timestamp > snapshot);
      expect(versions.newerIn(range, at(snapshot))?.key).toBe(newer?.key);
    }
  });
  await fc.assert(property, { numRuns: howMany(300, 10_000) });
});

test("newerIn examines about as many keys as have changed, however many the range has", () => {
  const versions = new Versions(at(0));
  for (let i = 1; i <= 2000; i++) versions.install(`key ${1000 + i}`, at(i), VALUE);
  for (const [i, key] of ["other", "key 2900", "key 2800"].entries())
    versions.install(key, at(2001 + i), VALUE);
  let comparisons = 0;
  const range: KeyRange = {
    get low() {
      comparisons++;
      return "key";
    },
    high: "kez",
    isHighIncluded: false,
  };
  expect([contains(range, "key 1"), comparisons]).toEqual([true, 1]);
  expect(versions.newerIn(range, at(2000))?.key).toBe("key 2800");
  expect(versions.newerIn(range, at(2003))).toBeUndefined();
  expect(comparisons).toBeLessThan(20);
});
