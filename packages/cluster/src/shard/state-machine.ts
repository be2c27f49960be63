/**
 * The state machine of a shard: its versions, clock, prepared transactions and outcomes, all computed from
 * the log. Replicas that have applied the same entries have the same state and have given the same responses.
 * A new leader therefore has nothing to rebuild, and an old one can do no harm.
 * docs/internals/spec/transactions.md numbers the invariants.
 */
import {
  type Change,
  OutcomeTable,
  type Packing,
  type Status,
  type TableSnapshot,
  type TransactionId,
  type Vote,
} from "@khonsu/2pc";
import { compareTransactionIds, formatTransactionId, TransactionMap } from "@khonsu/2pc/internal";
import { BEFORE_ANY, type CommitTimestamp, TIMESTAMP_MAX } from "@khonsu/core/isolation";
import { finish, type Steps } from "@khonsu/core/tables";
import { ClusterError, violated } from "../errors.ts";
import {
  assignTimestamp,
  type Certified,
  type CertifyContext,
  certify,
  type Install,
  isExpensive,
  precomputeVote,
  precomputeWrites,
  resolveConflicts,
  resolveWrites,
} from "./certify.ts";
import type { Command, MigrationCommand, ShardRecord } from "./command.ts";
import { HELD_ROWS_VERSION, LATEST_VERSION, MERGE_VERSION } from "./feature-versions.ts";
import { estimatedUses, footprintBeside, footprintOf } from "./footprint.ts";
import { withoutRecords } from "./legacy/without-records.ts";
import { LockTable, type Obstacle } from "./lock-table.ts";
import type { Refusal } from "./refusal.ts";
import type { DroppedRows } from "./row-conflicts.ts";
import { RowError } from "./row-error.ts";
import type { RowsChange } from "./rows-change.ts";
import { SETTLED, ShardMigration, type ShardMigrationState } from "./shard-migration.ts";
import { Fragments } from "./tables/fragments.ts";
import { rebuildingIndexes } from "./tables/index-rebuild.ts";
import { changesManyRows, isLargeChange } from "./tables/precomputed.ts";
import { precomputingRows } from "./tables/table-writes.ts";
import { type Commitment, mergeCommitments, type ShardTransaction, type Write } from "./transaction.ts";
import { type UploadPiece, Uploads } from "./uploads/uploads.ts";
import type { ShardValue } from "./values/shard-value.ts";
import { type RestoredVersion, Versions } from "./versions.ts";

export type ShardStatus = Status<Commitment, Refusal>;

/**
 * A prepared transaction: the values that it will install, its timestamp, and the locks that it holds.
 * @internal
 */
export interface Prepared {
  readonly id: TransactionId;
  /** All shards that take part, ascending. */
  readonly participants: readonly number[];
  readonly timestamp: CommitTimestamp;
  readonly transaction: ShardTransaction;
  readonly installs: readonly Install[];
  /** Keys whose conflict was resolved at the prepare. The versions do not show this later. */
  readonly conflicts: readonly string[];
  /** Rows that the resolution of a conflict has dropped. */
  readonly dropped: readonly DroppedRows[];
}

/** A transaction that this shard has voted for. */
interface Voted {
  readonly id: TransactionId;
  readonly participants: readonly number[];
  readonly request: ShardTransaction;
  readonly value: Commitment;
}

/** The effect of an entry. */
export interface Applied {
  /** The status of the entry's transaction; undefined if the entry has none. */
  readonly status: ShardStatus | undefined;
  /**
   * The values that became visible, all at `timestamp`, and the shards that participate in the transaction.
   */
  readonly installed:
    | {
        readonly timestamp: CommitTimestamp;
        readonly participants?: readonly number[];
        readonly installs: readonly Install[];
      }
    | undefined;
}

/**
 * The state of a shard at one index of its log, equal on every replica. It refers to the values and does not
 * copy them.
 */
