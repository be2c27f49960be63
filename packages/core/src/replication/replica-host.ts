/**
 * An embedded store as one of several replicas. A subclass owns the log: it certifies a transaction here,
 * appends its effects, and replays the effects of all replicas in log order. docs/internals/spec/threads.md
 * has the invariants.
 */

import { definitionOf, type Value } from "../engine/value.ts";
import { KhonsuError } from "../errors.ts";
import type { ActiveTransaction } from "../isolation/open-transactions.ts";
import { type CommitTimestamp, next } from "../isolation/timestamp.ts";
import { commitWithinResolver } from "../isolation/write-set.ts";
import { StoreHost } from "../store/store.ts";
import { certifyRules } from "../store/tables/embedded-guards.ts";
import type { ConflictPolicy, Entry } from "../transaction/conflict-policy.ts";
import { keepDefinitions } from "../transaction/conflict-resolution.ts";
import type { TransactionOptions } from "../transaction/options.ts";
import { TransactionState } from "../transaction/transaction-state.ts";
import type { Watch, Watcher, WatchOptions } from "../watch/watcher.ts";
import { evaluate, holdAfterOtherRows, holdAfterRecords, mayConflict } from "./effects.ts";

/** The newest version of a key. */
export interface KeyVersion {
  readonly key: string;
  readonly timestamp: CommitTimestamp;
  readonly value: Value;
}

/** Each operation first replays the log, so that it reads the commits of all replicas. */
class ReadCommittedState extends TransactionState {
  #isEnding = false;

  override checkUsable(scope: number): void {
    if (this.status === "open" && !this.#isEnding) (this.host as ReplicaHost).catchUp();
    super.checkUsable(scope);
  }

  /** A rollback must also work while the replica cannot replay. */
  override checkManualEnd(scope: number, what: string): void {
    this.#isEnding = true;
    try {
      super.checkManualEnd(scope, what);
    } finally {
      this.#isEnding = false;
    }
  }
}

export abstract class ReplicaHost extends StoreHost {
  /** Whether a commit that was replayed since the last `certify` may concern that transaction. */
  #mayHaveConflict = false;

  /** Replays the log to its end. It may throw an error for which `whenReady` returns a promise. */
  abstract catchUp(): void;

  override admit(options: TransactionOptions): ConflictPolicy {
    this.catchUp();
    return super.admit(options);
  }

  override beginDeferrable(
    ...parameters: Parameters<StoreHost["beginDeferrable"]>
  ): Promise<TransactionState> {
    this.catchUp();
    return super.beginDeferrable(...parameters);
  }

  /** A replay publishes all commits that this replica missed in one step. A caller's limit stays exact. */
  override watch(options: WatchOptions, after?: CommitTimestamp): Watch {
    const watcher = super.watch(options, after) as Watcher;
    if (options.bufferCommits === undefined) watcher.allowBursts();
    return watcher;
  }

  protected override stateOf(
    active: ActiveTransaction<Value>,
    policy: ConflictPolicy,
    isManaged: boolean,
  ): TransactionState {
    if (!active.isReadCommitted) return super.stateOf(active, policy, isManaged);
    return new ReadCommittedState(this, active, policy, isManaged);
  }

  /**
   * A read-only transaction needs no certification. A writer commits only if its reads are still current, so
   * the log order is a serial order and every snapshot is a prefix of it.
   */
  protected override commitReads({ active }: TransactionState): void {
    this.manager.end(active);
  }

  protected refuseNestedCommit(): never {
    throw commitWithinResolver();
  }

  /** Runs all checks of a commit against the current state, and installs nothing. It may be repeated. */
  protected certify(state: TransactionState): void {
    if (this.hasDefinitions && this.manager.lastCommit > state.active.snapshotAt) certifyRules(state);
    const finish = this.hasDefinitions && state.hasWholeWrites ? keepDefinitions : undefined;
    this.manager.certify(state.active, state.writes.entries, finish);
    this.#mayHaveConflict = false;
  }

  /** TH-16: whether the effects of the last `certify` are valid after the entries replayed since. */
  protected staysCertified(effects: readonly Entry[]): boolean {
    return !this.#mayHaveConflict && holdAfterOtherRows(effects);
  }

  /** TH-17: whether `staysCertified` will hold once the effects of the next entry have been replayed. */
  protected willStayCertified(
    state: TransactionState,
    own: readonly Entry[],
    others: readonly Entry[],
  ): boolean {
    return !this.#mayHaveConflict && !this.#needsUndo(others, state) && holdAfterRecords(own, others);
  }

  /**
   * Installs the evaluated effects of the next entry of the log.
   *
   * @param committing a transaction that reads no more, and is about to be certified
   * @returns the commit timestamp; undefined for an entry with only `ensure` operations
   */
  protected replay(effects: readonly Entry[], committing?: TransactionState): CommitTimestamp | undefined {
    const timestamp = hasWrite(effects) ? next(this.manager.lastCommit) : undefined;
    this.#install(effects, timestamp, this.#needsUndo(effects, committing));
    if (timestamp !== undefined) this.publication.committed(timestamp, effects);
    return timestamp;
  }

  /** Like `replay`, for effects that have passed `willStayCertified`: records that need no undo (TH-15). */
  protected replayUnrelated(effects: readonly Entry[]): void {
    const timestamp = next(this.manager.lastCommit);
    this.manager.install(effects, timestamp, false);
    this.publication.committed(timestamp, effects);
  }

  /**
   * Skips to a later state. Open snapshots keep their versions. The commits in between are unknown, so
   * watches end, and the caller must not certify a transaction that is open now.
   */
  protected restore(versions: readonly KeyVersion[], lastCommit: CommitTimestamp): void {
    const { manager } = this;
    if (lastCommit === manager.lastCommit) return;
    const install = (key: string, operation: Entry["operation"], timestamp: CommitTimestamp) =>
      this.#install([evaluate(key, operation, manager)], timestamp);
    const changed = versions.filter(({ timestamp }) => timestamp > manager.lastCommit);
    for (const { key, timestamp, value } of changed.sort((a, b) => a.timestamp - b.timestamp)) {
      install(key, { kind: "put", value }, timestamp);
    }
    const present = new Set(versions.map(({ key }) => key));
    const cursor = manager.store.ascend("");
    for (let chain = cursor.next(); chain !== undefined; chain = cursor.next()) {
      if (chain.newest.value === undefined || present.has(chain.key)) continue;
      install(chain.key, { kind: "delete" }, lastCommit);
    }
    manager.startAfter(lastCommit);
    const message = `This replica has skipped the commits up to ${lastCommit}: read again, and start a new watch`;
    this.publication.skipTo(lastCommit, new KhonsuError("KHONSU_WATCH_OVERFLOW", message));
  }

  #needsUndo(effects: readonly Entry[], committing: TransactionState | undefined): boolean {
    const isAlone = committing !== undefined && this.manager.snapshots.isAlone(committing.active.snapshot);
    return !isAlone || mayConflict(committing, effects);
  }

  #install(effects: readonly Entry[], timestamp: CommitTimestamp | undefined, keepsUndo = true): void {
    for (let i = 0; !this.hasDefinitions && i < effects.length; i++)
      if (effects[i]!.rows === undefined && definitionOf(effects[i]!.result) !== undefined)
        this.hasDefinitions = true;
    if (keepsUndo) this.#mayHaveConflict = true;
    this.manager.install(effects, timestamp, keepsUndo);
  }
}

function hasWrite(effects: readonly Entry[]): boolean {
  for (let i = 0; i < effects.length; i++) if (effects[i]!.operation.kind !== "ensure") return true;
  return false;
}
