/** The suite `live` counts reruns, and its bundles build for browsers. */
import { expect, test } from "vitest";
import { bundleSizes } from "../browser/bundle-size.ts";
import { compare } from "../compare.ts";
import { liveGoals } from "../goals/live.ts";
import { silent } from "../progress.ts";
import { commitCase } from "./live.ts";

test("each commit reruns one query, and a goal without its peer is left out", async () => {
  const counts = { commits: 0, reruns: 0 };
  const rows = await compare([commitCase(100, 50, counts)], { suite: "live", rounds: 1, progress: silent });
  expect(counts).toEqual({ commits: 120, reruns: 120 });
  const goals = liveGoals({ rows, details: [counts, ...(await bundleSizes())] });
  expect(goals.map(({ goal }) => goal.split(" ")[0])).toEqual(["a", "reruns", "core"]);
});
