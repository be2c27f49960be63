/**
 * Directory changes for replica moves: the start, end and cancellation of a move. A group makes one move at a
 * time, and has a majority of intact replicas at each step (PL-5, PL-7).
 */
import { violated } from "../../errors.ts";
import type { ReplicaIdentity } from "../../ports/consensus.ts";
import { type Change, Refused } from "../change.ts";
import {
  afterMove,
  type DirectoryState,
  type GroupMove,
  type GroupRecord,
  hasIntactMajority,
  hasReplica,
  isViable,
  replicasIn,
  sameMove,
  sameReplica,
} from "../state.ts";

export function beginMove(
  state: DirectoryState,
  group: number,
  add: number | undefined,
  remove: ReplicaIdentity | undefined,
): Change {
  const record = state.groups.get(group);
  if (record === undefined) return misfit(group, "there is no such group");
  if (record.move !== undefined) return misfit(group, "another change is in progress");
  if (add === undefined && remove === undefined) return misfit(group, "nothing would change");
  if (remove !== undefined && !hasReplica(record.replicas, remove))
    return misfit(group, "the replica to remove does not exist");
  if (add !== undefined) {
    if (state.members.get(add)?.state !== "active")
      return misfit(group, `node ${add} is not an active member`);
    if (record.replicas.some(({ node }) => node === add)) return misfit(group, `node ${add} has a replica`);
  }
  const incarnation = state.lastIncarnation + 1;
  const move: GroupMove = { add: add === undefined ? undefined : { node: add, incarnation }, remove };
  const moving = { ...record, move };
  const withIncarnation = add === undefined ? state : { ...state, lastIncarnation: incarnation };
  const both = replicasIn(moving);
  const isSafe =
    hasIntactMajority(withIncarnation, both) && hasIntactMajority(withIncarnation, afterMove(moving));
  if (!isSafe) {
    return new Refused(
      "KHONSU_MAJORITY_LOST",
      `Group ${group} cannot change: it would not have a majority of intact replicas`,
    );
  }
  return withGroup(withIncarnation, moving);
}

export function endMove(state: DirectoryState, group: number, move: GroupMove): Change {
  const record = state.groups.get(group);
  if (record === undefined || !sameMove(record.move, move))
    return misfit(group, "no such change is in progress");
  return withGroup(state, { ...record, replicas: afterMove(record), move: undefined });
}

export function cancelMove(
  state: DirectoryState,
  group: number,
  add: ReplicaIdentity,
  isLost = false,
): Change {
  const record = state.groups.get(group);
  if (record === undefined || !sameReplica(record.move?.add, add))
    return misfit(group, "no such change is in progress");
  if (isViable(state, add) && !isLost) return misfit(group, `node ${add.node} can still take the replica`);
  return withGroup(state, { ...record, move: { add: undefined, remove: add } });
}

function misfit(group: number, why: string): Refused {
  return new Refused("KHONSU_MOVE_REFUSED", `Cannot change the replicas of group ${group}: ${why}`);
}

function withGroup(state: DirectoryState, record: GroupRecord): DirectoryState {
  const { group, move } = record;
  const all = replicasIn(record);
  const nodes = new Set(record.replicas.map(({ node }) => node));
  if (nodes.size < record.replicas.length || nodes.has(move?.add?.node ?? 0)) {
    throw violated("PL-7", `group ${group} has two replicas on one node`);
  }
  if (all.some(({ incarnation }) => incarnation > state.lastIncarnation)) {
    throw violated("PL-7", `group ${group} has a replica of an incarnation that was never assigned`);
  }
  return { ...state, groups: new Map(state.groups).set(record.group, record) };
}
