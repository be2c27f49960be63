/**
 * Runs the test suite for all stores on remote clients. Each client is connected to another node over a real
 * socket. The cluster is opened once, and each case begins without keys.
 */
import { transactionSuite } from "@khonsu/testkit/transaction-suite";
import { afterAll, beforeAll, describe, test } from "vitest";
import { deleteAll } from "../../testkit/src/transaction-suite/steps.ts";
import { connectCluster as connectFromBrowser } from "../src/browser.ts";
import type { ClusterClient } from "../src/index.ts";
import { MemoryCluster } from "./helpers/memory-cluster.ts";

const kinds = [
  ["Node", (cluster: MemoryCluster, address: string) => cluster.connect({ addresses: [address] })],
  ["a browser", (_: MemoryCluster, address: string) => connectFromBrowser({ addresses: [address] })],
] as const;

for (const [kind, connect] of kinds) {
  describe(`clients in ${kind}`, () => {
    let cluster: MemoryCluster;
    let clients: ClusterClient[];
    beforeAll(async () => {
      cluster = await MemoryCluster.open({ nodes: 3, shards: 3, delimiter: "/" });
      const [first, , third] = cluster.addresses;
      clients = [await connect(cluster, first!), await connect(cluster, third!)];
    });
    afterAll(async () => {
      for (const client of clients) await client.close();
      await cluster.close();
    });

    transactionSuite({
      test,
      open: async () => {
        const [first, second] = clients.map((client) => client.session());
        await deleteAll(second!);
        return { first: first!, second: second!, settle: (promise) => promise, close: async () => {} };
      },
    });
  });
}
