/**
 * Checks the cluster at the end, through every node: no acknowledged move is lost, and none is duplicated or
 * partially applied.
 */
import type { CommitTimestamp } from "@khonsu/core";
import { connectCluster } from "@khonsu/transport-connect";
import type { NodeStatus } from "../../node/node-status.ts";
import { type Check, check } from "../check.ts";
import { areEqual, type Totals } from "../flights.ts";
import { type Slot, tornSlots } from "../move-log.ts";
import { describe } from "../traffic.ts";
import type { DemoCluster } from "./demo-cluster.ts";
import { type Inspection, inspect } from "./inspect.ts";
import { persistently } from "./persistently.ts";
import type { Traffic } from "./traffic.ts";

export interface Expected {
  readonly totals: Totals;
  /** The slots before the first move. */
  readonly slots: readonly Slot[];
  /** The latest commit that any client has seen. Every node must show at least this one. */
  readonly observed: CommitTimestamp;
}

/** @returns the checks of each node, made after all nodes have applied the same entries */
export async function verify(cluster: DemoCluster, traffic: Traffic, expected: Expected): Promise<Check[]> {
  const statuses = await cluster.until("all replicas have applied the same entries", isSettled);
  const inDoubt = statuses
    .flatMap(({ shards }) => shards)
    .reduce((sum, { here }) => sum + (here?.inDoubt ?? 0), 0);
  const checks = [
    check(
      "All replicas of each shard have applied the same entries, and none is behind",
      isSettled(statuses),
      "",
    ),
    check("No transaction is left in doubt", inDoubt === 0, `${inDoubt} are`),
  ];
  for (const { node, address } of cluster.nodes) {
    await using client = await connectCluster({ addresses: [address] });
    const session = client.session();
    session.observe(expected.observed);
    const seen = await persistently(() => inspect(session));
    checks.push(
      check(
        `Through node ${node}: this node served the request`,
        client.address === address,
        String(client.address),
      ),
      ...checksOf(`Through node ${node}: `, seen, traffic, expected),
    );
  }
  return checks;
}

function checksOf(where: string, seen: Inspection, traffic: Traffic, { totals, slots }: Expected): Check[] {
  const acknowledged = new Set(traffic.acknowledged.map(({ move }) => move.id));
  const there = seen.moves.map(({ id }) => id);
  const lost = [...acknowledged].filter((id) => !there.includes(id)).length;
  const foreign = there.filter((id) => !acknowledged.has(id) && !traffic.unresolved.has(id)).length;
  const twice = there.length - new Set(there).size;
  const torn = tornSlots(slots, seen.slots, seen.moves);
  return [
    check(
      `${where}all flights and both checksums are intact`,
      areEqual(seen.totals, totals),
      describe(seen.totals),
    ),
    check(
      `${where}every acknowledged move is present once`,
      lost === 0 && twice === 0,
      `${lost} lost, ${twice} twice`,
    ),
    check(`${where}no move that was reported as failed is present`, foreign === 0, `${foreign} moves are`),
    check(`${where}the logs account for the moves of every slot`, torn === 0, `${torn} slots differ`),
  ];
}

function isSettled(statuses: readonly NodeStatus[]): boolean {
  const applied = new Map<number, number>();
  return statuses.every(
    ({ ready, shards }) =>
      ready &&
      shards.every(({ shard, here }) => {
        if (here === null || here.lag > 0 || here.inDoubt > 0) return false;
        const other = applied.get(shard) ?? here.applied;
        applied.set(shard, other);
        return other === here.applied;
      }),
  );
}
