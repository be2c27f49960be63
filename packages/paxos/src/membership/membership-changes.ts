/**
 * Membership changes on the leader. It checks each request, proposes the new configuration, and promotes
 * learners that have caught up.
 *
 * Only one change is in progress at a time, and the first one waits until an entry of the leader's own ballot
 * is decided (PX-11).
 */

import type { Context } from "../context.ts";
import type { Transfer } from "../election/transfer.ts";
import { type RefusalCode, refusal } from "../errors.ts";
import { NO_SLOT } from "../log/slot.ts";
import { formatReplica, type ReplicaId } from "../replica-id.ts";
import type { Learner } from "../replication/learner.ts";
import type { Leader } from "../replication/phase-2-leader.ts";
import type { MembershipChange } from "./configuration.ts";
import { changed, isLearner } from "./membership.ts";

type Problem = readonly [code: RefusalCode, reason: string];

export class MembershipChanges {
  private readonly context: Context;
  private readonly learner: Learner;
  private readonly transfer: Transfer;

  constructor(context: Context, learner: Learner, transfer: Transfer) {
    this.context = context;
    this.learner = learner;
    this.transfer = transfer;
  }

  /** Proposes `change`, or rejects it with a reason. */
  request(change: MembershipChange, leader: Leader | undefined, known: ReplicaId | undefined): void {
    const problem = this.begin(change, leader);
    if (problem === undefined) return;
    const [code, reason] = problem;
    const response = refusal(code, `Cannot change the membership: ${reason}`, known);
    this.context.outbox.emit({ kind: "membershipRefused", change, refusal: response });
  }

  /** Promotes a learner that is marked for promotion and has caught up. */
  promoteLearner(leader: Leader): void {
    if (this.isBusy(leader)) return;
    const learners = this.learner.configuration?.learners ?? [];
    const ready = learners.find(({ promote, replica }) => promote && this.isCaughtUp(leader, replica));
    if (ready !== undefined) this.begin({ kind: "promote", replica: ready.replica }, leader);
  }

  private begin(change: MembershipChange, leader: Leader | undefined): Problem | undefined {
    const { configuration } = this.learner;
    if (leader === undefined || configuration === undefined)
      return ["KHONSU_NOT_LEADER", "another replica leads"];
    if (this.isBusy(leader)) {
      return ["KHONSU_MEMBERSHIP_BUSY", "the leader's first entry, a change or a transfer is in progress"];
    }
    if (change.kind === "remove" && change.replica === this.context.self) {
      return ["KHONSU_MEMBERSHIP_INVALID", "the leader does not remove itself: transfer leadership first"];
    }
    const promotes = change.kind === "promote" && isLearner(configuration, change.replica);
    if (promotes && !this.isCaughtUp(leader, change.replica)) {
      return ["KHONSU_LEARNER_BEHIND", `${formatReplica(change.replica)} has not caught up`];
    }
    const result = changed(configuration, change);
    if (result.problem !== undefined) return ["KHONSU_MEMBERSHIP_INVALID", result.problem];
    leader.changeMembership(result.configuration);
    return undefined;
  }

  private isBusy(leader: Leader): boolean {
    return !leader.established || leader.isMembershipPending || this.transfer.active;
  }

  private isCaughtUp(leader: Leader, replica: ReplicaId): boolean {
    const hasResponded = leader.matchOf(replica) > NO_SLOT;
    return hasResponded && leader.lagOf(replica) <= this.context.options.promotionLagMax;
  }
}
