/**
 * The next step of a move, computed from the directory and the state of the group's leader alone. Any mover
 * can therefore continue a move at any step (PL-6). The new replica joins as a learner and is promoted once
 * it has caught up. The old replica transfers leadership and is removed. Then the directory records the move.
 */

import type { ReplicaIdentity } from "../../ports/consensus.ts";
import type { GroupChange, GroupView } from "../request.ts";
import { type GroupRecord, hasReplica, replicasIn, sameReplica } from "../state.ts";

export type MoveStep =
  | { readonly kind: "changeGroup"; readonly change: GroupChange }
  /** The old replica leads, and has to transfer leadership to one of the candidates first. */
  | { readonly kind: "handOver"; readonly candidates: readonly ReplicaIdentity[] }
  /** The group has completed the move. */
  | { readonly kind: "record" }
  /** The new replica can no longer join. */
  | { readonly kind: "cancel"; readonly add: ReplicaIdentity };

/**
 * @param leader the node that leads the group and has returned `view`
 * @param isViable whether a replica can still join: its node is an active member with the same disk
 */
export function nextStep(
  record: GroupRecord,
  leader: number,
  { voters, learners }: GroupView,
  isViable: (replica: ReplicaIdentity) => boolean,
): MoveStep {
  const { add, remove } = record.move ?? { add: undefined, remove: undefined };
  const isMember = (replica: ReplicaIdentity) => hasReplica(voters, replica) || hasReplica(learners, replica);
  const hasCome = add === undefined || hasReplica(voters, add);
  const hasGone = remove === undefined || !isMember(remove);
  if (hasCome && hasGone) return { kind: "record" };
  if (add !== undefined && !isViable(add)) return { kind: "cancel", add };
  if (add !== undefined && !hasCome) {
    return { kind: "changeGroup", change: { kind: isMember(add) ? "promote" : "add", replica: add } };
  }
  const gone = remove!;
  if (gone.node !== leader) return { kind: "changeGroup", change: { kind: "remove", replica: gone } };
  return { kind: "handOver", candidates: voters.filter((voter) => !sameReplica(voter, gone)) };
}

/**
 * Members of a group without a move that the directory does not list. A late mover added them. A member with
 * a later incarnation than this state knows does not count, because a newer state may list it.
 */
export function strayMembers(
  record: GroupRecord,
  { voters, learners }: GroupView,
  lastIncarnation: number,
): readonly ReplicaIdentity[] {
  const known = replicasIn(record);
  const isKnown = (member: ReplicaIdentity) =>
    hasReplica(known, member) || member.incarnation > lastIncarnation;
  return [...voters, ...learners].filter((member) => !isKnown(member));
}

/** Replicas that the directory lists for a group without a move, but that are not members of it. */
export function missingMembers(
  record: GroupRecord,
  { voters, learners }: GroupView,
): readonly ReplicaIdentity[] {
  return record.replicas.filter((replica) => !hasReplica(voters, replica) && !hasReplica(learners, replica));
}
