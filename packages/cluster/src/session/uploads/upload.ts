/** The rows of one key, sent ahead of the transaction that commits them with `ClusterTransaction.load`. */

import { type BatchInput, KhonsuError, type TransactionContext } from "@khonsu/core";
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { checkKey } from "@khonsu/core/internal";
import { refuseUnknownOptions } from "@khonsu/core/platform";
import { emptyBatchOf, layoutOf, type StagedRows, type TransferOptions } from "@khonsu/core/tables";
import { assertRowsFit, concatWidening, toRecordBatch } from "@khonsu/core/values";
import { CheckedUpload, type SentUpload, type Transact } from "../rules/ruled-upload.ts";
import { RowSender } from "./row-sender.ts";
import type { UploadHost } from "./uploader.ts";

export interface UploadOptions {
  readonly signal?: AbortSignal | undefined;
  /** Rows up to this size stay in the client and are sent with the commit, in bytes. Default 4 MiB. */
  readonly inlineBytes?: number | undefined;
  /**
   * The mode in which the rows will be loaded. For a table with rules, more uploads can stream if it is
   * known.
   */
  readonly mode?: TransferOptions["mode"];
  /** @internal With the mode "replace": the definition that the table will get. */
  readonly definition?: TransferOptions["definition"];
}

/** A transaction of a cluster. */
interface LoadingTransaction extends TransactionContext {
  load(upload: Upload, options: TransferOptions): void;
}

/** Dispose of it after the transaction, so that the shard immediately frees rows that were not committed. */
export class Upload implements AsyncDisposable, StagedRows {
  readonly key: string;
  readonly numRows: number;
  /** @internal All rows, or none of them if they were sent. */
  readonly batch: RecordBatch;
  /** @internal */
  readonly sent: SentUpload | undefined;

  /** @internal */
  constructor(key: string, numRows: number, batch: RecordBatch, sent?: SentUpload) {
    this.key = key;
    this.numRows = numRows;
    this.batch = batch;
    this.sent = sent;
  }

  get schema(): Schema {
    return this.batch.schema;
  }

  /** The same as `tx.load`, for code that serves every kind of store. */
  writeIn(tx: TransactionContext, options: TransferOptions): void {
    // biome-ignore lint/correctness/noVoidTypeReturn: a write of a table with rules returns a promise
    return (tx as LoadingTransaction).load(this, options);
  }

  /** Frees the rows in the shard unless they were committed. Never rejects. */
  async drop(): Promise<void> {
    await this.sent?.sender.drop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.drop();
  }
}

/** @throws the same errors as `ClusterSession.upload` */
export async function uploadRows(
  host: UploadHost,
  key: string,
  batches: AsyncIterable<BatchInput> | Iterable<BatchInput>,
  options: UploadOptions,
  transact: Transact,
): Promise<Upload> {
  checkKey(key);
  refuseUnknownOptions("upload", options, ["signal", "inlineBytes", "mode"], ["definition"]);
  const { signal, inlineBytes = 2 ** 22, mode, definition } = options;
  const waiting: RecordBatch[] = [];
  let sender: RowSender | undefined;
  let schema: Schema | undefined;
  let [bytes, rows] = [0, 0];
  let mayUpload = true;
  let checked: CheckedUpload | undefined;
  let sentSchema: Schema | undefined;
  try {
    for await (const input of batches) {
      if (signal?.aborted)
        throw new KhonsuError("KHONSU_ABORTED", "The upload was aborted", { cause: signal.reason });
      const batch = toRecordBatch(input);
      schema ??= batch.schema;
      assertRowsFit(schema, batch.schema, key);
      waiting.push(batch);
      bytes += batch.data.byteLength + BATCH_BYTES;
      if (sender === undefined && mayUpload && bytes > inlineBytes) {
        const rules = await CheckedUpload.begin(key, batch, mode, transact);
        if (rules === "in memory") mayUpload = false;
        else checked = rules;
        const layout = layoutOf(key, checked?.batches.table.definition ?? definition);
        if (mayUpload) sender = new RowSender(host, key, layout);
      }
      if (sender === undefined) continue;
      for (const given of waiting.splice(0)) {
        const each = checked === undefined ? given : await checked.accept(given);
        sentSchema ??= each.schema;
        await sender.add(each);
        rows += each.numRows;
      }
    }
    if (schema === undefined)
      throw new KhonsuError("KHONSU_INVALID_BATCH", "Cannot upload: there is no batch");
    if (sender === undefined) {
      const batch = concatWidening(waiting);
      return new Upload(key, batch.numRows, batch);
    }
    await sender.finish();
    return new Upload(key, rows, emptyBatchOf(sentSchema!), { sender, checked });
  } catch (error) {
    await sender?.drop();
    throw error;
  }
}

/** The approximate memory of a batch without its buffers. */
const BATCH_BYTES = 1024;
