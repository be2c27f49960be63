import type { TransactionId } from "@khonsu/2pc";
import {
  type Consistency,
  type IsolationLevel,
  KhonsuError,
  type MaybePromise,
  type WantedPartitioning,
} from "@khonsu/core";
import { altersWrite, andThen, checkKey, failOnConflict } from "@khonsu/core/internal";
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import {
  doRowsFit,
  type HeapGuard,
  heapOfRows,
  PartitionLayout,
  type TransactionRules,
  tableOfKey,
  withCount,
} from "@khonsu/core/tables";
import { type ConflictPolicy, type ScopedHost, ScopedState, WriteSet } from "@khonsu/core/transactions";
import type { KeyValue } from "@khonsu/core/values";
import { ClusterError } from "../errors.ts";
import type { KeyTable } from "../placement/placement.ts";
import type { ReadTime, ServedResponse, ShardRequest } from "../ports/messages.ts";
import type { CommitCoordinator, LocalValue, Prediction } from "../ports/shard-access.ts";
import type { AdvisoryLockTable } from "../replica/locks/advisory-lock-table.ts";
import type { ReadRequest } from "../shard/read.ts";
import { type FoundCells, type FoundRows, findCells } from "../shard/tables/table-queries.ts";
import type { RowsRead } from "../shard/transaction.ts";
import type { Validation } from "../shard/validate.ts";
import type { HybridClock } from "../time/hybrid-clock.ts";
import { RowList } from "../values/row-list.ts";
import type { StoredValue } from "../values/stored-value.ts";
import type { Confinement } from "./confinement.ts";
import type { ReadResponse } from "./first-reads.ts";
import { Layouts } from "./partitions/layouts.ts";
import { orOtherCopy } from "./partitions/silent-shards.ts";
import { holds, KeysMoved, type Part, partitionedBy, partOf } from "./parts.ts";
import { ReadBaselines } from "./read-baselines.ts";
import { isPresent, ReadLog, type SeenKey, toSeen } from "./read-log.ts";
import type { SeenRow } from "./row-reads.ts";
import { RowRequests, withFormat } from "./row-requests.ts";
import type { GuardLog } from "./rules/guard-log.ts";
import type { Transact } from "./rules/ruled-upload.ts";
import type { SeenTimes } from "./seen-times.ts";
import { CurrentSnapshot } from "./snapshots/current-snapshot.ts";
import { coversReads, coversWrites, type FreshSnapshot } from "./snapshots/fresh-snapshot.ts";
import { SnapshotLease } from "./snapshots/lease-renewal.ts";
import { LocalStart } from "./snapshots/local-start.ts";
import {
  FixedSnapshot,
  NewestReader,
  type ReadCheck,
  type SnapshotReader,
} from "./snapshots/snapshot-reader.ts";
import { type StaleOptions, StaleReader } from "./snapshots/stale-reader.ts";
import { unavailable } from "./snapshots/stale-snapshot.ts";
import type { TransactionStart } from "./snapshots/transaction-start.ts";
import type { KnownTables } from "./tables/known-tables.ts";
import { ownValue } from "./tables/own-metadata.ts";
import { metadataRead, TableReads } from "./tables/table-reads.ts";
import type { UploadHost } from "./uploads/uploader.ts";
import { applyIntent, frozen, type Intent, mergeOf, replacesRows, type WriteIntent } from "./write-intent.ts";

/** Each recorded key enlarges the commit request, whose size is limited. */
const LOCKED_SCANNED_KEYS_MAX = 1024;

export interface CertifiedSnapshot {
  readonly timestamp: CommitTimestamp;
  readonly ranges: readonly KeyRange[];
  readonly shards: readonly number[];
  /** The key map to which `shards` refer. */
  readonly keys: KeyTable | undefined;
}

/** The services that a transaction needs from its session. */
export interface ClusterHost extends ScopedHost, HeapGuard, UploadHost {
  readonly coordinator: CommitCoordinator;
  readonly advisoryLocks: AdvisoryLockTable;
  readonly clock: HybridClock;
  /** The session's position in each shard. */
  readonly seen: SeenTimes;
  commit(state: ClusterState): Promise<CommitTimestamp>;
  /** Called when the transaction has been rolled back. */
  rolledBack(state: ClusterState): void;
  readonly known: KnownTables;
  /** Runs another transaction of the same session. */
  readonly transact: Transact;
  newRules(state: ClusterState): TransactionRules;
  randomId(): number;
}

