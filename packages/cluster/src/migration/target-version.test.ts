/** Tests what a key migration reports if its target shard lacks the feature version of the keys (TX-38). */
import { expect, test } from "vitest";
import { ClusterError } from "../errors.ts";
import { TargetVersion } from "./target-version.ts";

test("a target that is down is told from one that responds with an earlier version", async () => {
  const down = new TargetVersion({ ask: () => Promise.reject(new Error("no leader")) }, 1);
  await expect(down.inherit(8)).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  const earlier = new TargetVersion({ ask: async () => ({ kind: "featureVersion", version: 7 }) }, 1);
  await expect(earlier.inherit(8)).rejects.toThrow("Shard 1 has not switched to feature version 8");
});

test("a target that is down is not taken for one of an earlier release", async () => {
  let failure = new ClusterError("KHONSU_UNAVAILABLE", "no leader");
  const target = new TargetVersion({ ask: () => Promise.reject(failure) }, 1);
  await expect(target.takesFragments()).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  for (let i = 0; i < 2; i++) await expect(target.inherit(2)).rejects.toThrow("Cannot reach shard 1");
  failure = new ClusterError("KHONSU_UNAVAILABLE", "Node 2 failed (KHONSU_REQUEST_MALFORMED): field 5");
  expect(await target.takesFragments()).toBe(false);
  await target.inherit(2);
});
