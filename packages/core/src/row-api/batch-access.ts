/** What the handles of SQL need from a transaction beyond its `TableStore`. */
import type { RecordBatch, Schema } from "apache-arrow";
import type { TableMetadata } from "../access/table-metadata.ts";
import type { KeyValue } from "../arrow/key-value.ts";
import type { TableVersion } from "../engine/seen-versions.ts";
import type { TransactionRules } from "../rules/transaction-rules.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { TransactionContext } from "../transaction/transaction-context.ts";

/**
 * What only SQL needs from a kind of store, for one table by its name. Reads include the transaction's
 * writes, and wait for the operations that the program has not awaited.
 *
 * @internal
 */
export interface BatchAccess {
  isWritten(): boolean;
  metadata(): MaybePromise<TableMetadata | undefined>;
  /** The columns of a table that `metadata` has found. */
  schema(): Schema;
  noteMetadataRead(): void;
  /** @param isLookup as for `TableAccess.find` */
  readValue(isLookup: boolean): MaybePromise<WholeTable | undefined>;
  verify(): MaybePromise<void>;
  /** @param find looks up the rows that the transaction has written */
  changesSince(since: number | undefined, find: FindRows): MaybePromise<TableVersion | undefined>;
  /** Starts a read after the operations that were called before it. */
  read<T>(start: () => MaybePromise<T>): MaybePromise<T>;
  /** Makes a write after the operations that were called before it. */
  write(apply: () => void): void;
  /** Like `write`, for one that reads first. Later operations wait for it. */
  modify<T>(start: () => MaybePromise<T>): MaybePromise<T>;
}

/** All rows of a table, for a caller that looks up so many that single requests would cost more. @internal */
export interface WholeTable {
  readonly schema: Schema;
  /**
   * The rows that have one of the keys, in the order of the keys.
   *
   * @throws KhonsuError `KHONSU_KEY_COLUMN_DUPLICATE` if two rows have the same key
   */
  find(keyColumn: string, keys: readonly KeyValue[]): RecordBatch;
}

/** @internal */
export type FindRows = (keyColumn: string, keys: readonly KeyValue[]) => MaybePromise<RecordBatch>;

/** @internal */
export interface WritingTransaction extends Pick<TransactionContext, "append" | "upsert"> {
  withRules<T>(use: (rules: TransactionRules) => MaybePromise<T>): MaybePromise<T>;
}
