/** Makes the values of all keys from their records, and from the files that these name. */
import { type CommitTimestamp, isKhonsuError, type LoadOptions, type StoredEntry } from "@khonsu/core";
import { viewOfLoaded } from "@khonsu/core/internal";
import { readFailure } from "./failures.ts";
import { BlockReader } from "./images/block-reader.ts";
import type { PackFiles } from "./images/pack.ts";
import type { SalvageOptions } from "./options.ts";
import type { ReadRecords } from "./read-records.ts";
import { decodeSegment } from "./segments/segment-reader.ts";
import { loadTable, type Segments } from "./tables/load-table.ts";

const NO_SEGMENTS: Segments = { chunks: [], timestamp: 0 };

/** The number of bytes between two reports of a load's progress. */
const PROGRESS_BYTES = 2 ** 20;

export interface LoadSource extends LoadOptions {
  /** The records that the check has read. The load removes each one after its use, to free its memory. */
  readonly read: ReadRecords;
  readonly files: PackFiles | undefined;
  readonly salvage: SalvageOptions | undefined;
  /** Lets the event loop turn. */
  readonly pause: () => Promise<unknown>;
}

export class EntryLoader {
  readonly #source: LoadSource;
  readonly #totalBytes: number;
  #keys = 0;
  #bytes = 0;
  #toldBytes = 0;

  constructor(source: LoadSource) {
    this.#source = source;
    this.#totalBytes = source.read.contents.totals.bytes + source.read.fileBytes;
  }

  /** Visits every key with its rows. */
  async load(visit: (entry: StoredEntry) => void): Promise<void> {
    const { read, pause } = this.#source;
    let pausedBytes = 0;
    for (const keys of [read.segments.keys(), read.tables.keys()]) {
      for (const key of keys) {
        let entry: StoredEntry;
        try {
          entry = read.tables.has(key) ? await this.#tableEntry(key) : this.#plainEntry(key);
        } catch (error) {
          this.#skip(key, error);
          continue;
        }
        visit(entry);
        this.#keys++;
        if (this.#bytes - pausedBytes < PROGRESS_BYTES) continue;
        pausedBytes = this.#bytes;
        await pause();
      }
    }
    this.#bytes = this.#totalBytes;
    this.#report();
  }

  /** Rethrows the error, unless a salvage leaves the key out. */
  #skip(key: string, error: unknown): void {
    const onUnreadable = this.#source.salvage?.onUnreadable;
    if (onUnreadable === undefined || !isKhonsuError(error, "KHONSU_STORAGE_CORRUPT"))
      throw readFailure(error);
    onUnreadable(key, error);
  }

  #plainEntry(key: string): StoredEntry {
    const { chunks, timestamp } = this.#takeSegments(key);
    return { key, timestamp: timestamp as CommitTimestamp, chunks };
  }

  async #tableEntry(key: string): Promise<StoredEntry> {
    const { read, files, salvage } = this.#source;
    const { contents } = read;
    const [stored, records] = [contents.tables.get(key)!, read.tables.get(key)!];
    read.tables.delete(key);
    this.#advance(records.bytes);
    const reader = new BlockReader({
      key,
      packs: records.packs,
      files,
      onBytes: (bytes) => this.#advance(bytes),
    });
    const source = { contents, stored, records, reader, takesIndexes: salvage === undefined };
    const table = viewOfLoaded(await loadTable(source, this.#takeSegments(key)));
    return {
      key,
      timestamp: stored.timestamp as CommitTimestamp,
      table,
      get chunks() {
        return table.rows().batches();
      },
    };
  }

  #takeSegments(key: string): Segments {
    const { read } = this.#source;
    const values = read.segments.get(key);
    if (values === undefined) return NO_SEGMENTS;
    read.segments.delete(key);
    this.#advance(values.reduce((sum, value) => sum + value.byteLength, 0));
    const schemas = read.schemasOf(key);
    const segments = values.map((value, i) => decodeSegment(key, i, value, schemas));
    const chunks = segments.flatMap(({ batches }) => batches);
    for (const chunk of chunks) schemas.checkWidths(chunk);
    return { chunks, timestamp: segments.at(-1)!.header.timestamp };
  }

  /** A block that the image and the log both have is read twice, so the count could pass the total. */
  #advance(bytes: number): void {
    this.#bytes = Math.min(this.#totalBytes, this.#bytes + bytes);
    if (this.#bytes - this.#toldBytes >= PROGRESS_BYTES) this.#report();
  }

  #report(): void {
    this.#toldBytes = this.#bytes;
    this.#source.onProgress?.({ keys: this.#keys, bytes: this.#bytes, totalBytes: this.#totalBytes });
  }
}
