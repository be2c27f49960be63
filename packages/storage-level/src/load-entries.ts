/** Reads the values of all keys. */
import { type CommitTimestamp, isKhonsuError, type StoredEntry } from "@khonsu/core";
import type { StoreContents } from "./contents.ts";
import type { LevelDatabase } from "./database.ts";
import { readFailure } from "./failures.ts";
import { parseNumberedKey, TAG } from "./key-codec.ts";
import { KeySchemas } from "./lost-types.ts";
import type { SalvageOptions } from "./options.ts";
import { decodeSegment } from "./segments/segment-reader.ts";
import { loadTable, type Segments } from "./tables/load-table.ts";

const NO_SEGMENTS: Segments = { chunks: [], timestamp: 0 };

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
    loadTable({ database, contents, schemas: schemasOf(key), key, onBytes }, segments).catch((error) =>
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
