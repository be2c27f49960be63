/**
 * Reads the values of all keys. A key whose rows were changed individually is rebuilt from its segments,
 * chunks and rows; each of these overrides the preceding kinds for its row ids.
 */
import { type CommitTimestamp, isKhonsuError, type StoredEntry } from "@khonsu/core";
import { chunksOf, type TableChunk, type TableRow, type TableSegment, tableOf } from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";
import type { StoreContents } from "./contents.ts";
import type { LevelDatabase } from "./database.ts";
import { corrupt, quoted, readFailure } from "./failures.ts";
import { numberedKey, parseNumberedKey, TAG } from "./key-codec.ts";
import { KeySchemas } from "./lost-types.ts";
import type { SalvageOptions } from "./options.ts";
import type { TableHeader } from "./record.ts";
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
  { columnTypes, onUnreadable }: SalvageOptions,
  onBytes: (bytes: number) => void,
): AsyncGenerator<StoredEntry> {
  const { tables } = contents;
  const schemasOf = (key: string) => new KeySchemas(contents.schemas, key, columnTypes?.get(key));
  const skip = (key: string, error: unknown): undefined => {
    if (onUnreadable === undefined || !isKhonsuError(error, "KHONSU_STORAGE_CORRUPT")) throw error;
    onUnreadable(key, error);
  };
  const tableAt = (key: string, segments: Segments) =>
    loadTable(database, tables.header(key)!, schemasOf(key), key, segments, onBytes).catch((error) =>
      skip(key, error),
    );
  let records: (readonly [recordKey: Uint8Array, value: Uint8Array])[] = [];
  try {
    const range = { gte: Uint8Array.of(TAG.segment), lt: Uint8Array.of(TAG.segment + 1) };
    for await (const record of database.iterator(range)) {
      onBytes(record[1].byteLength);
      const { key, number } = parseNumberedKey(record[0])!;
      records.push(record);
      if (number + 1 < contents.segments(key).length) continue;
      let segments: Segments;
      try {
        segments = decodeSegments(key, records, schemasOf(key));
      } catch (error) {
        skip(key, error);
        continue;
      } finally {
        records = [];
      }
      const entry = tables.has(key)
        ? await tableAt(key, segments)
        : { key, timestamp: segments.timestamp as CommitTimestamp, chunks: segments.chunks };
      if (entry !== undefined) yield entry;
    }
    for (const key of tables.keys()) {
      const entry = contents.segments(key).length > 0 ? undefined : await tableAt(key, NO_SEGMENTS);
      if (entry !== undefined) yield entry;
    }
  } catch (error) {
    throw readFailure(error);
  }
}

function decodeSegments(
  key: string,
  records: readonly (readonly [recordKey: Uint8Array, value: Uint8Array])[],
  schemas: KeySchemas,
): Segments {
  const segments = records.map(([recordKey, value], i) => decodeSegment(key, i, recordKey, value, schemas));
  const chunks = segments.flatMap(({ batches }) => batches);
  for (const chunk of chunks) schemas.checkWidths(chunk);
  return { chunks, timestamp: segments.at(-1)!.header.timestamp };
}

async function loadTable(
  database: LevelDatabase,
  { chunkPlaces, keyColumn, definition, timestamp: changed }: TableHeader,
  schemas: KeySchemas,
  key: string,
  { chunks: batches, timestamp: lastSegment }: Segments,
  onBytes: (bytes: number) => void,
): Promise<StoredEntry> {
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
    schemas.checkWidths(rows);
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
