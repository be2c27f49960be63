/**
 * Group commit. The log writes commits to the storage in commit order, one group at a time; new commits form
 * the next group while one is being written. A commit is acknowledged once its group is durable, and with it
 * every earlier commit that the transaction may have read. After a storage failure the log acknowledges
 * nothing.
 */
import { isKhonsuError, KhonsuError, messageOf } from "../errors.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { CommitRecord, RowsCommitRecord, Storage } from "./storage.ts";

/**
 * Commits that are written together. All callers that wait for one of them share one promise, created for the
 * first caller.
 */
class Group {
  readonly records: RowsCommitRecord[] = [];
  #durable: Promise<void> | undefined = undefined;
  resolve: () => void = () => {};
  reject: (error: KhonsuError) => void = () => {};

  /** The timestamp of the last commit. Only for a group that is not empty. */
  get last(): CommitTimestamp {
    return this.records[this.records.length - 1]!.timestamp;
  }

  whenDurable(): Promise<void> {
    this.#durable ??= new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
    return this.#durable;
  }
}

/** A rejection of `Storage.write` that reaches the waiting commits unchanged. */
export class StorageFailure extends KhonsuError {
  constructor(message: string, cause?: unknown) {
    super("KHONSU_STORAGE_FAILED", message, { cause });
  }
}

export interface CommitLogListener {
  /** Called for each group, in commit order, before its commits are acknowledged. */
  onDurable(upTo: CommitTimestamp): void;
  /** Called once, before the promises of the waiting commits are rejected. */
  onFailure(error: KhonsuError): void;
}

export class CommitLog {
  readonly #storage: Storage;
  readonly #listener: CommitLogListener;
  #gathering = new Group();
  /** The group that the storage is writing. All earlier groups are durable. */
  #writing: Group | undefined = undefined;
  #isPumping = false;
  #durable: CommitTimestamp;
  #failure: KhonsuError | undefined = undefined;

  constructor(storage: Storage, lastCommit: CommitTimestamp, listener: CommitLogListener) {
    this.#storage = storage;
    this.#durable = lastCommit;
    this.#listener = listener;
  }

  /** All commits up to this one are durable. */
  get durable(): CommitTimestamp {
    return this.#durable;
  }

  get failure(): KhonsuError | undefined {
    return this.#failure;
  }

  /** Adds a commit to the next group. Timestamps must increase with each call. */
  append(record: RowsCommitRecord): void {
    this.#gathering.records.push(record);
    if (!this.#isPumping) {
      this.#isPumping = true;
      // A microtask later, so that commits of the same turn of the event loop form one group.
      queueMicrotask(() => this.#pump());
    }
  }

  /** Resolves once all commits up to `timestamp` are durable; rejects with `KHONSU_STORAGE_FAILED`. */
  whenDurable(timestamp: CommitTimestamp): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (timestamp <= this.#durable) return Promise.resolve();
    const writing = this.#writing;
    return writing !== undefined && timestamp <= writing.last
      ? writing.whenDurable()
      : this.#gathering.whenDurable();
  }

  async #pump(): Promise<void> {
    while (this.#gathering.records.length > 0 && this.#failure === undefined) {
      const group = this.#gathering;
      this.#gathering = new Group();
      this.#writing = group;
      try {
        // Mutations of kind `rows` are only created for a storage that supports them.
        await this.#storage.write(group.records as readonly CommitRecord[]);
      } catch (cause) {
        this.#fail(cause);
        break;
      }
      this.#acknowledge(group);
    }
    this.#isPumping = false;
  }

  #acknowledge(group: Group): void {
    this.#writing = undefined;
    this.#durable = group.last;
    this.#listener.onDurable(group.last);
    group.resolve();
  }

  #fail(cause: unknown): void {
    this.#failure = failureOf(cause);
    const groups = [this.#writing, this.#gathering];
    this.#writing = undefined;
    this.#gathering = new Group();
    this.#listener.onFailure(this.#failure);
    for (const group of groups) group?.reject(this.#failure);
  }
}

function failureOf(cause: unknown): KhonsuError {
  if (cause instanceof StorageFailure) return cause;
  // The rejected commits are already visible, so the store must stop even if the storage is merely full.
  if (isKhonsuError(cause, "KHONSU_STORAGE_FULL"))
    return new KhonsuError(cause.code, `${cause.message}. The store has stopped: open it again`, { cause });
  const message = "The storage failed and the store has stopped: unacknowledged commits may be lost";
  return new StorageFailure(`${message}. ${messageOf(cause)}`, cause);
}
