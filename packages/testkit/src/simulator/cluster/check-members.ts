// Checks members and replicas after all faults are healed and the cluster is quiescent
// (docs/internals/spec/placement.md).

import { isDeepStrictEqual } from "node:util";
import { DIRECTORY_GROUP, migrationsOf, type ShardStateMachine, stateHash } from "@khonsu/cluster/internal";
import { ensure } from "../failure.ts";
import type { TestCluster } from "./test-cluster.ts";

/** Whether every node knows that nothing is moving, and no replica is lost, missing or left over. */
export function isSettled(cluster: TestCluster): boolean {
  const [first, ...others] = cluster.members.map(({ directory }) => directory.state);
  if (first === undefined || others.some((state) => state?.version !== first.version)) return false;
  const active = [...first.members.values()].filter(({ state }) => state === "active").length;
  for (const { group, move, replicas } of first.groups.values()) {
    if (move !== undefined) return false;
    if (group !== DIRECTORY_GROUP && replicas.length !== Math.min(first.replicas, active)) return false;
    for (const replica of replicas) {
      const member = first.members.get(replica.node);
      if (member?.state !== "active" || replica.incarnation < member.incarnation) return false;
      if (!cluster.isRunning(replica.node)) return false;
      const { voters, learners } = cluster.member(replica.node).consensusOf(group)?.admin?.membership() ?? {};
      if (!isDeepStrictEqual(voters, replicas) || learners?.length !== 0) return false;
    }
  }
  if (migrationsOf(first).inFlight !== undefined) return false;
  const kept = cluster.members.flatMap(({ record }) => record.current.replicas);
  if (kept.some(({ group }) => !first.groups.has(group))) return false;
  return [...first.members.values()].every(({ state }) => state !== "leaving");
}

/** Checks a cluster that is quiescent. @throws SimulationFailure of safety */
export function checkMembers(cluster: TestCluster): void {
  const states = cluster.members.map(({ directory }) => directory.state!);
  for (const state of states) {
    ensure(
      isDeepStrictEqual(state, states[0]),
      "PL-3",
      () => `directories of version ${state.version} differ`,
    );
  }
  for (const member of cluster.members) checkRecord(member.record.current.node, cluster);
}

/**
 * Checks that a node has the replicas that the directory assigns to it and no others, in its record and on
 * its disk.
 */
function checkRecord(node: number, cluster: TestCluster): void {
  const given = [...cluster.directory.state!.groups.values()].filter(({ replicas }) =>
    replicas.some((replica) => replica.node === node),
  );
  const expected = given.map(({ group }) => group).sort((a, b) => a - b);
  const recorded = cluster.member(node).record.current.replicas.map(({ group }) => group);
  ensure(
    JSON.stringify(recorded.sort((a, b) => a - b)) === JSON.stringify(expected),
    "PL-10",
    () => `node ${node} has recorded ${recorded}, but is assigned ${expected}`,
  );
  const stored = cluster.groupsOnDisk(node);
  ensure(
    JSON.stringify(stored) === JSON.stringify(expected),
    "PL-10",
    () => `node ${node} has data of ${stored}, but is assigned ${expected}`,
  );
}

/**
 * Checks that replicas of a shard with the same applied entries have the same state, and that no transaction
 * is in doubt.
 */
export function checkShards(cluster: TestCluster): void {
  for (let shard = 0; shard < cluster.placement.shardCount; shard++) {
    const hashes = new Map<number, number>();
    // A move may have begun since the cluster became quiescent, and its new replica has nothing yet.
    const listed = cluster.directory.state!.groups.get(shard)?.replicas ?? [];
    for (const { node, record } of cluster.members) {
      if (!listed.some((replica) => replica.node === record.current.node)) continue;
      const replica = node.replicaOf(shard);
      if (replica === undefined) continue;
      const { machine } = replica.log;
      checkKeys(machine, cluster);
      ensure(
        machine.preparedCount === 0,
        "in-doubt",
        () => `shard ${shard} holds ${machine.preparedCount} prepared`,
      );
      const { applied } = replica.consensus.status();
      const hash = stateHash(machine);
      const other = hashes.get(applied) ?? hash;
      ensure(
        hash === other,
        "state-hash",
        () => `replicas of shard ${shard} differ at ${applied}: ${hash} and ${other}`,
      );
      hashes.set(applied, hash);
    }
  }
}

/** Checks that a shard has only its own keys, and the same key map as the directory. */
function checkKeys(machine: ShardStateMachine, cluster: TestCluster): void {
  const { shard, migration, versions } = machine;
  const { keys } = cluster.placement;
  ensure(
    migration.epoch === keys!.epochOf(shard),
    "SH-1",
    () => `shard ${shard} is at epoch ${migration.epoch}, the directory at ${keys!.epochOf(shard)}`,
  );
  const everything = { low: "", high: undefined, isHighIncluded: false };
  for (const { key, newest } of versions.chainsIn(everything)) {
    if (newest.value === undefined) continue;
    const owner = keys!.shardOf(key);
    ensure(owner === shard, "PL-1", () => `shard ${shard} shows ${key}, which shard ${owner} owns`);
  }
}
