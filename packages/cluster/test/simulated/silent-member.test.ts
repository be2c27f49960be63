/** TX-38: a member that does not confirm the latest feature version must not slow down ordinary programs. */
import { expect, test } from "vitest";
import { batch, inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { SERVING_VERSION } from "../../src/shard/feature-versions.ts";

/** The time that 100 steps take together, while a member without replicas is cut off. */
async function timeOfSteps(cluster: TestCluster, prepare: (host: number) => Promise<() => Promise<unknown>>) {
  const { runtime } = cluster;
  await cluster.until(() => cluster.leaderOf(0) !== undefined);
  const host = cluster.leaderOf(0)!;
  cluster.isolate(cluster.ids.find((id) => id !== host)!);
  const step = await prepare(host);
  await runtime.settle(step());
  let total = 0;
  for (let i = 0; i < 100; i++) {
    const start = runtime.now();
    await runtime.settle(step());
    total += runtime.now() - start;
    await runtime.elapse(100);
  }
  expect(cluster.node(host).replicaOf(0)!.log.machine.featureVersion).toBe(SERVING_VERSION);
  return total;
}

test("appends wait for a silent member only once", () =>
  inCluster({ shards: 1, replicas: 1 }, async (cluster) => {
    const total = await timeOfSteps(cluster, async (host) => {
      const session = cluster.node(host).session();
      return () => session.transact((tx) => tx.append("a", batch(1)));
    });
    expect(total).toBeLessThan(450);
  }));

test("a watch does not wait for a silent member", () =>
  inCluster({ shards: 1, replicas: 1 }, async (cluster) => {
    const total = await timeOfSteps(cluster, async (host) => {
      const session = cluster.node(host).session();
      const events = session.watch({ key: "a" })[Symbol.asyncIterator]();
      let next = events.next();
      await cluster.runtime.elapse(2000);
      return async () => {
        await session.transact((tx) => tx.write("a", batch(1)));
        await next;
        next = events.next();
        next.catch(() => {});
      };
    });
    expect(total).toBeLessThan(450);
  }));
