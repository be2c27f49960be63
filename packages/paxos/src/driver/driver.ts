/**
 * A small driver for applications that do not write their own. It feeds inputs to a replica and executes its
 * effects in order. It also batches the writes and proposals of each event loop turn, and keeps time. Clock,
 * network, disk and application are interfaces (`interfaces.ts`).
 *
 * Inputs wait in a queue. The driver takes one at a time, and executes or starts all its effects before the
 * next.
 */

import type { Effect, EffectOf, PersistEffect } from "../effect.ts";
import { PaxosError } from "../errors.ts";
import type { Input } from "../input.ts";
import type { AcceptorStorage } from "../log/acceptor-storage.ts";
import type { DecidedEntry, Proposal } from "../log/entry.ts";
import { isOmitted } from "../log/omitted-command.ts";
import { NO_SLOT, type Slot } from "../log/slot.ts";
import type { Configuration, MembershipChange } from "../membership/configuration.ts";
import type { Envelope, Message } from "../message.ts";
import { limitsOf, type ReplicaOptions } from "../options.ts";
import { Replica } from "../replica.ts";
import type { ReplicaId } from "../replica-id.ts";
import type { BriefStatus, Status } from "../status.ts";
import { ApplyQueue } from "./apply-queue.ts";
import { readChunk, restore, takeCheckpoint } from "./checkpoint-data.ts";
import { CheckpointGain } from "./checkpoint-gain.ts";
import { DeferredEntries } from "./deferred-entries.ts";
import { DeferredFollowers } from "./deferred-followers.ts";
import type { DriverClock, DriverTransport, StateMachine } from "./interfaces.ts";
import { overloaded, PendingResults, stopped } from "./pending-results.ts";
import { ProposalBatcher } from "./proposal-batcher.ts";
import { withUndeliveredCommands } from "./stored-commands.ts";
import { Ticks } from "./ticks.ts";
import type { ProposalOutcome, Waiter } from "./waiting.ts";
import { Writes } from "./writes.ts";

export interface DriverOptions {
  readonly replica: ReplicaOptions;
  /** The caller opens and closes it. */
  readonly storage: AcceptorStorage;
  readonly transport: DriverTransport;
  readonly clock: DriverClock;
  readonly stateMachine: StateMachine;
  /** The length of a tick in milliseconds. Default 50. */
  readonly tickMilliseconds?: number;
  /**
   * How long a busy leader may hold accepts for followers that its quorum does not need, so that it can send
   * them as one message. A command waits that much longer when a needed follower pauses. Keep it below a
   * tick. With a delay, a busy follower also sends its vote before it applies entries. Default 0 (disabled).
   */
  readonly followerDelayMilliseconds?: number;
  /**
   * Called once when the replica has stopped permanently, including when it was removed. The application must
   * alert an operator.
   */
  readonly onFenced: (error: PaxosError) => void;
  /**
   * Called for every effect before it is executed. For metrics: the entries that are decided at the start may
   * lack their commands.
   */
  readonly onEffect?: (effect: Effect) => void;
}

const CLOSED = "the driver is closed";
/**
 * The replica is idle after this many ticks with only heartbeats. By then all retries have been sent, and any
 * remaining timeout can wait until the end of an election round.
 */
const IDLE_TICKS = 20;
const CACHED_BYTES_DEFAULT = 2 ** 20;
/** How many times `queueBytesMax` may wait behind a pause of the application. */
const PAUSED_QUEUES_MAX = 4;

