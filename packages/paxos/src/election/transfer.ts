/**
 * Transfers leadership to another voter (PX-19; Ongaro 2014, §3.10).
 *
 * The leader stops taking proposals from its queue, and waits until the target has durably accepted all
 * entries in flight. Then it tells the target to campaign immediately. A lagging target is rejected right
 * away. If the target declines, or does not take over within half an election timeout, the leader aborts the
 * transfer and continues to lead.
 */

import { sameBallot } from "../ballot.ts";
import type { Context } from "../context.ts";
import { type RefusalCode, refusal } from "../errors.ts";
import type { Slot } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";
import { isVoter } from "../membership/membership.ts";
import type { HeartbeatState } from "../message.ts";
import type { Lease } from "../reads/lease.ts";
import { cannotServe } from "../reads/read-confirmation.ts";
import { formatReplica, type ReplicaId } from "../replica-id.ts";
import type { Learner } from "../replication/learner.ts";
import type { Leader } from "../replication/phase-2-leader.ts";

export class Transfer {
  private readonly context: Context;
  private readonly lease: Lease;
  private pending: { readonly to: ReplicaId; readonly since: number; isRequested: boolean } | undefined;

  constructor(context: Context, lease: Lease) {
    this.context = context;
    this.lease = lease;
  }

  get active(): boolean {
    return this.pending !== undefined;
  }

  /**
   * Starts a transfer to `to`, or rejects it. `leader` is undefined if this replica is not the leader;
   * `known` then names the leader.
   */
  request(
    to: ReplicaId,
    leader: Leader | undefined,
    { configuration, decided }: Pick<Learner, "configuration" | "decided">,
    known: ReplicaId | undefined,
  ): void {
    if (leader === undefined) {
      const refusal = cannotServe("KHONSU_NOT_LEADER", "only the leader can transfer leadership", known);
      this.context.outbox.emit({ kind: "transferRefused", to, refusal });
      return;
    }
    const [code, reason] = this.problemWith(to, leader, configuration, decided) ?? [];
    if (code !== undefined) {
      this.refuse(to, code, reason ?? "");
      return;
    }
    this.pending = { to, since: this.context.now, isRequested: false };
    leader.hold(true);
  }

  private problemWith(
    to: ReplicaId,
    leader: Leader,
    configuration: Configuration | undefined,
    decided: Slot,
  ): readonly [RefusalCode, string] | undefined {
    const name = formatReplica(to);
    if (!isVoter(configuration, to)) return ["KHONSU_TRANSFER_TARGET_INVALID", `${name} is not a voter`];
    if (to === this.context.self) return ["KHONSU_TRANSFER_TARGET_INVALID", `${name} leads already`];
    if (this.active) return ["KHONSU_MEMBERSHIP_BUSY", "another transfer is in progress"];
    if (leader.isMembershipPending || !leader.established) {
      return ["KHONSU_MEMBERSHIP_BUSY", "the leader's first entry or a membership change is not decided"];
    }
    if (leader.matchOf(to) < decided || leader.lagOf(to) > this.context.options.promotionLagMax) {
      return ["KHONSU_TRANSFER_TARGET_BEHIND", `${name} has not flushed the tail of the log`];
    }
    return undefined;
  }

  private refuse(to: ReplicaId, code: RefusalCode, reason: string): void {
    const message = `Cannot transfer leadership to ${formatReplica(to)}: ${reason}`;
    this.context.outbox.emit({
      kind: "transferRefused",
      to,
      refusal: refusal(code, message, this.context.self),
    });
  }

  /**
   * Tells the target to take over once it has accepted everything. The leader calls it at the end of every
   * step.
   */
  advance(leader: Leader): void {
    const { pending } = this;
    if (pending === undefined || pending.isRequested || leader.matchOf(pending.to) < leader.last) return;
    pending.isRequested = true;
    this.lease.surrender();
    this.context.outbox.send(pending.to, { kind: "takeOver", ballot: leader.ballot, through: leader.last });
  }

  onTick(leader: Leader): void {
    const { pending } = this;
    if (pending === undefined) return;
    if (this.context.now - pending.since < this.context.options.electionTimeoutTicks / 2) return;
    this.abort(leader, pending.to, "it did not take over in time");
  }

  /** PX-23: the target declines with a heartbeat in which it still follows this leader and cannot lead. */
  onPing(from: ReplicaId, { electable, promised }: HeartbeatState, leader: Leader): void {
    if (this.pending?.to !== from || !this.pending.isRequested) return;
    if (!electable && sameBallot(promised, leader.ballot)) this.abort(leader, from, "it cannot lead yet");
  }

  private abort(leader: Leader, to: ReplicaId, reason: string): void {
    this.pending = undefined;
    leader.hold(false);
    this.refuse(to, "KHONSU_TRANSFER_TARGET_BEHIND", reason);
  }

  /** Ends the transfer, because the leadership has ended. */
  end(): void {
    this.pending = undefined;
  }
}
