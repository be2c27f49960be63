/** Tests how long transactions wait for shards that have lost their majority. */
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, numberIn } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

test("a transaction fails half a minute after the majority is gone, and names the missing nodes", () =>
  inCluster({}, async (cluster) => {
    const session = cluster.node(3).session();
    cluster.isolate(3);
    const began = cluster.runtime.now();
    const reading = cluster.runtime.settle(session.transact((tx) => tx.read(EVEN)));
    await expect(reading).rejects.toMatchObject({
      code: "KHONSU_UNAVAILABLE",
      message: expect.stringMatching(/node 1\b.*node 2\b/),
    });
    const tookMs = cluster.runtime.now() - began;
    expect(tookMs).toBeGreaterThan(30_000);
    expect(tookMs).toBeLessThan(60_000);
  }));

test("a timeout may be longer than that, and a wait for a change continues", () =>
  inCluster({}, async (cluster) => {
    const session = cluster.node(3).session();
    const waiting = session.transact(async (tx) => {
      const found = await tx.read(EVEN);
      return found === undefined ? tx.retry() : numberIn(found);
    });
    await cluster.runtime.elapse(1000);
    cluster.isolate(3);
    const patient = session.transact((tx) => tx.read(EVEN), { timeout: 600_000 });
    await cluster.runtime.elapse(45_000);
    cluster.heal();
    await cluster.runtime.settle(patient);
    const writer = cluster.node(1).session();
    await cluster.runtime.settle(writer.transact((tx) => tx.write(EVEN, batch(4))));
    expect(await cluster.runtime.settle(waiting)).toBe(4);
  }));
