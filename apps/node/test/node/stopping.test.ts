/** How a node that stops divides `timing.shutdownMs`. */
import { systemRuntime } from "@khonsu/core";
import { expect, onTestFinished, test, vi } from "vitest";
import { PaxosGroups } from "../../src/node/consensus/paxos-groups.ts";
import { LocalCluster } from "./local-cluster.ts";

const SHUTDOWN_MS = 600_000;

test("the last checkpoints get the time that the earlier steps have left", async () => {
  const cluster = await LocalCluster.open(1, { timing: { shutdownMs: SHUTDOWN_MS } });
  onTestFinished(() => cluster.close());
  using timers = vi.spyOn(systemRuntime, "schedule");
  using checkpoints = vi.spyOn(PaxosGroups.prototype, "checkpointBeforeClose");
  await cluster.stop(1);
  expect(checkpoints).toHaveBeenCalledOnce();
  const longestMs = Math.max(...timers.mock.calls.map(([milliseconds]) => milliseconds));
  expect(longestMs).toBeGreaterThan(SHUTDOWN_MS / 2);
  expect(longestMs).toBeLessThanOrEqual(SHUTDOWN_MS);
});
