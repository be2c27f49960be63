/**
 * The transaction handle behavior that all stores share: `retry`, nested transactions, savepoints, hooks, and
 * the rollback. Each store's class extends it with reads, writes and the commit.
 */

import { describeTable, metadataOfBatch } from "../access/table-metadata.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { WriteSet } from "../isolation/write-set.ts";
import { checkKey } from "../key.ts";
import { keepsNoDefinitions, wholeTable } from "../row-api/whole-table.ts";
import type { Row } from "../row-codec/row-codec.ts";
import type { TableValues, Unchecked } from "../schema/index-values.ts";
import { ownRowType } from "../schema/own-row-type.ts";
import type { RowType, SomeRowType } from "../schema/row-type.ts";
import type { AlterOptions, DefineOptions, TableOptions } from "../table/table-change.ts";
import { andThen, type MaybePromise } from "../transaction/promise.ts";
import { isResolverRunning } from "../transaction/resolver.ts";
import { requestRetry, runNested, runOrElse } from "../transaction/scopes.ts";
import { StepVersions } from "../transaction/step-versions.ts";
import type { RowTableContext, TableDescription } from "../transaction/table-api.ts";
import type { MergeOptions, TransactionContext } from "../transaction/transaction-context.ts";
import type { ScopedState, TransactionStatus } from "../transaction/transaction-state.ts";
import { WriteWatch } from "../transaction/write-watch.ts";

/**
 * The class has no fields, and gets its state from the subclass. V8 constructs an object several times faster
 * if its base class has no private fields, and each transaction constructs one.
 */
export abstract class TransactionHandle implements Disposable, AsyncDisposable {
  /** The state that all handles of the transaction share. */
  protected abstract get state(): ScopedState;
  /** The nested transaction that the handle belongs to; 0 is the outermost one. */
  protected abstract get scope(): number;

  /** Another handle of the same transaction. */
  protected abstract handleOf(scope: number): this;

  /**
   * Returns a handle for row access to any table that has a key, using the table's own columns.
   *
   * @example
   * ```ts
   * const row = await tx.table("orders").get(7);
   * ```
   */
  table(
    key: string,
    type?: undefined,
    options?: Pick<MergeOptions, "onConflict">,
  ): RowTableContext<Row, never, unknown>;
  /**
   * Returns a handle for access to the rows of `key` by the primary key of `type`. This default
   * implementation reads and writes the whole table, so changes to different rows conflict. Stores with
   * row-level conflict detection override it.
   *
   * @example
   * ```ts
   * const order = await tx.table("orders", Order).get(7);
   * ```
   */
  table<
    R extends object,
    K extends keyof R & string,
    Key = R[K],
    I extends string = string,
    X extends TableValues = Unchecked,
  >(
    key: string,
    type: RowType<R, K, Key, I, X>,
    options?: Pick<MergeOptions, "onConflict">,
  ): RowTableContext<R, K, Key, I, X>;
  table(
    key: string,
    type?: SomeRowType<Row>,
    options?: Pick<MergeOptions, "onConflict">,
  ): RowTableContext<Row, string, unknown> {
    this.state.checkUsable(this.scope);
    checkKey(key);
    return wholeTable(
      this as unknown as TransactionContext,
      this.state,
      key,
      type && ownRowType(type),
      options,
    );
  }

  /**
   * Creates a declared table, or adds its missing columns and indexes.
   *
   * @example
   * ```ts
   * await tx.defineTable("orders", Order);
   * ```
   * @throws KhonsuError `KHONSU_STORAGE_FORMAT`, unless the store overrides it to support definitions.
   */
  defineTable<R extends object, K extends keyof R & string, Key, I extends string>(
    key: string,
    _type: RowType<R, K, Key, I> | TableOptions,
    _options?: DefineOptions,
  ): MaybePromise<void> {
    throw keepsNoDefinitions(key);
  }

  /**
   * Renames and drops columns of a declared table, and drops indexes.
   *
   * @example
   * ```ts
   * await tx.alterTable("orders", { rename: { note: "remark" } });
   * ```
   * @throws KhonsuError as `defineTable`.
   */
  alterTable(key: string, _options: AlterOptions): MaybePromise<void> {
    throw keepsNoDefinitions(key);
  }

  /**
   * Returns the columns, key, indexes and row count, or undefined if the key is absent.
   *
   * @example
   * ```ts
   * const description = await tx.describeTable("orders");
   * ```
   */
  describeTable(key: string): MaybePromise<TableDescription | undefined> {
    const read = (this as unknown as TransactionContext).read(key);
    return andThen(read, (batch) => batch && describeTable(metadataOfBatch(batch), batch.numRows));
  }

  get status(): TransactionStatus {
    return this.state.status;
  }

  /**
   * The position in the commit order; undefined before the commit. Without writes it is the timestamp of the
   * snapshot.
   */
  get commitTimestamp(): CommitTimestamp | undefined {
    return this.state.commitTimestamp;
  }

  /**
   * Rolls back, and runs the body again once a key or range that it has read changes.
   *
   * @example
   * ```ts
   * const job = await db.transact((tx) => tx.read("jobs/next") ?? tx.retry());
   * ```
   * @throws KhonsuError `KHONSU_RETRY_OUTSIDE_TRANSACT` in a transaction begun manually. `transact` throws
   * `KHONSU_RETRY_WITHOUT_READS` if nothing was read, because no change could ever wake the transaction.
   */
  retry(): never {
    requestRetry(this.state, this.scope);
  }

