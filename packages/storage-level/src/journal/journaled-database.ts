/**
 * A LevelDB with a journal. A batch is first written to the journal, with a sync. LevelDB gets it afterwards,
 * without a sync, while the journal writes the next one. After a crash all records of the journal are
 * replayed into LevelDB in order. That restores the last state regardless of which records LevelDB already
 * had, because it never has a batch that the journal lacks (SF-9).
 */
import type { BatchOptions, LevelDatabase } from "../database.ts";
import type { BatchOperation } from "../write-batch.ts";
import { JOURNAL_LIMITS, Journal, type JournalExtent, type JournalLimits } from "./journal.ts";
import { bytesOf } from "./journal-record.ts";
import type { JournalContents } from "./read-journal.ts";

/** The size of the batches in which records are replayed into LevelDB. */
const REPLAYED_OPERATIONS = 1024;

/** Passing this many operations to LevelDB blocks the event loop for about a millisecond. */
const GATHERED_OPERATIONS_MAX = 512;

/** Replaying fewer bytes takes no longer than the syncs that empty the journal. */
const EMPTIED_BYTES_MIN = 2 ** 20;

type IteratorOptions = Parameters<LevelDatabase["iterator"]>[0];

const UNSYNCED = { sync: false };

/** The LevelDB that has the journal. */
export interface Below {
  readonly database: LevelDatabase;
  /** Resolves once everything in the database is in its tables on disk. */
  readonly flush: () => Promise<void>;
}

export class JournaledDatabase implements LevelDatabase {
  readonly pristine: boolean;
  readonly isJournaled = true;
  readonly #below: Below;
  readonly #journal: Journal;
  readonly #limits: JournalLimits;
  /** The operations that are in the journal but not yet submitted to LevelDB, and their size. */
  #pending: BatchOperation[] | undefined = undefined;
  #pendingBytes = 0;
  /** Resolves once LevelDB has applied all submitted batches. */
  #applied: Promise<void> = Promise.resolve();
  /** The number of batches that are in the journal but not in LevelDB. */
  #unapplied = 0;
  #isApplicationDue = false;
  #hasFailed = false;
  /** The batches that are being written, or have failed. The journal may have one that LevelDB never gets. */
  #unfinished = 0;
  #journaledBytes = 0;

  private constructor(below: Below, journal: Journal, limits: JournalLimits) {
    this.#below = below;
    this.#journal = journal;
    this.#limits = limits;
    this.pristine = below.database.pristine ?? true;
  }

  /** Adds a journal to a database that has none. */
  static async create(
    location: string,
    below: Below,
    limits: JournalLimits = JOURNAL_LIMITS,
  ): Promise<JournaledDatabase> {
    // The journal does not cover earlier writes.
    await below.flush();
    return new JournaledDatabase(below, await Journal.create(location, limits), limits);
  }

  /** Replays all journal records into the database, and empties the journal. */
  static async resume(
    location: string,
    contents: JournalContents,
    below: Below,
    limits: JournalLimits = JOURNAL_LIMITS,
  ): Promise<JournaledDatabase> {
    await replay(contents, below.database);
    const journal = Journal.resume(location, contents, limits);
    await journal.clear(below.flush);
    return new JournaledDatabase(below, journal, limits);
  }

  get extent(): JournalExtent {
    return this.#journal.extent;
  }

