/**
 * Computes which nodes should have replicas, from the members and the current replicas. Shards are placed on
 * the hash ring with bounded loads, starting from the current placement, so that few replicas move. The
 * directory stays on the same few members as long as possible.
 */
import { HashRing, placeShards } from "@khonsu/hash-ring";
import { shardsOf } from "../migration-changes.ts";
import {
  activeMembers,
  afterMove,
  DIRECTORY_GROUP,
  type DirectoryState,
  isIntact,
  type Member,
} from "../state.ts";

/** The number of replicas of the directory, limited by the number of members. It survives the loss of two. */
const DIRECTORY_REPLICAS = 5;

/** The nodes that should have a replica, by group. For a shard, the first node should lead. */
export function targetNodes(state: DirectoryState): ReadonlyMap<number, readonly number[]> {
  const members = activeMembers(state);
  const nodesOf = (group: number) => {
    const record = state.groups.get(group);
    const there = record === undefined ? [] : afterMove(record);
    // A lost replica has no data to move.
    return there.filter((replica) => isIntact(state, replica)).map(({ node }) => node);
  };
  const shards = shardsOf(state);
  const placed = assignShards(members, state.replicas, shards.length, shards.map(nodesOf));
  const targets = new Map<number, readonly number[]>(shards.map((shard, index) => [shard, placed[index]!]));
  return targets.set(DIRECTORY_GROUP, directoryNodes(members, nodesOf(DIRECTORY_GROUP)));
}

/** The nodes of each shard, with the leader first. */
export function assignShards(
  members: readonly Pick<Member, "node" | "weight" | "zone">[],
  replicas: number,
  shardCount: number,
  previous?: readonly (readonly number[])[],
): readonly (readonly number[])[] {
  const ring = new HashRing(
    members.map(({ node, weight, zone }) => ({ id: node, weight, ...(zone === undefined ? {} : { zone }) })),
  );
  return placeShards(ring, {
    shardCount,
    replicas: Math.min(replicas, members.length),
    ...(previous && { previous }),
  });
}

/**
 * The members that should host the directory, an odd number. Members that host it now come first, then
 * members of zones that have none.
 */
export function directoryNodes(members: readonly Member[], before: readonly number[]): readonly number[] {
  const active = members.filter(({ state }) => state === "active");
  const count = Math.min(DIRECTORY_REPLICAS, active.length - ((active.length + 1) % 2));
  const zoneOf = ({ zone, node }: Member) => (zone === undefined ? `node:${node}` : `zone:${zone}`);
  const chosen = active.filter(({ node }) => before.includes(node)).slice(0, count);
  while (chosen.length < count) {
    const zones = new Set(chosen.map(zoneOf));
    const others = active.filter((member) => !chosen.includes(member));
    chosen.push(others.find((member) => !zones.has(zoneOf(member))) ?? others[0]!);
  }
  return chosen.map(({ node }) => node);
}
