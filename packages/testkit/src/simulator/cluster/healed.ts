// Checks that the cluster recovers after all faults are healed, possibly with one node still down. Every
// group must have a leader that the others follow. No transaction may stay in doubt, replicas at the same
// index must have the same state, and each node must serve clients.

import {
  DIRECTORY_GROUP,
  type ShardStateMachine,
  ShardValue,
  stateHash,
  toBatch,
} from "@khonsu/cluster/internal";
import { isKhonsuError } from "@khonsu/core";
import { DataType } from "@khonsu/core/apache-arrow";
import { describeRows } from "../../values/read-models.ts";
import { ensure, SimulationFailure } from "../failure.ts";
import { groupsOf } from "./surface.ts";
import type { TestCluster } from "./test-cluster.ts";

/** The cluster must be quiescent after this much virtual time, in milliseconds. */
const LIMIT_MS = 60_000;

export async function checkHealed(cluster: TestCluster): Promise<void> {
  const deadline = cluster.runtime.now() + LIMIT_MS;
  while (pendingWork(cluster) !== undefined) {
    if (cluster.runtime.now() > deadline)
      throw new SimulationFailure("liveness", "converge", pendingWork(cluster) ?? "");
    await cluster.runtime.elapse(100);
  }
  checkStates(cluster);
  for (const id of cluster.ids) if (cluster.isStaying(id)) await checkServes(cluster, id);
}

/** Describes why the cluster is not quiescent yet; undefined if it is. */
function pendingWork(cluster: TestCluster): string | undefined {
  const groups = groupsOf(cluster);
  if (groups.length === 0) return "the directory is not known";
  const late = cluster.ids.find((id) => cluster.isRunning(id) && !cluster.isServing(id));
  if (late !== undefined) return `node ${late} does not know its cluster`;
  for (const { group, nodes } of groups) {
    const leader = cluster.leaderOf(group);
    if (leader === undefined) return `group ${group} has no leader`;
    const { decided } = cluster.logOf(leader, group)!.describe();
    for (const node of nodes.filter((id) => cluster.isRunning(id))) {
      const log = cluster.logOf(node, group);
      const status = log?.describe();
      if (status === undefined) return `node ${node} has not opened its replica of group ${group}`;
      if (status.applied !== decided)
        return `node ${node} has applied ${status.applied} of ${decided} in group ${group}: ${JSON.stringify(status)}`;
      const prepared = cluster.node(node).replicaOf(group)?.log.machine.preparedCount ?? 0;
      if (group !== DIRECTORY_GROUP && prepared > 0)
        return `${prepared} transactions are in doubt at shard ${group}, node ${node}`;
    }
  }
  return undefined;
}

/** Compares the states of replicas, whether they came from entries or from a checkpoint (hard case 29). */
function checkStates(cluster: TestCluster): void {
  for (const { group, nodes } of groupsOf(cluster)) {
    if (group === DIRECTORY_GROUP) continue;
    const replicas = nodes.flatMap(
      (node) => (cluster.isRunning(node) && cluster.node(node).replicaOf(group)) || [],
    );
    const states = replicas.map(
      ({ consensus, log }) => `${consensus.status().applied} ${stateHash(log.machine)}`,
    );
    ensure(new Set(states).size <= 1, "state-hash", () => `replicas of shard ${group}: ${states.join(", ")}`);
    compareContents(replicas.map(({ log }) => log.machine));
  }
}

async function checkServes(cluster: TestCluster, id: number): Promise<void> {
  const deadline = cluster.runtime.now() + LIMIT_MS;
  let last: unknown;
  while (cluster.runtime.now() < deadline) {
    const session = cluster.node(id).session();
    try {
      return await cluster.runtime.settle(
        session.transact((tx) => tx.ensure(`probe/${id}`), { maxRetries: 5 }),
        LIMIT_MS,
      );
    } catch (error) {
      if (!isKhonsuError(error)) throw error;
      // After timestamps reach their limit, writes are rejected with this code (TX-4).
      if (String(error.code) === "KHONSU_TIMESTAMP_LIMIT") return;
      last = error;
    }
  }
  throw new SimulationFailure("liveness", "serves", `node ${id} does not serve: ${last}`);
}

const EVERYTHING = { low: "", high: undefined, isHighIncluded: false };

/**
 * Compares the rows that the replicas of a shard hold, with each other and with the rows that a restart would
 * decode (TX-41). The state hash covers only the bytes that were logged.
 * @param machines of one shard, which have applied the same entries
 */
function compareContents(machines: readonly ShardStateMachine[]): void {
  const [first] = machines;
  if (first === undefined) return;
  for (const { key, newest } of first.versions.chainsIn(EVERYTHING)) {
    if (newest.value === undefined) continue;
    const expected = describeValue(ShardValue.ofChunks(newest.value.chunks()));
    for (const { shard, versions } of machines) {
      const found = describeValue(versions.newest(key)!.value!);
      ensure(
        found === expected,
        "contents",
        () => `${key} in shard ${shard} is ${found}, and restored ${expected}`,
      );
    }
  }
}

function describeValue(value: ShardValue): string {
  const batch = toBatch(value.decode());
  const ordered = batch.data.children.filter(({ type }) => DataType.isDictionary(type) && type.isOrdered);
  // Values that occur twice in a written dictionary are merged when the table is next copied.
  const orders = ordered.map(({ dictionary }) => [...new Set(dictionary)]);
  return JSON.stringify([value.chunkCount, String(batch.schema), orders, describeRows(batch)]);
}