export class Driver {
  private readonly options: DriverOptions;
  private readonly replica: Replica;
  private readonly tickMilliseconds: number;
  private readonly inputs: Input[] = [];
  private running = false;
  private closed = false;
  private readonly ticks: Ticks;
  /** The ticks since the last input other than a heartbeat. */
  private ticksSinceWork = 0;
  private cancelHope: () => void = () => {};
  private readonly gathering: ProposalBatcher;
  private readonly writes: Writes;
  private readonly followers: DeferredFollowers;
  private readSequence = 0;
  /** Resolves once the checkpoint that is being written is known to the replica, or has failed. */
  private takingCheckpoint: Promise<void> | undefined = undefined;
  private isClosing = false;
  private readonly checkpointGain: CheckpointGain;
  private readonly results = new PendingResults();
  private readonly deferred: DeferredEntries;
  private readonly applying: ApplyQueue;
  /** The last slot that the application has. During a pause the replica has delivered later ones. */
  private applied: Slot;
  /** The last slot whose command was left on the disk at the start. */
  private omittedThrough = NO_SLOT;
  /** The pause of the application as the replica knows it. */
  private pausedAt: Slot | undefined;
  private wasFull = false;

  /** Recovers the disk, restores the application from it and starts the replica. */
  static async open(options: DriverOptions): Promise<Driver> {
    const { storage } = options;
    const canEvict = storage.readEntries !== undefined;
    const recovered = await withUndeliveredCommands(
      storage,
      await storage.recover({ omitsCommands: canEvict }),
    );
    const { checkpoint, preface } = recovered;
    if (checkpoint !== undefined && preface !== undefined) {
      await restore(options, checkpoint);
    }
    const cachedBytesMax = canEvict ? (options.replica.cachedBytesMax ?? CACHED_BYTES_DEFAULT) : undefined;
    const driver = new Driver(options, new Replica({ ...options.replica, cachedBytesMax }, recovered));
    driver.checkpointGain.onCheckpoint(checkpoint?.size ?? 0);
    driver.omittedThrough = recovered.entries.findLast(({ entry }) => isOmitted(entry))?.slot ?? NO_SLOT;
    driver.begin();
    await driver.applying.whenRead();
    return driver;
  }

  private constructor(options: DriverOptions, replica: Replica) {
    this.options = options;
    this.replica = replica;
    this.applied = replica.brief().applied;
    this.tickMilliseconds = options.tickMilliseconds ?? 50;
    const pace = () => (this.ticksSinceWork >= IDLE_TICKS ? this.replica.restTicks : 1);
    this.ticks = new Ticks(options.clock, this.tickMilliseconds, () => this.feed(), pace);
    const limits = limitsOf(options.replica);
    this.gathering = new ProposalBatcher(limits);
    const delayMs = options.followerDelayMilliseconds ?? 0;
    this.followers = new DeferredFollowers({
      self: options.replica.self,
      transport: options.transport,
      clock: options.clock,
      limits,
      delayMs,
      configuration: () => replica.configuration,
    });
    this.checkpointGain = new CheckpointGain(options.stateMachine);
    const resume = (work: () => void) => {
      if (!this.closed) this.run(work);
    };
    this.deferred = new DeferredEntries({
      clock: options.clock,
      mayDefer: () => delayMs > 0 && this.mayDefer(),
      deliver: (effect) => this.applying.push(effect),
      resume,
    });
    this.applying = new ApplyQueue({
      bytesMax: PAUSED_QUEUES_MAX * limits.queueBytesMax,
      stateMachine: options.stateMachine,
      storage: options.storage,
      apply: (slot, entry) => this.apply(slot, entry),
      carryOut: (effect) => {
        if (effect.kind === "takeCheckpoint") this.takeCheckpoint(effect);
        else if (effect.kind === "restore") this.restore(effect);
        else this.results.onEffect(effect);
      },
      resume,
      fail: (error) => this.fail(error),
    });
    this.writes = new Writes(options.storage, {
      durable: (effects) => this.onDurable(effects),
      failed: (error) => this.feed({ kind: "storageFailed", message: `Cannot write: ${String(error)}` }),
    });
  }

  private begin(): void {
    this.carryOut(this.replica.start());
    this.ticks.start();
    this.run();
  }

  /** Handles a message for this replica. The caller passes in every incoming message. */
  receive(envelope: Envelope): void {
    const { from, to, message } = envelope;
    if (this.applying.isFull && addsEntries(message)) return;
    // A peer's checkpoint would trim the commands that the replay has yet to read. The peer offers it again.
    if (message.kind === "checkpointOffer" && this.applied < this.omittedThrough) return;
    this.followers.onReceived(envelope);
    this.feed({ kind: "received", from, to, message });
  }

