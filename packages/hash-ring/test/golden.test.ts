/**
 * Compares results of the ring with recorded ones (`golden/vectors.json`). They must be equal in all versions
 * and on all platforms, because clusters have placed their data by them. A difference is a bug, unless a new
 * major version changes the placement deliberately and can move the data. Only then does `golden/write.ts`
 * record new results.
 */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { goldenVectors } from "./golden/vectors.ts";

test("HR-1: tokens, shards, preference lists and placements match the recorded vectors", () => {
  const recorded: unknown = JSON.parse(
    readFileSync(new URL("./golden/vectors.json", import.meta.url), "utf8"),
  );
  expect(goldenVectors()).toEqual(recorded);
});
