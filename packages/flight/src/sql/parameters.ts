/** Client rows that must be buffered in memory: the parameters of a statement, and the rows of an ingest. */
import { toRecordBatch } from "@khonsu/core/values";
import { type RecordBatch, Schema, Table } from "apache-arrow";
import { FlightError } from "../flight-error.ts";
import type { SentRows } from "../flight-source.ts";

export const NO_COLUMNS = new Schema([]);

/**
 * Reads to the end of the stream, so that a partial request never runs.
 *
 * @returns undefined if there are no columns, which is how clients send no parameters
 * @throws FlightError `KHONSU_FRAME_TOO_LARGE`
 */
export async function parametersOf(rows: SentRows, bytesMax: number): Promise<RecordBatch | undefined> {
  const { schema } = rows;
  const all: RecordBatch[] = [];
  for await (const batch of withinBytes(rows, bytesMax)) all.push(batch);
  return schema.fields.length === 0 ? undefined : toRecordBatch(new Table(schema, all));
}

/** The batches, which throw FlightError `KHONSU_FRAME_TOO_LARGE` once the client has sent more bytes. */
export function withinBytes(rows: SentRows, bytesMax: number): AsyncIterable<RecordBatch> {
  const message = `Cannot take more than ${bytesMax} bytes of rows at a time: send them in parts, which append to the table`;
  rows.limitTo?.(bytesMax, () => new FlightError("KHONSU_FRAME_TOO_LARGE", message));
  return rows.batches;
}
