/** Tests which features a client uses at each feature version (TX-38). */
import { expect, test } from "vitest";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import { featuresOf } from "./shard-features.ts";

test("each feature begins at the version with which it was released", () => {
  const added = [1, 2, 3, 4, 5, 6, 7, 8].map((version) => {
    const [before, after] = [featuresOf(version - 1), featuresOf(version)];
    return (Object.keys(after) as (keyof typeof after)[]).filter((name) => after[name] && !before[name]);
  });
  expect(added).toEqual([
    [],
    ["rows"],
    ["tables", "uploads"],
    ["ownKey"],
    ["records"],
    ["shortSchema", "lockReads"],
    ["mixedRows", "omittedValues"],
    ["earlierCommits", "partialRecords", "watchedPartitions"],
  ]);
});

test("a shard of a later release has every feature", () => {
  expect(new Set(Object.values(featuresOf(LATEST_VERSION + 1)))).toEqual(new Set([true]));
});