  status(): Status {
    return this.asApplied(this.replica.status());
  }

  /** The part of `status` that is nearly free to compute. */
  brief(): BriefStatus {
    return this.asApplied(this.replica.brief());
  }

  /** On the leader, the number of entries and proposals that it will apply before a new one. */
  unappliedCount(): number {
    const { last, proposalsQueued } = this.replica.status();
    return last - this.applied + proposalsQueued + this.gathering.length;
  }

  private asApplied<T extends Pick<Status, "applied">>(status: T): T {
    const { applied } = this;
    return applied >= status.applied ? status : { ...status, applied };
  }

  /** The configuration as in `status`; undefined if this replica knows none. */
  get configuration(): Configuration | undefined {
    return this.replica.configuration;
  }

  /**
   * Resolves once the command is decided and applied. Proposing it again with the same client and sequence is
   * safe, even at another replica.
   * @throws RefusedError `KHONSU_OVERLOADED`, `KHONSU_NOT_LEADER`, `KHONSU_OUTCOME_UNKNOWN`,
   * `KHONSU_SESSION_EXPIRED`, `KHONSU_COMMAND_TOO_LARGE` or `KHONSU_REPLICA_STOPPED`.
   */
  propose(proposal: Proposal): Promise<ProposalOutcome> {
    return new Promise((resolve, reject) => this.submit(proposal, { resolve, reject }));
  }

  /**
   * Like `propose`, but notifies `waiter` instead of returning a promise, for callers with many proposals. It
   * may be notified before the call returns.
   */
  submit(proposal: Proposal, waiter: Waiter<ProposalOutcome>): void {
    if (this.closed || this.applying.isFull) {
      waiter.reject(this.closed ? stopped(CLOSED) : overloaded());
      return;
    }
    this.results.outcomes.wait(proposal, waiter);
    if (this.gathering.push(proposal)) void Promise.resolve().then(() => this.feedProposals());
  }

  /**
   * Feeds the batched proposals to the replica, unless they should wait for more (see `proposal-batcher.ts`).
   */
  private feedProposals(): void {
    const { gathering } = this;
    const isLater = this.writes.hasUnflushedVotes && !gathering.isFull && this.replica.brief().leading;
    if (!gathering.isEmpty && !isLater) this.feed({ kind: "proposed", proposals: gathering.take() });
  }

  /**
   * Resolves when the application may be read. It then reflects everything that was acknowledged before the
   * call.
   * @throws RefusedError `KHONSU_OVERLOADED`, `KHONSU_NOT_LEADER` or `KHONSU_REPLICA_STOPPED`.
   */
  readBarrier(): Promise<Slot> {
    if (!this.closed && this.applying.isFull) return Promise.reject(overloaded());
    const id = ++this.readSequence;
    const index = this.results.reads.wait(id);
    this.feed({ kind: "readRequested", id });
    return index;
  }

  /**
   * Resolves once `to` is the leader.
   * @throws RefusedError `KHONSU_NOT_LEADER`, `KHONSU_TRANSFER_TARGET_INVALID`,
   * `KHONSU_TRANSFER_TARGET_BEHIND` or `KHONSU_MEMBERSHIP_BUSY`.
   */
  transferLeadership(to: ReplicaId): Promise<void> {
    const done = this.results.transfers.wait(to);
    this.feed({ kind: "transferRequested", to });
    return done;
  }

  /**
   * Resolves with the configuration once the change is decided (for `add` with `promote`: once the learner is
   * added).
   * @throws RefusedError `KHONSU_NOT_LEADER`, `KHONSU_MEMBERSHIP_BUSY`, `KHONSU_MEMBERSHIP_INVALID`,
   * `KHONSU_LEARNER_BEHIND`, or `KHONSU_OUTCOME_UNKNOWN` if leadership was lost meanwhile.
   */
  changeMembership(change: MembershipChange): Promise<Configuration> {
    const configuration = this.results.changes.wait(JSON.stringify(change));
    this.feed({ kind: "membershipRequested", change });
    return configuration;
  }

