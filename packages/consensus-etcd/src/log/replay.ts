/**
 * Brings a replica up to date from the entries that the watch and the appender report, by reading missing
 * entries, or from a checkpoint if they were deleted.
 *
 * ET-8: a barrier is a linearizable read of all entries after the last one that was applied. It begins after
 * the barrier was requested, so nothing that was decided before is missing.
 *
 * ET-10: the last entry that was applied is reread each time. If etcd has a different entry at that position,
 * or has neither the entry nor a newer checkpoint, the replica stops.
 */
import type { LogApplication } from "@khonsu/cluster";
import { EtcdError } from "../errors.ts";
import type { Appender, StoredEntry } from "./appender.ts";
import type { Applier, Pausing, Position } from "./applier.ts";
import type { Checkpointing } from "./checkpointing.ts";
import type { EtcdCheckpoints } from "./checkpoints.ts";
import { asError, type Fence } from "./fence.ts";
import { type Keys, numberIn } from "./keys.ts";
import { type RangeRead, REQUEST_BYTES_MAX, type Read, type SharedRequests } from "./shared-requests.ts";
import type { StoredCheckpoint } from "./stored-checkpoint.ts";

export interface ReplayOptions {
  readonly group: number;
  readonly keys: Keys;
  readonly requests: SharedRequests;
  readonly applier: Applier;
  readonly appender: () => Appender;
  readonly checkpoints: EtcdCheckpoints;
  readonly fence: Fence;
  readonly application: LogApplication;
  readonly checkpointing: () => Checkpointing;
}

interface ReadEntries {
  readonly position: Position;
  /** The entry at that position, and those after it. */
  readonly read: readonly [RangeRead, RangeRead];
}

/** The maximum number of entries per read. The range ends there too, because etcd scans beyond a `limit`. */
const READ_MAX = 16;

export class LogReplay {
  readonly #options: ReplayOptions;
  /** The pending read of new entries whose first request has not been sent yet. */
  #reading: Promise<void> | undefined = undefined;
  /** The request that has not been sent yet. All pending reads share it. */
  #unsent: Promise<ReadEntries> | undefined = undefined;
  /** Set while a checkpoint replaces the state, or while the application prepares a command. */
  #busy: Promise<void> | undefined = undefined;
  #readMax = READ_MAX;
  /** The expected size of the next entries, so that the large reads of several groups share no request. */
  #entryBytes = 0;
  /** The runs of `#readOn` whose last read has found missing entries. They overlap, and end separately. */
  readonly #lagging = new Set<symbol>();

  constructor(options: ReplayOptions) {
    this.#options = options;
  }

  /**
   * How many entries to read at once. It is 1 after a failure, and stays low while entries are large: a read
   * that a slow link cannot carry within its timeout would otherwise be repeated for ever.
   */
  get readMax(): number {
    return this.#readMax;
  }

  /** Whether a read has found missing entries, until they are applied or its next request fails. */
  get isLagging(): boolean {
    return this.#lagging.size > 0;
  }

  /** @returns false if entries before these are missing, or while the application is busy */
  learn(entries: readonly StoredEntry[]): boolean {
    if (this.#busy !== undefined) return false;
    const learning = this.#learning(entries);
    const step = this.#options.fence.guard(() => learning.next(), undefined);
    if (step === undefined || step.done === true) return step?.value ?? true;
    this.#busy = this.#continueAfter(step.value, learning);
    // The entries that the watch reports during the pause are read afterwards.
    this.#busy.then(() => this.catchUp()).catch(() => {});
    return false;
  }

  async #continueAfter(preparing: Promise<void>, learning: Pausing<boolean>): Promise<void> {
    const { fence } = this.#options;
    try {
      await preparing;
      while (fence.reason === undefined) {
        const step = learning.next();
        if (step.done === true) break;
        await step.value;
      }
    } catch (error) {
      fence.stop(asError(error));
    } finally {
      this.#busy = undefined;
    }
  }

  *#learning(entries: readonly StoredEntry[]): Pausing<boolean> {
    const { appender, applier, fence } = this.#options;
    let isWhole = true;
    for (const entry of entries) isWhole &&= yield* this.#learningOne(entry);
    for (let isNext = true; isNext && fence.reason === undefined;) {
      // This entry was stored before this replica had seen the preceding entries.
      const stored = appender().storedAt(applier.position.number + 1);
      isNext = stored !== undefined && (yield* this.#learningOne(stored));
    }
    return isWhole;
  }

