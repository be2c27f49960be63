/**
 * What the handle of a transaction does in the same way for every store: `retry`, nested transactions,
 * savepoints, hooks, and the rollback. The class of a store extends it with reads, writes and the commit.
 */

import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { checkKey } from "../key.ts";
import { AsyncTable } from "../row-api/async-table.ts";
import type { RowTableContext, TableDescription } from "../row-api/table-api.ts";
import { describeTable, headOf } from "../row-api/table-head.ts";
import { keepsNoDefinitions, wholeTableAccess } from "../row-api/whole-table.ts";
import type { Row } from "../row-codec/row-codec.ts";
import type { RowType, SomeRowType } from "../row-codec/row-type.ts";
import type { AlterOptions, TableOptions } from "../table-rules/table-change.ts";
import { andThen, type MaybePromise } from "./promise.ts";
import { isResolverRunning } from "./resolver.ts";
import type { ScopedState, TransactionStatus } from "./scoped-state.ts";
import { requestRetry, runNested, runOrElse } from "./scopes.ts";
import type { MergeOptions, TransactionContext } from "./transaction-context.ts";

/**
 * The class has no fields, and asks the extending class for the state. V8 constructs an object several times
 * faster if its base class has no private fields, and each transaction constructs one.
 */
export abstract class TransactionHandle implements Disposable, AsyncDisposable {
  /** What all handles of the transaction share. */
  protected abstract get state(): ScopedState;
  /** Which of the nested transactions the handle is for; 0 is the outermost one. */
  protected abstract get scope(): number;

  /** Another handle of the same transaction. */
  protected abstract handleOf(scope: number): this;

  /**
   * The rows of `key` by the key column of `type`. This reads and writes the whole table, so changes of
   * different rows conflict; a store that can certify rows overrides it.
   */
  table(
    key: string,
    type?: undefined,
    options?: Pick<MergeOptions, "onConflict">,
  ): RowTableContext<Row, never, unknown>;
  table<R extends object, K extends keyof R & string, Key = R[K], I extends string = string>(
    key: string,
    type: RowType<R, K, Key, I>,
    options?: Pick<MergeOptions, "onConflict">,
  ): RowTableContext<R, K, Key, I>;
  table(
    key: string,
    type?: SomeRowType<Row>,
    options?: Pick<MergeOptions, "onConflict">,
  ): RowTableContext<Row, string, unknown> {
    this.state.checkUsable(this.scope);
    checkKey(key);
    const access = wholeTableAccess(this as unknown as TransactionContext, key, options);
    return new AsyncTable(this.state, this.scope, key, type, access);
  }

  /** @throws KhonsuError `KHONSU_STORAGE_FORMAT`, unless the store overrides it to keep definitions. */
  defineTable<R extends object, K extends keyof R & string, Key, I extends string>(
    key: string,
    _type: RowType<R, K, Key, I> | TableOptions,
  ): MaybePromise<void> {
    throw keepsNoDefinitions(key);
  }

  /** @throws KhonsuError as `defineTable`. */
  alterTable(key: string, _options: AlterOptions): MaybePromise<void> {
    throw keepsNoDefinitions(key);
  }

  describeTable(key: string): MaybePromise<TableDescription | undefined> {
    const read = (this as unknown as TransactionContext).read(key);
    return andThen(read, (batch) => batch && describeTable(headOf(batch)!, batch.numRows));
  }

  get status(): TransactionStatus {
    return this.state.status;
  }

  /**
   * The place in the commit order; undefined before the commit. Without writes it is the timestamp of the
   * snapshot.
   */
  get commitTimestamp(): CommitTimestamp | undefined {
    return this.state.commitTimestamp;
  }

  /**
   * @throws KhonsuError `KHONSU_RETRY_OUTSIDE_TRANSACT` in a transaction begun by hand. `transact` throws
   *   `KHONSU_RETRY_WITHOUT_READS` where nothing was read, because no change could ever wake the transaction.
   */
  retry(): never {
    requestRetry(this.state, this.scope);
  }

  check(condition: boolean): void {
    if (!condition) this.retry();
  }

  orElse<R>(first: (tx: this) => R, second: (tx: this) => R): R {
    return runOrElse(this.state, this.scope, (id) => this.handleOf(id), first, second);
  }

  nested<R>(body: (tx: this) => R): R {
    return runNested(this.state, this.scope, (id) => this.handleOf(id), body);
  }

  savepoint(name: string): void {
    this.state.checkUsable(this.scope);
    this.state.savepoint(name);
  }

  /** @throws KhonsuError `KHONSU_SAVEPOINT_UNKNOWN`. */
  rollbackTo(name: string): void {
    this.state.checkUsable(this.scope);
    this.state.rollbackToSavepoint(name);
  }

  /** @throws KhonsuError `KHONSU_SAVEPOINT_UNKNOWN`. */
  release(name: string): void {
    this.state.checkUsable(this.scope);
    this.state.releaseSavepoint(name);
  }

  onCommit(hook: (timestamp: CommitTimestamp) => void): void {
    this.state.checkUsable(this.scope);
    this.state.onCommit(hook);
  }

  onRollback(hook: () => void): void {
    this.state.checkUsable(this.scope);
    this.state.onRollback(hook);
  }

  /**
   * Ends the transaction without a change. Does nothing after a rollback or a call of `commit`, even one that
   * failed, so it may stand in a `finally`. Works on a stopped store.
   *
   * @throws KhonsuError `KHONSU_TRANSACTION_BUSY` in `transact` and in a nested transaction;
   *   `KHONSU_TRANSACTION_CLOSED` in a conflict resolver of the transaction, which returns "abort" instead.
   */
  rollback(): void {
    const { status, host } = this.state;
    if (status === "open") {
      if (host.stopped === undefined) this.state.checkByHand(this.scope, "roll back");
      this.state.rollback(undefined);
    } else if (status === "committing" && isResolverRunning()) {
      this.state.checkUsable(this.scope);
    }
  }

  [Symbol.dispose](): void {
    this.state.rollback(undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.state.rollback(undefined);
  }
}