  /** The database without its journal. Only valid directly after `resume`, when the journal is empty. */
  async withoutJournal(): Promise<LevelDatabase> {
    await this.#journal.close();
    return { ...this.#below.database, isJournaled: true };
  }

  async batch(operations: BatchOperation[], options?: BatchOptions): Promise<void> {
    this.#unfinished++;
    const version = options?.journalVersion ?? 1;
    if (version > this.#journal.version) await this.#journal.advanceTo(version, this.#settle);
    const bytes = bytesOf(operations);
    if (bytes > this.#limits.batchBytesMax) {
      await this.writeDirectly(operations);
      this.#unfinished--;
      return;
    }
    this.#journaledBytes += bytes;
    const written = this.#journal.append(operations, bytes, this.#settle);
    if (this.#isApplicationDue) void this.#apply();
    await written;
    const isDue =
      this.#pendingBytes + bytes >= (this.#limits.gatheredBytes ?? 0) ||
      (this.#pending?.length ?? 0) + operations.length >= GATHERED_OPERATIONS_MAX;
    // LevelDB stays at most two of its batches behind, which bounds the memory.
    if (isDue || this.#hasFailed) await this.#applied;
    this.#gather(operations, bytes);
    this.#unfinished--;
    if (!isDue || this.#isApplicationDue) return;
    this.#isApplicationDue = true;
    // LevelDB gets the batch later in this turn of the event loop, so that the caller's write resolves first
    // and it can send the next one.
    setImmediate(() => {
      this.#isApplicationDue = false;
      void this.#apply();
    });
  }

  async getMany(keys: Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    await this.#apply();
    return this.#below.database.getMany(keys);
  }

  iterator(options: IteratorOptions): AsyncIterable<[Uint8Array, Uint8Array]> {
    return this.#unapplied === 0
      ? this.#below.database.iterator(options)
      : this.#iteratorOnceApplied(options);
  }

  async compact(first: Uint8Array, last: Uint8Array): Promise<void> {
    await this.#apply();
    await this.#below.database.compact?.(first, last);
  }

  /**
   * Closes both. It empties a long journal first, which takes a fraction of the time of its replay. An error
   * in that does not matter, because the journal then keeps its records.
   */
  async close(): Promise<void> {
    if (this.#unfinished === 0 && this.#journaledBytes >= EMPTIED_BYTES_MIN)
      await this.#journal.clear(this.#settle).catch(() => {});
    await this.#apply().catch(() => {});
    await this.#journal.close();
    await this.#below.database.close();
  }

  /**
   * Writes a batch directly, bypassing the journal. The journal is emptied first, or a replay would overwrite
   * the batch with older records.
   */
  async writeDirectly(operations: BatchOperation[]): Promise<void> {
    await this.#journal.clear(this.#settle);
    await this.#below.database.batch(operations, { sync: true });
  }

  async *#iteratorOnceApplied(options: IteratorOptions): AsyncGenerator<[Uint8Array, Uint8Array]> {
    await this.#apply();
    yield* this.#below.database.iterator(options);
  }

  readonly #settle = async (): Promise<void> => {
    await this.#apply();
    await this.#below.flush();
  };

  #gather(operations: readonly BatchOperation[], bytes: number): void {
    if (this.#pending === undefined) this.#unapplied++;
    this.#pending ??= [];
    for (const operation of operations) this.#pending.push(operation);
    this.#pendingBytes += bytes;
  }

  /** Submits the pending batch to LevelDB, after the earlier ones. */
  #apply(): Promise<void> {
    const operations = this.#pending;
    if (operations === undefined) return this.#applied;
    this.#pending = undefined;
    this.#pendingBytes = 0;
    this.#applied = this.#applied.then(() => this.#hand(operations));
    // A later batch reports the error.
    this.#applied.catch(() => {
      this.#hasFailed = true;
    });
    return this.#applied;
  }

  async #hand(operations: BatchOperation[]): Promise<void> {
    await this.#below.database.batch(operations, UNSYNCED);
    this.#unapplied--;
  }
}

async function replay({ records }: JournalContents, database: LevelDatabase): Promise<void> {
  let operations: BatchOperation[] = [];
  for (const record of records) {
    operations.push(...record);
    if (operations.length < REPLAYED_OPERATIONS) continue;
    await database.batch(operations, UNSYNCED);
    operations = [];
  }
  if (operations.length > 0) await database.batch(operations, UNSYNCED);
}
