/** How tools load and restore whole tables, in every kind of store. */
import type { RecordBatch, Schema } from "apache-arrow";
import { ownSchema } from "../arrow/adopt-type.ts";
import { toRecordBatch } from "../arrow/batch-input.ts";
import { emptyBatchOf } from "../arrow/batch-of-columns.ts";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { concatWidening } from "../arrow/concat.ts";
import { isKhonsuError, KhonsuError } from "../errors.ts";
import type { TableDefinition } from "../table/definition.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { TransactionContext, WriteOptions } from "../transaction/transaction-context.ts";
import { internalsOf } from "./transaction-internals.ts";

/** Like `version`, but undefined for a partitioned table, which is not one value (PT-9). @internal */
export async function versionOfValue(tx: TransactionContext, key: string): Promise<number | undefined> {
  try {
    return await tx.version(key);
  } catch (error) {
    // `version` has no options, so nothing else gives this code.
    if (isKhonsuError(error, "KHONSU_INVALID_OPTION")) return undefined;
    throw error;
  }
}

export interface TransferOptions extends WriteOptions {
  /**
   * "write", "append" and "upsert" behave like the methods with these names. "replace" is a write that also
   * replaces the definition. Default: "write".
   */
  readonly mode?: "write" | "append" | "upsert" | "replace" | undefined;
  /** With "replace": the stored form of a definition. Default: none. @internal */
  readonly definition?: TableDefinition | undefined;
  /** With "replace": the rules are verified only at the end of the restore (TB-27). @internal */
  readonly isRestore?: boolean | undefined;
}

/**
 * In a cluster, a write of a table with rules returns a promise. A failure that is not awaited fails the
 * commit.
 *
 * @throws the errors of the method that `mode` names
 * @internal
 */
export function loadRows(
  tx: TransactionContext,
  key: string,
  rows: RecordBatch,
  { mode = "write", definition, isRestore, ...options }: TransferOptions,
): MaybePromise<void> {
  if (mode === "replace") {
    const batch = toRecordBatch(rows);
    if (definition !== undefined) checkRows(batch);
    return internalsOf(tx).replaceTable(key, batch, definition, options, isRestore);
  }
  if (mode === "write" || mode === "append" || mode === "upsert") return tx[mode](key, rows, options);
  throw new KhonsuError(
    "KHONSU_INVALID_OPTION",
    `mode must be write, append, upsert or replace: ${String(mode)}`,
  );
}

/** The rows of one key, ready for a transaction: in memory, or uploaded to a cluster. */
export interface StagedRows {
  readonly numRows: number;
  readonly schema: Schema;
  /** Undefined if the rows were uploaded. */
  readonly batch?: RecordBatch | undefined;
  /** @param tx a transaction of the store for which the rows were staged */
  writeIn(tx: TransactionContext, options: TransferOptions): void;
  /** Frees rows that were not committed. Never rejects. */
  drop(): Promise<void>;
}

export interface UploadingStore {
  /** @internal */
  upload?(
    key: string,
    batches: AsyncIterable<RecordBatch>,
    options: {
      readonly signal?: AbortSignal | undefined;
      readonly mode?: TransferOptions["mode"];
      readonly definition?: TableDefinition | undefined;
    },
  ): Promise<StagedRows>;
}

/**
 * Uploads the rows if the store supports it, and collects them in memory otherwise.
 *
 * @param batches at least one, all with the same columns
 * @param mode how the rows will be written, if that is known
 * @param definition for the mode "replace", since it decides which shards get the rows
 * @internal
 */
export async function stageRows(
  store: UploadingStore,
  key: string,
  batches: AsyncIterable<RecordBatch>,
  signal?: AbortSignal,
  mode?: TransferOptions["mode"],
  definition?: TableDefinition,
): Promise<StagedRows> {
  if (store.upload !== undefined) return store.upload(key, batches, { signal, mode, definition });
  const all: RecordBatch[] = [];
  for await (const batch of batches) all.push(toRecordBatch(batch));
  const rows = concatWidening(all.splice(0));
  return {
    numRows: rows.numRows,
    schema: rows.schema,
    batch: rows,
    writeIn: (tx, options) => loadRows(tx, key, rows, options),
    drop: async () => {},
  };
}

/** The batches, or one empty batch if there are none. @internal */
export async function* orEmpty(
  batches: AsyncIterable<RecordBatch>,
  schema: Schema,
): AsyncGenerator<RecordBatch, void, undefined> {
  let isEmpty = true;
  for await (const batch of batches) {
    isEmpty = false;
    yield batch;
  }
  if (isEmpty) yield emptyBatchOf(ownSchema(schema));
}
