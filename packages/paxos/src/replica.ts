/**
 * A replica of a Paxos group as a state machine: it takes inputs and returns effects. It uses no promise,
 * timer, clock, random source or I/O, so equal inputs give equal effects.
 *
 * The replica consists of roles, each of which owns a part of the state. In each step, the roles affected by
 * the input handle it first. Then newly decided entries are delivered. Finally, the replica makes the
 * proposals and sends the messages and responses that have become possible.
 */

import type { Effect, WriteId } from "./effect.ts";
import { invariant, PaxosError, type PaxosErrorCode } from "./errors.ts";
import type { Input, InputKind, InputOf } from "./input.ts";
import type { Recovered } from "./log/acceptor-storage.ts";
import type { DecidedEntry } from "./log/entry.ts";
import type { Slot } from "./log/slot.ts";
import type { Configuration } from "./membership/configuration.ts";
import { isRetired, membersOf } from "./membership/membership.ts";
import type { MessageKind, MessageOf } from "./message.ts";
import { type MessageHandlers, messageHandlers } from "./message-handlers.ts";
import type { ReplicaOptions } from "./options.ts";
import { cannotServe } from "./reads/read-confirmation.ts";
import type { ReplicaId } from "./replica-id.ts";
import { briefStatusOf, statusOf } from "./replica-status.ts";
import { assembleRoles, type Roles } from "./roles.ts";
import { startUp } from "./startup.ts";
import type { BriefStatus, Status } from "./status.ts";

type InputHandlers = { readonly [K in InputKind]: (input: InputOf<K>) => void };

/** After this many ticks without a write, the decided index gets a write of its own. */
const RECORD_DECIDED_TICKS = 100;

/**
 * One run of one replica of one group. After a crash, create a new one from the state that the storage
 * recovered.
 */
export class Replica {
  private readonly roles: Roles;
  private readonly onMessage: MessageHandlers;
  /** The decided index on disk, once the outstanding writes are durable. */
  private recordedDecided: Slot;
  /** When a tick first found the disk behind the decided index; undefined if it is not. */
  private laggingSince: number | undefined;
  private started = false;
  private fence: { readonly code: PaxosErrorCode; readonly message: string } | undefined;

  /**
   * @param recovered the result of `AcceptorStorage.recover`, or `EMPTY_DISK`.
   * @throws PaxosError `KHONSU_INVALID_OPTION`, `KHONSU_IDENTITY_MISMATCH` or `KHONSU_STORAGE_CORRUPT`.
   */
  constructor(options: ReplicaOptions, recovered: Recovered) {
    const parts = startUp(options, recovered, {
      delivered: (entries) => this.onDelivered(entries),
      configured: () => this.onConfigured(),
    });
    this.roles = assembleRoles(parts, recovered);
    this.onMessage = messageHandlers(this.roles);
    this.recordedDecided = recovered.decided;
  }

  /**
   * Starts the replica, and delivers the entries that the disk knows to be decided.
   *
   * Call it once, before any `step`. The state machine must be restored from `recovered.checkpoint`, or empty
   * if `recovered.preface` is undefined.
   */
  start(): readonly Effect[] {
    invariant(!this.started, "PX-7", "a replica is started once");
    this.started = true;
    this.roles.admission.record();
    return this.guarded(() => {});
  }

  /**
   * Handles one input and returns the effects to execute, in order.
   * @throws PaxosError `KHONSU_INVARIANT_VIOLATED`. The step then has no effects, and the replica is fenced.
   */
  step(input: Input): readonly Effect[] {
    invariant(this.started, "PX-7", "a replica is started before its first step");
    return this.guarded(() => (this.onInput[input.kind] as (input: Input) => void)(input));
  }

  private guarded(work: () => void): readonly Effect[] {
    const { context } = this.roles;
    if (this.fence !== undefined) return [];
    try {
      work();
      if (this.fence === undefined) this.finish();
    } catch (error) {
      if (!(error instanceof PaxosError)) throw error;
      this.stop(error.code, error.message);
      if (error.code === "KHONSU_INVARIANT_VIOLATED") throw error;
    }
    return context.outbox.take(context.now);
  }

  /** Fences the replica. It reports the reason and does nothing from then on. */
  private stop(code: PaxosErrorCode, message: string): void {
    const { outbox } = this.roles.context;
    this.fence = { code, message };
    outbox.discard();
    outbox.emit({ kind: "fenced", code, message });
  }

  /** Does the work at the end of every step, regardless of the input. */
  private finish(): void {
    const { admission, catchUp, chain, checkpoints, context, leadership, learner, reads, replay } =
      this.roles;
    leadership.giveWay();
    learner.deliver();
    chain.checkReplayed();
    admission.seek();
    leadership.advance();
    reads.release(learner.applied);
    leadership.announce();
    if (!replay.hasJoined && leadership.known !== undefined) replay.join(catchUp.target);
    this.recordDecided();
    checkpoints.assertOrder();
    // The leader reads the entries that this step has decided, so they are evicted last.
    context.log.evict(learner.applied, context.options.cachedBytesMax);
  }

  /**
   * Adds the decided index to a write that happens anyway. If there is none for a while, the index gets its
   * own write. After a restart the replica then knows most of the decided log, even without its peers.
   */
  private recordDecided(): void {
    const { applied, chain, decided } = this.roles.learner;
    const { outbox } = this.roles.context;
    if (decided <= this.recordedDecided) return;
    const { now } = this.roles.context;
    this.laggingSince ??= now;
    const isLate = now - this.laggingSince >= RECORD_DECIDED_TICKS && outbox.writesOutstanding === 0;
    if (!(outbox.hasRecords || outbox.isSettling || isLate)) return;
    this.recordedDecided = decided;
    this.laggingSince = undefined;
    outbox.record({ kind: "decided", slot: decided, chain: applied === decided ? chain : 0 });
  }

