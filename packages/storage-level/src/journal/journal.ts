/**
 * The journal, a write-ahead log in front of a LevelDB. Each write batch becomes a record, which is durable
 * before LevelDB gets the batch. Two files are used alternately. A file is reused only once all its records
 * are in LevelDB's tables on disk (SF-9). So the two files have every batch that LevelDB may lose in a crash.
 */

import type { JournalVersion } from "../database.ts";
import type { BatchOperation } from "../write-batch.ts";
import { syncDirectory } from "./durable-file.ts";
import { FILE_HEADER_BYTES, JournalFile, pathOf, RECORD_FORMATS } from "./journal-file.ts";
import type { JournalContents } from "./read-journal.ts";

/** Sizes, in bytes. */
export interface JournalLimits {
  /** The size of a file. The journal switches files if a record does not fit. Default: 8 MiB. */
  readonly fileBytesMax: number;
  /**
   * Larger batches bypass the journal, because writing them twice would take longer than a sync of LevelDB.
   * Default: 1 MiB.
   */
  readonly batchBytesMax: number;
  /** Batches are passed to LevelDB together once they reach this size. Default: each is passed separately. */
  readonly gatheredBytes?: number;
}

export const JOURNAL_LIMITS: JournalLimits = {
  fileBytesMax: 2 ** 23,
  batchBytesMax: 2 ** 20,
  gatheredBytes: 2 ** 18,
};

/** How far a journal has been written. No part of it ever decreases. */
export interface JournalExtent {
  /** The number of the next record. */
  readonly next: number;
  /** The sizes of both files, by index. */
  readonly sizes: readonly [number, number];
}

const SPARE_BYTES = 2 ** 19;

/** Resolves once all batches whose `append` has resolved are in LevelDB's tables on disk. */
export type Settle = () => Promise<void>;

export class Journal {
  readonly #files: readonly [JournalFile, JournalFile];
  readonly #limits: JournalLimits;
  /** Holds the one record that is being written. */
  readonly #spare = Buffer.allocUnsafeSlow(SPARE_BYTES);
  #current: JournalFile;
  /** The number of the next record. */
  #next: number;
  /** Resolves once all records of the other file are in LevelDB's tables. */
  #settling: Promise<void> = Promise.resolve();

  private constructor(
    files: readonly [JournalFile, JournalFile],
    newest: 0 | 1,
    next: number,
    limits: JournalLimits,
  ) {
    this.#files = files;
    this.#current = files[newest];
    this.#next = next;
    this.#limits = limits;
  }

  /** Creates the journal of a database that has none. Its two files are durable when this resolves. */
  static async create(location: string, limits: JournalLimits): Promise<Journal> {
    const none = { version: 1, first: 0, settled: 0, salt: 0 } as const;
    const files = [
      new JournalFile(pathOf(location, 0), none),
      new JournalFile(pathOf(location, 1), none),
    ] as const;
    await files[0].begin(none.version, 0, 0);
    await files[1].begin(none.version, 1, 1);
    await syncDirectory(location);
    return new Journal(files, 1, 1, limits);
  }

  /** Opens the journal that `contents` was read from. `clear` must be called before the first `append`. */
  static resume(
    location: string,
    { headers, newest, next }: JournalContents,
    limits: JournalLimits,
  ): Journal {
    const files = [
      new JournalFile(pathOf(location, 0), headers[0]),
      new JournalFile(pathOf(location, 1), headers[1]),
    ] as const;
    return new Journal(files, newest, next, limits);
  }

  /** Whether all records are in LevelDB's tables on disk. */
  get isEmpty(): boolean {
    return this.#current.header.settled === this.#next;
  }

  /** It is durable while no `append` is in progress. */
  get extent(): JournalExtent {
    return { next: this.#next, sizes: [this.#files[0].size, this.#files[1].size] };
  }

  get version(): JournalVersion {
    return this.#current.header.version;
  }

  /**
   * Changes the layout of later records. An earlier release would overlook them, so the database's new
   * format, which it refuses, must be in LevelDB's tables first (SF-17).
   */
  async advanceTo(version: JournalVersion, settle: Settle): Promise<void> {
    await (this.isEmpty ? settle() : this.clear(settle));
    await this.#current.begin(version, this.#next, this.#next);
  }

  /**
   * Writes `operations` as the next record, which is durable when this resolves. Calls must not overlap.
   *
   * @param bytes `bytesOf` the operations
   */
  append(operations: readonly BatchOperation[], bytes: number, settle: Settle): Promise<void> {
    const { end } = this.#current;
    if (end === FILE_HEADER_BYTES || end + bytes <= this.#limits.fileBytesMax) return this.#write(operations);
    return this.#switchFile(settle).then(() => this.#write(operations));
  }

  /** Empties the journal once LevelDB has all its records on disk. */
  async clear(settle: Settle): Promise<void> {
    if (this.isEmpty) return;
    await this.#settling;
    await settle();
    await this.#begin(this.#next);
  }

  async close(): Promise<void> {
    await this.#settling.catch(() => {});
    for (const file of this.#files) await file.close();
  }

  #write(operations: readonly BatchOperation[]): Promise<void> {
    const { version, salt, first } = this.#current.header;
    const position = { at: this.#current.end, sequence: this.#next++, salt, first };
    return this.#current.append(RECORD_FORMATS[version].encode(operations, position, this.#allocate));
  }

  readonly #allocate = (size: number): Buffer =>
    size <= SPARE_BYTES ? this.#spare.subarray(0, size) : Buffer.allocUnsafe(size);

  /** Switches to the other file. LevelDB then writes the records of this one to its tables. */
  async #switchFile(settle: Settle): Promise<void> {
    await this.#settling;
    await this.#begin(this.#current.header.first);
    this.#settling = settle();
    // Callers that await `#settling` later get the error.
    this.#settling.catch(() => {});
  }

  async #begin(settled: number): Promise<void> {
    const other = this.#files[this.#current === this.#files[0] ? 1 : 0];
    await other.begin(this.version, this.#next, settled);
    this.#current = other;
  }
}
