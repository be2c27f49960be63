import * as fc from "fast-check";
import { expect, test } from "vitest";
import { groups } from "./storage-suite/index.ts";

test("groups is an arbitrary for the caller's fast-check", async () => {
  const property = fc.property(groups({ groups: 3, commits: 2 }), (history) => {
    expect(history.flat().length).toBeLessThanOrEqual(6);
  });
  await fc.assert(property, { numRuns: 10 });
});