export interface ClusterStateOptions extends StaleOptions {
  readonly id: string;
  readonly isolation: IsolationLevel;
  readonly consistency: Consistency;
  readonly isReadOnly: boolean;
  readonly policy: ConflictPolicy;
  /** The snapshot is at or above this timestamp, which the session has seen. */
  readonly observed: CommitTimestamp;
  /** The snapshot is at or above this reading of the clock as well. */
  readonly since: CommitTimestamp;
  readonly start: TransactionStart;
  /** Whether `transact` runs the transaction, and runs the body again after a retry. */
  readonly isManaged: boolean;
  /** Whether shards certify the reads at the commit even if nothing is written. */
  readonly certifiesReads: boolean;
}

/** What was fetched before the body ran (`prefetch.ts`). */
export interface PrefetchedReads {
  readonly hasRows: boolean;
  key(key: string): Promise<SeenKey> | undefined;
  row(read: RowsRead): Promise<FoundRows> | undefined;
}

/** How far its commit has come (`commit-attempt.ts`). */
export interface CommitProgress {
  /** The id of a request that was sent and has no response yet. */
  readonly pending: TransactionId | undefined;
  /** Set if it has lost to another transaction: one that had committed, or the holder of a lock or claim. */
  readonly refusal: "conflict" | "busy" | undefined;
  /** How long it has waited for the claims of other transactions, in milliseconds. */
  readonly heldMs: number;
  readonly ignoredKeys: readonly string[];
}

interface SetWriteOptions {
  readonly expected?: CommitTimestamp | undefined;
  readonly ownsDefinition?: boolean;
  /** False if the write contains nothing of the transaction's earlier write of the key. */
  readonly isContinued?: boolean;
}

export class ClusterState extends ScopedState<ClusterHost> {
  readonly id: string;
  readonly isolation: IsolationLevel;
  readonly consistency: Consistency;
  readonly isReadOnly: boolean;
  readonly policy: ConflictPolicy;
  readonly reads: ReadLog;
  readonly writes = new WriteSet<WriteIntent>();
  snapshot: CommitTimestamp | undefined = undefined;
  readonly start: TransactionStart;
  readonly lease: SnapshotLease;
  /** Only under read committed. */
  readonly baselines: ReadBaselines | undefined;
  /** The largest timestamp that the transaction has seen. */
  observed: CommitTimestamp;
  /** Whether the only request to a shard was served after a read index. */
  isFresh = false;
  /** The key of such a request, if its value was omitted. Later reads of it show the same version (TX-22). */
  freshKey: string | undefined = undefined;
  /** The current key of each open scan, which can be read without a request. Not under read committed. */
  scannedKeys: Map<string, SeenKey> | undefined = undefined;
  /** Set if the snapshot was certified before the transaction began. */
  certifiedSnapshot: CertifiedSnapshot | undefined = undefined;
  /** Whether `load` has written rows that are already stored in a shard. */
  hasUploads = false;
  /** Set for an attempt after a conflict. */
  prefetch: PrefetchedReads | undefined = undefined;
  /** The tables that `local-table.ts` has opened. They keep their versions in memory until the body ends. */
  localTables: Map<string, object> | undefined = undefined;
  /** The `TableOperation` whose step is running at this moment. Steps are synchronous. */
  runningOperation: object | undefined = undefined;
  /** Undefined until it begins to commit. */
  commitAttempt: CommitProgress | undefined = undefined;
  /** The commit whose result it reads before that is decided (TX-70). */
  #follows: Prediction | undefined = undefined;
  /** Undefined until it writes a table that may have rules. */
  guards: GuardLog | undefined = undefined;
  /** Undefined until it uses a table that may be partitioned. */
  usedLayouts: Layouts | undefined = undefined;
  /** Undefined unless calls of an app run in it. */
  confinement: Confinement | undefined = undefined;
  /** Gets each response that it waits for. A live query reports one that is late (LQ-6). */
  onWait: ((response: Promise<unknown>) => void) | undefined = undefined;
  #rules: TransactionRules | undefined = undefined;
  #options: ClusterStateOptions;
  readonly #reader: SnapshotReader;
  #current: CurrentSnapshot | undefined = undefined;
  /** From the responses to its first reads. */
  #fresh: FreshSnapshot[] | undefined = undefined;
  /** The state that it took from a leader in this process, without a read index. */
  #unconfirmed: FreshSnapshot | undefined = undefined;
  #localStart: LocalStart | undefined = undefined;
  #openRequests = 0;
  #tables: TableReads | undefined = undefined;
  #rowRequests: RowRequests | undefined = undefined;

