/**
 * Tests scans over the shards of a cluster: they return each key once and in order, and do not fetch many
 * more keys than they return.
 */
import { ClusterSession, type ShardAccess } from "@khonsu/cluster";
import type { ServedResponse } from "@khonsu/cluster/internal";
import { expect, test } from "vitest";
import { batch, inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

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
        const scanning = session.transact(
          async (tx) => {
            const keys: string[] = [];
            for await (const [key] of tx.scan({ prefix: "key/", limit, reverse })) keys.push(key);
            return keys;
          },
          { readOnly: true },
        );
        expect(await runtime.settle(scanning)).toEqual(expected.slice(0, limit));
        expect(fetched()).toBeLessThanOrEqual(2 * limit + 4 * SHARDS);
      }
    }
  }));
