/**
 * Runs phase 1 of Paxos for one ballot. The candidate promises the ballot itself, then asks every voter for a
 * promise, and retries until enough have responded. The promises are counted in `phase-1-proposer.ts`.
 *
 * A prepare is sent only once the candidate's own promise is durable, so a crash can never cause the same
 * ballot to be used for a second leadership (PX-2).
 */

import { type Ballot, sameBallot } from "../ballot.ts";
import type { Context } from "../context.ts";
import type { WriteId } from "../effect.ts";
import { slotAfter } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { MessageOf } from "../message.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { Acceptor } from "../replication/acceptor.ts";
import type { Learner } from "../replication/learner.ts";
import { Proposer } from "./phase-1-proposer.ts";

/**
 * A candidate waits at most this many times longer for a promise that is known to have been given, since the
 * message may be lost.
 */
const AWAITED_MAX = 32;

export class Campaign {
  readonly proposer: Proposer;
  private readonly context: Context;
  private readonly acceptor: Acceptor;
  private readonly learner: Learner;
  private readonly transfer: boolean;
  private readonly promisedBy: WriteId;
  private requestedAt: number;
  private progressAt: number;
  /** When a voter last reported that it had promised the ballot while its promise had not arrived. */
  private promisedAt = Number.NEGATIVE_INFINITY;

  /** @param transfer whether the previous leader deliberately transferred leadership. */
  constructor(context: Context, acceptor: Acceptor, learner: Learner, ballot: Ballot, transfer: boolean) {
    this.context = context;
    this.acceptor = acceptor;
    this.learner = learner;
    this.transfer = transfer;
    this.proposer = new Proposer(ballot, slotAfter(learner.decided));
    acceptor.promise(ballot);
    this.promisedBy = context.outbox.barrier;
    this.requestedAt = context.now;
    this.progressAt = context.now;
    this.sendRequest();
  }

  get ballot(): Ballot {
    return this.proposer.ballot;
  }

  /**
   * Whether nothing has arrived for `timeout` ticks. A promise with large commands takes longer than a
   * heartbeat. While heartbeats report that a voter has promised, the candidate waits for that promise.
   */
  isIdle(timeout: number): boolean {
    const { now } = this.context;
    const awaited = now - this.promisedAt < timeout && now - this.progressAt < AWAITED_MAX * timeout;
    return !awaited && now - this.progressAt >= timeout;
  }

  /** Records the highest ballot that a voter has promised. */
  onHeartbeat(from: ReplicaId, promised: Ballot): void {
    const isAwaited = sameBallot(promised, this.ballot) && this.proposer.nextFor(from) !== undefined;
    if (isAwaited) this.promisedAt = this.context.now;
  }

  touch(): void {
    this.progressAt = this.context.now;
  }

  /** Sends a prepare to every voter that has not responded for all slots. */
  sendRequest(): void {
    this.requestedAt = this.context.now;
    for (const voter of this.learner.configuration?.voters ?? []) this.sendTo(voter);
  }

  private sendTo(voter: ReplicaId): void {
    const from = this.proposer.nextFor(voter);
    if (voter === this.context.self || from === undefined) return;
    const { ballot, transfer } = this;
    this.context.outbox.sendDurably(voter, { kind: "prepare", ballot, from, transfer });
  }

  onPromise(from: ReplicaId, message: MessageOf<"promise">): void {
    if (!this.proposer.onPromise(from, message)) return;
    this.touch();
    this.sendTo(from);
  }

  /** Counts the candidate's own promise once it is durable (PX-3). */
  onPersisted(): void {
    if (this.context.outbox.durable < this.promisedBy) return;
    const { self } = this.context;
    for (let from = this.proposer.nextFor(self); from !== undefined; from = this.proposer.nextFor(self)) {
      this.proposer.onPromise(self, this.acceptor.promiseFrom(from, this.learner.decided));
    }
  }

  onTick(): void {
    if (this.context.now - this.requestedAt >= this.context.options.retryTicks) this.sendRequest();
  }

  /**
   * Whether phase 1 is complete for every undecided slot, and this replica has applied everything that the
   * promises report as decided.
   */
  isComplete(configuration: Configuration): boolean {
    const { decided, applied, restoring } = this.learner;
    if (restoring || applied < decided || decided < this.proposer.decided) return false;
    return this.proposer.isPreparedFrom(slotAfter(decided), configuration);
  }
}
