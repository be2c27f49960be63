/** Encodes chunks of rows for segments and for the records of tables. */
import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { type Encoded, encodeBatch, encodeStream, hasDictionary } from "../arrow-messages.ts";
import { SEGMENT_KIND } from "../record.ts";
import { SEALED_BYTES } from "./merge-policy.ts";

/** The encoded chunks of one record. */
export interface Part {
  readonly kind: number;
  readonly schema: Schema;
  readonly pieces: readonly Uint8Array[];
  readonly batches: number;
  readonly rows: number;
  readonly bytes: number;
  /** The size of the Arrow messages at the end of the pieces if they have to be read back, otherwise 0. */
  readonly readBackBytes: number;
}

/** Encodes `chunks` into segments. A segment accumulates chunks until it is large enough to be sealed. */
export function packed(chunks: readonly RecordBatch[]): Part[] {
  const { schema } = chunks[0]!;
  const kind = hasDictionary(schema) ? SEGMENT_KIND.streams : SEGMENT_KIND.messages;
  const encode = kind === SEGMENT_KIND.streams ? encodeStream : encodeBatch;
  if (chunks.length > 1) return packedTogether(kind, schema, chunks, encode);
  const { pieces, bytes, needsReadBack } = encode(chunks[0]!);
  const readBackBytes = needsReadBack ? bytes : 0;
  return [{ kind, schema, pieces, batches: 1, rows: chunks[0]!.numRows, bytes, readBackBytes }];
}

function packedTogether(
  kind: number,
  schema: Schema,
  chunks: readonly RecordBatch[],
  encode: (chunk: RecordBatch) => Encoded,
): Part[] {
  const parts: Part[] = [];
  let pieces: Uint8Array[] = [];
  let batches = 0;
  let rows = 0;
  let bytes = 0;
  let needsReadBack = false;
  for (const [index, chunk] of chunks.entries()) {
    const encoded = encode(chunk);
    pieces.push(...encoded.pieces);
    batches++;
    rows += chunk.numRows;
    bytes += encoded.bytes;
    needsReadBack ||= encoded.needsReadBack === true;
    if (bytes < SEALED_BYTES && index + 1 < chunks.length) continue;
    parts.push({ kind, schema, pieces, batches, rows, bytes, readBackBytes: needsReadBack ? bytes : 0 });
    pieces = [];
    needsReadBack = false;
    batches = rows = bytes = 0;
  }
  return parts;
}
