/** Reads Arrow IPC messages as RecordBatches, one at a time. `openMessage` has checked each of them. */
import { RecordBatch, RecordBatchReader, type Schema } from "apache-arrow";
import { toRecordBatch } from "../arrow/batch-input.ts";
import { checkRows } from "../arrow/checks/check-rows.ts";
import { batchForIpc } from "./ipc-input.ts";
import { PREFIX_BYTES, writePrefix } from "./message-prefix.ts";
import { nameFields } from "./read-stream.ts";
import type { StreamMessage } from "./stream-message.ts";

/** @internal */
export interface MessageBatches {
  readonly schema: Schema;
  /** The batches that have rows. They may be views of the messages. */
  readonly batches: AsyncGenerator<RecordBatch, void, undefined>;
}

/**
 * Reads the schema, which is the first message, and then the batches on demand.
 *
 * @throws KhonsuError for data that the store cannot hold; Error that describes the problem
 * @internal
 */
export async function readMessages(messages: AsyncIterable<StreamMessage>): Promise<MessageBatches> {
  const reader = await RecordBatchReader.from(framed(messages));
  await reader.open({ autoDestroy: false });
  if ((reader.schema as Schema | undefined) === undefined) throw new Error("it has no schema");
  nameFields(reader.schema);
  return { schema: reader.schema, batches: checked(reader as AsyncIterable<RecordBatch>) };
}

/** A batch without rows that has all buffers. apache-arrow makes one without buffers. @internal */
export function emptyBatch(schema: Schema): RecordBatch {
  return toRecordBatch(batchForIpc(new RecordBatch(schema, undefined)));
}

async function* checked(batches: AsyncIterable<RecordBatch>): AsyncGenerator<RecordBatch, void, undefined> {
  for await (const batch of batches) {
    if (batch.numRows === 0) continue;
    const whole = toRecordBatch(batch);
    checkRows(whole);
    yield whole;
  }
}

async function* framed(messages: AsyncIterable<StreamMessage>): AsyncGenerator<Uint8Array> {
  for await (const { metadata, body } of messages) {
    const head = new Uint8Array(PREFIX_BYTES + metadata.length);
    writePrefix(head, 0, metadata.length);
    head.set(metadata, PREFIX_BYTES);
    yield head;
    if (body.length > 0) yield body;
    // apache-arrow requests more input before it returns a message that ends exactly at the end of a piece.
    yield new Uint8Array(0);
  }
}
