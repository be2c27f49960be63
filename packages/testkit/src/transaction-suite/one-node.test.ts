/** Runs the suite on the three shards of one simulated node, which the cases share. */
import { afterAll, beforeAll, test } from "vitest";
import { TestCluster } from "../simulator/cluster/test-cluster.ts";
import { deleteAll } from "./steps.ts";
import { transactionSuite } from "./transaction-suite.ts";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.open({ seed: 7, nodes: 1, shards: 3 });
});
afterAll(() => cluster.close());

transactionSuite({
  test,
  open: async () => {
    const [first, second] = [cluster.node(1).session(), cluster.node(1).session()];
    await cluster.runtime.settle(deleteAll(first));
    return { first, second, settle: (promise) => cluster.runtime.settle(promise), close: async () => {} };
  },
});
