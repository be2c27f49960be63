/**
 * The members of a group and the sizes of its quorums.
 *
 * A configuration is an entry in the log, and governs the slots after its own (PX-11). The two phases of
 * Paxos may use quorums of different size, as long as each prepare quorum intersects each accept quorum
 * (Flexible Paxos, Howard et al. 2016).
 */
import type { ReplicaId } from "../replica-id.ts";

export interface Learner {
  readonly replica: ReplicaId;
  /** Whether the leader promotes this learner to voter as soon as it has caught up. */
  readonly promote: boolean;
}

export interface Configuration {
  /** Sorted and distinct, at least one, and at most one per node. */
  readonly voters: readonly ReplicaId[];
  /** Sorted by replica. Learners receive and apply entries, but no quorum counts them. */
  readonly learners: readonly Learner[];
  /**
   * The highest removed replica id of each node, sorted. That id and lower ones of the node can never rejoin.
   */
  readonly retired: readonly ReplicaId[];
  /** `majority`, or two sizes whose sum exceeds the number of voters. */
  readonly quorums: "majority" | QuorumSizes;
}

export interface QuorumSizes {
  readonly prepare: number;
  readonly accept: number;
}

/** One change of the membership. Changes are made one at a time, and each is an entry in the log. */
export type MembershipChange =
  /** Adds a learner. With `promote`, a second entry makes it a voter once it has caught up. */
  | { readonly kind: "add"; readonly replica: ReplicaId; readonly promote: boolean }
  /** Promotes a learner that has caught up to voter. */
  | { readonly kind: "promote"; readonly replica: ReplicaId; readonly quorums?: "majority" | QuorumSizes }
  /** Removes a voter or a learner permanently. Its node can rejoin only under a higher incarnation. */
  | { readonly kind: "remove"; readonly replica: ReplicaId; readonly quorums?: "majority" | QuorumSizes }
  /** Changes only the sizes of the quorums. */
  | { readonly kind: "quorums"; readonly quorums: "majority" | QuorumSizes };
