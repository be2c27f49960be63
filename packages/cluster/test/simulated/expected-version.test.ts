/** A session on a node passes its commit to the leader as an object, which no decoder has checked. */
import { expect, test } from "vitest";
import { batch, inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

test("an ifVersion that is no version is refused, and the shard continues", () =>
  inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    const write = (ifVersion: unknown) =>
      cluster.runtime.settle(session.transact((tx) => tx.write("k", batch(1), { ifVersion } as never)));
    for (const ifVersion of [2 ** 53, 1e18, Number.NaN, Number.POSITIVE_INFINITY, 0.5, -1])
      await expect(write(ifVersion), String(ifVersion)).rejects.toMatchObject({
        code: "KHONSU_INVALID_OPTION",
      });
    await write(undefined);
    await write(String(await cluster.runtime.settle(session.transact((tx) => tx.version("k")))));
  }));
