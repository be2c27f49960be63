/**
 * Takes the checkpoints of tables. A checkpoint takes the image of a table between two commits, and writes
 * its changed blocks in the background. It then publishes the image, and deletes the log before it. Commits
 * continue all the while, and none waits for more than a few of its records (SF-11).
 */
import type { RowsMutation } from "@khonsu/core";
import { CHUNK_ROWS } from "@khonsu/core/internal";
import type { BatchWriter } from "../batch-writer.ts";
import type { StoreContents } from "../contents.ts";
import { isLackOfSpace, lacksDescriptors } from "../failures.ts";
import { CHECKPOINT_FILE_BYTES_MIN, type NewPack, type PackFiles } from "../images/pack.ts";
import { ImageWrite, type TableState } from "../images/stored-image.ts";
import type { Space } from "../options.ts";
import type { WriteBatch } from "../write-batch.ts";
import { builtParts, type StoredTable } from "./stored-table.ts";
import { stateAfter } from "./table-change.ts";

/** A lighter log needs no checkpoint. */
const WEIGHT_MIN = 2 ** 15;
/** Checkpoints write blocks again for about so many bytes for each byte that the log weighs. */
const BYTES_PER_WEIGHT = 8;
/** A checkpoint also lists the blocks that have not changed, and commits wait while it does. */
const WEIGHT_PER_BLOCK = 512;
/** What the syncs of a checkpoint's file cost. A small table must not get so long a log, however. */
const FILE_WEIGHT = 2 ** 17;
/** A checkpoint of a small table mostly waits for the next batch, so several tables take theirs at once. */
const RUNNING_MAX = 16;
/** Commits get a turn once blocks with so many bytes have been encoded. A block is never interrupted. */
const BYTES_PER_STEP = 2 ** 18;
/** The sync of a commit waits for whatever the disk is writing, so a file is synced in small parts. */
const SYNCED_BYTES_MAX = 2 ** 20;
/** This is half of what a checkpoint may use of the default reserve. */
const FULL_MOVED_BYTES_MAX = 2 ** 24;
/** Bounds the deletions in one batch. */
const TRIMMED_MAX = 256;

export interface CheckpointOptions {
  readonly contents: StoreContents;
  readonly writer: BatchWriter;
  readonly files: PackFiles | undefined;
  readonly space: Space | undefined;
}

export class Checkpoints {
  readonly #options: CheckpointOptions;
  /** The tables that were due when they were last looked at, oldest first. */
  readonly #due = new Set<StoredTable>();
  readonly #running = new Map<StoredTable, Promise<void>>();
  #isClosing = false;

  constructor(options: CheckpointOptions) {
    this.#options = options;
  }

