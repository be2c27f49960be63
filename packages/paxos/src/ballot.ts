/**
 * Ballots, totally ordered by round, then priority, then replica (*Paxos Made Simple* §2.2; the priority
 * comes from OmniPaxos).
 *
 * Two leaderships never share a ballot, because a ballot contains its replica, and a replica never reuses a
 * round (PX-2).
 */
import { formatReplica, type ReplicaId } from "./replica-id.ts";

export interface Ballot {
  /** Starts at 1. Only `ZERO_BALLOT` has 0. */
  readonly round: number;
  /** The priority of the replica that created the ballot. Within one round the higher priority wins. */
  readonly priority: number;
  readonly replica: ReplicaId;
}

/** Below every real ballot. It means "nothing promised", "nothing accepted" and "no leader". */
export const ZERO_BALLOT: Ballot = Object.freeze({ round: 0, priority: 0, replica: 0 as ReplicaId });

/** Negative, zero or positive as `a` is below, equal to or above `b`. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return a.round - b.round || a.priority - b.priority || a.replica - b.replica;
}

export function sameBallot(a: Ballot, b: Ballot): boolean {
  return a.replica === b.replica && a.round === b.round && a.priority === b.priority;
}

export function maxBallot(a: Ballot, b: Ballot): Ballot {
  return compareBallots(a, b) >= 0 ? a : b;
}

/**
 * Formats a ballot for display. `ZERO_BALLOT` gives `none`; `3.2` is round 3 of replica 2; `3.p5.2` has
 * priority 5.
 */
export function formatBallot(ballot: Ballot): string {
  if (ballot.round === 0) return "none";
  const priority = ballot.priority === 0 ? "" : `p${ballot.priority}.`;
  return `${ballot.round}.${priority}${formatReplica(ballot.replica)}`;
}
