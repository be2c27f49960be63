/** Decodes the records that have rows. The caller has verified their checksums. */

import type { RecordBatch, Schema } from "@khonsu/core/apache-arrow";
import { assertRowsFit, type TableRow, toRecordBatch } from "@khonsu/core/values";
import { decodeBatches, decodeStreams } from "../arrow-messages.ts";
import { corrupt, quoted } from "../failures.ts";
import {
  decodeMissing,
  decodeSegmentHeader,
  SEGMENT_HEADER_BYTES,
  SEGMENT_KIND,
  type SegmentHeader,
} from "../record.ts";
import type { SchemaMessages } from "../schema-table.ts";

/** A segment with its rows. */
export interface DecodedSegment {
  readonly header: SegmentHeader;
  readonly batches: RecordBatch[];
}

/** The batches in the record of segment `number` of `key`. They are views of `value`. */
export function decodeSegment(
  key: string,
  number: number,
  value: Uint8Array,
  schemas: SchemaMessages,
): DecodedSegment {
  const subject = `segment ${number} of key ${quoted(key)}`;
  const header = headerOf(subject, value);
  return decoded(subject, () => {
    return { header, batches: decodeContent(header, value.subarray(SEGMENT_HEADER_BYTES), schemas) };
  });
}

/** A chunk of a table with its rows. */
export interface DecodedChunk {
  readonly rows: RecordBatch;
  /** The row ids in the chunk's range that have no row. */
  readonly missing: readonly number[];
}

/** The rows in the record of chunk `number` of the table at `key`. They are views of `value`. */
export function decodeChunk(
  key: string,
  number: number,
  header: SegmentHeader,
  value: Uint8Array,
  schemas: SchemaMessages,
): DecodedChunk {
  const subject = `chunk ${number} of table ${quoted(key)}`;
  return decoded(subject, () => {
    const { missing, rest } = decodeMissing(value.subarray(SEGMENT_HEADER_BYTES));
    const [rows] = decodeContent(header, rest, schemas);
    return { rows: rows!, missing };
  });
}

/** Decodes records of rows of one table, which may be many. @param records by row id */
export function decodeRows(
  key: string,
  records: ReadonlyMap<number, Uint8Array>,
  schemas: SchemaMessages,
): { readonly rows: TableRow[]; readonly timestamp: number } {
  const rows: TableRow[] = [];
  let timestamp = 0;
  for (const [rowId, value] of records) {
    const name = `row ${rowId} of table ${quoted(key)}`;
    const header = headerOf(name, value);
    const decode = () => decodeContent(header, value.subarray(SEGMENT_HEADER_BYTES), schemas)[0];
    timestamp = Math.max(timestamp, header.timestamp);
    rows.push({ place: rowId, row: header.kind === SEGMENT_KIND.none ? undefined : decoded(name, decode) });
  }
  return { rows, timestamp };
}

/** Throws unless the content of a new record decodes to complete batches of the written types (SF-15). */
export function readBack(
  header: SegmentHeader,
  content: Uint8Array,
  written: Schema,
  schemas: SchemaMessages,
): void {
  const batches = decodeContent(header, content, schemas);
  // `toRecordBatch` checks the buffers. It refuses a batch without columns, which a storage accepts.
  if (written.fields.length > 0) for (const batch of batches) toRecordBatch(batch);
  assertRowsFit(batches[0]!.schema, written, "its record");
}

function headerOf(subject: string, value: Uint8Array): SegmentHeader {
  const header = decodeSegmentHeader(value);
  if (header === undefined) throw corrupt(`${subject} has no valid header`);
  return header;
}

function decoded<T>(subject: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw corrupt(`${subject} does not match its header`, error);
  }
}

function decodeContent(header: SegmentHeader, content: Uint8Array, schemas: SchemaMessages): RecordBatch[] {
  if (header.kind === SEGMENT_KIND.streams) return decodeStreams(content, header.batches);
  const schema = schemas.message(header.schema);
  if (schema === undefined) throw new RangeError(`schema ${header.schema} is missing`);
  return decodeBatches(schema, content, header.batches);
}
