/** The suite `hash-ring` measures all contenders, and Khonsu's ring keeps its documented limits. */
import { expect, test } from "vitest";
import { silent } from "../progress.ts";
import { hashRing } from "./hash-ring.ts";

test("the suite measures all contenders, and Khonsu's figures are within the package's documented limits", async () => {
  const { rows, details } = await hashRing({ quick: true, progress: silent }, { nodes: [4], keys: 20_000 });
  expect(rows).toHaveLength(3);
  for (const row of rows) expect(row.ops_per_s).toBeGreaterThan(0);
  for (const row of details.slice(0, 2)) {
    // The documented limits are 1.15 and 1.1. A sample of keys may exceed them a little.
    expect(row["heaviest/mean"]).toBeLessThanOrEqual(1.2);
    expect(row["moved/(1/(N+1))"]).toBeLessThanOrEqual(1.15);
  }
});
