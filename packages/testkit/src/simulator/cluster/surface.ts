// Connects the fault injector to a cluster, and limits the damage that it may do. The fault atlas keeps the
// copies of every entry intact on a majority of nodes, and an entry is damaged only if all other replicas
// hold it. So any loss of data is a bug in the product.

import { DIRECTORY_GROUP, shardsOf } from "@khonsu/cluster/internal";
import { replicaId } from "@khonsu/paxos";
import type { FaultAtlas } from "../fault-atlas.ts";
import type { FaultSurface } from "../fault-injector.ts";
import type { Network } from "../network.ts";
import { slotOf } from "../paxos/stored-frame.ts";
import type { TestCluster } from "./test-cluster.ts";

export function faultSurface(
  cluster: TestCluster,
  atlas: FaultAtlas,
  restart: (node: number) => void,
): FaultSurface {
  return {
    scheduler: cluster.runtime.scheduler,
    network: cluster.network as Network<unknown>,
    trace: cluster.trace,
    nodes: cluster.ids,
    leader: () => cluster.leaderOf(0) ?? cluster.directoryLeader,
    disk: (name) => cluster.disk(Number(name)),
    clock: (name) => cluster.machine(Number(name)),
    isDown: (name) => !cluster.isRunning(Number(name)),
    crash(name, afterEffects, stopped) {
      const id = Number(name);
      const now = () => {
        cluster.crash(id);
        stopped();
      };
      if (afterEffects === 0) now();
      else cluster.machine(id).process?.endAfter(afterEffects, now);
    },
    cancelCrash: (name) => cluster.machine(Number(name)).process?.cancelEnd(),
    restart: (name) => restart(Number(name)),
    pause: (name) => cluster.machine(Number(name)).pause(),
    resume: (name) => cluster.machine(Number(name)).resume(),
    mayDamage: (name, key) => mayDamage(cluster, atlas, Number(name), key),
    wipeable: () => (isWhole(cluster) ? atlas.wipeable : undefined),
    wiped: (name) => cluster.wiped(Number(name)),
    targetFault: (name, victim, argument) => {
      switch (name) {
        case "transfer":
          return transfer(cluster, Number(victim), argument);
        case "join":
          return join(cluster, restart);
        case "leave":
          return leave(cluster, argument);
        case "shift":
          return migration(cluster, argument);
        case "fill":
          return fill(cluster, Number(victim), argument);
        case "cut":
          return (
            isWhole(cluster) &&
            atlas.wipeable !== undefined &&
            cut(cluster, Number(atlas.wipeable), argument, restart)
          );
        default:
          return false;
      }
    },
  };
}

/**
 * All groups of the cluster with the nodes of their replicas, the directory's group included. Empty while
 * they are unknown.
 */
export function groupsOf(cluster: TestCluster): { group: number; nodes: number[]; isMoving: boolean }[] {
  const groups = cluster.running.length === 0 ? [] : [...(cluster.directory.state?.groups.values() ?? [])];
  return groups.map(({ group, move, replicas }) => ({
    group,
    nodes: replicas.map(({ node }) => node),
    isMoving: move !== undefined,
  }));
}

/** Whether every node runs and has all its replicas, and no replica is moving. */
function isWhole(cluster: TestCluster): boolean {
  const groups = groupsOf(cluster);
  return (
    groups.length > 0 &&
    cluster.ids.every((id) => cluster.isRunning(id)) &&
    groups.every(
      ({ group, isMoving, nodes }) =>
        !isMoving && nodes.every((node) => cluster.logOf(node, group)?.describe().role !== "outsider"),
    ) &&
    groups.every(({ group, nodes }) => nodes.every((node) => cluster.logOf(node, group) !== undefined))
  );
}

/**
 * Whether an entry may be damaged on `node`. All other replicas must hold it, and the atlas must allow it.
 */
