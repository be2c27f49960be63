/**
 * The bootstrap state of a cluster. One bootstrap member creates it while all of them are reachable and have
 * empty disks. Each of them stores it before it opens a replica (PL-8).
 */
import { messageOf } from "@khonsu/core/errors";
import { ClusterError } from "../../errors.ts";
import { type ClusterLayout, REPLICAS_DEFAULT, SHARDS_DEFAULT } from "../../placement/cluster-layout.ts";
import { KeyMap } from "../../placement/key-map.ts";
import type { Admission } from "../command.ts";
import { assignShards, directoryNodes } from "../rebalance/target.ts";
import { byNumber, DIRECTORY_GROUP, type DirectoryState, type GroupRecord, type Member } from "../state.ts";

/** The incarnation that is used only for bootstrap members and their first replicas. */
export const FIRST_INCARNATION = 1;

/** @throws ClusterError `KHONSU_INVALID_OPTION` */
export function bootstrapState(
  clusterId: string,
  founders: readonly Admission[],
  { shardCount = SHARDS_DEFAULT, delimiter, replicas = REPLICAS_DEFAULT }: ClusterLayout,
): DirectoryState {
  try {
    // The key map and the ring check their options.
    new KeyMap({ shardCount, delimiter });
    const placed = assignShards(founders, replicas, shardCount);
    const members = founders.map(
      (initialMember): Member => ({ ...initialMember, incarnation: FIRST_INCARNATION, state: "active" }),
    );
    const groups = placed.map((nodes, shard) => groupOf(shard, nodes));
    groups.push(groupOf(DIRECTORY_GROUP, directoryNodes(members, [])));
    return {
      version: 1,
      clusterId,
      shardCount,
      delimiter,
      replicas,
      lastIncarnation: FIRST_INCARNATION,
      members: byNumber(members, ({ node }) => node),
      groups: byNumber(groups, ({ group }) => group),
    };
  } catch (cause) {
    const why = messageOf(cause);
    throw new ClusterError(
      "KHONSU_INVALID_OPTION",
      `Cannot bootstrap a cluster with these settings: ${why}`,
      { cause },
    );
  }
}

function groupOf(group: number, nodes: readonly number[]): GroupRecord {
  const replicas = [...nodes].sort((a, b) => a - b).map((node) => ({ node, incarnation: FIRST_INCARNATION }));
  return { group, replicas, move: undefined };
}
