/** The messages of the Flight action by which `khonsu sql` runs a statement on a node. */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { decodeBatches, encodeBatches } from "@khonsu/core/values";

export const SQL_ACTION = "khonsu.sql";

export const TRANSACTION_STEPS = ["begin", "continue", "commit", "rollback"] as const;

/** The body of the action, as JSON. */
export interface SqlRequest {
  readonly text: string;
  readonly values?: readonly string[] | undefined;
  readonly isolation?: string | undefined;
  /**
   * For the transaction of the connection. Only "continue" runs the text. Default: a transaction of its own.
   */
  readonly transaction?: (typeof TRANSACTION_STEPS)[number] | undefined;
}

export interface SqlFailure {
  readonly code: string;
  readonly message: string;
  readonly position?: number | undefined;
}

/** A query has at least one frame with rows. A failure ends the results. */
export type SqlFrame =
  { readonly rows: RecordBatch } | { readonly changed: number } | { readonly failure: SqlFailure };

/** Rows are an Arrow stream, which never begins with this byte. */
const JSON_START = "{".charCodeAt(0);

export function encodeFrame(frame: SqlFrame): Uint8Array {
  return "rows" in frame ? encodeBatches([frame.rows]) : Buffer.from(JSON.stringify(frame));
}

export function decodeFrame(bytes: Uint8Array): SqlFrame {
  if (bytes[0] === JSON_START) return JSON.parse(new TextDecoder().decode(bytes)) as SqlFrame;
  // The copy aligns the buffers of the columns.
  return { rows: decodeBatches(new Uint8Array(bytes))[0]! };
}
