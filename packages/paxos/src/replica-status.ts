/** Collects the status of a replica from its roles. */

import { isMember, isVoter } from "./membership/membership.ts";
import type { Roles } from "./roles.ts";
import type { BriefStatus, Role, Status } from "./status.ts";

/** @param fencedBecause the reason why the replica is fenced; undefined if it is not */
export function statusOf(roles: Roles, fencedBecause: string | undefined): Status {
  const {
    acceptor,
    checkpoints,
    context,
    election,
    checkpointTransfer,
    leadership,
    learner,
    proposals,
    reads,
  } = roles;
  const { replay } = roles;
  const { leader } = leadership;
  const { progress } = checkpointTransfer;
  const own = leader === undefined ? [] : [{ replica: context.self, through: leader.matchOf(context.self) }];
  return {
    replica: context.self,
    role: roleOf(roles, fencedBecause !== undefined),
    leader: leadership.known,
    promised: acceptor.promised,
    ballot: leadership.ballot,
    trimmed: context.log.trimmed,
    checkpoint: checkpoints.slot,
    applied: learner.applied,
    decided: learner.decided,
    groupDecided: roles.catchUp.target,
    last: context.log.last,
    chain: learner.chain,
    chainAt: learner.applied,
    configuration: learner.configuration,
    healthy: election.healthy,
    quorumConnected: election.quorumConnected,
    diskStalled: leadership.isDiskStalled,
    replaying: replay.active,
    recovering: replay.active || replay.isIncomplete || (progress?.checkpoint.slot ?? 0) > learner.applied,
    doubtful: acceptor.doubtful,
    damagedAt: acceptor.firstDoubtfulAfter(learner.decided),
    writesOutstanding: context.outbox.writesOutstanding,
    proposalsQueued: leader?.queue.length ?? 0,
    proposalsForwarded: proposals.forwarded,
    readsWaiting: reads.length,
    inFlight: leader?.inFlight ?? 0,
    matched: [...own, ...(leader?.matched ?? [])].sort((a, b) => a.replica - b.replica),
    lags:
      leader?.matched.map(({ replica, through }) => ({
        replica,
        entries: Math.max(0, context.log.last - through, leader.lagOf(replica)),
      })) ?? [],
    fetching:
      progress === undefined
        ? undefined
        : { slot: progress.checkpoint.slot, received: progress.received, size: progress.checkpoint.size },
    ticks: context.now,
    fencedBecause,
  };
}

export function briefStatusOf({ leadership, learner, replay }: Roles, isFenced: boolean): BriefStatus {
  return {
    leading: leadership.leader !== undefined && !isFenced,
    leader: leadership.known,
    applied: learner.applied,
    replaying: replay.active,
  };
}

function roleOf({ admission, context, leadership, learner }: Roles, isFenced: boolean): Role {
  if (isFenced) return "fenced";
  if (leadership.leader !== undefined) return "leader";
  if (leadership.campaign !== undefined) return "candidate";
  const { configuration } = learner;
  if (admission.retired || !admission.admitted || !isMember(configuration, context.self)) return "outsider";
  return isVoter(configuration, context.self) ? "follower" : "learner";
}
