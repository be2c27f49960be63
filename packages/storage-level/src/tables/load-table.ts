/**
 * Rebuilds a table from its segments, chunks, row records and log. Each of these overrides the preceding
 * ones, except that a chunk already has the changes up to its timestamp (SF-16).
 */
import type { CommitTimestamp, StoredEntry } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { checkCells, type RowChange, type RowStore, restoreRows, viewOfRows } from "@khonsu/core/internal";
import type { TableChunk } from "@khonsu/core/values";
import type { StoreContents } from "../contents.ts";
import type { LevelDatabase } from "../database.ts";
import { corrupt, quoted } from "../failures.ts";
import { numberedKey, parseNumberedKey, TAG } from "../key-codec.ts";
import type { KeySchemas } from "../lost-types.ts";
import { unseal } from "../record.ts";
import { decodeChunk, decodeRows, type RowRecord } from "../segments/segment-reader.ts";
import { decodeLog, forEachChange } from "./log-record.ts";

/** The segments of a key. */
export interface Segments {
  readonly chunks: readonly RecordBatch[];
  readonly timestamp: number;
}

export interface TableSource {
  readonly database: LevelDatabase;
  readonly contents: StoreContents;
  readonly schemas: KeySchemas;
  readonly key: string;
  readonly onBytes: (bytes: number) => void;
}

/** No record has this number. */
const NUMBER_MAX = 2 ** 32 - 1;

/** @throws KhonsuError `KHONSU_STORAGE_CORRUPT` */
export async function loadTable(source: TableSource, segments: Segments): Promise<StoredEntry> {
  const { key, schemas } = source;
  const { header, log, hasChunks, hasRowRecords } = source.contents.tables.get(key)!;
  const chunks: TableChunk[] = [];
  const chunkTimestamps = new Map<number, number>();
  let timestamp = Math.max(segments.timestamp, header.timestamp);
  for await (const { number, recordKey, value } of hasChunks ? eachRecordOf(source, TAG.chunk) : []) {
    const { header, rows, missing } = decodeChunk(key, number, recordKey, value, schemas);
    schemas.checkWidths(rows);
    chunks.push({ number, rows, missing });
    chunkTimestamps.set(number, header.timestamp);
    timestamp = Math.max(timestamp, header.timestamp);
  }
  const model = chunks[0]?.rows ?? segments.chunks[0];
  if (model === undefined) throw corrupt(`table ${quoted(key)} has no schema`);
  const rows = restoreRows(model, { segments: segments.chunks, chunks, chunkPlaces: header.chunkRows });
  if (hasRowRecords) timestamp = Math.max(timestamp, await applyRowRecords(source, rows));
  if (log.records.length > 0) timestamp = Math.max(timestamp, await replayLog(source, rows, chunkTimestamps));
  return {
    key,
    timestamp: timestamp as CommitTimestamp,
    table: viewOfRows(key, rows, { ...header, chunkPlaces: header.chunkRows }),
    get chunks() {
      return rows.batches();
    },
  };
}

/** For formats 3 and 4. @returns the last timestamp */
async function applyRowRecords(source: TableSource, rows: RowStore): Promise<number> {
  const decoded = decodeRows(source.key, await recordsOf(source, TAG.row), source.schemas);
  rows.ordered = rows.orderedWith(decoded.rows.flatMap(({ row }) => row ?? []));
  for (const { place: rowId, row } of decoded.rows) {
    rows.restore(rowId, row && rows.cellsOf(row, 0));
    // A later insert must not get the id of a record that deletes a row.
    rows.nextRowId = Math.max(rows.nextRowId, rowId + 1);
  }
  return decoded.timestamp;
}

/** @returns the last timestamp */
async function replayLog(
  source: TableSource,
  rows: RowStore,
  chunkTimestamps: ReadonlyMap<number, number>,
): Promise<number> {
  const { key, contents } = source;
  const stored = contents.tables.get(key)!;
  const { log, header } = stored;
  const rowBytes = stored.rowBytes(contents.extentOfSegments(key));
  const found = new Map((await recordsOf(source, TAG.log)).map((record) => [record.number, record]));
  log.startReplay();
  for (const record of log.records) {
    const subject = () => `log record ${record.number} of table ${quoted(key)}`;
    const read = found.get(record.number);
    if (read === undefined || unseal(read.recordKey, read.value) !== record.counted.checksum)
      throw corrupt(`the checksum of ${subject()} does not match`);
    const hasRecord = (chunk: number) => (chunkTimestamps.get(chunk) ?? 0) >= record.timestamp;
    try {
      const entries = decodeLog(read.value, rows.types.length);
      for (const { changes } of entries) checkCells(rows, changes);
      forEachChange(entries, (rowId, change) => {
        if (!hasRecord(Math.floor(rowId / header.chunkRows))) applyChange(rows, rowId, change);
      });
      log.note(record, entries, rowBytes, hasRecord);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      throw corrupt(`${subject()} does not fit the table: ${error.message}`, error);
    }
  }
  log.isReplayed = true;
  return log.records.at(-1)!.timestamp;
}

function applyChange(rows: RowStore, rowId: number, change: RowChange): void {
  const isInsert = change.rowId < 0;
  if (rows.has(rowId) === isInsert)
    throw new RangeError(isInsert ? `row ${rowId} already exists` : `there is no row ${rowId}`);
  if (isInsert || change.cells === undefined) rows.restore(rowId, change.cells);
  else rows.update(rowId, change.cells);
}

type TableTag = typeof TAG.chunk | typeof TAG.row | typeof TAG.log;

async function recordsOf(source: TableSource, tag: TableTag): Promise<RowRecord[]> {
  const records: RowRecord[] = [];
  for await (const record of eachRecordOf(source, tag)) records.push(record);
  return records;
}

async function* eachRecordOf(
  { database, key, onBytes }: TableSource,
  tag: TableTag,
): AsyncGenerator<RowRecord, void> {
  const range = { gte: numberedKey(tag, key, 0), lt: numberedKey(tag, key, NUMBER_MAX) };
  for await (const [recordKey, value] of database.iterator(range)) {
    onBytes(value.byteLength);
    yield { number: parseNumberedKey(recordKey)!.number, recordKey, value };
  }
}
