/**
 * The embedded store as one thread's replica. It replays the log before it begins a transaction, and commits
 * by appending to the log (node replication, Calciu et al., ASPLOS 2017).
 */
import { isMainThread } from "node:worker_threads";
import type { CommitTimestamp, KhonsuError, OpenOptions, Stats, Watch, WatchOptions } from "@khonsu/core";
import {
  type AbortScope,
  type Entry,
  effectsOf,
  type LoadedStore,
  ReplicaHost,
  recordsOf,
  repeatRecords,
  type TransactionState,
} from "@khonsu/core/replication";
import type { Reader } from "../codec/bytes.ts";
import { readCheckpoint, writeCheckpoint } from "../codec/checkpoint.ts";
import { readCommit, writeCommit } from "../codec/commit.ts";
import { replicaLagging, storeClosed, ThreadsError } from "../errors.ts";
import type { Membership } from "../log/membership.ts";
import { Priority } from "../log/priority.ts";
import { SharedLog } from "../log/shared-log.ts";
import { Control, OPENER } from "../log/shared-memory.ts";
import { Wakeups } from "../log/wakeups.ts";
import { failureIn, publishFailure, RemoteStorage } from "./storages.ts";

/** After this many entries, a replay fixes its end instead of following the writers. */
const CHASED_ENTRIES_MAX = 64;
/** A request for a checkpoint is repeated after this many polls, and then with increasing backoff. */
const POLLS_BEFORE_REPEAT = 8;

export class ThreadReplica extends ReplicaHost {
  readonly #log: SharedLog;
  readonly #priority: Priority;
  readonly #wakeups: Wakeups;
  readonly #storage: OpenOptions["storage"];
  readonly #remote: RemoteStorage | undefined;
  readonly #isOpener: boolean;
  /** Set while the replica waits for a checkpoint. */
  #reloading: (PromiseWithResolvers<void> & { polls: number }) | undefined = undefined;
  /** Set during certification and replay, which must not nest, not even if a resolver calls `begin`. */
  #isBusy = false;
  /** Transactions up to this sequence number began before a reload, and cannot be certified. */
  #reloadedAfter = 0;
  #leaving: Promise<void> | undefined = undefined;

