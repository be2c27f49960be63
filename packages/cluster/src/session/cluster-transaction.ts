// biome-ignore-all lint/correctness/noVoidTypeReturn: the rules of a cluster return a promise
/**
 * A transaction on a cluster. It has the same methods as in the embedded store, but its reads are
 * asynchronous. Its reads and writes stay in the client until the commit.
 */
import type { TableValues, Unchecked } from "@khonsu/core";
import {
  type AlterOptions,
  type BatchInput,
  type DefineOptions,
  KhonsuError,
  type MaybePromise,
  type MergeOptions,
  type OpenTransaction,
  type Row,
  type RowType,
  type ScanOptions,
  type TableDescription,
  type TableOptions,
  type TableRules,
  type WriteOptions,
} from "@khonsu/core";
import type { RecordBatch, Table } from "@khonsu/core/apache-arrow";
import { checkKey, silence } from "@khonsu/core/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import {
  alterOf,
  altersRules,
  BatchTable,
  type ClusterInternals,
  checkTableKey,
  isGuarded,
  type ListOptions,
  layoutOf,
  listWithPartitions,
  loadRows,
  needsRules,
  notForPartitions,
  ownRowType,
  partitionNameOf,
  type RemoteAccess,
  type SomeRowType,
  StepVersions,
  type StoredKey,
  strictDefineOf,
  type TableChange,
  type TableDefinition,
  type TableSummary,
  type TransactionInternals,
  type TransactionRules,
  type TransferOptions,
  tableOfKey,
  versionAfterSteps,
  type Wait,
  wantedOf,
} from "@khonsu/core/tables";
import {
  checkLoadOptions,
  checkMergeOptions,
  checkTableOptions,
  checkWriteOptions,
  mergePolicy,
  rowPolicy,
  scanPlan,
  TransactionHandle,
  upsertPolicy,
} from "@khonsu/core/transactions";
import { toRecordBatch } from "@khonsu/core/values";
import type { Prediction } from "../ports/shard-access.ts";
import type { RowsRead } from "../shard/transaction.ts";
import { type StoredValue, toBatch, toTable } from "../values/stored-value.ts";
import { scanCluster } from "./cluster-scan.ts";
import type { ClusterState } from "./cluster-state.ts";
import { ClusterTable } from "./cluster-table.ts";
import { validateReads } from "./commit/validate-reads.ts";
import { Confinement } from "./confinement.ts";
import { isMarker, valueOfTable } from "./partitions/table-values.ts";
import { Prefetch } from "./prefetch.ts";
import { isPresent } from "./read-log.ts";
import { withFormat } from "./row-requests.ts";
import { loadByRules, refuseUnchecked } from "./rules/ruled-upload.ts";
import type { RescueReport } from "./snapshots/rescue-report.ts";
import { queueRows } from "./tables/added-rows.ts";
import { ClusterTables } from "./tables/cluster-tables.ts";
import { describeOwnTable } from "./tables/describe-table.ts";
import { listTables } from "./tables/list-tables.ts";
import { ownMetadata } from "./tables/own-metadata.ts";
import { prepareDefinition } from "./tables/own-tables.ts";
import { shardBatches } from "./tables/shard-batches.ts";
import { declaredValue, putOf } from "./tables/whole-writes.ts";
import type { Upload } from "./uploads/upload.ts";
import { uploadLost } from "./uploads/uploader.ts";
import { mergeOf, replacesValue } from "./write-intent.ts";

interface DefinitionChange {
  readonly change: TableChange;
  /** Whether it needs the rules even if the table has none. */
  readonly isOfRules: boolean;
  ruled(rules: TransactionRules): MaybePromise<void>;
}