export interface ShardCheckpoint {
  readonly shard: number;
  readonly clock: CommitTimestamp;
  readonly gcFloor: CommitTimestamp;
  readonly table: TableSnapshot<ShardTransaction, Commitment, Refusal>;
  /** The resolved conflicts of prepared transactions that have any, in the order of the table. */
  readonly resolved: readonly ResolvedConflicts[];
  /** Undefined: `MERGE_VERSION`. */
  readonly featureVersion?: number | undefined;
  /** Undefined: no key of the shard was ever migrated. @internal */
  readonly migration?: ShardMigrationState | undefined;
  /** The leading bytes of a chunk that is arriving. Undefined: none. */
  readonly fragments?: readonly Uint8Array[] | undefined;
  /** The pieces of uploads, in ascending order. Undefined: none. */
  readonly uploads?: readonly UploadPiece[] | undefined;
  readonly entries: readonly CheckpointEntry[];
}

/** A checkpoint whose entries are consumed one by one. @internal */
export interface ShardCapture extends Omit<ShardCheckpoint, "entries"> {
  readonly entries: Iterable<CheckpointEntry>;
  /** The last value among the entries of a key that no late decision can change. Undefined: not known. */
  readonly settledValueOf?: ((key: string) => ShardValue | undefined) | undefined;
}

export interface ResolvedConflicts {
  readonly id: TransactionId;
  readonly keys: readonly string[];
  /** Rows that were dropped. Undefined: none. */
  readonly rows?: readonly DroppedRows[] | undefined;
}

/** A version of a key. Entries are ordered by key, then by timestamp. */
export type CheckpointEntry = RestoredVersion;

/** A commit that ignored no key is stored as its timestamp alone. */
const PACKING: Packing<Commitment> = {
  pack: ({ timestamp, ignored }) => (ignored.length === 0 ? timestamp : undefined),
  unpack: (timestamp) => ({ timestamp: timestamp as CommitTimestamp, ignored: [] }),
};

const NOTHING: Applied = { status: undefined, installed: undefined };

export class ShardStateMachine {
  readonly shard: number;
  /** @internal */
  readonly versions: Versions;
  /** @internal */
  readonly locks = new LockTable();
  readonly migration: ShardMigration;
  /** @internal */
  readonly uploads: Uploads;
  readonly #table: OutcomeTable<ShardTransaction, Commitment, Refusal>;
  readonly #prepared = new TransactionMap<Prepared>();
  readonly #fragments: Fragments;
  #clock: CommitTimestamp;
  #featureVersion: number = MERGE_VERSION;
  /** The result of certifying the entry that is being applied. */
  #certified: Certified | undefined = undefined;
  /** The result of `predict`, until the next entry is applied. */
  #predicted: { readonly request: ShardTransaction; readonly verdict: Certified } | undefined = undefined;

  /**
   * @param versions the checkpoint's versions, if they are already restored. Its `entries` are then not read.
   * @param holdsLater for a replica, which restores the prepared transactions in slices before any other use
   * @throws ClusterError `KHONSU_CHECKPOINT_CORRUPT` if the checkpoint belongs to another shard
   */
  constructor(shard: number, checkpoint?: ShardCheckpoint, versions?: Versions, holdsLater = false) {
    if (checkpoint !== undefined && checkpoint.shard !== shard) {
      const message = `Cannot restore shard ${shard}: the checkpoint belongs to shard ${checkpoint.shard}`;
      throw new ClusterError("KHONSU_CHECKPOINT_CORRUPT", message);
    }
    this.shard = shard;
    this.#clock = checkpoint?.clock ?? BEFORE_ANY;
    this.#fragments = new Fragments(checkpoint?.fragments);
    this.uploads = new Uploads(checkpoint?.uploads);
    this.versions = versions ?? new Versions(BEFORE_ANY);
    if (versions === undefined) for (const entry of checkpoint?.entries ?? []) this.versions.restore(entry);
    this.#setFeatureVersion(checkpoint?.featureVersion ?? MERGE_VERSION);
    this.migration = new ShardMigration(shard, checkpoint?.migration);
    this.versions.restored(checkpoint?.gcFloor ?? BEFORE_ANY, this.#clock, this.migration.ownership());
    this.#table = new OutcomeTable(
      shard,
      (request, _, votes) => this.#certify(request, votes),
      checkpoint?.table,
      PACKING,
    );
    if (!holdsLater) finish(this.holdingAgain(checkpoint?.resolved ?? []));
  }

