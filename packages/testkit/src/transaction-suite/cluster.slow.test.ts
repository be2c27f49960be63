/**
 * Runs each case of the suite on a new cluster of three nodes, where the two clients use different nodes. The
 * large size adds a cluster of one node.
 */

import { someOf } from "@khonsu/properties/how-many";
import { describe, test } from "vitest";
import { TestCluster } from "../simulator/cluster/test-cluster.ts";
import { transactionSuite } from "./transaction-suite.ts";

for (const nodes of someOf([3, 1], 2)) {
  describe(`a cluster of ${nodes}`, () => {
    transactionSuite({
      test,
      open: async () => {
        const cluster = await TestCluster.open({ seed: 7, nodes, shards: 3, delimiter: "/" });
        const session = (id: number) => cluster.node(id).session();
        return {
          first: session(1),
          second: session(nodes),
          settle: (promise) => cluster.runtime.settle(promise),
          close: async () => cluster.close(),
        };
      },
    });
  });
}