export class ClusterTransaction
  extends TransactionHandle
  implements OpenTransaction, TransactionInternals, ClusterInternals
{
  readonly #state: ClusterState;
  readonly #scope: number;
  /** While `commit` waits for operations, they need the status "open", which would allow a rollback. */
  #isCommitWaiting = false;

  /** @internal */
  constructor(state: ClusterState, scope: number) {
    super();
    this.#state = state;
    this.#scope = scope;
  }

  protected get state(): ClusterState {
    return this.#state;
  }

  protected get scope(): number {
    return this.#scope;
  }

  protected handleOf(scope: number): this {
    return new ClusterTransaction(this.#state, scope) as this;
  }

  get id(): string {
    return this.#state.id;
  }

  /**
   * The timestamp of all reads so far; undefined before the first read, and under read committed. It can
   * advance when the transaction uses another shard.
   */
  get snapshot(): CommitTimestamp | undefined {
    return this.#state.snapshot;
  }

  /**
   * With `consistency: "available"`: how old the data may be, in milliseconds, as of the first read. This is
   * the time since the replicas that were read last had all commits. Undefined before the first read, and
   * with any other consistency.
   */
  get age(): number | undefined {
    return this.#state.stale?.snapshot?.ageMs;
  }

  /** @internal */
  predictCommit(): Prediction | undefined {
    const { commitAttempt, host, status } = this.#state;
    const id = status === "committing" ? commitAttempt?.pending : undefined;
    return id && host.shards.predictLocally?.(id);
  }

  /** @internal */
  routeTo(partition: string, onLeave?: (access: RemoteAccess) => never, otherShard?: number): void {
    const { count, number } = partitionNameOf(partition)!;
    const confinement = this.#confinement;
    this.#state.layouts.visit(number, count);
    confinement.partition = partition;
    confinement.onLeave = onLeave;
    confinement.otherShard = otherShard;
  }

  /** @internal */
  readAhead(accesses: readonly RemoteAccess[]): void {
    const state = this.#state;
    const reads = accesses.flatMap(({ read }) => (read ? withFormat(read as RowsRead) : []));
    state.prefetch = new Prefetch(state, [], reads, undefined);
  }

  /** @internal */
  insteadOfWaiting(onWait: ((wait: Wait) => never) | undefined): void {
    this.#confinement.onWait = onWait;
    this.#confinement.isBatch = true;
  }

  get #confinement(): Confinement {
    this.#state.confinement ??= new Confinement(this.#state.host.shards);
    return this.#state.confinement;
  }

  /** In a rescue, once it has read: the commits that it shows only in part. @internal */
  get rescueReport(): RescueReport | undefined {
    return this.#state.stale?.rescue?.report;
  }

  get ignoredKeys(): readonly string[] {
    return [...new Set(this.#state.commitAttempt?.ignoredKeys.map(tableOfKey))];
  }

  /**
   * Returns the rows of `key`, including this transaction's own writes, or undefined if the key is absent.
   *
   * @example
   * ```ts
   * const readings = await client.transact((tx) => tx.read("readings"));
   * ```
   * @throws KhonsuError `KHONSU_INVALID_KEY`, `KHONSU_TRANSACTION_CLOSED`, `KHONSU_TRANSACTION_BUSY`;
   *   ClusterError `KHONSU_UNAVAILABLE`, `KHONSU_SNAPSHOT_TOO_OLD`, `KHONSU_CLOCK_SKEW`.
   */
  read(key: string): Promise<RecordBatch | undefined> {
    return silence(this.#read(key, (value) => value && toBatch(value)));
  }

  /**
   * Like `read`, but returns the chunks as an Arrow table without combining them.
   *
   * @example
   * ```ts
   * const table = await client.transact((tx) => tx.readTable("readings"));
   * ```
   */
  readTable(key: string): Promise<Table | undefined> {
    return silence(this.#read(key, (value) => value && toTable(value)));
  }

  /**
   * Returns whether `key` exists, including this transaction's own writes.
   *
   * @example
   * ```ts
   * await client.transact(async (tx) => {
   *   if (!(await tx.has("settings"))) tx.write("settings", batch);
   * });
   * ```
   */
  has(key: string): Promise<boolean> {
    return silence(this.#has(key));
  }

  async #has(key: string): Promise<boolean> {
    this.#state.checkUsable(this.#scope);
    return this.#state.operations.read(() => this.#state.has(key));
  }

  /**
   * Returns the commit timestamp of the visible version of `key`, or undefined if the key is absent. The
   * transaction's own writes are not considered.
   *
   * @example
   * ```ts
   * const ifVersion = await client.transact((tx) => tx.version("settings"));
   * await client.transact((tx) => tx.write("settings", batch, { ifVersion }));
   * ```
   */
  version(key: string): Promise<CommitTimestamp | undefined> {
    return silence(this.#version(key));
  }

  async #version(key: string): Promise<CommitTimestamp | undefined> {
    const state = this.#state;
    state.checkUsable(this.#scope);
    const seen = await state.committedVersion(key);
    const isPartitioned = StepVersions.of(state.writes)?.has(key)
      ? layoutOf(key, (await state.operations.read(async () => ownMetadata(state, key)))?.definition) !==
        undefined
      : isMarker(state, key);
    if (isPartitioned) throw notForPartitions(key, "version");
    return versionAfterSteps(state.writes, key, isPresent(seen) ? seen.version : undefined);
  }

  /**
   * The selected keys with their rows, in UTF-16 code unit order, from every shard of the range. Under
   * serializable, each of these shards takes part in the commit if the transaction also writes.
   *
   * @example
   * ```ts
   * await using tx = client.begin();
   * for await (const [key, rows] of tx.scan({ prefix: "readings/" })) console.log(key, rows.numRows);
   * ```
   * @throws KhonsuError `KHONSU_INVALID_RANGE`, `KHONSU_INVALID_OPTION`.
   */
  scan(options: ScanOptions = {}): AsyncGenerator<readonly [string, RecordBatch], void, undefined> {
    const check = () => this.#state.checkUsable(this.#scope);
    check();
    return scanCluster(this.#state, scanPlan(options), check);
  }

  /**
   * Replaces the rows of `key`. The commit checks `ifVersion` and `ifAbsent`, and rejects with
   * `KHONSU_VERSION_MISMATCH` if they do not hold.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.write("settings", batch, { ifAbsent: true }));
   * ```
   * @throws KhonsuError `KHONSU_INVALID_KEY`, `KHONSU_INVALID_BATCH`, `KHONSU_INVALID_OPTION`,
   *   `KHONSU_READ_ONLY`.
   */
  write(key: string, batch: BatchInput, options?: WriteOptions): void {
    this.#checkWritable(key);
    checkWriteOptions("write", options);
    return this.#put(key, toRecordBatch(batch), options);
  }

  /**
   * Deletes `key` and all its rows. The key need not exist.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.delete("readings/2024"));
   * ```
   */
  delete(key: string, options?: WriteOptions): void {
    this.#checkWritable(key);
    checkWriteOptions("delete", options);
    return this.#put(key, undefined, options);
  }

  /**
   * Appends rows to `key` without reading it, and creates the key if it is absent. The schemas must match.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.append("events", batch));
   * ```
   */
  append(key: string, rows: BatchInput, options?: MergeOptions): void {
    this.#checkWritable(key);
    checkMergeOptions("append", options);
    const policy = mergePolicy(this.#state.policy, options);
    return queueRows(this.#state, key, toRecordBatch(rows), policy) as undefined;
  }

  /**
   * Like `append`, but a new row replaces an existing row that has the same value in the key column.
   * Without a `keyColumn`, that is the table's own key, or else `id`.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.upsert("prices", batch, { keyColumn: "sku" }));
   * ```
   */
  upsert(key: string, rows: BatchInput, options?: MergeOptions): void {
    this.#checkWritable(key);
    checkMergeOptions("upsert", options);
    const policy = upsertPolicy(this.#state.policy, options);
    return queueRows(this.#state, key, toRecordBatch(rows), policy, policy.keyColumn) as undefined;
  }

  /**
   * Writes the rows of `ClusterSession.upload` to their key. The transaction cannot read or write that key
   * afterwards.
   *
   * @example
   * ```ts
   * await using upload = await client.upload("trips", batches);
   * await client.transact((tx) => tx.load(upload, { mode: "append" }));
   * ```
   * @throws the same errors as `write`; ClusterError `KHONSU_UPLOAD_LOST` if the upload was committed,
   * disposed of or lost
   */
  load(upload: Upload, options: TransferOptions = {}): void {
    const { key, batch, sent } = upload;
    const state = this.#state;
    checkLoadOptions(options);
    if (sent?.sender.isEnded === true) throw uploadLost(false);
    if (sent === undefined) return loadRows(this, key, batch, options) as undefined;
    this.#checkWritable(key, options.isRestore);
    state.operations.write(() => {
      const isMerged = options.mode === "append" || options.mode === "upsert";
      const isWritten = (each: string) => {
        const former = state.writes.get(each)?.intent;
        return former !== undefined && !(former.kind === "merge" && former.isDefinitionOnly);
      };
      // The client would have to combine its own rows with the uploaded ones.
      if (isMerged && [...sent.sender.sent.keys()].some(isWritten)) {
        const message = `Cannot add uploaded rows to ${JSON.stringify(key)}: the transaction has written it`;
        throw new KhonsuError("KHONSU_INVALID_OPTION", message);
      }
    });
    const noteUploaded = () => {
      for (const [each, uploaded] of sent.sender.sent)
        state.writes.set({ ...state.writes.get(each)!, uploaded });
      state.hasUploads = true;
    };
    const ruled = (rules: TransactionRules) =>
      loadByRules(rules, key, batch, sent, options).then(noteUploaded);
    if ((sent.checked ?? sent.sender.layout) !== undefined || isGuarded(options.definition))
      return state.withRules(ruled) as undefined;
    return state.writeBy(key, ruled, () => {
      loadRows(this.handleOf(state.scope), key, batch, options);
      // Looking up the key of an upsert may just have shown rules, which then saw none of the rows.
      state.operations.write(() =>
        state.guards?.hasMetRules && state.guards.tables.has(key) ? refuseUnchecked(key) : noteUploaded(),
      );
    }) as undefined;
  }

  /** @internal */
  replaceTable(
    key: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options?: WriteOptions,
    isRestore = false,
  ): MaybePromise<void> {
    const state = this.#state;
    this.#checkWritable(key, isRestore);
    const batch = toRecordBatch(rows);
    const ruled = (rules: TransactionRules) => rules.replaceTable(key, batch, definition, options, isRestore);
    if (isGuarded(definition) || state.mayHaveRules(key)) return state.withRules(ruled);
    const drop = putOf(state, key, undefined, options);
    const put = putOf(state, key, declaredValue(key, batch, definition), options);
    return state.writeBy(key, ruled, () => {
      drop();
      put();
    });
  }

  /** @internal */
  withRules<T>(use: (rules: TransactionRules) => MaybePromise<T>): MaybePromise<T> {
    this.#state.checkWritable(this.#scope);
    return this.#state.withRules(use);
  }

  /** @internal */
  verifyReferences(skipsDeferred: boolean): MaybePromise<void> {
    const state = this.#state;
    if (state.guards === undefined && state.operations.isIdle) return undefined;
    state.checkUsable(this.#scope);
    const verify = () => {
      if (state.guards === undefined) return undefined;
      const { rules } = state;
      rules.store.sequences.raiseMarksEarly(rules.store);
      return rules.verify(skipsDeferred);
    };
    return state.operations.isIdle
      ? state.withRules(verify)
      : state.operations.modify(
          async () => verify(),
          () => {},
        );
  }

  /** @internal */
  get isSerializable(): boolean {
    return this.#state.isolation === "serializable";
  }

  /** @internal */
  knownRules(key: string): TableRules | undefined {
    return this.#state.host.known.rules.get(key);
  }

  /** @internal */
  async *scanStored(options: ScanOptions): AsyncGenerator<StoredKey, void, undefined> {
    const state = this.#state;
    const check = () => state.checkUsable(this.#scope);
    check();
    for await (const [key, rows] of scanCluster(state, scanPlan(options), check, true))
      yield [key, rows, isMarker(state, key) ? state.layoutOf(key) : undefined];
  }

  /** @internal */
  listTables(options: ListOptions = {}): Promise<TableSummary[]> {
    this.#state.checkUsable(this.#scope);
    const state = this.#state;
    const read = (key: string) => {
      state.checkUsable(this.#scope);
      return state.operations.read(() => state.value(key));
    };
    return listWithPartitions(options, (each) => listTables(state, each, read)) as Promise<TableSummary[]>;
  }

  /**
   * Returns a handle for row access to any table that has a key, using the table's own columns.
   *
   * @example
   * ```ts
   * const row = await client.transact((tx) => tx.table("orders").get(7));
   * ```
   */
  override table(
    key: string,
    type?: undefined,
    options?: Pick<MergeOptions, "onConflict">,
  ): ClusterTable<Row, never, unknown>;
  /**
   * Returns a handle for access to the rows of `key` by the primary key of `type` (see `rowType`). The commit
   * sends only the changed rows, and transactions that change different rows do not conflict.
   *
   * @example
   * ```ts
   * await client.transact(async (tx) => {
   *   const orders = tx.table("orders", Order);
   *   await orders.insert({ id: 7, customer: 42, total: 1050 });
   * });
   * ```
   * @throws KhonsuError `KHONSU_INVALID_KEY`; `KHONSU_INVALID_OPTION`, also for a resolver function, which
   * can only resolve conflicts of whole tables.
   */
  override table<
    R extends object,
    K extends keyof R & string,
    Key = R[K],
    I extends string = string,
    X extends TableValues = Unchecked,
  >(
    key: string,
    type: RowType<R, K, Key, I, X>,
    options?: Pick<MergeOptions, "onConflict">,
  ): ClusterTable<R, K, Key, I, X>;
  override table(
    key: string,
    type?: SomeRowType<Row>,
    options?: Pick<MergeOptions, "onConflict">,
  ): ClusterTable<Row, string, unknown> {
    this.#state.checkUsable(this.#scope);
    checkTableKey(key);
    checkTableOptions(options);
    const own = type && ownRowType(type);
    return new ClusterTable(this.#state, this.#scope, key, own, rowPolicy(this.#state.policy, options));
  }

  /**
   * Creates a declared table, or adds the columns and indexes that it lacks. Otherwise it does nothing.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.defineTable("orders", Order));
   * ```
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`. The commit rejects with `KHONSU_CONSTRAINT_VIOLATED` for a
   *   duplicate.
   */
  override defineTable<R extends object, K extends keyof R & string, Key, I extends string>(
    key: string,
    type: RowType<R, K, Key, I> | TableOptions,
    options?: DefineOptions,
  ): Promise<void> {
    return this.#changeDefinition(key, () => {
      const [change, wanted] = [strictDefineOf(type, options), wantedOf(type as SomeRowType | TableOptions)];
      return { change, isOfRules: wanted !== undefined, ruled: (rules) => rules.define(key, change, wanted) };
    });
  }

  /**
   * Renames and drops columns of a declared table, drops indexes, and changes its partitioning.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.alterTable("orders", { dropIndexes: ["byCustomer"] }));
   * ```
   * @throws the same errors as `defineTable`
   */
  override alterTable(key: string, options: AlterOptions): Promise<void> {
    return this.#changeDefinition(key, () => {
      const change = alterOf(options);
      const given = structuredClone(options);
      return { change, isOfRules: altersRules(given), ruled: (rules) => rules.alter(key, given) };
    });
  }

  /**
   * The columns, key, indexes and number of rows; undefined if the key is absent.
   *
   * @example
   * ```ts
   * const description = await client.transact((tx) => tx.describeTable("orders"));
   * ```
   */
  override describeTable(key: string): Promise<TableDescription | undefined> {
    return silence(this.#describe(key));
  }

  async #describe(key: string): Promise<TableDescription | undefined> {
    const state = this.#state;
    state.checkUsable(this.#scope);
    checkKey(key);
    const describe = () => describeOwnTable(state, key);
    return await state.operations.modify(describe, (description) => description);
  }

  /** @internal */
  batchTable(key: string): BatchTable {
    const state = this.#state;
    state.checkUsable(this.#scope);
    checkKey(key);
    return new BatchTable(this, key, new ClusterTables(state), shardBatches(state, this.#scope, key));
  }

  #changeDefinition(key: string, changeOf: () => DefinitionChange): Promise<void> {
    const state = this.#state;
    return state.startWrite(this.#scope, () => {
      checkTableKey(key);
      const { change, isOfRules, ruled } = changeOf();
      const prepare = async () => {
        const metadata = await ownMetadata(state, key);
        if (!isOfRules && !needsRules(metadata)) return prepareDefinition(state, key, change, metadata);
        await ruled(state.rules);
        return () => {};
      };
      return state.operations.modify(prepare, (apply) => state.tables.checking(key, apply));
    });
  }

  /**
   * Reads `key` and writes the result of `fn`. Undefined means an absent key, both as argument and as result.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.update("events", (events) => events?.slice(-100)));
   * ```
   */
  update(
    key: string,
    fn: (batch: RecordBatch | undefined) => BatchInput | undefined,
    options?: WriteOptions,
  ): Promise<void> {
    const state = this.#state;
    // The caller may change its options while the key is read.
    const given = options && { ...options };
    const apply = (value: StoredValue | undefined) => {
      const result = fn(value && toBatch(value));
      // The scope of this handle may have ended, if the update was not awaited.
      const handle = this.handleOf(state.scope);
      return result === undefined ? handle.delete(key, given) : handle.write(key, result, given);
    };
    return state.startWrite(this.#scope, () =>
      state.operations.modify(() => valueOfTable(state, key), apply),
    );
  }

  /**
   * Protects `key` without writing it: a concurrent transaction that writes the key conflicts with this one.
   *
   * @example
   * ```ts
   * await client.transact(async (tx) => {
   *   await tx.ensure("customers/42");
   *   tx.append("orders/42", batch);
   * });
   * ```
   */
  ensure(key: string): Promise<void> {
    const state = this.#state;
    const isProtected = () => {
      const write = state.writes.get(key);
      return write?.isEnsured === true || write?.uploaded !== undefined || replacesValue(write?.intent);
    };
    const read = async () => isProtected() || state.committedVersion(key, true);
    const apply = () => {
      state.checkUsable(state.scope);
      if (state.layoutOf(key) !== undefined && (isProtected() || isMarker(state, key)))
        throw notForPartitions(key, "ensure");
      if (isProtected()) return;
      const former = state.writes.get(key);
      // A change of the definition alone conflicts with nothing, so it has no policy to keep.
      const policy = mergeOf(former?.intent)?.isDefinitionOnly === false ? former!.policy : state.policy;
      state.setWrite(key, former?.intent ?? { kind: "ensure" }, policy);
      state.writes.get(key)!.isEnsured = true;
    };
    return state.startWrite(this.#scope, () => state.operations.modify(read, apply));
  }

  /**
   * Commits the transaction, and resolves once the commit is decided. If this rejects, the transaction is
   * rolled back, except after an unknown outcome and after `KHONSU_HOOK_FAILED`.
   *
   * @example
   * ```ts
   * await using tx = client.begin();
   * tx.write("settings", batch);
   * const timestamp = await tx.commit();
   * ```
   * @throws ClusterError `KHONSU_WRITE_CONFLICT`, `KHONSU_SERIALIZATION_FAILURE`, `KHONSU_SNAPSHOT_TOO_OLD`,
   *   `KHONSU_UNAVAILABLE`: nothing was applied, a retry can help
   * @throws ClusterError `KHONSU_VERSION_MISMATCH`, `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`,
   *   `KHONSU_KEY_COLUMN_DUPLICATE`, `KHONSU_RESOLVER_FAILED`: nothing was applied
   * @throws ClusterError `KHONSU_IN_DOUBT`, `KHONSU_OUTCOME_EXPIRED`: the transaction may have committed
   * @throws KhonsuError `KHONSU_HOOK_FAILED`: the transaction has committed
   */
  async commit(): Promise<CommitTimestamp> {
    this.#state.checkManualEnd(this.#scope, "commit");
    const finishing = this.#state.finishOperations();
    if (finishing !== undefined) {
      this.#isCommitWaiting = true;
      try {
        await finishing;
      } catch (error) {
        this.#state.rollback(undefined);
        throw error;
      } finally {
        this.#isCommitWaiting = false;
      }
    }
    return this.#state.host.commit(this.#state);
  }

  /**
   * Ends the transaction without a change. It does nothing after a call of `commit`.
   *
   * @example
   * ```ts
   * client.begin().rollback();
   * ```
   */
  override rollback(): void {
    if (!this.#isCommitWaiting) super.rollback();
  }

  override [Symbol.dispose](): void {
    if (!this.#isCommitWaiting) super[Symbol.dispose]();
  }

  /**
   * Checks early whether the commit is bound to fail, since something that was read has changed. Only
   * serializable transactions support this. A transaction that has written nothing may pass despite a change,
   * if it can commit at its snapshot: a reader of one shard (TX-71), or a retry (TX-21).
   *
   * @example
   * ```ts
   * await client.transact(async (tx) => {
   *   tx.write("summary", await summarize(tx));
   *   await tx.validate();
   *   tx.write("report", await buildReport(tx));
   * });
   * ```
   * @throws ClusterError `KHONSU_SERIALIZATION_FAILURE`: roll back, and run the transaction again
   */
  async validate(): Promise<void> {
    this.#state.checkUsable(this.#scope);
    await validateReads(this.#state, this.#state.writes.entries.length === 0);
  }

  #checkWritable(key: string, isRestore = false): void {
    this.#state.checkWritable(this.#scope);
    if (isRestore) checkKey(key);
    else checkTableKey(key);
  }

  #put(key: string, rows: RecordBatch | undefined, options: WriteOptions | undefined): void {
    const state = this.#state;
    const put = putOf(state, key, rows, options);
    const given = options && { ...options };
    if (rows !== undefined && state.tables.hasSeen(key) && needsRules(state.tables.seen(key), rows))
      return state.withRules((rules) => rules.put(key, rows, given)) as undefined;
    return state.writeBy(key, (rules) => rules.put(key, rows, given), put) as undefined;
  }

  async #read<T>(key: string, convert: (value: StoredValue | undefined) => T): Promise<T> {
    this.#state.checkUsable(this.#scope);
    return convert(await this.#state.operations.read(() => valueOfTable(this.#state, key)));
  }
}