  constructor(host: ClusterHost, options: ClusterStateOptions) {
    super(host, options.isManaged);
    this.reads = new ReadLog(host.shards.placement);
    this.#options = options;
    this.id = options.id;
    this.isolation = options.isolation;
    this.consistency = options.consistency;
    this.isReadOnly = options.isReadOnly;
    this.policy = options.policy;
    this.observed = options.observed;
    this.start = options.start;
    this.lease = new SnapshotLease(this);
    this.baselines = this.isolation === "read-committed" ? new ReadBaselines(this) : undefined;
    this.#reader = this.#chooseReader(options);
  }

  #chooseReader(options: ClusterStateOptions): SnapshotReader {
    if (this.consistency === "available") return new StaleReader(this, options);
    if (this.consistency === "snapshot") return new FixedSnapshot(this, "exact");
    if (this.isolation === "read-committed") return new NewestReader(this);
    // TX-59: the commit checks the reads, and `transact` runs the body again if they were outdated.
    if (this.isolation === "serializable" && options.isManaged) return new FixedSnapshot(this, "at-least");
    return this.current;
  }

  /** The reader, or else what advances the snapshot for the commit (TX-62). */
  get current(): CurrentSnapshot {
    this.#current ??= new CurrentSnapshot(this);
    return this.#current;
  }

  /** Only for an "available" transaction. */
  get stale(): StaleReader | undefined {
    return this.#reader instanceof StaleReader ? this.#reader : undefined;
  }

  /** Whether a read may make the snapshot advance (TX-61). */
  get #checksReads(): boolean {
    return this.#reader === this.#current;
  }

  /**
   * Whether shards certify the reads of a transaction that writes nothing (TX-21). It then commits like a
   * writer.
   */
  get isCertified(): boolean {
    const isStrict = this.isolation === "serializable" && this.consistency === "strict";
    return isStrict && this.#options.certifiesReads && this.reads.shards().length > 0;
  }

  /** @internal */
  override get isAwaitingStore(): boolean {
    return this.#openRequests > 0 || super.isAwaitingStore;
  }

  /** The value of `key` for this transaction, including its own writes. */
  async value(key: string, isLookup = false): Promise<StoredValue | undefined> {
    const written = this.writes.get(key);
    if (written === undefined || written.intent.kind === "ensure")
      return (await this.committed(key, isLookup)).value;
    written.isReadBack = true;
    return this.applied(written.intent, key, isLookup);
  }

  /** Whether `value` would give one. */
  async has(key: string): Promise<boolean> {
    const kind = this.writes.get(key)?.intent.kind;
    if (kind === undefined || kind === "ensure") return isPresent(await this.committedVersion(key, true));
    return (await this.value(key, true)) !== undefined;
  }

  /** The value of `key` after the transaction's own write. */
  async applied(given: Intent | undefined, key: string, isLookup = false): Promise<StoredValue | undefined> {
    this.refuseUploaded(key);
    if (given?.kind === "delete") return undefined;
    if (given?.kind === "put") return ownValue(this, key, applyIntent(given, undefined)!);
    const intent = given?.kind === "merge" ? frozen(given, key) : given;
    this.baselines?.noteOwnRead(key);
    const { value } = await this.committed(key, isLookup);
    // The key and the definition decide how the rows are merged.
    return applyIntent(intent, await this.tables.withMetadata(key, value));
  }

  /**
   * The committed value of `key` as of the snapshot.
   *
   * @param isLookup whether the program does not get the value. Under read committed a later write is then
   *   still based on an earlier read, if there is one (RW-11).
   */
  committed(key: string, isLookup = false): Promise<SeenKey> {
    return this.#readKey(key, isLookup, true);
  }

  /** Like `committed`, and with the same conflicts, but a large value may be omitted. */
  committedVersion(key: string, isLookup = false): Promise<SeenKey> {
    return this.#readKey(key, isLookup, false);
  }

  async #readKey(key: string, isLookup: boolean, needsValue: boolean): Promise<SeenKey> {
    checkKey(key);
    const known = this.isolation === "read-committed" ? undefined : this.reads.get(key);
    if (known !== undefined && !(needsValue && known.isOmitted)) return known;
    const scanned = this.scannedKeys?.get(key);
    if (scanned !== undefined) {
      if (this.consistency !== "available") this.lease.noteRead();
      // The range of the scan certifies the read. Only the advisory locks of a retry need the key (TX-33).
      if (!this.isReadOnly && this.reads.keyCount < LOCKED_SCANNED_KEYS_MAX) this.reads.addKey(key, scanned);
      return scanned;
    }
    const prefetched = this.prefetch?.key(key);
    if (prefetched !== undefined) this.lease.noteRead();
    const seen = await (prefetched ?? this.fetchKey(key, needsValue));
    if (seen.definition !== undefined) this.tables.noteValue(key, seen);
    this.followKeys();
    // A concurrent read has brought the value, for which the results of own writes are cached.
    if (seen.isOmitted && this.baselines === undefined && this.reads.get(key)) return seen;
    if (this.baselines === undefined) this.reads.addKey(key, seen);
    else this.baselines.addKey(key, seen, isLookup);
    return seen;
  }

  /** TX-70: makes a new transaction depend on a commit in progress, and read its result. */
  follow(prediction: Prediction): void {
    this.#follows = prediction;
    if (!this.#checksReads && prediction.timestamp >= this.readTime().timestamp)
      this.snapshot = prediction.timestamp;
  }

  /**
   * Undefined if there is nothing to wait for.
   *
   * @throws ClusterError `KHONSU_SERIALIZATION_FAILURE` unless the prediction that it follows has held
   */
  confirmPrediction(): Promise<void> | undefined {
    const prediction = this.#follows;
    if (prediction === undefined || prediction.hasHeld === true) return undefined;
    return prediction.settled.then(() => {
      if (prediction.hasHeld === true) return;
      const message = "Cannot continue: the commit whose writes the transaction has read did not take place";
      throw new ClusterError("KHONSU_SERIALIZATION_FAILURE", message, { retryable: true });
    });
  }

  /** Takes the snapshot from rows that a shard has sent before the first read, unless they are too old. */
  adoptSnapshot(shard: number, at: CommitTimestamp, rows: readonly RowsRead[]): boolean {
    // TX-57: the session may have seen a later commit while it waited for the lock.
    if (at < this.readTime().timestamp || !this.#admits(shard, at, rows)) return false;
    this.lease.noteRead();
    this.reads.requests++;
    this.snapshot = at;
    this.host.seen.note(shard, at);
    this.#observeRead(at);
    return true;
  }

  #admits(shard: number, at: CommitTimestamp, rows: readonly RowsRead[]): boolean {
    return !this.#checksReads || this.current.admits(partOf(this.followKeys(), shard, undefined), at, rows);
  }

  /** Unlike `committed`, it does not add the key to the read set. */
  fetchKey(key: string, needsValue = true): Promise<SeenKey> {
    return this.atOwner(key, async (part) => {
      this.confinement?.checkRead(key);
      const omitsLargeValues = !needsValue || undefined;
      const { entries } = await this.fetch(part, { keys: [key], ranges: [], omitsLargeValues });
      if (entries[0]!.isOmitted && this.isFresh && this.reads.requests === 1) this.freshKey = key;
      return toSeen(part.shard, entries[0]!);
    });
  }

  /** Called before a key is written, or its shard is asked. */
  checkConfinement(key: string): void {
    this.confinement?.checkShard(key);
  }

  /** Sends a request to the shard of a key, and to its new shard if the key has moved. */
  async atOwner<T>(key: string, call: (part: Part) => Promise<T>): Promise<T> {
    const { placement } = this.host.shards;
    this.checkConfinement(key);
    for (;;) {
      const { keys } = placement;
      try {
        const part = partOf(keys, (keys ?? placement).shardOf(key), undefined);
        const rescued = this.stale?.rescue?.partsReplacing(part);
        const found = rescued === undefined ? part : rescued.find((each) => holds(each, key));
        if (found === undefined) throw unavailable(`shard ${part.shard} with the key`);
        return await call(found);
      } catch (error) {
        if (!(error instanceof KeysMoved)) throw error;
      }
    }
  }

  /**
   * Reads at the snapshot. The first reads take it.
   *
   * @throws KeysMoved if the part has to be split according to the key map, which has then been updated
   */
  async fetch(part: Part, request: ReadRequest, mayHaveEnded = false): Promise<ReadResponse> {
    if (!mayHaveEnded) this.#checkAlive();
    this.lease.noteRead();
    return this.#reader.fetch(part, request);
  }

  /** The parts to read after `KeysMoved`. */
  partsReplacing(part: Part): Part[] {
    return this.stale?.rescue?.partsReplacing(part) ?? partitionedBy(this.host.shards.placement, part);
  }

  /** Regroups the reads by the current key map, which it returns. */
  followKeys(): KeyTable | undefined {
    const { keys } = this.host.shards.placement;
    this.reads.follow(keys);
    return keys;
  }

  /** The timestamp at which the transaction has read `shard`. */
  readAt(shard: number): CommitTimestamp {
    return this.snapshot ?? this.stale?.snapshot?.times[shard] ?? this.observed;
  }

  /**
   * The timestamp from which on a change makes the reads of `shard` outdated. Read committed has no lease, so
   * it is undefined once the GC threshold may have passed the first read.
   */
  validFrom(shard: number): CommitTimestamp | undefined {
    if (this.baselines === undefined) return this.snapshot;
    return this.lease.isRecent ? this.baselines.firstReadTime(shard) : undefined;
  }

  /** The reads in each shard, by the current key map. */
  validations(): Map<number, Validation> {
    this.followKeys();
    const { reads } = this;
    return new Map(reads.shards().map((shard) => [shard, reads.validationOf(shard, this.readAt(shard))]));
  }

  /** Replaces the transaction's write of a key. */
  setWrite(
    key: string,
    intent: Intent,
    policy: ConflictPolicy,
    { expected, ownsDefinition = false, isContinued = true }: SetWriteOptions = {},
  ): void {
    this.refuseUploaded(key);
    this.checkConfinement(key);
    const former = this.writes.get(key);
    const isFirst = former?.basis === undefined || former.basis === "unread" || expected !== undefined;
    const isMixed =
      mergeOf(former?.intent)?.isDefinitionOnly === false &&
      mergeOf(intent)?.mixesPolicies(former!.policy, policy);
    const isUnsafe =
      this.baselines?.hasUnknownChanges(key) && replacesRows(intent) && altersWrite(policy, intent.kind);
    const inherits = former?.ownsDefinition === true ? former.inheritsDefinition === true : ownsDefinition;
    const write: WriteIntent = {
      key,
      intent,
      policy: isMixed || isUnsafe ? failOnConflict(policy) : policy,
      expected: expected ?? former?.expected,
      basis: isFirst ? this.baselines?.ofWrite(key, intent) : former.basis,
      isReadBack: former?.isReadBack ?? false,
      ownsDefinition: former?.ownsDefinition === true || intent.kind === "delete" || ownsDefinition,
      inheritsDefinition: inherits && intent.kind !== "delete",
      isEnsured: former?.isEnsured === true,
    };
    this.writes.set(write, isContinued && former?.intent.kind !== "ensure");
  }

  /** The client no longer has uploaded rows, so it can neither read nor change them. */
  refuseUploaded(key: string): void {
    if (!this.hasUploads || this.writes.get(key)?.uploaded === undefined) return;
    const message = `Cannot use ${JSON.stringify(key)} after load in the same transaction: commit it first`;
    throw new KhonsuError("KHONSU_INVALID_OPTION", message);
  }

  /** UP-9: keeps the snapshot while the commit uploads its rows. Throws if the transaction has ended. */
  keepSnapshot(): void {
    this.#checkAlive();
    this.lease.noteRead();
  }

  /**
   * The committed state of a row as of the snapshot. Undefined if rows of the table cannot be read
   * individually, so that the caller has to read the table.
   */
  committedRow(
    table: string,
    keyColumn: string,
    row: KeyValue,
    isLookup = false,
  ): MaybePromise<SeenRow | undefined> {
    const isNewest = this.isolation === "read-committed";
    const known = isNewest ? undefined : this.reads.rows.get(table, keyColumn, row);
    if (known !== undefined || (!isNewest && this.reads.getWhole(table) !== undefined)) return known;
    return this.#fetchRow(table, keyColumn, row, isLookup);
  }

  #fetchRow(
    key: string,
    keyColumn: string,
    row: KeyValue,
    isLookup: boolean,
  ): MaybePromise<SeenRow | undefined> {
    return andThen(this.fetchCells({ key, keyColumn, rows: [row], query: "" }), (response) => {
      const { found, version } = response;
      // The table has no such column, or a key is duplicated. Reading the whole table shows which.
      if (found === undefined && version > 0) return undefined;
      const metadata = found && this.tables.note(response, found.schema);
      // Each response with nested columns has its own schema, to which the row type would be bound again.
      const columns = metadata !== undefined && doRowsFit(metadata.schema, found!.schema) ? metadata : found;
      const seen = { version, found: columns && { schema: columns.schema, cells: found!.rows[0] } };
      this.noteRow(key, keyColumn, row, seen, isLookup);
      return seen;
    });
  }

  /** Records the read of a row. @param isLookup as for `committed` */
  noteRow(table: string, keyColumn: string, row: KeyValue, seen: SeenRow, isLookup: boolean): void {
    if (this.baselines === undefined) this.reads.rows.add(table, keyColumn, row, seen);
    else this.baselines.addRow(table, keyColumn, row, seen, isLookup);
  }

  /** Like `fetchRows`. A replica in this process serves it at once, if it has reached the snapshot. */
  fetchCells(read: RowsRead): MaybePromise<FoundCells> {
    const taking = this.snapshot === undefined ? this.takeLocalSnapshot(read) : undefined;
    return taking === undefined ? this.#findCells(read) : taking.then(() => this.#findCells(read));
  }

  #findCells(read: RowsRead): MaybePromise<FoundCells> {
    this.confinement?.checkRead(read.key, read);
    const local = this.readLocally(read);
    const found = local && findCells(local.value, read);
    if (found !== undefined) {
      const { definition, keyColumn } = local!.value;
      return { key: read.key, version: local!.version, found, definition, keyColumn, count: undefined };
    }
    const prefetched = this.prefetch?.row(read);
    if (prefetched !== undefined) this.lease.noteRead();
    const fetched = prefetched ?? this.fetchRows(withFormat(read));
    return fetched.then((found) => withCells(found, this.host));
  }

  /**
   * TX-67: takes the snapshot before the first read, so that a replica in this process can serve that too.
   *
   * @returns a promise if the read has to wait for it
   */
  takeLocalSnapshot(read: RowsRead): Promise<unknown> | undefined {
    const { shards } = this.host;
    if (shards.readLocally === undefined) return undefined;
    const shard = shards.placement.shardOf(read.key);
    if (this.#localStart !== undefined) return this.#localStart.join(shard);
    const isFirst = this.snapshot === undefined && this.reads.requests === 0;
    if (!isFirst || !(this.#reader instanceof FixedSnapshot)) return undefined;
    if (
      this.#follows !== undefined ||
      this.prefetch !== undefined ||
      this.confinement?.allows(read.key) === false
    )
      return undefined;
    if (this.consistency === "snapshot") return this.#adoptLocally(read);
    if (shards.isLocal?.(shard) !== true || (this.isReadOnly && !this.#wantsFresh)) return undefined;
    this.#localStart = new LocalStart(() => {
      if (this.reads.requests > 0) return undefined;
      if (!this.isReadOnly) return this.#adoptLocally(read);
      // The read index spares a reader its validation (TX-71).
      return this.atOwner(read.key, (part) => this.fetch(part, { keys: [], ranges: [] }));
    });
    return this.#localStart.join(shard);
  }

  #adoptLocally(read: RowsRead): undefined {
    const { shards } = this.host;
    const keys = this.followKeys();
    const part = partOf(keys, (keys ?? shards.placement).shardOf(read.key), undefined);
    const { epoch, shard } = part;
    const { kind, timestamp } = this.readTime();
    const local = shards.readLocally!(shard, kind === "exact" ? timestamp : undefined, read, epoch);
    if (local === undefined || !this.adoptSnapshot(shard, local.at, [read])) return;
    const { at, preparedKeys } = local;
    if (preparedKeys !== undefined) this.#unconfirmed = { part, at, preparedKeys };
  }

  /**
   * Whether a read at this moment should take a fresh snapshot (TX-71). Any transaction may turn out to write
   * nothing. The mutations of an app do without, because a read index would delay their whole batch.
   */
  get #wantsFresh(): boolean {
    const isStrict = this.consistency === "strict" && this.isolation === "serializable";
    return isStrict && this.snapshot === undefined && (this.isReadOnly || this.confinement === undefined);
  }

  /** TX-71: whether all that it has read was the newest at one moment after it began. */
  get isWithinFresh(): boolean {
    return this.#fresh?.some((each) => this.#isWithin(each)) === true;
  }

  /**
   * Like `isWithinFresh`, for a snapshot that was taken without a read index. Its shard has to confirm that
   * the snapshot lacks no commit from before the transaction.
   */
  async confirmFresh(): Promise<boolean> {
    const taken = this.#unconfirmed;
    if (taken === undefined || !this.#isWithin(taken)) return false;
    await this.current.fetchLimit(taken.part);
    return this.start.isIncluded(taken.part, taken.at) && this.#isWithin(taken);
  }

  #isWithin(fresh: FreshSnapshot): boolean {
    return fresh.at === this.snapshot && coversReads(fresh, this.reads, this.followKeys());
  }

  /**
   * TX-60: the timestamp of a fresh snapshot of the shard, above which every commit of the written keys is
   * concurrent with this transaction.
   */
  freshLimit(part: Part): CommitTimestamp | undefined {
    return this.#fresh?.find((each) => coversWrites(each, part, this.writes))?.at;
  }

  /** See `ShardAccess.readLocally`. The caller records what it reads. */
  readLocally(read: RowsRead): LocalValue | undefined {
    const { seen, shards } = this.host;
    const { snapshot } = this;
    const keys = this.followKeys();
    this.#checkAlive();
    if (
      snapshot === undefined ||
      shards.readLocally === undefined ||
      this.confinement?.allows(read.key) === false
    )
      return undefined;
    const shard = (keys ?? shards.placement).shardOf(read.key);
    const [epoch, prediction] = [keys?.epochOf(shard), this.#follows];
    const isAhead = prediction !== undefined && prediction.hasHeld !== true;
    if (isAhead && (prediction.hasHeld === false || prediction.shard !== shard)) return undefined;
    const local = isAhead ? prediction.read(read, epoch) : shards.readLocally(shard, snapshot, read, epoch);
    if (local === undefined || !this.#admits(shard, snapshot, [read])) return undefined;
    this.lease.noteRead();
    this.reads.requests++;
    this.isFresh = false;
    if (!isAhead) seen.note(shard, snapshot);
    return local;
  }

  /** Whether the snapshot is taken, and no read can make it advance (TX-61). */
  get hasFinalSnapshot(): boolean {
    return this.snapshot !== undefined && !this.#checksReads;
  }

  async fetchRows(read: RowsRead): Promise<FoundRows> {
    this.confinement?.checkRead(read.key, read);
    this.#rowRequests ??= new RowRequests((part, request) => this.fetch(part, request));
    const found = await this.atOwner(read.key, (part) => this.#rowRequests!.read(part, read));
    this.followKeys();
    return found;
  }

  get rules(): TransactionRules {
    this.#rules ??= this.host.newRules(this);
    return this.#rules;
  }

  /** Whether a write of the key has to read its definition first. */
  mayHaveRules(key: string): boolean {
    return (
      this.host.known.rules.has(tableOfKey(key)) ||
      this.guards?.tables.has(key) === true ||
      this.#tables?.seen(key)?.definition?.rules !== undefined ||
      this.layoutOf(key) !== undefined
    );
  }

  get layouts(): Layouts {
    this.usedLayouts ??= new Layouts(this, this.host.known);
    return this.usedLayouts;
  }

  /** As `Layouts.of`. @param wanted by a row type, which a client follows until it has seen the table */
  layoutOf(name: string, wanted?: WantedPartitioning): PartitionLayout | undefined {
    const { layouts } = this.host.known;
    if (!layouts.has(name)) {
      if (wanted === undefined) return undefined;
      layouts.set(name, { layout: PartitionLayout.of(name, withCount(wanted)), isConfirmed: false });
    }
    return this.layouts.of(name);
  }

  /** Runs a write by the rules after the earlier operations. Later ones wait for it. */
  withRules<T>(use: (rules: TransactionRules) => MaybePromise<T>): MaybePromise<T> {
    const { operations } = this;
    if (!operations.isIdle)
      return operations.modify(
        async () => use(this.rules),
        (result) => result,
      );
    const running = use(this.rules);
    return running instanceof Promise
      ? operations.modify(
          () => running as Promise<T>,
          (result) => result,
        )
      : running;
  }

  /**
   * Makes a write after the earlier operations, by the rules if the table may have some by then.
   *
   * @returns a promise only for a table that may have rules already, so that a caller can handle a violation
   */
  writeBy(
    key: string,
    ruled: (rules: TransactionRules) => MaybePromise<void>,
    plain: () => void,
  ): MaybePromise<void> {
    if (this.mayHaveRules(key)) return this.withRules(ruled);
    return this.operations.write(() => (this.mayHaveRules(key) ? void this.withRules(ruled) : plain()));
  }

  get tables(): TableReads {
    this.#tables ??= new TableReads(this);
    return this.#tables;
  }

  /** Whether the metadata in `reads.peeked` is that of the snapshot, from which on shards check it. */
  async arePeeksCurrent(): Promise<boolean> {
    // The clock of an idle shard would give a snapshot that is too old for the others.
    this.#options = { ...this.#options, since: this.host.clock.before(0) };
    const checks = Array.from(this.reads.peeked ?? [], async ([key, peekedAt]) => {
      // A replica that lags would otherwise show earlier metadata to this attempt and the next.
      this.observe(peekedAt);
      // A transaction that waits for a change has been rolled back.
      const { rows } = await this.atOwner(key, (part) => this.fetch(part, metadataRequest(key), true));
      return this.tables.matchesPeek(rows![0]!);
    });
    return (await Promise.all(checks)).every(Boolean);
  }

  request(shard: number, request: ShardRequest): Promise<ServedResponse> {
    const ahead = this.#follows?.hasHeld === true ? undefined : this.#follows;
    const response =
      ahead === undefined ? this.host.shards.ask(shard, request) : this.#callAfter(ahead, shard, request);
    return this.waitFor(shard, this.#track(response));
  }

  /** The transaction counts as waiting for the store until the response arrives. */
  #track<T>(response: Promise<T>): Promise<T> {
    const onEnd = () => this.#openRequests--;
    this.#openRequests++;
    response.then(onEnd, onEnd);
    return response;
  }

  /** A response of a shard passes through here, so that the transaction can act on a silent one. */
  waitFor<T>(shard: number, response: Promise<T>): Promise<T> {
    const copy = this.usedLayouts?.chosen;
    const isOfCopy = copy !== undefined && this.host.shards.placement.shardOf(copy.key) === shard;
    this.onWait?.(response);
    return isOfCopy ? orOtherCopy(this, copy, response) : response;
  }

  /**
   * It sends the request even after a failure, because a node lets the code of an app continue only from a
   * response.
   */
  async #callAfter(prediction: Prediction, shard: number, request: ShardRequest): Promise<ServedResponse> {
    await prediction.settled;
    const response = await this.host.shards.ask(shard, request);
    await this.confirmPrediction();
    return response;
  }

  /** @throws KeysMoved if the response says that the key map is too old. The client then has a newer one. */
  expect<K extends ServedResponse["kind"]>(
    kind: K,
    response: ServedResponse,
  ): Extract<ServedResponse, { kind: K }> {
    if (response.kind === kind) return response as Extract<ServedResponse, { kind: K }>;
    if (response.kind !== "moved")
      throw new Error(`Invariant: unexpected response ${response.kind}, not ${kind}`);
    this.host.shards.placement.learn?.(response.layout);
    throw new KeysMoved();
  }

  /** Records a timestamp that the transaction has seen. */
  observe(timestamp: CommitTimestamp): void {
    if (timestamp > this.observed) this.observed = timestamp;
  }

  protected letGo(): void {
    this.localTables = undefined;
    this.host.rolledBack(this);
  }

  /** Throws if the transaction has ended. Unlike `checkUsable`, it allows reads during the commit. */
  #checkAlive(): void {
    if (this.status === "open" || this.status === "committing") return;
    throw (
      this.closedBy ??
      new KhonsuError("KHONSU_TRANSACTION_CLOSED", `Cannot use the transaction: it is ${this.status}`)
    );
  }

  /** One request to a shard. Unlike `fetch`, it does not compare the response with the snapshot. */
  async read(part: Part, request: ReadRequest, time: ReadTime, check?: ReadCheck): Promise<ReadResponse> {
    const { epoch, shard } = part;
    const isFirst = this.reads.requests++ === 0;
    const namesPrepared = check === undefined && this.#wantsFresh;
    const isFresh =
      namesPrepared || check !== undefined || (this.isReadOnly && this.consistency === "strict" && isFirst);
    const sent = { kind: "read", time, isFresh, request, epoch } as const;
    const served = await this.request(
      shard,
      namesPrepared ? { ...sent, namesPrepared } : check === undefined ? sent : { ...sent, ...check },
    );
    if (served.kind === "snapshot-too-old") {
      this.observe(served.floor);
      const message = `The snapshot is below the GC threshold ${served.floor}, so its versions are purged`;
      throw new ClusterError("KHONSU_SNAPSHOT_TOO_OLD", message, { retryable: true });
    }
    const response = this.expect("read", served);
    this.isFresh = response.isNewest;
    if (response.prepared !== undefined)
      this.#fresh = [...(this.#fresh ?? []), { part, at: response.at, preparedKeys: response.prepared.keys }];
    if (!this.isReadOnly) this.baselines?.noteResponse(shard, response.at);
    this.host.seen.noteResponse(shard, response);
    this.#observeRead(response.at);
    return response;
  }

  #observeRead(at: CommitTimestamp): void {
    this.observe(at);
    this.host.clock.merge(at);
  }

  /** The time of an ordinary read. */
  readTime(): ReadTime {
    return this.#reader.time();
  }

  get earliestSnapshot(): CommitTimestamp {
    return Math.max(this.observed, this.#options.since) as CommitTimestamp;
  }
}

function metadataRequest(key: string): ReadRequest {
  return { keys: [], ranges: [], rows: [metadataRead(key)] };
}

function withCells(
  { count, definition, found, key, keyColumn, version }: FoundRows,
  host: ClusterHost,
): FoundCells {
  const list = found && new RowList(found);
  if (list !== undefined && list.rows === undefined)
    host.checkHeap(heapOfRows(list.batch.numRows, list.batch.numCols, found!.length));
  const cells = list && { schema: list.schema, rows: list.cells };
  return { key, version, definition, keyColumn, count, found: cells };
}
