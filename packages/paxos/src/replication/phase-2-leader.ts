/**
 * Phase 2 of Paxos: the leader proposes entries and tracks which of them are decided.
 *
 * The leader first re-proposes the entries that phase 1 reported, and fills gaps with no-ops. Then it
 * proposes a no-op of its own, and after that client commands, in batches and without waiting for earlier
 * ones. A slot is decided once an accept quorum of the configuration has durably accepted it under the
 * leader's ballot. The leader counts itself only after its own write is durable (PX-8).
 *
 * A membership entry is proposed only when all earlier slots are decided, and later slots wait until it is
 * decided (PX-11), so the configuration of a slot is known when the slot is proposed. After a membership
 * entry that phase 1 reported, the leader completes phase 1 under the new configuration before it continues.
 */

import type { Ballot } from "../ballot.ts";
import type { Context } from "../context.ts";
import type { WriteId } from "../effect.ts";
import type { Campaign } from "../election/campaign.ts";
import { invariant } from "../errors.ts";
import { type Entry, type Proposal, type ProposalId, sizeOf } from "../log/entry.ts";
import { noOp, sealCommand, sealMembership } from "../log/seal.ts";
import { NO_SLOT, type Slot, slotAfter } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";
import { reachedByAcceptQuorum } from "../membership/quorum.ts";
import type { MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { Acceptor } from "./acceptor.ts";
import type { Learner } from "./learner.ts";
import { ProposalIds } from "./proposal-ids.ts";
import { ProposalQueue } from "./proposal-queue.ts";
import { Replication } from "./replication.ts";

export class Leader {
  readonly campaign: Campaign;
  readonly queue: ProposalQueue;
  /** Proposals in the queue or in flight. */
  private readonly pending = new ProposalIds();
  private readonly context: Context;
  private readonly acceptor: Acceptor;
  private readonly learner: Learner;
  private readonly replication: Replication;
  /** The last slot that this leader has proposed or knows to be decided. */
  private proposed: Slot;
  /** The slot of this leader's own no-op; 0 until everything that phase 1 reported is proposed. */
  private openedAt: Slot = NO_SLOT;
  /**
   * The slot of the last membership entry that was proposed; 0 if there was none. Later slots wait until it
   * is decided.
   */
  private gate: Slot = NO_SLOT;
  private pendingConfiguration: Configuration | undefined;
  /** Whether the leader takes no new proposals from the queue. */
  private held = false;
  private inFlightBytes = 0;
  /** Up to this slot, entries no longer count as bytes in flight. */
  private settled: Slot;
  private ownThrough: Slot = NO_SLOT;
  /** Outstanding writes with the leader's own entries, and the last slot that each makes durable. */
  private readonly flushes: { readonly write: WriteId; readonly through: Slot }[] = [];

  constructor(context: Context, acceptor: Acceptor, learner: Learner, campaign: Campaign) {
    this.context = context;
    this.acceptor = acceptor;
    this.learner = learner;
    this.campaign = campaign;
    this.queue = new ProposalQueue(context.options);
    this.proposed = learner.decided;
    this.settled = learner.decided;
    this.replication = new Replication(context, learner, campaign.ballot);
  }

  get ballot(): Ballot {
    return this.campaign.ballot;
  }

  get inFlight(): number {
    return this.proposed - this.learner.decided;
  }

  /** The last slot proposed. */
  get last(): Slot {
    return this.proposed;
  }

  /** Whether an entry of this leader's own ballot is decided. From then on its decided index is current. */
  get established(): boolean {
    return this.openedAt !== NO_SLOT && this.learner.decided >= this.openedAt;
  }

  get isMembershipPending(): boolean {
    return this.pendingConfiguration !== undefined || this.gate > this.learner.decided;
  }

  /** The last slot up to which `replica` has durably accepted the log, as far as this leader knows. */
  matchOf(replica: ReplicaId): Slot {
    return replica === this.context.self ? this.ownThrough : this.replication.matchOf(replica);
  }

  /** How many decided slots `replica` may lack. */
  lagOf(replica: ReplicaId): number {
    return this.learner.decided - this.replication.decidedOf(replica);
  }

  /** Enqueues a proposal, unless it is already queued or in flight. Returns false when the queue is full. */
  take(proposal: Proposal): boolean {
    if (this.pending.has(proposal)) return true;
    if (!this.queue.push(proposal)) return false;
    this.pending.add(proposal);
    return true;
  }

  /** Stops tracking a decided proposal. */
  forget(proposal: ProposalId): void {
    this.pending.delete(proposal);
  }

  /** Stops or resumes taking proposals from the queue. */
  hold(held: boolean): void {
    this.held = held;
  }

  /** Proposes `configuration` as soon as no other entry is in flight. */
  changeMembership(configuration: Configuration): void {
    invariant(
      this.established && !this.isMembershipPending,
      "PX-11",
      "one membership change at a time, and only after an entry of the leader's own ballot",
    );
    this.pendingConfiguration = configuration;
  }

  /** Proposes and sends everything that is ready. The replica calls it at the end of every step. */
  advance(): void {
    this.settle();
    if (this.openedAt === NO_SLOT) this.recover();
    else this.proposeNew();
    this.replication.send(this.proposed);
  }

  /**
   * Proposes the entries that phase 1 reported, up to and including the first membership entry. After the
   * last one it proposes the leader's own no-op.
   */
  private recover(): void {
    const { configuration } = this.learner;
    if (configuration === undefined || this.gate > this.learner.decided) return;
    const { proposer } = this.campaign;
    const entries: Entry[] = [];
    let at = slotAfter(this.proposed);
    for (; at <= proposer.last && proposer.isPreparedAt(at, configuration); at = slotAfter(at)) {
      const entry = proposer.valueAt(at) ?? noOp(at);
      entries.push(entry);
      if (entry.kind === "membership") {
        this.gate = at;
        break;
      }
    }
    if (at > proposer.last && proposer.isPreparedAt(at, configuration)) {
      entries.push(noOp(at));
      this.openedAt = at;
    }
    if (entries.length === 0) {
      this.campaign.onTick();
      return;
    }
    this.append(entries);
    this.claim(entries);
  }

  /** Drops queued proposals that `entries` contain, since a second slot for them would be wasted (PX-15). */
  private claim(entries: readonly Entry[]): void {
    const claimed = new ProposalIds();
    for (const entry of entries) {
      if (entry.kind !== "command") continue;
      claimed.add(entry);
      this.pending.add(entry);
    }
    this.queue.drop((proposal) => claimed.has(proposal));
  }

  private proposeNew(): void {
    if (this.gate > this.learner.decided) return;
    if (this.pendingConfiguration !== undefined) {
      this.proposeConfiguration(this.pendingConfiguration);
      return;
    }
    const { batchBytesMax, batchEntriesMax, inFlightBytesMax, inFlightEntriesMax } = this.context.options;
    while (this.queue.length > 0 && !this.held) {
      const entriesRoom = Math.min(batchEntriesMax, inFlightEntriesMax - this.inFlight);
      const bytesRoom = Math.min(batchBytesMax, inFlightBytesMax - this.inFlightBytes);
      const taken = this.queue.take(entriesRoom, bytesRoom);
      if (taken.length === 0) return;
      const first = slotAfter(this.proposed);
      this.append(taken.map((proposal, i) => sealCommand(proposal, slotAfter(first, i))));
    }
  }

  private proposeConfiguration(configuration: Configuration): void {
    if (this.inFlight > 0) return;
    this.pendingConfiguration = undefined;
    const at = slotAfter(this.proposed);
    this.gate = at;
    this.append([sealMembership(configuration, at)]);
  }

  private append(entries: readonly Entry[]): void {
    const first = slotAfter(this.proposed);
    this.acceptor.acceptOwn(first, entries, this.learner.decided);
    this.proposed = slotAfter(this.proposed, entries.length);
    for (const entry of entries) this.inFlightBytes += sizeOf(entry);
    this.flushes.push({ write: this.context.outbox.barrier, through: this.proposed });
  }

  onAccepted(from: ReplicaId, message: MessageOf<"accepted">): void {
    this.replication.onAccepted(from, message);
    this.decide();
  }

  onHeard(from: ReplicaId): void {
    this.replication.onHeard(from);
  }

  onPersisted(): void {
    while (this.flushes.length > 0 && this.flushes[0]!.write <= this.context.outbox.durable) {
      this.ownThrough = this.flushes.shift()!.through;
    }
    this.decide();
  }

  private decide(): void {
    const { configuration, decided } = this.learner;
    if (configuration === undefined) return;
    const reached = reachedByAcceptQuorum(configuration, (voter) => this.matchOf(voter));
    const through = Math.min(reached, this.proposed) as Slot;
    if (through <= decided) return;
    this.learner.decide(through);
  }

  /** Subtracts the entries decided since the last call from the bytes in flight. */
  private settle(): void {
    const through = Math.min(this.learner.decided, this.proposed) as Slot;
    while (this.settled < through) {
      this.settled = slotAfter(this.settled);
      this.inFlightBytes -= sizeOf(this.context.log.entryAt(this.settled));
    }
    if (this.proposed < this.learner.decided) this.proposed = this.settled = this.learner.decided;
  }

  onTick(): void {
    this.replication.onTick(this.proposed);
  }

  /** Sends the decided index to all members immediately, because this leader is about to resign. */
  notifyAll(): void {
    this.replication.notifyAll(this.proposed);
  }

  /** Adjusts the peers to the members of the current configuration. */
  followConfiguration(): void {
    this.replication.followConfiguration();
  }

  /** The last slot that each other member has durably accepted. */
  get matched(): { replica: ReplicaId; through: Slot }[] {
    return this.replication.matched;
  }
}