  constructor(options: OpenOptions, loaded: LoadedStore, membership: Membership) {
    super(options, loaded);
    const { storage } = options;
    this.#storage = storage;
    this.#remote = storage instanceof RemoteStorage ? storage : undefined;
    this.#isOpener = membership.member === OPENER;
    this.#priority = new Priority(membership.memory.control);
    this.contention.claims.otherThreads = this.#priority;
    const ownsStorage = this.#isOpener && storage !== undefined;
    this.#wakeups = new Wakeups(membership.memory, {
      isListening: () => ownsStorage || this.#isWaiting(),
      // The main thread stays alive as long as its workers do. A worker has nothing else to keep it alive.
      isAwaited: () => (ownsStorage && !isMainThread && this.stopped === undefined) || this.#isWaiting(),
      wake: () => this.#wake(),
      poll: () => void this.#poll(),
    });
    const listen = () => this.#wakeups.schedule();
    this.#log = new SharedLog(membership, storage !== undefined, listen);
    this.manager.onPark = listen;
    if (this.#remote !== undefined) this.#remote.onWait = listen;
    if (this.#isOpener) {
      membership.activate(OPENER, 0);
      membership.noteReplica();
    } else {
      this.#requestCheckpoint();
    }
    this.ending.listen(() => this.#reloading?.resolve());
    listen();
  }

  override catchUp(): void {
    this.#catchUpFor(undefined);
  }

  /** @param committing as for `replay` */
  #catchUpFor(committing: TransactionState | undefined): void {
    if (!this.#replayLog(committing) && this.stopped === undefined) throw replicaLagging();
  }

  override whenReady(error: unknown): Promise<void> | undefined {
    const isLagging = error instanceof ThreadsError && error.code === "KHONSU_REPLICA_BEHIND";
    return isLagging ? this.whenLoaded() : undefined;
  }

  /** Also resolves if the store stops first. */
  whenLoaded(): Promise<void> {
    return this.#reloading?.promise ?? Promise.resolve();
  }

  override watch(options: WatchOptions): Watch {
    this.catchUp();
    this.#wakeups.schedule();
    // This thread may not have published all commits that were already acknowledged elsewhere.
    return super.watch(options, this.#log.memory.durable as CommitTimestamp);
  }

  override stats(): Stats {
    this.#replayLog();
    return super.stats();
  }

  /** Under read committed the log is replayed before the commit starts, which would leave it open. */
  override commit(state: TransactionState, abort?: AbortScope): CommitTimestamp | Promise<CommitTimestamp> {
    try {
      return super.commit(state, abort);
    } catch (error) {
      if (this.whenReady(error) !== undefined) state.rollback(undefined);
      throw error;
    }
  }

  /** The opener closes the store for all members. Any other member only leaves it. */
  override close(): Promise<void> {
    this.#leaving ??= Promise.resolve().then(() => this.#leave());
    if (this.#isOpener && this.stopped === undefined) {
      this.#appendMarker("final");
      Atomics.store(this.#log.memory.control, Control.closed, 1);
      this.#log.memory.callAttention();
    }
    this.#replayLog();
    this.stop(storeClosed("The store is closed"));
    return this.#leaving;
  }

  protected override commitWrites(state: TransactionState): CommitTimestamp | undefined {
    if (this.#isBusy) return this.refuseNestedCommit();
    try {
      this.#priority.giveWay();
      return this.#certifyAndAppend(state);
    } finally {
      this.#isBusy = false;
      this.#priority.release();
      this.#log.discardStaged();
    }
  }

  #certifyAndAppend(state: TransactionState): CommitTimestamp | undefined {
    const log = this.#log;
    let effects = this.#stageEarly(state);
    let { position } = log;
    if (effects !== undefined && this.#claimDuringReplay(state, effects))
      return this.#install(state, effects);
    for (;;) {
      this.#catchUpFor(state);
      if (this.stopped !== undefined) throw this.stopped;
      if (state.active.sequence <= this.#reloadedAfter) throw replicaLagging();
      this.#isBusy = true;
      const staged = log.hasStagedCommit ? effects : undefined;
      if (staged === undefined || (log.position !== position && !this.staysCertified(staged)))
        effects = this.#stage(state, staged);
      if (effects === undefined) {
        this.manager.end(state.active);
        return undefined;
      }
      if (this.#claim()) return this.#install(state, effects);
      position = log.position;
      this.#isBusy = false;
    }
  }

  #claim(): boolean {
    if (this.#log.claim()) return true;
    this.#priority.noteLoss();
    return false;
  }

  /**
   * Replays a few entries, and tries the swap before it applies the last one (TH-17). While that is applied,
   * another writer would often take the slot, or at least its cache line. Returns whether it has the slot.
   */
  #claimDuringReplay(state: TransactionState, staged: readonly Entry[]): boolean {
    const log = this.#log;
    if (this.#reloading !== undefined || state.active.sequence <= this.#reloadedAfter) return false;
    if (this.stopped !== undefined || log.needsService) return false;
    log.prefetch();
    this.#isBusy = true;
    if (log.mayBeAtEnd() && this.#claim()) return true;
    for (let count = 0; count < CHASED_ENTRIES_MAX && this.stopped === undefined; count++) {
      const others = this.#readEffects();
      if (others === undefined) break;
      let isClaimed = false;
      try {
        isClaimed = log.mayBeAtEnd() && this.willStayCertified(state, staged, others) && this.#claim();
      } finally {
        this.#replayEffects(others, state, isClaimed);
      }
      if (isClaimed) return true;
    }
    this.#isBusy = false;
    return false;
  }

  /** Undefined unless the next entry is a commit. `#replayEntries` then finds the same, and handles it. */
  #readEffects(): readonly Entry[] | undefined {
    try {
      const next = this.#log.next();
      if (next === "end") this.#log.tidy();
      return typeof next === "string" ? undefined : readCommit(next, this.manager);
    } catch (cause) {
      throw this.#fail(cause);
    }
  }

  #replayEffects(effects: readonly Entry[], committing: TransactionState, isClaimed: boolean): void {
    try {
      if (isClaimed) this.replayUnrelated(effects);
      else this.replay(effects, committing);
      // Only the swap proves that an evicted member has missed nothing.
      if (isClaimed) this.#log.tidy();
    } catch (cause) {
      throw this.#fail(cause);
    }
  }

  /**
   * A commit of rows is staged before the log is replayed, if it is likely to stay certified. The swap then
   * follows the replay at once, and is rarely lost (TH-16).
   */
  #stageEarly(state: TransactionState): readonly Entry[] | undefined {
    if (state.hasWholeWrites || !this.manager.snapshots.isAlone(state.active.snapshot)) return undefined;
    try {
      return this.#stage(state, undefined);
    } catch {
      // Only a certification after the replay may refuse the commit.
      return undefined;
    }
  }

  /**
   * Certifies a commit, and prepares its entry. Returns undefined if it has no effects.
   *
   * @param staged its effects at an earlier certification, whose entry may serve again
   */
  #stage(state: TransactionState, staged: readonly Entry[] | undefined): readonly Entry[] | undefined {
    const earlier = staged && recordsOf(staged);
    this.certify(state);
    const effects = effectsOf(state.writes.entries);
    if (effects.length === 0) return undefined;
    if (earlier === undefined || !repeatRecords(effects, earlier, state)) {
      writeCommit(this.#log.compose(), effects);
      this.#log.stage();
    }
    return effects;
  }

  /** Installs this thread's own commit, which is in the log. */
  #install(state: TransactionState, effects: readonly Entry[]): CommitTimestamp | undefined {
    this.manager.end(state.active);
    try {
      // With attachments, this replica too must use the shared buffers and not the caller's.
      const attached = this.#log.ownAttached();
      if (attached !== undefined) return this.#replayCommit(attached);
      return this.replay(effects);
    } catch (cause) {
      throw this.#fail(cause);
    }
  }

  #replayCommit(reader: Reader, committing?: TransactionState): CommitTimestamp | undefined {
    return this.replay(readCommit(reader, this.manager), committing);
  }

  /** Replays the log to its end, and serves other members. Returns false while it lacks a checkpoint. */
  #replayLog(committing?: TransactionState): boolean {
    if (this.#reloading === undefined && this.#log.isQuiet()) return true;
    if (this.#isBusy || this.stopped !== undefined) return true;
    const { memory, membership } = this.#log;
    const isCalled = memory.needsAttention;
    if (this.#replayEntries(committing) && isCalled && !this.#hasEnded()) {
      this.#admit(membership.takeRequests());
      // Taking the requests may have cleared a call that announced the end.
      if (this.#hasEnded()) memory.callAttention();
    }
    if (isCalled) this.#followEnd();
    return this.#reloading === undefined;
  }

  /** Returns whether it has replayed all entries that existed at the time of the call. */
  #replayEntries(committing?: TransactionState): boolean {
    const log = this.#log;
    this.#isBusy = true;
    try {
      if (this.#reloading !== undefined && !this.#reload()) return false;
      // Writers may append faster than this thread replays, so a long replay stops at a fixed position.
      let end = Number.POSITIVE_INFINITY;
      for (let count = 0; log.position < end; count++) {
        if (count === CHASED_ENTRIES_MAX) end = log.findEnd();
        const next = log.next();
        if (next === "end") break;
        if (typeof next !== "string") this.#replayCommit(next, committing);
        else if (next === "final") return this.#end(storeClosed("The store is closed"));
        else if (!this.#reload()) return this.#requestCheckpoint();
      }
      log.tidy();
      return true;
    } catch (cause) {
      this.#fail(cause);
      return false;
    } finally {
      this.#isBusy = false;
    }
  }

  #appendMarker(kind: "fence" | "final"): boolean {
    try {
      for (;;) {
        if (!this.#replayEntries()) return false;
        this.#log.stageMarker(kind);
        if (this.#claim()) return true;
      }
    } finally {
      this.#priority.release();
    }
  }

  /** TH-7: the members are active before the fence, and the checkpoint is made after it. */
  #admit(members: readonly number[]): void {
    if (members.length === 0) return;
    const log = this.#log;
    for (const member of members) log.membership.activate(member, log.position);
    if (this.#appendMarker("fence")) log.sendCheckpoint(members, () => writeCheckpoint(this.manager));
  }

  #requestCheckpoint(): false {
    this.#reloading ??= { ...Promise.withResolvers<void>(), polls: 0 };
    this.#log.membership.requestCheckpoint();
    this.#wakeups.schedule();
    return false;
  }

  #reload(): boolean {
    const reader = this.#log.skipToCheckpoint();
    if (reader === undefined) return false;
    const { versions, lastCommit } = readCheckpoint(reader);
    this.restore(versions, lastCommit);
    this.#reloadedAfter = this.manager.transactions.lastSequence;
    this.#log.membership.noteReplica();
    this.#reloading?.resolve();
    this.#reloading = undefined;
    return true;
  }

  #isWaiting(): boolean {
    if (this.#remote?.isWaiting === true) return true;
    if (this.stopped !== undefined) return false;
    return this.#reloading !== undefined || this.manager.parkedCount > 0 || this.publication.watchers > 0;
  }

  #wake(): void {
    this.#replayLog();
    if (this.stopped === undefined && this.#reloading === undefined) this.#log.tidy();
    if (this.#isOpener && this.stopped === undefined) this.#storage?.refusal?.();
    this.#remote?.settle();
  }

  /** Recovers from the death of the member that this one waits for. */
  async #poll(): Promise<void> {
    const { membership, memory } = this.#log;
    const remote = this.#remote;
    if (remote?.isWaiting === true) memory.notify();
    if (remote !== undefined && !(await membership.isOpenerAlive())) {
      remote.settle();
      if (remote.isWaiting || !memory.isClosed)
        publishFailure(memory, "the thread that owned its storage died");
      return;
    }
    const reloading = this.#reloading;
    if (reloading === undefined) return;
    const isHeld = await membership.isReplicaElsewhere();
    if (this.#replayLog() || this.stopped !== undefined) return;
    if (!isHeld) this.#end(storeClosed("The store is gone: every thread that held its data has ended"));
    else if (Number.isInteger(Math.log2(++reloading.polls / POLLS_BEFORE_REPEAT))) {
      if (reloading.polls >= POLLS_BEFORE_REPEAT) this.#requestCheckpoint();
    }
  }

  #hasEnded(): boolean {
    const { memory } = this.#log;
    return memory.isClosed || failureIn(memory) !== undefined;
  }

  #followEnd(): void {
    const { memory } = this.#log;
    const failure = failureIn(memory);
    if (failure !== undefined) {
      // The opener reports the failure of its own storage, with the original cause.
      if (!this.#isOpener) this.#end(failure);
    } else if (memory.isClosed) this.#end(storeClosed("The store is closed"));
  }

  /** TH-14: a replica that cannot apply an entry stops. It never skips one. */
  #fail(cause: unknown): KhonsuError {
    const message = "This thread could not apply a commit or a checkpoint, and has left the store";
    const error = new ThreadsError("KHONSU_REPLICA_FAILED", message, { cause }) as unknown as KhonsuError;
    if (this.#isOpener && this.#storage !== undefined) {
      publishFailure(this.#log.memory, "the thread that owned its storage could not apply a commit");
    }
    this.#end(error);
    return error;
  }

  #end(error: KhonsuError): false {
    this.stop(error);
    this.#leaving ??= Promise.resolve().then(() => this.#leave());
    // A caller of `close` still gets the rejection.
    this.#leaving.catch(() => {});
    return false;
  }

  async #leave(): Promise<void> {
    try {
      await super.close();
      await this.#handOver();
    } finally {
      this.#wakeups.stop();
      await this.#log.close();
    }
  }

  /** This may be the last replica, so evicted members get a checkpoint before it leaves. */
  async #handOver(): Promise<void> {
    const isWhole = this.#reloading === undefined && this.stopped?.code === "KHONSU_STORE_CLOSED";
    if (!isWhole || this.#hasEnded()) return;
    const log = this.#log;
    const members = await log.membership.livingEvicted();
    if (members.length === 0) return;
    for (const member of members) log.membership.activate(member, log.position);
    log.sendCheckpoint(members, () => writeCheckpoint(this.manager));
  }
}