  /** Resolves once the writes so far are durable, such as the identity of a new replica. */
  flush(): Promise<void> {
    return this.writes.flush();
  }

  /** Writes a checkpoint if that shortens the next startup. The replica keeps working until `close`. */
  async checkpointBeforeClose(): Promise<void> {
    this.isClosing = true;
    await this.takingCheckpoint;
    if (!this.closed && this.checkpointGain.paysAtClose) {
      this.feed({ kind: "checkpointRequested" });
      this.run(() => this.deferred.release());
      await this.takingCheckpoint;
    }
    if (!this.closed) await this.flush();
  }

  /**
   * Stops feeding the replica, as a crash would, and waits for the write in progress. The storage stays open.
   */
  async close(): Promise<void> {
    this.stop();
    await this.writes.stop();
    this.results.rejectAll(CLOSED);
  }

  /**
   * Feeds an input after the ticks that have elapsed. A lease may have expired while the process was paused
   * (PX-18).
   */
  private feed(input?: Input): void {
    if (this.closed) {
      this.results.rejectAll(CLOSED);
      return;
    }
    const ticks = this.ticks.take();
    if (ticks > 0) {
      this.ticksSinceWork += ticks;
      const { missed, number } = this.ticks;
      this.inputs.push({ kind: "tick", ticks, missed, number });
      if (this.checkpointGain.isDue) this.inputs.push({ kind: "checkpointRequested" });
      if (!this.gathering.isEmpty) this.inputs.push({ kind: "proposed", proposals: this.gathering.take() });
    }
    if (input !== undefined) {
      this.inputs.push(input);
      if (!isHeartbeat(input)) this.ticksSinceWork = 0;
    }
    this.run();
    if (input !== undefined) this.ticks.adjust();
  }

  private run(first?: () => void): void {
    if (this.running) return;
    this.running = true;
    try {
      first?.();
      for (let input = this.nextInput(); input !== undefined; input = this.nextInput()) {
        this.carryOut(this.replica.step(input));
      }
    } catch (error) {
      this.fail(error);
    } finally {
      this.running = false;
    }
  }

  /** A pause comes first, because a waiting input could otherwise make a replaying replica the leader. */
  private nextInput(): Input | undefined {
    if (this.inputs.length > 0) this.deferred.beforeInput(this.inputs[0]!);
    const { isFull, pausedAt } = this.applying;
    if (this.pausedAt === pausedAt && this.wasFull === isFull) return this.inputs.shift();
    this.pausedAt = pausedAt;
    this.wasFull = isFull;
    return { kind: "paused", at: pausedAt, isFull };
  }

  /**
   * Stops the driver, because the replica or the application threw an error. No effect of that step is
   * executed.
   */
  private fail(error: unknown): void {
    const known = error instanceof PaxosError;
    this.onFenced(
      known ? error : new PaxosError("KHONSU_INVARIANT_VIOLATED", "The state machine threw", error),
    );
  }

  private onFenced(error: PaxosError): void {
    if (this.closed) return;
    this.stop();
    this.results.rejectAll(error.message);
    this.options.onFenced(error);
  }

  private stop(): void {
    this.closed = true;
    this.ticks.stop();
    this.followers.releaseAll();
    this.cancelHope();
    this.deferred.clear();
  }

  private carryOut(effects: readonly Effect[]): void {
    for (const effect of effects) {
      this.options.onEffect?.(effect);
      this.carryOutOne(effect);
    }
  }