  /** Called after the table has changed. */
  notice(stored: StoredTable): void {
    if (!this.#running.has(stored) && (stored.hasGarbage || this.#needsImage(stored))) this.#due.add(stored);
  }

  /**
   * Begins the checkpoints that are due. A table that has commits on their way to the storage has to wait
   * for the group with these.
   *
   * @param lastOf the last mutation of a table in the group that was just added to a batch
   */
  start(lastOf?: (key: string) => RowsMutation | undefined): void {
    for (const stored of this.#due) {
      if (this.#running.size === RUNNING_MAX || this.#options.writer.failure !== undefined) return;
      this.#due.delete(stored);
      if (this.#options.contents.tables.get(stored.key) !== stored) continue;
      const state = this.#needsImage(stored) ? stateOf(stored, lastOf?.(stored.key)) : undefined;
      if (state !== undefined || stored.hasGarbage) this.#run(stored, state);
    }
  }

  /** Resolves once no checkpoint is running. */
  async settle(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running.values());
  }

  /** Takes a checkpoint of each table that would otherwise slow the next opening. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await this.settle();
    for (const stored of this.#options.contents.tables.values()) this.notice(stored);
    this.start();
    await this.settle();
  }

  #needsImage(stored: StoredTable): boolean {
    const { log, source, savedParts, triedParts } = stored;
    if (log.weight >= WEIGHT_MIN && (this.#isClosing || log.weight >= dueWeightOf(stored))) return true;
    // Opening would have to build indexes that the image lacks, or there is no image at all.
    if (source === undefined || source.numRows < CHUNK_ROWS) return false;
    return builtParts(source) > (this.#isClosing ? savedParts : triedParts);
  }

  #run(stored: StoredTable, state: TableState | undefined): void {
    const checkpoint = new Checkpoint(this.#options, stored);
    const running = checkpoint.run(state).then((hasSucceeded) => {
      this.#running.delete(stored);
      if (hasSucceeded && !this.#isClosing) this.notice(stored);
      this.start();
    });
    this.#running.set(stored, running);
  }
}

/** The weight at which the log has paid for the next checkpoint, if that costs as much as the last one. */
function dueWeightOf({ rewrittenBytes, blockCount, savedBytes, retryWeight }: StoredTable): number {
  const ofBlocks = rewrittenBytes / BYTES_PER_WEIGHT + blockCount * WEIGHT_PER_BLOCK;
  return Math.max(ofBlocks, Math.min(FILE_WEIGHT, savedBytes / 2), retryWeight);
}

/** The table as of its last commit in the storage. Undefined if it is not at hand. */
function stateOf({ source, timestamp }: StoredTable, last: RowsMutation | undefined): TableState | undefined {
  if (last !== undefined) return stateAfter(last, timestamp);
  return source !== undefined && source.timestamp <= timestamp
    ? { rows: source.rows, table: source }
    : undefined;
}

/**
 * An image with only what frees the space of deleted rows. It moves blocks out of a few sparse packs, unless
 * the last checkpoint has found no room for that.
 */
function imageForFullDisk(state: TableState, stored: StoredTable): ImageWrite {
  const movedBytesMax = stored.retryWeight > 0 ? 0 : FULL_MOVED_BYTES_MAX;
  return new ImageWrite(state, 0, (blocks) => stored.reusableAmong(blocks, movedBytesMax));
}

/** One checkpoint of one table. */
class Checkpoint {
  readonly #options: CheckpointOptions;
  readonly #stored: StoredTable;
  /** The image that this one replaces. */
  readonly #former: StoredTable["image"];
  /** The packs with files that have no record yet. */
  #files: NewPack[] = [];
  /** The numbers of the packs that are records, and that no image needs yet. */
  #records: number[] = [];
  /** How much more each step does, so that the checkpoint outruns a log that grows fast. */
  #extraBytes = 0;

  constructor(options: CheckpointOptions, stored: StoredTable) {
    this.#options = options;
    this.#stored = stored;
    this.#former = stored.image;
  }

  /**
   * Resolves with false after a failure, which loses nothing: the table keeps its image and its log.
   *
   * @param state undefined if there are only obsolete records to delete
   */
  async run(state: TableState | undefined): Promise<boolean> {
    const stored = this.#stored;
    const { writer } = this.#options;
    try {
      if (state !== undefined) await this.#writeImage(state);
      // The batch that has made the garbage may not be written yet, so this joins at least one.
      while (stored.hasGarbage) {
        const ranges = stored.deadRanges.splice(0);
        do await writer.join((batch) => stored.trim(TRIMMED_MAX, batch));
        while (stored.obsolete.length > 0);
        for (const [first, last] of ranges) await writer.database.compact?.(first, last);
      }
      return true;
    } catch (error) {
      // A shortage may pass, so the table tries again once its log has doubled.
      if (!isLackOfSpace(error) && !lacksDescriptors(error)) writer.fail(error);
      stored.retryWeight = 2 * stored.log.weight;
      stored.savedParts = 0;
      await this.#discardPacks().catch(() => {});
      return false;
    }
  }

  /** False once a commit has deleted the table, or has given it a new image. */
  get #isCurrent(): boolean {
    const stored = this.#stored;
    return stored.image === this.#former && this.#options.contents.tables.get(stored.key) === stored;
  }

  async #writeImage(state: TableState): Promise<void> {
    const stored = this.#stored;
    const { timestamp } = stored;
    const { contents, writer, space } = this.#options;
    const image =
      space?.refusal() === undefined
        ? new ImageWrite(state, Number.POSITIVE_INFINITY, (blocks) => stored.reusableAmong(blocks))
        : imageForFullDisk(state, stored);
    stored.noteParts(stored.source === undefined ? 0 : builtParts(stored.source));
    if (!image.hasIndexes) stored.savedParts = 0;
    const packer = contents.tables.newPacker();
    let work = 0;
    // The batch of the present group goes first.
    await this.#pause();
    if (!this.#isCurrent) return;
    for (const step of image.saving(packer)) {
      work += step;
      if (packer.isFull && image.description === undefined) await this.#store(packer.take()!);
      else if (work >= BYTES_PER_STEP + this.#extraBytes) await this.#pause();
      else continue;
      work = 0;
      if (!this.#isCurrent) return this.#discardPacks();
    }
    const last = packer.take()!;
    const isLastFile = await this.#writeFile(last);
    await writer.join((batch) => {
      if (!this.#isCurrent) return;
      if (!isLastFile) stored.writePack(last, false, batch);
      this.#publish(image, timestamp, batch);
    });
    await this.#discardPacks();
  }

  async #pause(): Promise<void> {
    const { log } = this.#stored;
    const { weight } = log;
    await this.#options.files?.pause();
    this.#extraBytes = BYTES_PER_WEIGHT * Math.max(0, log.weight - weight);
  }

  #publish(image: ImageWrite, timestamp: number, batch: WriteBatch): void {
    const stored = this.#stored;
    for (const pack of this.#files) stored.writePack(pack, true, batch);
    // The batch may reach the disk even if it fails, so the packs are no longer this checkpoint's to delete.
    [this.#files, this.#records] = [[], []];
    this.#options.contents.retireSegments(stored, batch);
    stored.writeImage(image, timestamp, batch);
  }

  async #store(pack: NewPack): Promise<void> {
    if (await this.#writeFile(pack)) return;
    await this.#options.writer.join((batch) => {
      if (!this.#isCurrent) return;
      this.#stored.writePack(pack, false, batch);
      this.#records.push(pack.number);
    });
  }

  /** Returns false for a pack that has to be a record. @throws Error if the disk has no room for it */
  async #writeFile(pack: NewPack): Promise<boolean> {
    const { files, space } = this.#options;
    if ((await space?.hasRoomFor?.(pack.size)) === false)
      throw new Error("There is no space left for a pack");
    if (files === undefined || pack.size < CHECKPOINT_FILE_BYTES_MIN) return false;
    this.#files.push({ ...pack, pieces: [] });
    await files.write(pack, SYNCED_BYTES_MAX + 2 * this.#extraBytes);
    return true;
  }

  async #discardPacks(): Promise<void> {
    const { files, writer } = this.#options;
    for (const { number } of this.#files.splice(0)) await files!.remove(number);
    const records = this.#records.splice(0);
    if (records.length > 0)
      await writer.join((batch) => {
        for (const number of records) this.#stored.deletePack(number, batch);
      });
  }
}
