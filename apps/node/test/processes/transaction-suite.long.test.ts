/**
 * Runs the suite of transactions that every store must pass with two clients of a cluster, with three nodes
 * in one process, and with three processes. The cluster is opened once, and each case begins
 * without keys.
 */

import { transactionSuite } from "@khonsu/testkit/transaction-suite";
import { type ClusterClient, connectCluster } from "@khonsu/transport-connect";
import { afterAll, beforeAll, describe, test } from "vitest";
import { deleteAll } from "../../../../packages/testkit/src/transaction-suite/steps.ts";
import { CALM } from "../node/calm.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { ProcessCluster } from "./process-cluster.ts";

interface Served {
  readonly addresses: readonly string[];
  close(): Promise<void>;
}

const CLUSTERS: readonly (readonly [string, () => Promise<Served>])[] = [
  ["three nodes in one process", () => LocalCluster.open(3, CALM)],
  ["three processes", () => ProcessCluster.open(3, CALM)],
];

/** A coordinator aborts a commit whose prepare takes this long, in milliseconds. */
const PREPARE_TIMEOUT_MS = 1000;

for (const [name, open] of CLUSTERS) {
  describe(name, () => {
    let cluster: Served;
    let clients: ClusterClient[];
    beforeAll(async () => {
      cluster = await open();
      clients = await Promise.all(
        cluster.addresses.map((address) => connectCluster({ addresses: [address] })),
      );
    });
    afterAll(async () => {
      await Promise.all(clients.map((client) => client.close()));
      await cluster.close();
    });

    // The cases count attempts, and a stalled disk adds one. Only a case that can have met a timeout is
    // repeated. Under virtual time, `cluster.slow.test.ts` of the testkit runs each case once.
    let mayHaveTimedOut = false;
    transactionSuite({
      test: (title, run) =>
        test(title, () => {
          mayHaveTimedOut = false;
          return run().catch((error) => (mayHaveTimedOut ? run() : Promise.reject(error)));
        }),
      open: async () => {
        await deleteAll(clients[2]!);
        return {
          first: clients[0]!.session(),
          second: clients[1]!.session(),
          settle: (promise) => {
            const begun = performance.now();
            return promise.finally(() => {
              mayHaveTimedOut ||= performance.now() - begun >= PREPARE_TIMEOUT_MS;
            });
          },
          close: async () => {},
        };
      },
    });
  });
}
