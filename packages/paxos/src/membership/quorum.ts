/**
 * Quorums: sets of distinct voters of one configuration that are large enough for a phase of Paxos (PX-5).
 *
 * The two phases may need quorums of different size. Safety requires that each prepare quorum intersects each
 * accept quorum (Flexible Paxos, Howard et al. 2016), within a configuration and between consecutive ones
 * (PX-11).
 */

import type { ReplicaId } from "../replica-id.ts";
import type { Configuration } from "./configuration.ts";

export function prepareQuorumSize(configuration: Configuration): number {
  const { quorums, voters } = configuration;
  return quorums === "majority" ? Math.floor(voters.length / 2) + 1 : quorums.prepare;
}

export function acceptQuorumSize(configuration: Configuration): number {
  const { quorums, voters } = configuration;
  return quorums === "majority" ? Math.floor(voters.length / 2) + 1 : quorums.accept;
}

/** How many of `replicas` are voters of `configuration`. */
export function countVoters(configuration: Configuration, replicas: ReadonlySet<ReplicaId>): number {
  let count = 0;
  for (const voter of configuration.voters) if (replicas.has(voter)) count++;
  return count;
}

export function isPrepareQuorum(configuration: Configuration, replicas: ReadonlySet<ReplicaId>): boolean {
  return countVoters(configuration, replicas) >= prepareQuorumSize(configuration);
}

export function isAcceptQuorum(configuration: Configuration, replicas: ReadonlySet<ReplicaId>): boolean {
  return countVoters(configuration, replicas) >= acceptQuorumSize(configuration);
}

/**
 * The highest value that an accept quorum has reached. It is the k-th largest of the voters' values, where k
 * is the quorum size.
 * @param reached the value of one voter; 0 if it has reached none.
 */
export function reachedByAcceptQuorum(
  configuration: Configuration,
  reached: (voter: ReplicaId) => number,
): number {
  const values = configuration.voters.map(reached).sort((a, b) => b - a);
  return values[acceptQuorumSize(configuration) - 1] ?? 0;
}

/** Whether every set of `sizeA` members of `a` shares a member with every set of `sizeB` members of `b`. */
export function everyPairMeets(
  a: readonly ReplicaId[],
  sizeA: number,
  b: readonly ReplicaId[],
  sizeB: number,
): boolean {
  const common = a.filter((replica) => b.includes(replica)).length;
  // Two disjoint sets first use up the members exclusive to each side. The rest must come from the common
  // members.
  const needed = Math.max(0, sizeA - (a.length - common)) + Math.max(0, sizeB - (b.length - common));
  return needed > common;
}

/**
 * Whether prepare and accept quorums of `configuration` intersect, and both sizes are possible with its
 * voters.
 */
export function quorumsMeet(configuration: Configuration): boolean {
  const { voters } = configuration;
  const prepare = prepareQuorumSize(configuration);
  const accept = acceptQuorumSize(configuration);
  const sizesFit = prepare >= 1 && accept >= 1 && prepare <= voters.length && accept <= voters.length;
  return sizesFit && everyPairMeets(voters, prepare, voters, accept);
}

/**
 * Whether prepare and accept quorums of two consecutive configurations intersect, in both directions (PX-11).
 */
export function consecutiveQuorumsMeet(before: Configuration, after: Configuration): boolean {
  const meets = (prepare: Configuration, accept: Configuration): boolean =>
    everyPairMeets(prepare.voters, prepareQuorumSize(prepare), accept.voters, acceptQuorumSize(accept));
  return quorumsMeet(after) && meets(before, after) && meets(after, before);
}
