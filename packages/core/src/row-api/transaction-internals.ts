/**
 * The members of a transaction that this project's packages use, and that its public types do not show.
 *
 * Their names must not change, because an app may bring its own copy of these packages and get the
 * transactions of the node's. For the same reason they are found by name, and not by class or symbol.
 */
import type { RecordBatch } from "apache-arrow";
import type { ListOptions, StoredKey, TableSummary } from "../access/table-listing.ts";
import type { TransactionRules } from "../rules/transaction-rules.ts";
import type { TableRules } from "../schema/rules.ts";
import type { TableDefinition } from "../table/definition.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { ScanOptions, TransactionContext, WriteOptions } from "../transaction/transaction-context.ts";
import type { WriteWatch } from "../transaction/write-watch.ts";
import type { BatchTable } from "./batch-table.ts";

/** An operation that would have gone to another shard. @internal */
export interface RemoteAccess {
  readonly shard: number;
  /** Only the cluster knows its form. Undefined for a write. */
  readonly read: object | undefined;
}

/** Resolves when an operation that would have waited is worth another attempt. Never rejects. @internal */
export type Wait = () => Promise<void>;

/** What the transactions of an embedded store and of a cluster both offer. @internal */
export interface TransactionInternals {
  /** Whether an operation waits for a response of the store. */
  readonly isAwaitingStore: boolean;
  readonly isSerializable: boolean;
  /** Waits for the calls that were not awaited, as the commit does. */
  finishOperations(): Promise<void> | undefined;
  /** Calls `check` before each operation of the transaction, which fails if it throws. */
  guardOperations(check: (() => void) | undefined): void;
  /** Makes the calls of one write, and undoes them all if one fails (TB-7). */
  atomically(steps: readonly (() => unknown)[]): MaybePromise<void>;
  /** Removes a function that `onRollback` has registered. */
  removeRollbackHook(hook: () => void): void;
  /** Begins to note the transaction's writes. Undefined if the store does not keep them in a `WriteSet`. */
  watchWrites(): WriteWatch | undefined;
  /**
   * Ends a step of the transaction (AP-11), once its operations have taken effect. The first call begins the
   * first one.
   *
   * @throws KhonsuError `KHONSU_VERSION_MISMATCH` in a store whose commit checks the conditions of writes
   */
  nextStep(): Promise<void>;

  /** A handle that reads and writes the rows of a table as batches. */
  batchTable(key: string): BatchTable;
  /** Like `scan`, but it does not read the partitions of a table in place of its marker. */
  scanStored(options: ScanOptions): Iterable<StoredKey> | AsyncIterable<StoredKey>;
  /** Lists tables in key order. Of those that the transaction has written it reads all rows. */
  listTables(options?: ListOptions): MaybePromise<TableSummary[]>;
  /** Replaces the rows and the definition (TB-2). Without a definition the table becomes undeclared. */
  replaceTable(
    key: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options?: WriteOptions,
    isRestore?: boolean,
  ): MaybePromise<void>;

  /** Calls `use` after the earlier operations. Later ones wait for its result. */
  withRules<T>(use: (rules: TransactionRules) => MaybePromise<T>): MaybePromise<T>;
  /** Verifies the references that the writes so far have left open. */
  verifyReferences(skipsDeferred: boolean): MaybePromise<void>;
  /** The rules of a table, as far as they are known without a request. */
  knownRules(key: string): TableRules | undefined;
}

/** What only a store with all its keys in this process offers. @internal */
export interface LocalInternals {
  /**
   * Selects among the keys of the newest commit. Unlike a listing, it touches no value and counts as no read.
   */
  findKeys(isWanted: (key: string) => boolean): string[];
}

/** What only the transaction of a cluster offers. @internal */
export interface ClusterInternals {
  /**
   * Makes the transaction read the copies beside a partition (PT-7), and commit with that partition's shard
   * as its home.
   *
   * @param onLeave is called in place of any later read or write in another shard. A cluster of an earlier
   *   release passes no argument.
   * @param otherShard may be used without that
   */
  routeTo(partition: string, onLeave?: (access?: RemoteAccess) => never, otherShard?: number): void;
  /** Starts the reads that `onLeave` was given in other transactions, so that they share their requests. */
  readAhead(accesses: readonly RemoteAccess[]): void;
  /** Sets a function that is called in place of any later wait for a lock or for a sequence (TX-72). */
  insteadOfWaiting(onWait: ((wait: Wait) => never) | undefined): void;
  /**
   * While it commits: the result that another transaction can follow, by the option `after` of `transact`
   * (TX-70). Only a leader in this process knows it.
   */
  predictCommit(): { readonly hasHeld: boolean | undefined } | undefined;
}

/** For code that gets only the transactions of an embedded store or a cluster. @internal */
export function internalsOf(tx: TransactionContext): TransactionInternals {
  return tx as TransactionContext & TransactionInternals;
}

/**
 * For code that may also get the transaction of another project's store, or of a call in a batch. Those may
 * lack any member, so the caller needs a way to do without it.
 *
 * @internal
 */
export function offeredInternalsOf(tx: TransactionContext): Partial<TransactionInternals & LocalInternals> {
  return tx as Partial<TransactionInternals>;
}

/** Undefined unless the transaction is one of a cluster. @internal */
export function clusterInternalsOf(tx: TransactionContext): ClusterInternals | undefined {
  return "routeTo" in tx ? (tx as TransactionContext & ClusterInternals) : undefined;
}

/**
 * Verifies the references of the writes so far, as the commit would. A failure leaves the writes in place.
 *
 * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED`
 * @internal
 */
export function verifyReferences(tx: TransactionContext, { skipsDeferred = false } = {}): MaybePromise<void> {
  return offeredInternalsOf(tx).verifyReferences?.(skipsDeferred);
}

/** The least value of a sequence above those of all rows that the transaction sees. @internal */
export function aboveStored(
  tx: TransactionContext,
  table: string,
  sequenceId: string,
): MaybePromise<number | undefined> {
  return internalsOf(tx).withRules((rules) => rules.aboveStored(table, sequenceId));
}