function mayDamage(cluster: TestCluster, atlas: FaultAtlas, node: number, key: string): boolean {
  const [disk, own] = cluster.disk(node).locate(key);
  const frame = disk?.durable.get(own);
  const slot = frame === undefined ? undefined : slotOf(frame);
  const group = Number(key.split(":", 1)[0]);
  const known = groupsOf(cluster).find((each) => each.group === group);
  if (slot === undefined || known === undefined || known.isMoving) return false;
  if (!atlas.mayDamage(node, `${group} ${slot}`)) return false;
  const isHeld = known.nodes.every((other) => other === node || holds(cluster, other, group, slot));
  if (isHeld) cluster.damaged.add(node);
  return isHeld;
}

function holds(cluster: TestCluster, node: number, group: number, slot: number): boolean {
  const checks = cluster.checksOf(group);
  const replica = cluster.replicaOf(node, group);
  if (checks === undefined || replica === undefined) return false;
  const view = checks.acceptors.view(replica);
  return view.checkpoint >= slot || view.slots.get(slot)?.identity === checks.chosen.at(slot)?.identity;
}

/** Asks the leader of some group to hand leadership over to `to`. */
function transfer(cluster: TestCluster, to: number, argument: number): boolean {
  const groups = groupsOf(cluster).map(({ group }) => group);
  const group = groups[argument % Math.max(1, groups.length)] ?? DIRECTORY_GROUP;
  const leader = cluster.leaderOf(group);
  const replica = cluster.replicaOf(to, group);
  if (leader === undefined || leader === to || replica === undefined) return false;
  const target = replicaId(to, replica % 2 ** 32);
  cluster
    .logOf(leader, group)
    ?.transferLeadership(target)
    .catch(() => {}); // rejected or timed out: the leader stays
  return true;
}

/** The longest time for which a node is full, or down with a cut journal, in microseconds. */
const LASTING_US_MAX = 2_000_000;

/** Fills the disk up to its reserve, or the heap, for a while. */
function fill(cluster: TestCluster, node: number, argument: number): boolean {
  if (cluster.shortages.has(node)) return false;
  cluster.shortages.set(node, argument % 2 === 0 ? "its disk is nearly full" : "its heap is nearly full");
  cluster.runtime.scheduler.after(argument % LASTING_US_MAX, () => cluster.shortages.delete(node));
  return true;
}

/** A node loses power, and with it the end of its journal. */
function cut(cluster: TestCluster, node: number, argument: number, restart: (node: number) => void): boolean {
  cluster.crash(node);
  cluster.disk(node).cut();
  cluster.runtime.scheduler.after(argument % LASTING_US_MAX, () => restart(node));
  return true;
}

const NODES_MAX = 6;

/** Starts a new node, which asks to become a member. */
function join(cluster: TestCluster, start: (node: number) => void): boolean {
  const id = Math.max(...cluster.ids) + 1;
  if (id > NODES_MAX) return false;
  start(id);
  return true;
}

/** The maximum number of shards. A new one for each split would be more than a run can serve. */
const SHARDS_MAX = 5;

/** Splits a shard, merges two, or cancels the migration in progress. */
function migration(cluster: TestCluster, argument: number): boolean {
  const [member] = cluster.members;
  if (member?.directory.state === undefined) return false;
  const shards = shardsOf(member.directory.state);
  const shard = shards[argument % shards.length]!;
  const into = shards[(argument >> 4) % shards.length]!;
  const isSplit = (argument >> 8) % 2 === 0 && shards.length < SHARDS_MAX;
  const change = isSplit ? ({ kind: "split", shard } as const) : ({ kind: "merge", shard, into } as const);
  const isOver = (argument >> 9) % 8 === 0;
  member.changeShards(isOver ? { kind: "cancel" } : change).catch(() => {}); // rejected or timed out
  return true;
}

/** Removes a member, if the cluster has enough others. */
function leave(cluster: TestCluster, argument: number): boolean {
  if (cluster.running.length === 0) return false;
  const { directory } = cluster;
  const members = [...(directory.state?.members.values() ?? [])].filter(({ state }) => state === "active");
  const victim = members[argument % Math.max(1, members.length)];
  if (victim === undefined || members.length <= 3) return false;
  directory.change({ kind: "remove", node: victim.node }).catch(() => {}); // rejected or timed out: it stays
  return true;
}
