/**
 * Decodes segment records. It checks the checksum again, because the disk may have changed since the check at
 * open.
 */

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
  unseal,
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
  recordKey: Uint8Array,
  value: Uint8Array,
  schemas: SchemaMessages,
): DecodedSegment {
  const subject = `segment ${number} of key ${quoted(key)}`;
  const header = headerOf(subject, recordKey, value);
  return decoded(subject, () => {
    return { header, batches: decodeContent(header, value.subarray(SEGMENT_HEADER_BYTES), schemas) };
  });
}

/** A chunk of a table with its rows. */
export interface DecodedChunk {
  readonly header: SegmentHeader;
  readonly rows: RecordBatch;
  /** The row ids in the chunk's range that have no row. */
  readonly missing: readonly number[];
}

/** The rows in the record of chunk `number` of the table at `key`. They are views of `value`. */
export function decodeChunk(
  key: string,
  number: number,
  recordKey: Uint8Array,
  value: Uint8Array,
  schemas: SchemaMessages,
): DecodedChunk {
  const subject = `chunk ${number} of table ${quoted(key)}`;
  const header = headerOf(subject, recordKey, value);
  return decoded(subject, () => {
    const { missing, rest } = decodeMissing(value.subarray(SEGMENT_HEADER_BYTES));
    const [rows] = decodeContent(header, rest, schemas);
    return { header, rows: rows!, missing };
  });
}

/** The record of a row, a chunk or a part of the log, as stored in the database. */
export interface RowRecord {
  /** For a row, its id. */
  readonly number: number;
  readonly recordKey: Uint8Array;
  readonly value: Uint8Array;
}

/** Decodes records of rows of one table, which may be many. */
export function decodeRows(
  key: string,
  records: readonly RowRecord[],
  schemas: SchemaMessages,
): { readonly rows: TableRow[]; readonly timestamp: number } {
  const rows: TableRow[] = [];
  let timestamp = 0;
  for (const { number: rowId, recordKey, value } of records) {
    const name = `row ${rowId} of table ${quoted(key)}`;
    const header = headerOf(name, recordKey, value);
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

function headerOf(subject: string, recordKey: Uint8Array, value: Uint8Array): SegmentHeader {
  const header = unseal(recordKey, value) === undefined ? undefined : decodeSegmentHeader(value);
  if (header === undefined) throw corrupt(`the checksum of ${subject} does not match`);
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
