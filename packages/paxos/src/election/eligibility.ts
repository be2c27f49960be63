/**
 * Decides whether this replica may lead, and describes its state for the heartbeats of the election (PX-16).
 */

import type { Ballot } from "../ballot.ts";
import type { Context } from "../context.ts";
import { isVoter } from "../membership/membership.ts";
import type { HeartbeatState } from "../message.ts";
import type { Lease } from "../reads/lease.ts";
import type { Acceptor } from "../replication/acceptor.ts";
import type { Admission } from "../replication/admission.ts";
import type { Learner } from "../replication/learner.ts";
import type { Replay } from "../replication/replay.ts";
import type { LeaderElection } from "./leader-election.ts";

export interface EligibilityRoles {
  readonly context: Context;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly admission: Admission;
  readonly election: LeaderElection;
  readonly lease: Lease;
  readonly replay: Replay;
}

/** A disk that writes less than this per election timeout is considered stalled. */
const STEADY_BYTES = 2 ** 20;

export class Eligibility {
  private readonly roles: EligibilityRoles;

  constructor(roles: EligibilityRoles) {
    this.roles = roles;
  }

  /**
   * Whether the oldest outstanding write has taken longer than an election timeout, plus one for each
   * `STEADY_BYTES`. Without that allowance, a large command would depose every leader in turn.
   */
  get isDiskStalled(): boolean {
    const { context } = this.roles;
    const { oldestWrite } = context.outbox;
    if (oldestWrite === undefined) return false;
    const timeouts = 1 + oldestWrite.bytes / STEADY_BYTES;
    return context.now - oldestWrite.issuedAt > timeouts * context.options.electionTimeoutTicks;
  }

  /** Whether the disk keeps this replica from leading. A sole voter has no successor, and leads slowly. */
  get stalled(): boolean {
    return this.isDiskStalled && !this.isSoleVoter;
  }

  get isSoleVoter(): boolean {
    const { context, learner } = this.roles;
    return learner.configuration?.voters.length === 1 && isVoter(learner.configuration, context.self);
  }

  /** Whether this replica is fit to lead, was not removed, and has granted no lease to another leader. */
  get mayLead(): boolean {
    const { admission, lease } = this.roles;
    return this.isFit && !admission.retired && !lease.forbids(this.nextBallot);
  }

  /** Whether this replica is an admitted voter, its disk keeps up, and so does its application (PX-23). */
  get isFit(): boolean {
    const { admission, context, learner, replay } = this.roles;
    const votes = isVoter(learner.configuration, context.self);
    return votes && admission.admitted && !this.stalled && !replay.forbidsLeading;
  }

  /** The ballot that this replica would campaign with. */
  get nextBallot(): Ballot {
    const { context, election } = this.roles;
    const { options, self } = context;
    return { round: election.nextBallotRound, priority: options.priority, replica: self };
  }

  /** @param leading the ballot under which this replica leads; `ZERO_BALLOT` if it does not lead */
  heartbeat(leading: Ballot): HeartbeatState {
    const { acceptor, admission, context, election, learner } = this.roles;
    const { applied, chain, decided } = learner;
    return {
      leading,
      promised: acceptor.promised,
      healthy: election.healthy,
      electable: this.mayLead && election.mayReachQuorum,
      stalled: this.stalled || !admission.admitted,
      priority: context.options.priority,
      decided,
      chain: applied === decided ? chain : 0,
    };
  }
}
