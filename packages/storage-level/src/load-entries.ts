/**
 * Reads the values of all keys. A key whose rows were changed individually is rebuilt from its segments,
 * chunks and rows; each of these overrides the preceding kinds for its row ids.
 */
import type { CommitTimestamp, StoredEntry } from "@khonsu/core";
import { chunksOf, type TableChunk, type TableRow, type TableSegment, tableOf } from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";
import type { StoreContents } from "./contents.ts";
import type { LevelDatabase } from "./database.ts";
import { corrupt, quoted, readFailure } from "./failures.ts";
import { numberedKey, parseNumberedKey, TAG } from "./key-codec.ts";
import { decodeChunk, decodeRows, decodeSegment, type RowRecord } from "./segments/segment-reader.ts";

/** The segments of a key. */
interface Segments {
  readonly chunks: readonly RecordBatch[];
  readonly timestamp: number;
}

const NO_SEGMENTS: Segments = { chunks: [], timestamp: 0 };
/** No record has this number. */
const NUMBER_MAX = 2 ** 32 - 1;

/** Reads every key with its rows. */
export async function* loadEntries(
  database: LevelDatabase,
  contents: StoreContents,
  onBytes: (bytes: number) => void,
): AsyncGenerator<StoredEntry> {
  const { tables } = contents;
  let chunks: RecordBatch[] = [];
  try {
    const range = { gte: Uint8Array.of(TAG.segment), lt: Uint8Array.of(TAG.segment + 1) };
    for await (const [recordKey, value] of database.iterator(range)) {
      onBytes(value.byteLength);
      const { key, number } = parseNumberedKey(recordKey)!;
      const { header, batches } = decodeSegment(key, number, recordKey, value, contents.schemas);
      chunks.push(...batches);
      if (number + 1 < contents.segments(key).length) continue;
      const segments = { chunks, timestamp: header.timestamp };
      yield tables.has(key)
        ? await loadTable(database, contents, key, segments, onBytes)
        : { key, timestamp: header.timestamp as CommitTimestamp, chunks };
      chunks = [];
    }
    for (const key of tables.keys()) {
      if (contents.segments(key).length > 0) continue;
      yield await loadTable(database, contents, key, NO_SEGMENTS, onBytes);
    }
  } catch (error) {
    throw readFailure(error);
  }
}

async function loadTable(
  database: LevelDatabase,
  { schemas, tables }: StoreContents,
  key: string,
  { chunks: batches, timestamp: lastSegment }: Segments,
  onBytes: (bytes: number) => void,
): Promise<StoredEntry> {
  const { chunkPlaces, keyColumn, definition, timestamp: changed } = tables.header(key)!;
  let timestamp = Math.max(lastSegment, changed);
  let places = 0;
  const segments: TableSegment[] = [];
  for (const rows of batches) {
    segments.push({ first: places, rows });
    places += rows.numRows;
  }
  const chunks: TableChunk[] = [];
  for await (const [recordKey, value] of recordsOf(database, TAG.chunk, key)) {
    onBytes(value.byteLength);
    const { number } = parseNumberedKey(recordKey)!;
    const { header, rows, missing } = decodeChunk(key, number, recordKey, value, schemas);
    chunks.push({ number, rows, missing });
    timestamp = Math.max(timestamp, header.timestamp);
    places = Math.max(places, number * chunkPlaces + rows.numRows + missing.length);
  }
  const records: RowRecord[] = [];
  for await (const [recordKey, value] of recordsOf(database, TAG.row, key)) {
    onBytes(value.byteLength);
    const { number: place } = parseNumberedKey(recordKey)!;
    records.push({ place, recordKey, value });
    places = Math.max(places, place + 1);
  }
  const decoded = decodeRows(key, records, schemas);
  const rows: readonly TableRow[] = decoded.rows;
  timestamp = Math.max(timestamp, decoded.timestamp);
  if (segments.length === 0 && chunks.length === 0) throw corrupt(`table ${quoted(key)} has no schema`);
  const table = tableOf({ keyColumn, definition, chunkPlaces, places, segments, chunks, rows }, key);
  return {
    key,
    timestamp: timestamp as CommitTimestamp,
    table,
    get chunks() {
      return chunksOf(table);
    },
  };
}

function recordsOf(database: LevelDatabase, tag: typeof TAG.chunk | typeof TAG.row, key: string) {
  return database.iterator({ gte: numberedKey(tag, key, 0), lt: numberedKey(tag, key, NUMBER_MAX) });
}
