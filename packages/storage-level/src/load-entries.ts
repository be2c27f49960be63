/** Makes the values of all keys from their records. */
import { type CommitTimestamp, isKhonsuError, type StoredEntry } from "@khonsu/core";
import type { StoreContents } from "./contents.ts";
import { readFailure } from "./failures.ts";
import type { KeySchemas } from "./migrations/lost-types.ts";
import type { SalvageOptions } from "./options.ts";
import type { ReadRecords } from "./read-records.ts";
import { decodeSegment } from "./segments/segment-reader.ts";
import { loadTable, type Segments } from "./tables/load-table.ts";

const NO_SEGMENTS: Segments = { chunks: [], timestamp: 0 };

/** Every key with its rows. It empties `read` as it goes, so that each record is freed after its use. */
export function* loadEntries(
  read: ReadRecords,
  contents: StoreContents,
  { onUnreadable }: SalvageOptions,
  onBytes: (bytes: number) => void,
): Generator<StoredEntry, void> {
  const take = (key: string): StoredEntry | undefined => {
    const [values, records] = [read.segments.get(key) ?? [], read.tables.get(key)];
    read.segments.delete(key);
    read.tables.delete(key);
    onBytes(values.reduce((sum, value) => sum + value.byteLength, records?.bytes ?? 0));
    try {
      const schemas = read.schemasOf(key);
      const segments = values.length === 0 ? NO_SEGMENTS : decodeSegments(key, values, schemas);
      if (records !== undefined) return loadTable({ contents, records, schemas, key }, segments);
      return { key, timestamp: segments.timestamp as CommitTimestamp, chunks: segments.chunks };
    } catch (error) {
      if (onUnreadable === undefined || !isKhonsuError(error, "KHONSU_STORAGE_CORRUPT")) throw error;
      onUnreadable(key, error);
      return undefined;
    }
  };
  try {
    for (const keys of [read.segments.keys(), read.tables.keys()]) {
      for (const key of keys) {
        const entry = take(key);
        if (entry !== undefined) yield entry;
      }
    }
  } catch (error) {
    throw readFailure(error);
  }
}

function decodeSegments(key: string, values: readonly Uint8Array[], schemas: KeySchemas): Segments {
  const segments = values.map((value, i) => decodeSegment(key, i, value, schemas));
  const chunks = segments.flatMap(({ batches }) => batches);
  for (const chunk of chunks) schemas.checkWidths(chunk);
  return { chunks, timestamp: segments.at(-1)!.header.timestamp };
}
