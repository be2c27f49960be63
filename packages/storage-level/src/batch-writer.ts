/**
 * Writes the batches of a store, one at a time. Each ends with the head (SF-6), follows the files that it
 * names, and precedes the removal of those that it drops (SF-18).
 *
 * The records of checkpoints join the batch of the next group of commits, so that they cost no sync. They
 * get a batch of their own only if no group comes.
 */
import { type CommitTimestamp, isKhonsuError, type KhonsuError } from "@khonsu/core";
import type { StoreContents } from "./contents.ts";
import type { BatchOptions, LevelDatabase } from "./database.ts";
import { failed } from "./failures.ts";
import { storeFormat, writeFormat } from "./format.ts";
import type { NewPack, PackFiles } from "./images/pack.ts";
import { WriteBatch } from "./write-batch.ts";

/** How long records wait for a group of commits, in milliseconds. */
const WAIT_MS = 10;
/** A batch takes no further records of checkpoints once these have so many bytes, or are so many. */
const JOINED_BYTES_MAX = 2 ** 18;
const JOINED_OPERATIONS_MAX = 256;

interface Joiner extends PromiseWithResolvers<void> {
  readonly add: (batch: WriteBatch) => void;
}

export interface WriterOptions {
  readonly database: LevelDatabase;
  readonly contents: StoreContents;
  readonly files: PackFiles | undefined;
  readonly sync: boolean;
  /** The last commit in the database. */
  readonly timestamp: number;
  readonly hasCurrentFormat: boolean;
}

export class BatchWriter {
  readonly database: LevelDatabase;
  /** The last commit in the database, or in the batch that is being built. */
  timestamp: number;
  /** Once a batch has failed, no other is written (SF-8). */
  failure: KhonsuError | undefined = undefined;
  readonly #options: WriterOptions;
  /** False for a store of an earlier release, until its first batch. */
  #hasCurrentFormat: boolean;
  readonly #joiners: Joiner[] = [];
  /** Whether a group is being built or written. */
  #hasGroup = false;
  /** The batch without commits that is being written. It never rejects. */
  #own: Promise<void> | undefined = undefined;
  #timer: ReturnType<typeof setTimeout> | undefined = undefined;
  #waitsForGroups = true;
  #removal: Promise<void> = Promise.resolve();

  constructor(options: WriterOptions) {
    this.database = options.database;
    this.timestamp = options.timestamp;
    this.#options = options;
    this.#hasCurrentFormat = options.hasCurrentFormat;
  }

  /**
   * Writes a group of commits.
   *
   * @param add is called at once. It must await `earlier`, if there is one, before it reads the database.
   * @throws KhonsuError the `failure`
   */
  async commit(
    add: (batch: WriteBatch, earlier?: Promise<void>) => Promise<void> | undefined,
  ): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    this.#hasGroup = true;
    try {
      const batch = new WriteBatch(this.database.isJournaled);
      const adding = add(batch, this.#own);
      if (adding !== undefined) await adding;
      if (this.#own !== undefined) await this.#own;
      await this.#write(batch);
    } catch (error) {
      throw this.fail(error);
    } finally {
      this.#hasGroup = false;
      if (this.#joiners.length > 0) this.#schedule();
    }
  }

  /** Lets `add` put records into a later batch. Resolves once that is written. @throws as `commit` */
  join(add: (batch: WriteBatch) => void): Promise<void> {
    if (this.failure !== undefined) return Promise.reject(this.failure);
    const joiner = { add, ...Promise.withResolvers<void>() };
    this.#joiners.push(joiner);
    this.#schedule();
    return joiner.promise;
  }

  /** Stops the storage. The next commit gets the error. */
  fail(error: unknown): KhonsuError {
    const what = "Cannot write commits; the storage accepts no more writes until it is reopened";
    this.failure ??= isKhonsuError(error, "KHONSU_STORAGE_FULL") ? error : failed(what, error);
    for (const { reject } of this.#joiners.splice(0)) reject(this.failure);
    return this.failure;
  }

  /** Called when no further group will come. */
  stopWaiting(): void {
    this.#waitsForGroups = false;
    this.#schedule();
  }

  /** Resolves once the files that batches have dropped are removed. */
  filesRemoved(): Promise<void> {
    return this.#removal;
  }

  #schedule(): void {
    if (this.#hasGroup || this.#own !== undefined || this.#joiners.length === 0) return;
    if (this.#waitsForGroups) this.#timer ??= setTimeout(() => this.#writeOwn(), WAIT_MS);
    // A microtask later, so that the checkpoints of several tables share the batch.
    else queueMicrotask(() => this.#writeOwn());
  }

  #writeOwn(): void {
    this.#clearTimer();
    if (this.#hasGroup || this.#own !== undefined || this.#joiners.length === 0) return;
    this.#own = this.#write(new WriteBatch())
      .catch((error: unknown) => void this.fail(error))
      .then(() => {
        this.#own = undefined;
        this.#schedule();
      });
  }

  async #write(batch: WriteBatch): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    const { contents, files } = this.#options;
    const joined = this.#addJoiners(batch);
    const options = this.#batchOptions(batch);
    if (!this.#hasCurrentFormat) writeFormat(storeFormat(this.database.isJournaled === true), batch);
    this.#hasCurrentFormat = true;
    contents.finish(this.timestamp as CommitTimestamp, batch);
    if (batch.newFiles.length > 0) await writeFiles(files!, batch.newFiles);
    await this.database.batch(batch.operations, options);
    for (const number of batch.removedFiles) this.#removal = this.#removal.then(() => files?.remove(number));
    if (joined > 0) for (const { resolve } of this.#joiners.splice(0, joined)) resolve();
  }

  /** @returns how many have added their records. They stay in the list until the batch is written. */
  #addJoiners(batch: WriteBatch): number {
    this.#clearTimer();
    const [bytes, { length }] = [batch.bytes, batch.operations];
    let count = 0;
    while (
      count < this.#joiners.length &&
      batch.bytes - bytes < JOINED_BYTES_MAX &&
      batch.operations.length - length < JOINED_OPERATIONS_MAX
    )
      this.#joiners[count++]!.add(batch);
    return count;
  }

  #batchOptions({ removedFiles }: WriteBatch): BatchOptions {
    // A power loss must not bring back a record whose file is gone.
    const sync = this.#options.sync || removedFiles.length > 0;
    if (this.database.isJournaled !== true) return { sync };
    // The journal's version is for the format that the earlier batches have written (SF-17).
    return { sync, journalVersion: this.#hasCurrentFormat ? 2 : 1 };
  }

  #clearTimer(): void {
    if (this.#timer === undefined) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}

async function writeFiles(files: PackFiles, packs: readonly NewPack[]): Promise<void> {
  try {
    for (const pack of packs) await files.write(pack);
  } catch (error) {
    // On a full disk, LevelDB needs this room to open again.
    for (const { number } of packs) await files.remove(number);
    throw error;
  }
}
