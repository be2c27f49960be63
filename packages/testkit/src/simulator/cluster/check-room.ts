// Fills some nodes of a healed cluster, and checks what each shard then accepts and who leads it (TX-63,
// TX-64). During the faults no such check is possible, since reports of full nodes may be late or lost.

import type { ClusterTransaction } from "@khonsu/cluster";
import { DIRECTORY_GROUP } from "@khonsu/cluster/internal";
import { isKhonsuError } from "@khonsu/core";
import { PLAIN_VALUES } from "../core/execute.ts";
import { ensure } from "../failure.ts";
import type { Prng } from "../prng.ts";
import { groupsOf } from "./surface.ts";
import type { TestCluster } from "./test-cluster.ts";

/** After this time all faults have ended, and all reports have arrived or expired, in milliseconds. */
const SETTLE_MS = 8000;

export async function checkRoom(cluster: TestCluster, prng: Prng): Promise<void> {
  await cluster.runtime.elapse(SETTLE_MS);
  const full = prng.shuffled(cluster.ids).slice(0, prng.integer(1, cluster.ids.length));
  for (const node of full) cluster.shortages.set(node, "it is full");
  await checkShards(cluster, prng);
  cluster.shortages.clear();
  await checkShards(cluster, prng);
}

async function checkShards(cluster: TestCluster, prng: Prng): Promise<void> {
  await cluster.runtime.elapse(SETTLE_MS);
  for (const { group, nodes } of groupsOf(cluster)) {
    const roomy = nodes.filter((node) => !cluster.shortages.has(node));
    const leader = cluster.leaderOf(group);
    const describe = (what: string) => () =>
      `group ${group} has room on [${roomy}] of [${nodes}], and ${what}`;
    const isLedWell = leader === undefined || roomy.length === 0 || roomy.includes(leader);
    ensure(isLedWell, "TX-64", describe(`node ${leader} leads it`));
    const key = group === DIRECTORY_GROUP ? undefined : keyIn(cluster, group);
    if (key === undefined) continue;
    const through = prng.pick(cluster.ids);
    const added = await outcome(cluster, through, (tx) => tx.write(key, PLAIN_VALUES.rows(1, false)));
    const expected = 2 * roomy.length > nodes.length ? "committed" : "KHONSU_STORAGE_FULL";
    ensure(added === expected, "TX-63", describe(`a write through node ${through} ends as ${added}`));
    const deleted = await outcome(cluster, through, (tx) => tx.delete(key));
    ensure(deleted === "committed", "TX-63", describe(`a deletion ends as ${deleted}`));
  }
}

/** Undefined if the shard has given away all or nearly all of its keys. */
function keyIn(cluster: TestCluster, shard: number): string | undefined {
  const keys = Array.from({ length: 100 }, (_, number) => `room-${number}`);
  return keys.find((key) => cluster.placement.shardOf(key) === shard);
}

function outcome(
  cluster: TestCluster,
  node: number,
  body: (tx: ClusterTransaction) => void,
): Promise<string> {
  const committed = cluster.node(node).session().transact(body);
  const failed = (error: unknown): string => (isKhonsuError(error) ? error.code : String(error));
  return cluster.runtime.settle(committed.then(() => "committed", failed));
}