  /**
   * Calls `retry` unless `condition` is true.
   *
   * @example
   * ```ts
   * await db.transact((tx) => tx.check(tx.has("ready")));
   * ```
   */
  check(condition: boolean): void {
    if (!condition) this.retry();
  }

  /**
   * Runs `first`. If it calls `retry`, its writes are undone and `second` runs. If both call `retry`, the
   * transaction waits for a change to the reads of either.
   *
   * @example
   * ```ts
   * const job = await db.transact((tx) => tx.orElse(takeFrom("urgent"), takeFrom("normal")));
   * ```
   */
  orElse<R>(first: (tx: this) => R, second: (tx: this) => R): R {
    return runOrElse(this.state, this.scope, (id) => this.handleOf(id), first, second);
  }

  /**
   * Runs `body` as a nested transaction. If it throws, its writes are undone and the outer transaction can
   * continue.
   *
   * @example
   * ```ts
   * try {
   *   tx.nested((inner) => inner.table("orders", Order).insert({ id: 7, customer: 42, total: 1050 }));
   * } catch {
   *   tx.append("rejected", batch);
   * }
   * ```
   */
  nested<R>(body: (tx: this) => R): R {
    return runNested(this.state, this.scope, (id) => this.handleOf(id), body);
  }

  /**
   * Creates a savepoint. It hides an earlier savepoint with the same name.
   *
   * @example
   * ```ts
   * tx.savepoint("beforeImport");
   * tx.append("events", batch);
   * ```
   */
  savepoint(name: string): void {
    this.state.checkUsable(this.scope);
    this.state.savepoint(name);
  }

  /**
   * Undoes all writes since the savepoint, and keeps the savepoint.
   *
   * @example
   * ```ts
   * tx.savepoint("beforeImport");
   * tx.append("events", batch);
   * tx.rollbackTo("beforeImport");
   * ```
   * @throws KhonsuError `KHONSU_SAVEPOINT_UNKNOWN`.
   */
  rollbackTo(name: string): void {
    this.state.checkUsable(this.scope);
    this.state.rollbackToSavepoint(name);
  }

  /**
   * Removes the savepoint and all later ones, and keeps the writes.
   *
   * @example
   * ```ts
   * tx.savepoint("beforeImport");
   * tx.append("events", batch);
   * tx.release("beforeImport");
   * ```
   * @throws KhonsuError `KHONSU_SAVEPOINT_UNKNOWN`.
   */
  release(name: string): void {
    this.state.checkUsable(this.scope);
    this.state.releaseSavepoint(name);
  }

  /**
   * Registers a function to call once the transaction has committed and is durable.
   *
   * @example
   * ```ts
   * tx.onCommit((timestamp) => console.log("committed at", timestamp));
   * ```
   */
  onCommit(hook: (timestamp: CommitTimestamp) => void): void {
    this.state.checkUsable(this.scope);
    this.state.onCommit(hook);
  }

  /**
   * Registers a function to call when the transaction, or the nested transaction that registered it, is
   * rolled back.
   *
   * @example
   * ```ts
   * tx.onRollback(() => console.log("rolled back"));
   * ```
   */
  onRollback(hook: () => void): void {
    this.state.checkUsable(this.scope);
    this.state.onRollback(hook);
  }

  /**
   * Ends the transaction and discards its writes. Does nothing after a rollback or a call of `commit`, even
   * one that failed, so it is safe in a `finally` block. Works on a stopped store.
   *
   * @example
   * ```ts
   * const tx = db.begin();
   * try {
   *   tx.write("settings", batch);
   *   await tx.commit();
   * } finally {
   *   tx.rollback();
   * }
   * ```
   * @throws KhonsuError `KHONSU_TRANSACTION_BUSY` in `transact` and in a nested transaction;
   *   `KHONSU_TRANSACTION_CLOSED` in a conflict resolver of the transaction, which returns "abort" instead.
   */
  rollback(): void {
    const { status, host } = this.state;
    if (status === "open") {
      if (host.stopped === undefined) this.state.checkManualEnd(this.scope, "roll back");
      this.state.rollback(undefined);
    } else if (status === "committing" && isResolverRunning()) {
      this.state.checkUsable(this.scope);
    }
  }

  /** @internal */
  finishOperations(): Promise<void> | undefined {
    return this.state.finishOperations();
  }

  /** @internal */
  get isAwaitingStore(): boolean {
    return this.state.isAwaitingStore;
  }

  /** @internal */
  guardOperations(check: (() => void) | undefined): void {
    this.state.guard = check;
  }

  /** @internal */
  atomically(steps: readonly (() => unknown)[]): MaybePromise<void> {
    this.state.checkUsable(this.scope);
    return this.state.atomically(steps);
  }

  /** @internal */
  removeRollbackHook(hook: () => void): void {
    this.state.removeRollbackHook(hook);
  }

  /** @internal */
  watchWrites(): WriteWatch | undefined {
    const { state, scope } = this;
    state.checkUsable(scope);
    return state.writes instanceof WriteSet ? new WriteWatch(state, scope, state.writes) : undefined;
  }

  /** @internal */
  nextStep(): Promise<void> {
    const { state } = this;
    state.checkUsable(this.scope);
    return state.afterOperations(async () => {
      const { writes } = state;
      if (writes instanceof WriteSet) (StepVersions.of(writes) ?? new StepVersions(writes)).endStep();
    });
  }

  [Symbol.dispose](): void {
    this.state.rollback(undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this[Symbol.dispose]();
  }
}
