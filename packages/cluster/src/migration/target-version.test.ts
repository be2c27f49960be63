/** Tests what a key migration reports if its target shard lacks the feature version of the keys (TX-38). */
import { expect, test } from "vitest";
import { TargetVersion } from "./target-version.ts";

test("a target that is down is told from one that responds with an earlier version", async () => {
  const down = new TargetVersion({ ask: () => Promise.reject(new Error("no leader")) }, 1);
  await expect(down.inherit(8)).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  const earlier = new TargetVersion({ ask: async () => ({ kind: "featureVersion", version: 7 }) }, 1);
  await expect(earlier.inherit(8)).rejects.toThrow("Shard 1 has not switched to feature version 8");
});