  private readonly onInput: InputHandlers = {
    tick: ({ missed = 0, number, ticks = 1 }) => this.onTick(ticks, missed, number),
    received: ({ from, to, message }) => this.onReceived(from, to, message),
    proposed: (input) => {
      const { admission, leadership, proposals } = this.roles;
      for (const proposal of input.proposals)
        proposals.propose(proposal, leadership.leader, leadership.known, admission.retired);
    },
    persisted: ({ write }) => this.onPersisted(write),
    storageFailed: ({ message }) => this.stop("KHONSU_STORAGE_FAILED", message),
    readRequested: ({ id }) => {
      const { admission, confirmation, leadership } = this.roles;
      confirmation.request(id, admission.retired, leadership.known);
    },
    transferRequested: ({ to }) => this.roles.leadership.requestTransfer(to),
    membershipRequested: ({ change }) => {
      const { leadership, membership } = this.roles;
      membership.request(change, leadership.leader, leadership.known);
    },
    paused: ({ at, isFull = false }) => {
      this.roles.replay.onPaused(at, isFull);
      this.roles.leadership.onPaused();
    },
    checkpointRequested: () => this.roles.learner.onCheckpointRequested(),
    checkpointTaken: ({ slot, size, checksum }) => this.roles.checkpoints.onTaken(slot, size, checksum),
    chunkRead: ({ to, slot, offset, bytes }) => this.roles.checkpoints.onChunkRead(to, slot, offset, bytes),
    entriesRead: ({ to, first, entries }) => {
      if (!this.roles.catchUp.onEntriesRead(to, first, entries)) this.roles.checkpoints.offer(to);
    },
    restored: ({ slot, preface }) => {
      const { leadership, learner, proposals, replay } = this.roles;
      if (!learner.endRestore(slot, preface)) return;
      proposals.onRestored(leadership.known);
      replay.extend(learner.decided);
      this.onConfigured();
    },
  };

  private onReceived(from: ReplicaId, to: ReplicaId, message: MessageOf<MessageKind>): void {
    const { admission, context, leadership, learner } = this.roles;
    if (to !== context.self || from === to || admission.retired) return;
    if (isRetired(learner.configuration, from)) {
      context.outbox.send(from, { kind: "retired" });
      return;
    }
    leadership.leader?.onHeard(from);
    (this.onMessage[message.kind] as (from: ReplicaId, message: MessageOf<MessageKind>) => void)(
      from,
      message,
    );
  }

  private onTick(ticks: number, missed: number, number: number | undefined): void {
    const {
      catchUp,
      confirmation,
      context,
      checkpointTransfer,
      leadership,
      membership,
      proposals,
      transfer,
    } = this.roles;
    context.now += ticks - missed;
    context.elapsed += ticks;
    context.outbox.settle();
    leadership.endRound(number);
    leadership.leader?.onTick();
    // The leader may have resigned in `endRound`.
    const { leader } = leadership;
    if (leader !== undefined) {
      transfer.onTick(leader);
      membership.promoteLearner(leader);
      confirmation.repeat(leader);
    }
    leadership.onTick();
    catchUp.onTick(leadership.known);
    checkpointTransfer.onTick();
    proposals.onTick(leadership.known);
    this.expireReads();
  }

  private expireReads(): void {
    const { context, leadership, reads } = this.roles;
    reads.expire(context.options.proposalTimeoutTicks, () =>
      cannotServe("KHONSU_NOT_LEADER", "no leader confirmed the read in time", leadership.known),
    );
  }

  private onPersisted(write: WriteId): void {
    const { checkpoints, context, leadership } = this.roles;
    context.outbox.onPersisted(write);
    leadership.onPersisted();
    checkpoints.onPersisted();
  }

  private onConfigured(): void {
    const { admission, catchUp, context, leadership, learner } = this.roles;
    const { configuration } = learner;
    catchUp.retain(membersOf(configuration));
    if (isRetired(configuration, context.self)) admission.retire();
    leadership.onConfigured();
  }

  private onDelivered(entries: readonly DecidedEntry[]): void {
    const { leadership, proposals } = this.roles;
    proposals.onDelivered(entries);
    const { leader } = leadership;
    if (leader === undefined) return;
    for (const entry of entries) {
      if (entry.kind === "command" || entry.kind === "duplicate") leader.forget(entry);
    }
  }

  /**
   * The number of ticks, at least 1, until an idle replica needs its next `tick` input: those left in its
   * election round. It needs every tick while it hears no healthy leader.
   */
  get restTicks(): number {
    const { context, election, leadership } = this.roles;
    const isSettled = election.healthy && leadership.known !== undefined && leadership.campaign === undefined;
    return isSettled ? Math.max(1, election.endOfRound - context.now) : 1;
  }

  /** The part of `status()` that callers need for every request. */
  brief(): BriefStatus {
    return briefStatusOf(this.roles, this.fence !== undefined);
  }

  /** The configuration that governs the slots after the applied index, as in `status()`. */
  get configuration(): Configuration | undefined {
    return this.roles.learner.configuration;
  }

  status(): Status {
    return statusOf(this.roles, this.fence?.message);
  }
}
