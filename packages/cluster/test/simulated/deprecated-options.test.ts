/** Tests that a member accepts its options under the names of earlier releases. */
import { ClusterMember } from "@khonsu/cluster";
import { shardsOf } from "@khonsu/cluster/internal";
import { tableFromArrays } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

test("founders, rules, restMs and processorMs take effect", async () => {
  const processorMs = vi.fn(() => 0);
  const { open } = ClusterMember;
  const spy = vi
    .spyOn(ClusterMember, "open")
    .mockImplementation(({ bootstrap, featureVersion, cooldownMs, ...options }) =>
      open({ ...options, founders: bootstrap, rules: featureVersion!, restMs: cooldownMs, processorMs }),
    );
  onTestFinished(() => spy.mockRestore());
  await inCluster({ shards: 1, shardBytesMax: 20_000, featureVersionOf: () => 9 }, async (cluster) => {
    const rows = tableFromArrays({ text: ["x".repeat(500)] });
    const session = cluster.node(1).session();
    await cluster.runtime.settle(
      session.transact((tx) => {
        for (let key = 0; key < 60; key++) tx.write(String(key), rows);
      }),
    );
    // The default cooldown would allow no split for ten minutes.
    await cluster.until(() => shardsOf(cluster.directory.state!).length > 1, 60_000);
    const response = await cluster.node(1).serve(0, { kind: "featureVersion", isOfNode: true });
    expect(response).toEqual({ kind: "featureVersion", version: 9 });
    expect(processorMs).toHaveBeenCalled();
  });
});