  /** At or above every timestamp that was assigned or installed here. Invariant: it never decreases. */
  get clock(): CommitTimestamp {
    return this.#clock;
  }

  /**
   * The feature version, which selects the merge rules and the entries that the log may hold (TX-38). It
   * never decreases.
   */
  get featureVersion(): number {
    return this.#featureVersion;
  }

  /**
   * The id expiry threshold: ids with a start timestamp at or below it have expired unless an outcome is
   * recorded.
   */
  get idFloor(): number {
    return this.#table.threshold;
  }

  /** How many transactions are recorded by id. */
  get outcomeCount(): number {
    return this.#table.size;
  }

  /** TX-28: nothing more will be installed at or below this. Invariant: it never decreases. */
  get watermark(): CommitTimestamp {
    let watermark: number = this.#clock;
    for (const { timestamp } of this.#prepared.values()) watermark = Math.min(watermark, timestamp - 1);
    return watermark as CommitTimestamp;
  }

  statusOf(id: TransactionId): ShardStatus {
    return this.#table.statusOf(id);
  }

  /** @internal */
  preparedAs(id: TransactionId): Prepared | undefined {
    return this.#prepared.get(id);
  }

  /** @internal */
  allPrepared(): Iterable<Prepared> {
    return this.#prepared.values();
  }

  /**
   * The prepared transactions, and the commits decided here that a participant has not acknowledged yet.
   * @internal
   */
  unfinished(): ReturnType<OutcomeTable<ShardTransaction, Commitment, Refusal>["unfinished"]> {
    return this.#table.unfinished();
  }

  /**
   * No transaction with a later start timestamp has committed here. Computing it scans all recorded outcomes.
   */
  lastCommittedStart(): number {
    let start = Math.max(0, this.#table.threshold);
    for (const { id, state } of this.#table.snapshot().entries) {
      if (state === "committed") start = Math.max(start, id.birth);
    }
    return start;
  }

  /** The prepared transaction that holds a lock which `transaction` needs. @internal */
  obstacleTo(transaction: ShardTransaction): Obstacle | undefined {
    if (this.locks.isEmpty) return undefined;
    return this.locks.obstacleTo(footprintBeside(this.locks, estimatedUses(transaction), this.versions));
  }

  /** Whether nothing but its rows or a lock could refuse the transaction now. @internal */
  isUpToDate(transaction: ShardTransaction): boolean {
    if (this.#refuseOutdated(transaction) !== undefined) return false;
    return !("kind" in resolveConflicts(transaction, this.#context()));
  }

  /** Whether a prepared transaction refers to the upload. */
  isUploadHeld(upload: number): boolean {
    for (const { transaction } of this.#prepared.values()) {
      if (transaction.uploads?.some(({ id }) => id === upload)) return true;
    }
    return false;
  }

  get preparedCount(): number {
    return this.#prepared.size;
  }

  /**
   * TB-13: the expensive part of the next entry, in steps that change no state. `apply` then finds their
   * results if it gets the same object. Undefined: the entry is cheap.
   * @internal
   */
  preparing(command: Command): Steps<void> | undefined {
    const { versions } = this;
    if (command.kind === "take") return rebuildingIndexes(versions);
    if (command.kind === "decide" && command.outcome.kind === "committed") {
      const installs = this.#prepared.get(command.id)?.installs;
      if (installs?.some(isLargeInstall))
        return this.#precomputingDecision(installs, command.outcome.value.timestamp);
    }
    if (command.kind !== "commit" && command.kind !== "prepare") return undefined;
    const { id, request } = command;
    if (!isExpensive(request, versions) || this.statusOf(id).kind !== "unknown") return undefined;
    if (!this.migration.serves(request) || request.snapshot < versions.gcThreshold) return undefined;
    return this.#precomputing(request, command.kind === "commit");
  }

  /**
   * TB-17: like `preparing` for a commit that is not in the log yet. The results hold as long as the written
   * keys and the feature version stay the same, and `hasNoConflicts` is true.
   * @internal
   */
  *preparingEarly(request: ShardTransaction): Steps<void> {
    const resolved = yield* this.uploads.resolving(request);
    if ("kind" in resolved || !this.hasNoConflicts(request)) return;
    // Another writer of a table would have to undo a change in place, unless it refuses this transaction.
    const isReadWhole = ({ key }: Write) => request.reads.some((read) => read.key === key);
    yield* precomputeVote(
      resolved,
      this.#context(),
      resolved.writes.filter(isLargeChange).every(isReadWhole),
    );
  }

  /**
   * TX-70: what a commit in this shard alone installs if it is the next entry, which then finds the verdict
   * if it has the same object. The tables take the changes now, so any other entry would have to copy them.
   *
   * @internal
   * @returns undefined, with nothing done, unless it is cheap and commits all its writes
   */
  predict(id: TransactionId, request: ShardTransaction): Applied["installed"] {
    if (this.#prepared.size > 0 || this.statusOf(id).kind !== "unknown") return undefined;
    if (isExpensive(request, this.versions) || this.#refuseOutdated(request) !== undefined) return undefined;
    const timestamp = assignTimestamp(request, this.#clock);
    if (timestamp === undefined) return undefined;
    const verdict = certify(withoutRecords(request, this.#featureVersion), this.#context());
    if (verdict.kind !== "certified" || verdict.conflicts.length + verdict.ignored.length > 0)
      return undefined;
    this.#predicted = { request, verdict };
    for (const { value } of verdict.installs) value?.install();
    return { timestamp, installs: verdict.installs };
  }

  /** Whether the transaction is up to date without resolving a conflict. @internal */
  hasNoConflicts(transaction: ShardTransaction): boolean {
    if (this.#refuseOutdated(transaction) !== undefined) return false;
    const complete = this.uploads.resolve(transaction);
    const resolved = "kind" in complete ? complete : resolveConflicts(complete, this.#context());
    return !("kind" in resolved) && resolved.conflicts.length + resolved.dropped.length === 0;
  }

  *#precomputing(request: ShardTransaction, isDecided: boolean): Steps<void> {
    const resolved = yield* this.uploads.resolving(request);
    if (!("kind" in resolved)) yield* precomputeVote(resolved, this.#context(), isDecided);
  }

  *#precomputingDecision(installs: readonly Install[], timestamp: CommitTimestamp): Steps<void> {
    const { versions } = this;
    // The version that `Versions.change` starts from.
    const at = Math.max(timestamp, versions.gcThreshold) as CommitTimestamp;
    for (const { changes, key } of installs.filter(isLargeInstall))
      yield* precomputingRows(versions.at(key, at)?.value, changes!, key);
  }

  /**
   * Applies the next entry of the log.
   *
   * @throws ClusterError `KHONSU_INVARIANT_VIOLATED`, or `InvariantViolation` of `@khonsu/2pc`, if a correct
   * log cannot contain the entry. The state is then unchanged, and the replica has to stop.
   */
  apply(command: Command): Applied {
    if (command.kind !== "commit") this.#predicted = undefined;
    switch (command.kind) {
      case "advance":
        // TX-4: a timestamp above the limit changes nothing.
        if (command.timestamp <= TIMESTAMP_MAX) this.#raiseClock(command.timestamp);
        return NOTHING;
      case "floors":
        // A GC threshold above the clock could pass a version before it is installed. Only prepared
        // transactions may install below the threshold.
        this.versions.raiseThreshold(Math.min(command.gcFloor, this.#clock) as CommitTimestamp);
        this.#table.raiseThreshold(command.idFloor);
        return NOTHING;
      case "acknowledgements":
        for (const item of command.items) this.#table.apply({ kind: "acknowledge", ...item });
        return NOTHING;
      case "featureVersion":
        this.#switchFeatureVersion(command.version);
        return NOTHING;
      case "piece":
        this.uploads.add(command);
        return NOTHING;
      case "dropUpload":
        this.#dropUpload(command.upload);
        return NOTHING;
      case "build":
        return NOTHING;
      case "give":
      case "withdraw":
      case "receive":
      case "take":
      case "forget":
        this.#migration(command);
        return NOTHING;
      default:
        return this.#applyRecord(command);
    }
  }

  checkpoint(): ShardCheckpoint {
    const { settledValueOf: _, ...capture } = this.capture();
    return { ...capture, entries: [...capture.entries] };
  }

  /**
   * Like `checkpoint`, but the caller consumes the entries lazily. Commands that are applied meanwhile do not
   * change them. The caller has to finish or close the iteration of `entries`.
   * @internal
   */
  capture(): ShardCapture {
    const resolved: ResolvedConflicts[] = [];
    for (const { id, conflicts: keys, dropped } of this.#prepared.values()) {
      if (dropped.length > 0) resolved.push({ id, keys, rows: dropped });
      else if (keys.length > 0) resolved.push({ id, keys });
    }
    resolved.sort((a, b) => compareTransactionIds(a.id, b.id));
    const { shard, clock, versions, watermark } = this;
    const { state } = this.migration;
    const migration = state === SETTLED ? undefined : state;
    const table = this.#table.snapshot();
    const featureVersion = this.#featureVersion === MERGE_VERSION ? undefined : this.#featureVersion;
    const fragments = this.#fragments.parts.length === 0 ? undefined : this.#fragments.parts;
    const pieces = this.uploads.pieces();
    return {
      shard,
      clock,
      gcFloor: versions.gcThreshold,
      table,
      resolved,
      featureVersion,
      migration,
      fragments,
      uploads: pieces.length === 0 ? undefined : pieces,
      entries: versions.capture(),
      // A migration delivers further versions below the watermark.
      settledValueOf: state.incoming === undefined ? (key) => versions.valueUpTo(key, watermark) : undefined,
    };
  }

  /**
   * Prepared transactions keep their votes. Their values are rebuilt, so that they have the chunks that a
   * replica creates when it restores them from a later checkpoint (TX-41).
   */
  #switchFeatureVersion(version: number): void {
    if (version <= this.#featureVersion) return;
    if (version > LATEST_VERSION) {
      const message = `Cannot apply: the shard switches to feature version ${version}, but this node knows only ${LATEST_VERSION}`;
      throw new ClusterError("KHONSU_ENTRY_UNSUPPORTED", message);
    }
    this.#setFeatureVersion(version);
    for (const prepared of [...this.#prepared.values()]) {
      const certified = resolveWrites(prepared.transaction, prepared, this.versions, { version });
      if (certified.kind !== "certified") throw cannotApply(certified.key, certified.code);
      this.#prepared.set(prepared.id, { ...prepared, installs: certified.installs });
    }
  }

  #setFeatureVersion(version: number): void {
    this.#featureVersion = version;
    this.versions.freesChunks = version >= HELD_ROWS_VERSION;
  }

  /** UP-3: a replica that restores a prepared transaction from a checkpoint needs its pieces. */
  #dropUpload(upload: number): void {
    if (!this.isUploadHeld(upload)) this.uploads.drop(upload);
  }

  #migration(command: MigrationCommand): void {
    const { migration, versions } = this;
    switch (command.kind) {
      case "give":
        migration.close(command);
        this.#giveIfFree();
        break;
      case "withdraw":
        migration.withdraw(command.migrationNumber, command.round);
        if (migration.state.incoming === undefined) this.#fragments.clear();
        versions.sort(migration.ownership());
        break;
      case "receive":
        this.#receive(command);
        break;
      case "take":
        if (!migration.take(command)) break;
        // SH-9: commits are above everything that the source shard has served, and reads above everything
        // that it purged.
        this.#raiseClock(command.clock);
        versions.raiseThreshold(command.gcFloor);
        versions.takeChanges(this.#clock);
        versions.sort(migration.ownership());
        break;
      case "forget":
        migration.forget(command.migrationNumber);
        versions.sort(migration.ownership());
        break;
    }
  }

  /** SH-3: the keys of a `give` change their owner once no prepared transaction touches them. */
  #giveIfFree(): void {
    const { migration, versions } = this;
    if (migration.state.closing === undefined) return;
    for (const { transaction } of this.#prepared.values()) if (migration.isClosedTo(transaction)) return;
    migration.give();
    versions.sort(migration.ownership());
  }

  #receive(command: Extract<MigrationCommand, { kind: "receive" }>): void {
    const { migration, versions } = this;
    const { attempt, layout, piece, migrationNumber, upTo } = command;
    const isFirstPass = piece === 1 || migration.state.incoming?.upTo === 0;
    if (!this.#fragments.isContinuedBy(command)) return;
    if (!migration.receive(migrationNumber, attempt, piece, layout, upTo)) return;
    if (piece === 1) {
      versions.sort(migration.ownership());
      // SH-6: nothing may remain from an earlier attempt, or of the time when the shard owned these keys.
      versions.removeOthers();
    }
    for (const version of this.#fragments.take(command)) versions.receive(version);
    if (isFirstPass && upTo !== undefined) versions.expectChanges(upTo);
  }

  #applyRecord(record: ShardRecord): Applied {
    this.#certified = undefined;
    if (record.kind === "decide" && record.outcome.kind === "committed") {
      this.#assertDecision(record.id, record.outcome.value.timestamp);
    }
    const request = record.kind === "commit" ? record.request : this.#prepared.get(record.id)?.transaction;
    const { status, change } = this.#table.apply(record);
    const installed = this.#carryOut(record, change);
    // Its changes may lead to the table before them, which an idle shard would keep in memory.
    this.#certified = this.#predicted = undefined;
    // UP-3: after a refusal or an abort the pieces are kept for the next attempt.
    if (installed !== undefined && request?.uploads !== undefined) {
      for (const { id } of request.uploads) this.#dropUpload(id);
    }
    this.#giveIfFree();
    return { status, installed };
  }

  /**
   * TX-8: a commit is at or above the timestamp that this shard promised, and has the same timestamp in every
   * shard.
   */
  #assertDecision(id: TransactionId, timestamp: CommitTimestamp): void {
    const known = this.#table.statusOf(id);
    const isPossible =
      known.kind === "prepared"
        ? timestamp >= known.value.timestamp && timestamp <= TIMESTAMP_MAX
        : known.kind !== "committed" || known.value.timestamp === timestamp || id.home === this.shard;
    if (!isPossible) {
      throw violated(
        "TX-8",
        `${formatTransactionId(id)} is ${known.kind} and cannot be committed at ${timestamp}`,
      );
    }
  }

  #carryOut(record: ShardRecord, change: Change<ShardTransaction, Commitment>): Applied["installed"] {
    const { id } = record;
    const participants = record.kind === "decide" ? [] : record.participants;
    switch (change.kind) {
      case "none":
        return undefined;
      case "hold":
        this.#hold({ id, participants, ...change }, this.#certified);
        return undefined;
      case "free":
        this.#free(id);
        return undefined;
      case "install":
        return this.#install(id, participants, change.value.timestamp);
    }
  }

  /** @param participants the participants of a transaction that was not prepared */
  #install(
    id: TransactionId,
    participants: readonly number[],
    timestamp: CommitTimestamp,
  ): Applied["installed"] {
    const prepared = this.#certified === undefined ? this.#free(id) : undefined;
    const { installs } = prepared ?? this.#certified!;
    // While a transaction was prepared, others may have changed other rows of the same tables.
    const isPrepared = prepared !== undefined;
    const installed = installs.map((install) => {
      const { changes, key } = install;
      const isFinal = this.locks.isEmpty || this.locks.writersOf(key).next().done === true;
      if (isPrepared && changes !== undefined) {
        return { ...install, value: this.#change(key, timestamp, changes, isFinal) };
      }
      this.versions.install(key, timestamp, install.value, isFinal);
      return install;
    });
    this.#raiseClock(timestamp);
    return { timestamp, participants: prepared?.participants ?? participants, installs: installed };
  }

  #change(
    key: string,
    timestamp: CommitTimestamp,
    changes: readonly RowsChange[],
    isFinal: boolean,
  ): ShardValue | undefined {
    try {
      return this.versions.change(key, timestamp, changes, { version: this.#featureVersion }, isFinal);
    } catch (error) {
      throw error instanceof RowError ? cannotApply(key, error.message) : error;
    }
  }

  /**
   * @param votes the votes of the other participants if this shard is home; the commit is at or above them
   * (TX-11)
   */
  #certify(transaction: ShardTransaction, votes: Commitment | undefined): Vote<Commitment, Refusal> {
    // SH-2: the outcome table has already looked up the id, so a resent commit keeps its outcome.
    const reason = this.#refuseOutdated(transaction);
    if (reason !== undefined) return { kind: "no", reason };
    const timestamp = assignTimestamp(transaction, this.#clock);
    if (timestamp === undefined) return { kind: "refused", reason: { kind: "timestamp-limit" } };
    const resolved = this.uploads.resolve(transaction);
    if ("kind" in resolved) return { kind: "no", reason: resolved };
    const verdict =
      this.#predicted?.request === transaction
        ? this.#predicted.verdict
        : certify(withoutRecords(resolved, this.#featureVersion), this.#context());
    if (verdict.kind !== "certified") return { kind: "no", reason: verdict };
    this.#certified = verdict;
    const own = { timestamp, ignored: verdict.ignored };
    const value = votes === undefined ? own : mergeCommitments(own, votes);
    this.#raiseClock(value.timestamp);
    return { kind: "yes", value };
  }

  #refuseOutdated(transaction: ShardTransaction): Refusal | undefined {
    if (!this.migration.serves(transaction)) return { kind: "moved" };
    if (transaction.snapshot < this.versions.gcThreshold) {
      return { kind: "snapshot-too-old", floor: this.versions.gcThreshold };
    }
    return undefined;
  }

  #context(): CertifyContext {
    const { clock, locks, featureVersion, versions } = this;
    return { versions, locks, clock, featureVersion, installsOf: this.#installsOf };
  }

  readonly #installsOf = (id: TransactionId): readonly Install[] => this.#prepared.get(id)!.installs;

  #hold({ id, participants, request, value: { timestamp } }: Voted, certified: Certified | undefined): void {
    if (certified === undefined)
      throw violated(
        "TX-7",
        `the data under a prepared transaction must not change: ${formatTransactionId(id)}`,
      );
    const transaction = this.#withUploads(request);
    this.locks.hold(id, footprintOf(transaction, this.versions));
    const { installs, conflicts, dropped } = certified;
    this.#prepared.set(id, { id, participants, timestamp, transaction, installs, conflicts, dropped });
  }

  #withUploads(prepared: ShardTransaction): ShardTransaction {
    const resolved = this.uploads.resolve(prepared);
    if ("kind" in resolved) throw violated("UP-3", "a prepared transaction has lost its upload");
    return resolved;
  }

  /** Locks the keys of the prepared transactions in a checkpoint. @internal */
  *holdingAgain(resolved: readonly ResolvedConflicts[]): Steps<void> {
    const mode = { version: this.#featureVersion };
    const known = new Map(resolved.map((each) => [formatTransactionId(each.id), each]));
    for (const entry of this.#table.unfinished()) {
      if (entry.state !== "prepared") continue;
      const { keys: conflicts = [], rows: dropped = [] } = known.get(formatTransactionId(entry.id)) ?? {};
      yield* this.uploads.resolving(entry.request);
      const transaction = this.#withUploads(entry.request);
      yield* precomputeWrites(transaction, { conflicts, dropped }, this.versions, mode);
      const certified = resolveWrites(transaction, { conflicts, dropped }, this.versions, mode);
      this.#hold(entry, certified.kind === "certified" ? certified : undefined);
    }
  }

  /** Releases the keys of a transaction that is decided. */
  #free(id: TransactionId): Prepared {
    const prepared = this.preparedAs(id);
    if (prepared === undefined) throw violated("TX-7", `not held: ${formatTransactionId(id)}`);
    this.locks.free(id);
    this.#prepared.delete(id);
    return prepared;
  }

  #raiseClock(timestamp: CommitTimestamp): void {
    if (timestamp > this.#clock) this.#clock = timestamp;
  }
}

function isLargeInstall({ changes }: Install): boolean {
  return changes?.some(changesManyRows) === true;
}

function cannotApply(key: string, reason: string): ClusterError {
  return violated("TX-40", `rows of ${key} that the shard has voted for cannot be applied: ${reason}`);
}
