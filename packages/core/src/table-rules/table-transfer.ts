/** What tools that load, list and restore whole tables need of a transaction, in every kind of store. */
import type { RecordBatch, Schema } from "apache-arrow";
import { KhonsuError } from "../errors.ts";
import type { TableDefinition } from "../table/definition.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { TransactionContext, WriteOptions } from "../transaction/transaction-context.ts";

export interface TableSummary {
  readonly key: string;
  readonly rows: number;
  /** About the memory that the rows take. */
  readonly bytes: number;
  readonly schema: Schema;
  readonly definition: TableDefinition | undefined;
}

export interface ListOptions {
  readonly prefix?: string | undefined;
  /** Smaller values are listed only if they are declared. Default: 0. */
  readonly bytesMin?: number | undefined;
}

export interface TableTransfer {
  /** Replaces the rows and the definition (TB-2). Without a definition the table becomes undeclared. */
  replaceTable(
    key: string,
    rows: RecordBatch,
    definition: TableDefinition | undefined,
    options?: WriteOptions,
  ): void;
  /** In the order of keys. For a transaction that has not written. */
  listTables(options?: ListOptions): MaybePromise<TableSummary[]>;
}

/** The transactions of all stores have these methods, which are not part of their public types. */
export function transferOf(tx: TransactionContext): TableTransfer {
  return tx as TransactionContext & TableTransfer;
}

export interface LoadOptions extends WriteOptions {
  /**
   * "write", "append" and "upsert" act as the methods of these names. "replace" is a write that also replaces
   * the definition. Default: "write".
   */
  readonly mode?: "write" | "append" | "upsert" | "replace" | undefined;
  /** @internal With "replace". Default: none. */
  readonly definition?: TableDefinition | undefined;
}

/** @throws as the method that `mode` names */
export function loadRows(
  tx: TransactionContext,
  key: string,
  rows: RecordBatch,
  { mode = "write", definition, ...options }: LoadOptions,
): void {
  if (mode === "replace") transferOf(tx).replaceTable(key, rows, definition, options);
  else if (mode === "write" || mode === "append" || mode === "upsert") tx[mode](key, rows, options);
  else
    throw new KhonsuError(
      "KHONSU_INVALID_OPTION",
      `mode is write, append, upsert or replace: ${String(mode)}`,
    );
}