  private carryOutOne(effect: Effect): void {
    switch (effect.kind) {
      case "persist":
        this.writes.add(effect);
        break;
      case "send":
        if (!(this.applying.isFull && effect.envelope.message.kind === "fetch"))
          this.followers.send(effect.envelope);
        break;
      case "decided":
      case "alreadyDecided":
      case "readReady":
      case "takeCheckpoint":
      case "restore":
        // Closing drops the deferred entries, and later ones must not follow that gap (PX-7).
        if (!this.closed) this.deferred.push(effect);
        break;
      case "readChunk":
        void this.background(readChunk(this.options.storage, effect));
        break;
      case "readEntries":
        void this.background(this.readEntries(effect));
        break;
      case "retired":
        this.deferred.release();
        this.onFenced(
          new PaxosError("KHONSU_REPLICA_RETIRED", "A decided configuration has removed this replica"),
        );
        break;
      case "fenced":
        this.onFenced(new PaxosError(effect.code, effect.message));
        break;
      case "leaderChanged":
        this.onLeaderChanged(effect.leader);
        break;
      default:
        this.results.onEffect(effect);
    }
  }

  /**
   * Responds to the callers that wait for a leadership transfer. While no leader is known, they wait for one
   * election timeout, because their target may be about to become leader.
   */
  private onLeaderChanged(leader: ReplicaId | undefined): void {
    this.cancelHope();
    if (leader !== undefined) {
      this.results.onLeadershipLost(leader);
      return;
    }
    const { electionTimeoutTicks } = limitsOf(this.options.replica);
    const timeout = electionTimeoutTicks * this.tickMilliseconds;
    this.cancelHope = this.options.clock.after(timeout, () => this.results.onLeadershipLost(undefined));
  }

  private apply(slot: Slot, entry: DecidedEntry): void {
    const { outcomes } = this.results;
    this.applied = slot;
    if (entry.kind === "command") {
      const result = this.options.stateMachine.apply(slot, entry.command);
      this.checkpointGain.onApplied(entry.command.length);
      if (!outcomes.isEmpty) outcomes.resolve(entry, { slot, result });
    } else if (entry.kind === "duplicate") {
      this.results.onDuplicate(entry);
    }
  }

  private async readEntries({ to, first, last }: EffectOf<"readEntries">): Promise<Input> {
    return { kind: "entriesRead", to, first, entries: await this.options.storage.readEntries!(first, last) };
  }

  private restore({ checkpoint }: EffectOf<"restore">): void {
    this.checkpointGain.onCheckpoint(checkpoint.size);
    const restored = restore(this.options, checkpoint).then((input) => {
      this.applied = checkpoint.slot;
      return input;
    });
    void this.background(restored);
  }

  private onDurable(effects: readonly PersistEffect[]): void {
    if (this.closed) return;
    for (const { release } of effects) for (const envelope of release) this.followers.send(envelope);
    this.feed({ kind: "persisted", write: effects[effects.length - 1]!.write });
    this.deferred.onVoteSent();
    this.feedProposals();
  }

  /** During a pause, entries must count towards the limit of the queue (PX-20). */
  private mayDefer(): boolean {
    const isIdle = this.results.outcomes.isEmpty && this.applying.pausedAt === undefined;
    return isIdle && this.writes.hasUnflushedVotes && !this.replica.brief().leading;
  }

  /**
   * Writes one checkpoint at a time, and only if it is worthwhile. The replica requests a skipped one again
   * later.
   */
  private takeCheckpoint(effect: EffectOf<"takeCheckpoint">): void {
    // A peer's checkpoint may have arrived during a pause of the application.
    if (effect.slot < this.replica.status().checkpoint) return;
    if (this.takingCheckpoint !== undefined || !this.checkpointGain.admit(this.isClosing)) return;
    const taken = takeCheckpoint(this.options, effect, () => this.isClosing).finally(() => {
      this.takingCheckpoint = undefined;
    });
    this.takingCheckpoint = this.background(taken);
  }

  /** Runs a read or a checkpoint in the background. A failure counts as a disk failure. */
  private background(work: Promise<Input>): Promise<void> {
    return work
      .then((input) => this.feed(input))
      .catch((error: unknown) => this.feed({ kind: "storageFailed", message: String(error) }));
  }
}

function isHeartbeat(input: Input): boolean {
  return input.kind === "received" && (input.message.kind === "ping" || input.message.kind === "pong");
}

/** Their senders repeat these messages, so a replica may drop them. */
function addsEntries(message: Message): boolean {
  return message.kind === "forward" || (message.kind === "accept" && message.entries.length > 0);
}
