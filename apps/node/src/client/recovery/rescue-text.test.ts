/** Tests what a backup without a majority says about the age of its data. */
import { UNKNOWN_AGE_MS } from "@khonsu/cluster/time-format";
import { expect, test } from "vitest";
import { rescueLines } from "./rescue-text.ts";

test("a rescue names the time after which commits may be missing, unless the age is unknown", () => {
  const shards = [2500, UNKNOWN_AGE_MS].map((ageMs, shard) => ({ ageMs, hasMajority: false, shard }));
  const report = { shards, doubtful: [], migrated: [], partial: [], unchecked: [] };
  expect(rescueLines([report as never], Date.UTC(2027, 0, 1, 0, 0, 10)).slice(1, -1)).toEqual([
    "shard 0 is as of 2.5 s ago: commits after 2027-01-01T00:00:07.500Z may be missing",
    "shard 1 is of unknown age, because a clock is or was wrong: commits may be missing",
  ]);
});
