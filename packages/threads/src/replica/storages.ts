/**
 * Durability across threads (TH-12). The opener writes every commit to the real storage, and publishes its
 * progress. For the other members, writing a commit means waiting until the opener has written it.
 */

import { type CommitRecord, type ErrorCode, KhonsuError, type Storage, type StoredEntry } from "@khonsu/core";
import { messageOf } from "@khonsu/core/errors";
import { BEFORE_ANY, claimTable, rowsOfTable, storedTable, viewOfLoaded } from "@khonsu/core/internal";
import { StorageFailure } from "@khonsu/core/replication";
import { sharedBatch } from "../codec/batches.ts";
import { Control, type SharedMemory } from "../log/shared-memory.ts";

/** Stops all members. */
export function publishFailure(memory: SharedMemory, why: string): void {
  memory.writeMessage(Control.failure, why);
  memory.callAttention();
}

export function failureIn(memory: SharedMemory): StorageFailure | undefined {
  const why = memory.readMessage(Control.failure);
  if (why === undefined) return undefined;
  return new StorageFailure(`The store has stopped, and unacknowledged commits may be lost: ${why}`);
}

/** The opener's storage. */
export function publishingStorage(storage: Storage, memory: SharedMemory): Storage {
  const refusal = () => {
    const error = storage.refusal?.();
    memory.writeMessage(Control.refusal, error && `${error.code} ${error.message}`);
    return error;
  };
  return {
    takesRows: storage.takesRows,
    takesDefinitions: storage.takesDefinitions,
    takesMixedIndexTypes: storage.takesMixedIndexTypes,
    ...(storage.refusal === undefined ? {} : { refusal }),
    load: async (visit, options) => {
      const lastCommit = (await storage.load?.((entry) => visit(sharedEntry(entry)), options)) ?? BEFORE_ANY;
      memory.durable = lastCommit;
      return lastCommit;
    },
    write: async (commits) => {
      try {
        await storage.write(commits);
      } catch (error) {
        publishFailure(memory, `its storage failed (${messageOf(error)})`);
        throw error;
      }
      refusal();
      memory.durable = commits.at(-1)!.timestamp;
      memory.notify();
    },
    close: () => storage.close?.(),
  };
}

/** Moves a loaded value to shared memory. The rows of a table keep their ids, and its stored indexes. */
function sharedEntry(entry: StoredEntry): StoredEntry {
  const { key, timestamp, definition, table: view } = entry;
  if (view === undefined) return { key, timestamp, definition, chunks: entry.chunks.map(sharedBatch) };
  if (view.numRows === 0) return entry;
  const table = claimTable(view) ?? storedTable(key, rowsOfTable(view), view);
  const batch = sharedBatch(table.rows.toBatch());
  table.rows.moveTo(batch);
  table.storedChunkRows = view.chunkPlaces;
  return { key, timestamp, definition, chunks: [batch], table: viewOfLoaded(table) };
}

/** The storage of a member that has joined. */
export class RemoteStorage implements Storage {
  readonly takesRows = true;
  readonly takesDefinitions: boolean;
  /** Called when a write starts to wait. */
  onWait: () => void = () => {};
  readonly #memory: SharedMemory;
  #waiting: ({ readonly timestamp: number } & PromiseWithResolvers<void>) | undefined = undefined;

  constructor(memory: SharedMemory, takesDefinitions: boolean) {
    this.#memory = memory;
    this.takesDefinitions = takesDefinitions;
  }

  get isWaiting(): boolean {
    return this.#waiting !== undefined;
  }

  write(commits: readonly CommitRecord[]): Promise<void> | undefined {
    const { timestamp } = commits.at(-1)!;
    if (timestamp <= this.#memory.durable) return undefined;
    this.#waiting = { timestamp, ...Promise.withResolvers<void>() };
    this.onWait();
    return this.#waiting.promise;
  }

  refusal(): KhonsuError | undefined {
    const text = this.#memory.readMessage(Control.refusal);
    if (text === undefined) return undefined;
    const end = text.indexOf(" ");
    return new KhonsuError(text.slice(0, end) as ErrorCode, text.slice(end + 1));
  }

  /** Ends the write if the opener has completed it, or never will. */
  settle(): void {
    const waiting = this.#waiting;
    if (waiting === undefined) return;
    const failure = failureIn(this.#memory);
    if (waiting.timestamp <= this.#memory.durable) waiting.resolve();
    else if (failure !== undefined) waiting.reject(failure);
    else return;
    this.#waiting = undefined;
  }
}
