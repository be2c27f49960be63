/**
 * Tests scans over the shards of a cluster: they return each key once and in order, and do not fetch many
 * more keys than they return.
 */
import { ClusterSession } from "@khonsu/cluster";
import type { ServedResponse } from "@khonsu/cluster/internal";
import { codeOf } from "@khonsu/core/errors";
import { expect, test, vi } from "vitest";
import { batch, inCluster, scanKeys } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import type { ShardAccess } from "../../src/ports/index.ts";

const SHARDS = 4;
const KEYS = Array.from({ length: 400 }, (_, index) => `key/${String(index).padStart(4, "0")}`);

/** Counts the keys that are fetched for ranges. */
function counted(shards: ShardAccess): { shards: ShardAccess; fetched: () => number } {
  let fetched = 0;
  const count = (response: ServedResponse) => {
    if (response.kind === "read") for (const { entries } of response.ranges) fetched += entries.length;
    return response;
  };
  return {
    shards: {
      placement: shards.placement,
      ask: async (shard, request, timeoutMs) => count(await shards.ask(shard, request, timeoutMs)),
    },
    fetched: () => fetched,
  };
}

test("a scan with a limit returns the first keys in order, and fetches about that many in total, not per shard", () =>
  inCluster({ shards: SHARDS }, async (cluster) => {
    const { runtime } = cluster;
    const node = cluster.node(1);
    await runtime.settle(
      node.session().transact((tx) => {
        for (const key of KEYS) tx.write(key, batch(1));
      }),
    );
    const { router, coordinators, clock } = node;
    for (const reverse of [false, true]) {
      const expected = reverse ? KEYS.toReversed() : KEYS;
      for (const limit of [0, 1, 7, 100, 399, 500]) {
        const { shards, fetched } = counted(router);
        const session = new ClusterSession({ shards, coordinator: coordinators, clock, runtime });
        const scanning = session.transact((tx) => scanKeys(tx, { prefix: "key/", limit, reverse }), {
          readOnly: true,
        });
        expect(await runtime.settle(scanning)).toEqual(expected.slice(0, limit));
        expect(fetched()).toBeLessThanOrEqual(2 * limit + 4 * SHARDS);
      }
    }
  }));

const MANY_KEYS = Array.from({ length: 700 }, (_, index) => `key/${1000 + index}`);

async function withManyKeys(cluster: TestCluster): Promise<ClusterSession> {
  const session = cluster.node(1).session();
  const rows = batch(1);
  await cluster.runtime.settle(session.transact((tx) => MANY_KEYS.map((key) => tx.write(key, rows))));
  return session;
}

test.for([false, true])("the pages of a scan are certified as one range (reverse: %s)", (reverse) =>
  inCluster({ shards: 1, isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withManyKeys(cluster);
    const commit = vi.spyOn(cluster.node(1).coordinators, "commit");
    const commitBeside = async (inserted: string) => {
      using tx = session.begin();
      await scanKeys(tx, { prefix: "key/", limit: 300, reverse });
      await session.transact((other) => other.write(inserted, batch(2)));
      tx.write("result", batch(3));
      return await tx.commit().then(() => "committed", codeOf);
    };
    const after = (count: number) => `${MANY_KEYS.at(reverse ? -count - 1 : count - 1)}+`;
    expect(await runtime.settle(commitBeside(after(600)))).toBe("committed");
    expect(commit.mock.lastCall![1].get(0)!.ranges).toHaveLength(1);
    // Between the pages, within the second one, and within the first.
    for (const count of [256, 290, 1])
      expect(await runtime.settle(commitBeside(after(count)))).toBe("KHONSU_SERIALIZATION_FAILURE");
  }),
);

test("inside a node, timers run between the pages of a scan", () =>
  inCluster({ nodes: 1, shards: 1, isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = await withManyKeys(cluster);
    const countsAtTimers: number[] = [];
    const scanning = session.transact(async (tx) => {
      let count = 0;
      for await (const _ of tx.scan())
        if (count++ % 256 === 0) runtime.schedule(0, () => countsAtTimers.push(count));
    });
    await runtime.settle(scanning);
    expect(countsAtTimers.slice(0, 2)).toEqual([256, 512]);
  }));
