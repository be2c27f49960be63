/**
 * Tests clock errors: the cluster stays available while one clock is wrong, and recovers fully once it is
 * correct.
 */

import { someOf } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, numberIn, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const HOUR_US = 3_600_000_000;
const DAY_US = 24 * HOUR_US;
const retention = { snapshotMs: 4000, outcomeMs: 6000, everyMs: 500 };

/** Writes to both shards through each node, and reads them in every possible way. */
async function serve(cluster: TestCluster, round: number): Promise<void> {
  const { runtime } = cluster;
  for (const node of [1, 2, 3]) {
    const value = 10 * round + node;
    const session = cluster.node(node).session();
    const writing = session.transact((tx) => {
      tx.write(EVEN, batch(value));
      tx.write(ODD, batch(value));
    });
    await runtime.settle(writing);
    await runtime.settle(
      cluster
        .node(node)
        .session()
        .transact((tx) => tx.write(EVEN, batch(value))),
    );
    for (const consistency of ["strict", "snapshot"] as const) {
      const reader = cluster.node(1 + (node % 3)).session();
      reader.observe(session.observed);
      const scanning = reader.transact(
        async (tx) => {
          const found: number[] = [];
          for await (const [, each] of tx.scan({})) found.push(numberIn(each));
          return found;
        },
        { consistency },
      );
      expect(await runtime.settle(scanning)).toEqual([value, value]);
    }
  }
}

const WRONG = [
  ["decades ahead", 20_000 * DAY_US],
  ["an hour ahead", HOUR_US],
  ["an hour behind", -HOUR_US],
  ["in the year 1970", -20_000 * DAY_US],
  ["centuries ahead", 100_000 * DAY_US],
] as const;

test.each(someOf(WRONG, 3))(
  "a clock that is %s blocks no node, neither then nor after its correction",
  (_, byUs) =>
    inCluster({ retention }, async (cluster) => {
      await serve(cluster, 1);
      for (const node of [1, 2, 3]) {
        const clock = cluster.machine(node);
        clock.jump(byUs);
        await serve(cluster, 10 * node);
        await cluster.runtime.elapse(8000);
        await serve(cluster, 10 * node + 1);
        clock.jump(-byUs);
        await serve(cluster, 10 * node + 2);
        await cluster.runtime.elapse(8000);
        await serve(cluster, 10 * node + 3);
      }
    }),
);
