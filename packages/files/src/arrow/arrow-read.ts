/**
 * Reads Arrow IPC as RecordBatches, one message at a time. The input is a stream or a file with a footer,
 * which includes Feather version 2.
 */
import { emptyBatch, readMessages, type StreamMessage } from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";

/**
 * Converts checked messages to batches.
 *
 * @returns at least one batch; it is empty if there are no rows
 * @throws KhonsuError for data that core cannot hold; Error that describes the problem
 */
export async function* batchesOf(
  messages: AsyncIterable<StreamMessage>,
): AsyncGenerator<RecordBatch, void, undefined> {
  const { schema, batches } = await readMessages(messages);
  let isEmpty = true;
  for await (const batch of batches) {
    isEmpty = false;
    yield batch;
  }
  if (isEmpty) yield emptyBatch(schema);
}
