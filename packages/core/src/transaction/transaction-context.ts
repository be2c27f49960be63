/**
 * The operations available to a transaction body, in an embedded store and in a cluster. A read returns the
 * value in an embedded store and a promise of it in a cluster. A body that awaits its reads runs in both.
 */

import type { RecordBatch, Table } from "apache-arrow";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { KeySelection } from "../key.ts";
import type { Row } from "../row-codec/row-codec.ts";
import type { TableValues, Unchecked } from "../schema/index-values.ts";
import type { RowType } from "../schema/row-type.ts";
import type { AlterOptions, DefineOptions, TableOptions } from "../table/table-change.ts";
import type { ConflictResolution } from "./conflict-policy.ts";
import type { MaybePromise } from "./promise.ts";
import type { RowTableContext, TableDescription } from "./table-api.ts";
import type { TransactionStatus } from "./transaction-state.ts";

export type { MaybePromise };

/**
 * A batch, or a table, whose chunks are combined. Column names must be unique, and all columns must have the
 * batch's length.
 */
export type BatchInput = RecordBatch | Table;

export type ScanOptions = KeySelection & {
  /** Returns the keys in descending order. Default: false. */
  readonly reverse?: boolean | undefined;
  /** The maximum number of keys. Default: no limit. */
  readonly limit?: number | undefined;
};

export interface MergeOptions {
  /** How a write-write conflict on this key is resolved. Default: the transaction's setting. */
  readonly onConflict?: ConflictResolution | undefined;
  /** The column whose values identify rows. Default: the transaction's setting. `null`: none. */
  readonly keyColumn?: string | null | undefined;
}

export interface WriteOptions extends MergeOptions {
  /**
   * Write only if this is the key's committed version (see `version`). Cannot be combined with `ifAbsent`.
   */
  readonly ifVersion?: CommitTimestamp | undefined;
  /** Write only if the key is absent. Default: false. */
  readonly ifAbsent?: boolean | undefined;
}

export interface TransactionContext {
  /** Unique across all transactions of all stores. */
  readonly id: string;
  /** The rows of `key` in order, with this transaction's own writes; undefined if the key is absent. */
  read(key: string): MaybePromise<RecordBatch | undefined>;
  /** Like `read`, without combining chunks. */
  readTable(key: string): MaybePromise<Table | undefined>;
  has(key: string): MaybePromise<boolean>;
  /**
   * The commit that wrote the visible version of `key`; undefined if the key is absent. Own writes do not
   * count.
   */
  version(key: string): MaybePromise<CommitTimestamp | undefined>;
  /** The selected keys in order, with their rows and with this transaction's own writes. */
  scan(
    options?: ScanOptions,
  ): Iterable<readonly [string, RecordBatch]> | AsyncIterable<readonly [string, RecordBatch]>;
  /** Replaces the rows of `key`. The batch is not copied, so the caller must not change it afterwards. */
  write(key: string, batch: BatchInput, options?: WriteOptions): void;
  delete(key: string, options?: WriteOptions): void;
  /** Adds rows at the end of `key` without reading it. The schema must fit. An absent key is created. */
  append(key: string, rows: BatchInput, options?: MergeOptions): void;
  /** Like `append`, but a row replaces the one that has the same value in the key column. */
  upsert(key: string, rows: BatchInput, options?: MergeOptions): void;
  /**
   * Reads `key` and writes the result of `fn`. Undefined means an absent key, both as argument and as result.
   */
  update(
    key: string,
    fn: (batch: RecordBatch | undefined) => BatchInput | undefined,
    options?: WriteOptions,
  ): MaybePromise<void>;
  /**
   * Returns a handle for access to the rows of `key` by the primary key of `type` (see `rowType`).
   * `onConflict` cannot be a resolver function.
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
  /** Returns a handle for row access to any table that has a key, using the table's own columns. */
  table(
    key: string,
    type?: RowType<Row, string, unknown>,
    options?: Pick<MergeOptions, "onConflict">,
  ): RowTableContext<Row, never, unknown>;
  /**
   * Creates a declared table, or adds missing columns, indexes and rules and sets which columns are optional.
   */
  defineTable<R extends object, K extends keyof R & string, Key, I extends string>(
    key: string,
    type: RowType<R, K, Key, I> | TableOptions,
    options?: DefineOptions,
  ): MaybePromise<void>;
  /**
   * Renames and drops columns and indexes of a declared table, drops rules, restarts sequences, and changes
   * the partitioning.
   */
  alterTable(key: string, options: AlterOptions): MaybePromise<void>;
  /** The columns, key, indexes and number of rows; undefined if the key is absent. */
  describeTable(key: string): MaybePromise<TableDescription | undefined>;
  /**
   * Protects `key` without writing it: a concurrent transaction that writes the key conflicts with this one.
   */
  ensure(key: string): MaybePromise<void>;
  /** Rolls back, and runs the body again once a key or range that it has read changes. Only in `transact`. */
  retry(): never;
  /** Calls `retry` unless `condition` is true. */
  check(condition: boolean): void;
  /**
   * Runs `first`. If it calls `retry`, its writes are undone and `second` runs. If both do, the transaction
   * waits for a change to the reads of either.
   */
  orElse<R>(first: (tx: this) => R, second: (tx: this) => R): R;
  /**
   * Runs `body` as a nested transaction. If it throws, its writes are undone, and the outer transaction can
   * continue.
   */
  nested<R>(body: (tx: this) => R): R;
  /** Creates a savepoint. It hides an earlier savepoint with the same name. */
  savepoint(name: string): void;
  /** Undoes all writes since the savepoint, and keeps the savepoint. */
  rollbackTo(name: string): void;
  /** Removes the savepoint and those after it, and keeps the writes. */
  release(name: string): void;
  /** Registers a function that is called once the transaction has committed and is durable. */
  onCommit(hook: (timestamp: CommitTimestamp) => void): void;
  /**
   * Registers a function that is called when the transaction, or the nested one that registers it, is rolled
   * back.
   */
  onRollback(hook: () => void): void;
}

/**
 * A transaction that its caller ends. `using` rolls it back at the end of the scope unless it has been
 * committed.
 */
export interface OpenTransaction extends TransactionContext, Disposable, AsyncDisposable {
  readonly status: TransactionStatus;
  /**
   * The position in the commit order; undefined before the commit. Without writes it is the timestamp of the
   * snapshot.
   */
  readonly commitTimestamp: CommitTimestamp | undefined;
  /** The keys whose writes `ignore` or a resolver function has dropped. Empty until the commit. */
  readonly ignoredKeys: readonly string[];
  /**
   * Rejects if the commit is bound to fail, because data that the transaction read has changed. Only cluster
   * transactions implement it.
   */
  validate?(): Promise<void>;
  /**
   * Certifies the transaction and makes all its writes visible atomically. Resolves once they are durable.
   */
  commit(): Promise<CommitTimestamp>;
  /**
   * Ends the transaction and discards its writes. Does nothing after a rollback or `commit`, so it is safe in
   * a `finally` block.
   */
  rollback(): void;
}