  *#learningOne({ key, modRevision, value }: StoredEntry): Pausing<boolean> {
    const { applier, checkpointing, fence } = this.#options;
    if (fence.reason !== undefined) return true;
    const { applied, position } = applier;
    const isNext = yield* applier.learning(numberIn(key), modRevision, value);
    if (applier.position !== position) checkpointing().onApplied(applier.applied - applied, value.length);
    return isNext;
  }

  /**
   * Applies everything that was decided before the call, from a checkpoint if entries are missing. Calls made
   * before the first read is sent share that read.
   */
  catchUp(): Promise<void> {
    const run = Symbol();
    this.#reading ??= this.#readOn(run).finally(() => this.#lagging.delete(run));
    return this.#reading;
  }

  async #readOn(run: symbol): Promise<void> {
    // The last entry of the log, once a read has seen it. Entries that are appended later are not waited for.
    let end = Number.POSITIVE_INFINITY;
    for (let isDone = false; !isDone && this.#options.fence.reason === undefined;) {
      const { position, read } = await this.#readNext();
      const [last, next] = read;
      const [found] = last.kvs;
      if (found === undefined || next.count > 0) this.#lagging.add(run);
      else this.#lagging.delete(run);
      if (found?.modRevision === position.revision) {
        if (next.count < READ_MAX) end = Math.min(end, position.number + next.count);
        isDone = this.learn(next.kvs) && position.number + next.kvs.length >= end;
      } else if (found !== undefined) this.#options.fence.stop(lost(position));
      // The watch may have been faster.
      else if (this.#options.applier.position === position) this.#busy ??= this.#restoreAfter(position);
      await this.#busy;
    }
  }

  /** Reads the last entry that was applied, which must still exist, and those after it. */
  #readNext(): Promise<ReadEntries> {
    const { applier, group, keys, requests } = this.#options;
    this.#unsent ??= new Promise((resolve, reject) => {
      let isSent = false;
      const next: Read["next"] = (bytesMax) => {
        const count = this.#readMax;
        const bytes = Math.min(count * this.#entryBytes, REQUEST_BYTES_MAX);
        if (isSent || bytes > bytesMax) return undefined;
        isSent = true;
        this.#reading = this.#unsent = undefined;
        const { position } = applier;
        const { end, key } = keys.entries(group, position.number + 1, position.number + 1 + READ_MAX);
        return {
          request: [
            { key: keys.entry(group, position.number), keysOnly: true },
            { key, rangeEnd: end, limit: BigInt(count) },
          ],
          bytes,
          settle: (read) => {
            if (read instanceof EtcdError) {
              [this.#readMax, this.#entryBytes] = [1, REQUEST_BYTES_MAX];
              reject(read);
            } else {
              this.#entryBytes = Math.max(0, ...read[1].kvs.map(({ value }) => value.length));
              const fitting = Math.floor(REQUEST_BYTES_MAX / this.#entryBytes);
              this.#readMax = Math.max(1, Math.min(fitting, 2 * count, READ_MAX));
              resolve({ position, read });
            }
          },
        };
      };
      requests.read({ next });
    });
    return this.#unsent;
  }

  /** Replaces the state with the newest checkpoint, because etcd lacks the entry at `position`. */
  async #restoreAfter(position: Position): Promise<void> {
    const { appender, applier, checkpointing, checkpoints, fence } = this.#options;
    try {
      const isNewer = await checkpoints.read(async (checkpointData) => {
        if (checkpointData.position.number <= position.number) return false;
        if (!(await this.#take(checkpointData))) return true;
        fence.guard(() => {
          applier.jump(checkpointData.position, checkpointData.applied, checkpointData.remainder());
          appender().onRestored(checkpointData.position.number);
          checkpointing().onRestored();
        }, undefined);
        return true;
      });
      if (isNewer !== true) fence.stop(lost(position));
    } finally {
      this.#busy = undefined;
    }
  }

  /**
   * Passes a checkpoint to the application.
   *
   * @returns false if it was replaced meanwhile, or if the application cannot use it and the replica has
   *   stopped
   * @throws EtcdError if the checkpoint could not be read; the state is then unchanged
   */
  async #take(checkpointData: StoredCheckpoint): Promise<boolean> {
    const { application, fence } = this.#options;
    try {
      if (application.restoreFrom !== undefined) await application.restoreFrom(checkpointData.pieces());
      else {
        const pieces: Uint8Array[] = [];
        for await (const piece of checkpointData.pieces()) pieces.push(piece);
        application.restore(Buffer.concat(pieces));
      }
      return fence.reason === undefined;
    } catch (error) {
      if (checkpointData.isReplaced) return false;
      if (checkpointData.failure?.retryable) throw checkpointData.failure;
      fence.stop(checkpointData.failure ?? asError(error));
      return false;
    }
  }
}

function lost({ number }: Position): EtcdError {
  return new EtcdError(
    "KHONSU_LOG_DIVERGED",
    `etcd has lost entry ${number}, which was applied here: it was restored from a backup, or replaced`,
  );
}
