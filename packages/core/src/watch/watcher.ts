/**
 * The consumer side of a watch: one event per commit, with the changes to the keys that are watched. The
 * buffer has a limit. A consumer that falls behind gets an error with the timestamp from which another watch
 * can resume.
 */

import type { RecordBatch } from "apache-arrow";
import { TableView } from "../engine/table-view.ts";
import { TableCommit } from "../engine/undo/table-history.ts";
import type { BatchValue } from "../engine/value.ts";
import { batchOfContents } from "../engine/value.ts";
import { KhonsuError } from "../errors.ts";
import type { KeyRange } from "../isolation/predicate.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { type KeySelection, refuseUnknownBounds, toRange } from "../key.ts";
import { isPartitionKey } from "../partition-key.ts";
import { refuseUnknownOptions } from "../unknown-options.ts";
import { type ChangedPart, changedPartOf, isWatched, withoutReplaced } from "./watched-keys.ts";

/** A value as of its commit. */
export type CommittedValue = BatchValue | TableCommit;

/**
 * The keys that a commit wrote, and their values in the same order. The value of a deleted key is undefined.
 */
export interface Committed {
  readonly timestamp: CommitTimestamp;
  readonly keys: readonly string[];
  readonly values: readonly (CommittedValue | undefined)[];
}

export type WatchOptions = KeySelection & {
  /** Begin with the changes after this commit rather than with the next one. */
  readonly fromTimestamp?: CommitTimestamp | undefined;
  /**
   * How many commits the watch buffers for its consumer. Default: 1024; in `@khonsu/threads`, also up to
   * 262,144 more that arrive at once, and again whenever the consumer has caught up.
   * A cluster needs no buffer.
   */
  readonly bufferCommits?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

const WATCH_OPTIONS = ["key", "prefix", "from", "to", "fromTimestamp", "bufferCommits", "signal"];

/**
 * Returns the watched keys.
 *
 * @param more the options that only this kind of store has
 * @throws KhonsuError `KHONSU_INVALID_RANGE`, `KHONSU_INVALID_OPTION`
 * @internal
 */
export function checkWatchOptions(options: WatchOptions, more: readonly string[] = []): KeyRange {
  const [range, known] = [toRange(options), [...WATCH_OPTIONS, ...more]];
  refuseUnknownBounds(options, known);
  refuseUnknownOptions("watch", options, known);
  const { fromTimestamp = 0, bufferCommits = 1 } = options;
  if (!Number.isSafeInteger(bufferCommits) || bufferCommits < 1)
    throw new KhonsuError("KHONSU_INVALID_OPTION", `bufferCommits must be at least 1: ${bufferCommits}`);
  if (!Number.isSafeInteger(fromTimestamp) || fromTimestamp < 0)
    throw new KhonsuError("KHONSU_INVALID_OPTION", `fromTimestamp is a commit timestamp: ${fromTimestamp}`);
  return range;
}

/** A commit's change to one key. */
export interface Change extends ChangedPart {
  readonly kind: "put" | "delete";
  /** The key's rows as of this commit, combined at the first access; undefined after a delete. */
  readonly batch: RecordBatch | undefined;
  /**
   * The rows that the commit has changed, if it changed single rows of a table. Undefined if it wrote the
   * whole value: then `batch` has the new contents.
   */
  readonly rows?: ChangedRows | undefined;
}

/** A commit's changes to the rows of a table. */
export interface ChangedRows {
  /** The rows that were added or replaced, as of this commit. */
  readonly put: RecordBatch;
  /** The keys of the rows that were deleted. `put` has none of them. */
  readonly deletedKeys: readonly unknown[];
}

/** A commit with its changes to the watched keys. There is at least one change. */
export interface CommitEvent {
  readonly timestamp: CommitTimestamp;
  readonly changes: readonly Change[];
}

/**
 * The events of a watch, which can be iterated once. Leaving the loop ends the watch, and so does `await
 * using`.
 */
export interface Watch extends AsyncDisposable {
  /** Resolves once the watch reports the later commits of all clients. That takes time in a cluster. */
  readonly started: Promise<void>;
  /**
   * Waits for the next commit that changes a watched key.
   *
   * @example
   * ```ts
   * await using watch = db.watch({ prefix: "orders/" });
   * const { value: commit } = await watch.next();
   * ```
   */
  next(): Promise<IteratorResult<CommitEvent, undefined>>;
  /**
   * Ends the watch. Leaving a `for await` loop calls it.
   *
   * @example
   * ```ts
   * const watch = db.watch();
   * setTimeout(() => watch.return(), 60_000);
   * for await (const { changes } of watch) console.log(changes.length);
   * ```
   */
  return(): Promise<IteratorResult<CommitEvent, undefined>>;
  [Symbol.asyncIterator](): this;
}

class KeyChange implements Change {
  readonly key: string;
  readonly #value: CommittedValue | undefined;
  #batch: RecordBatch | undefined = undefined;
  #rows: ChangedRows | undefined = undefined;

  constructor(key: string, value: CommittedValue | undefined) {
    this.key = key;
    if (isPartitionKey(key)) Object.assign(this, changedPartOf(key));
    this.#value = value;
    if (value instanceof TableCommit) value.segment.keepForView();
  }

  get kind(): "put" | "delete" {
    return this.#value === undefined ? "delete" : "put";
  }

  get batch(): RecordBatch | undefined {
    const value = this.#value;
    this.#batch ??=
      value instanceof TableCommit ? new TableView(value).rows().toBatch() : value && batchOfContents(value);
    return this.#batch;
  }

  get rows(): ChangedRows | undefined {
    if (this.#rows !== undefined || !(this.#value instanceof TableCommit)) return this.#rows;
    // The event does not keep the view, which holds what it has decoded.
    const view = new TableView(this.#value);
    if (view.isNew) return undefined;
    const put = view.putRows();
    this.#rows = { put, deletedKeys: view.deletedKeys(put) };
    return this.#rows;
  }
}

function eventFor(committed: Committed, range: KeyRange): CommitEvent | undefined {
  const changes: Change[] = [];
  committed.keys.forEach((key, index) => {
    if (isWatched(range, key)) changes.push(new KeyChange(key, committed.values[index]));
  });
  if (changes.length === 0) return undefined;
  return {
    timestamp: committed.timestamp,
    changes: changes.length === 1 ? changes : withoutReplaced(changes),
  };
}

/** How many commits a burst may add to a full buffer. Those of one row then take about 120 MB. */
const BURST_COMMITS_MAX = 2 ** 18;

/** One watch: it buffers the commits that have not been consumed yet, up to a limit. */
export class Watcher implements Watch {
  readonly started: Promise<void> = Promise.resolve();
  readonly #range: KeyRange;
  /** The watch delivers only commits after this one. */
  readonly #after: CommitTimestamp;
  readonly #bufferCommits: number;
  readonly #signal: AbortSignal | undefined;
  readonly #onEnd: () => void;
  /** The events from `#first` on are not consumed yet. `shift` would take quadratic time after a burst. */
  #buffer: (CommitEvent | undefined)[] = [];
  #first = 0;
  /** The size of a full buffer. It is above `#bufferCommits` from a burst until the consumer catches up. */
  #limit: number;
  #allowsBursts = false;
  #pending: {
    resolve: (result: IteratorResult<CommitEvent, undefined>) => void;
    reject: (error: unknown) => void;
  }[] = [];
  #end: { readonly error: unknown } | "done" | undefined = undefined;

  readonly #abort = (): void =>
    this.end(new KhonsuError("KHONSU_ABORTED", "The watch was aborted", { cause: this.#signal?.reason }));

  /**
   * @param after the default of `fromTimestamp`
   * @throws KhonsuError `KHONSU_INVALID_RANGE`, `KHONSU_INVALID_OPTION`
   */
  constructor(options: WatchOptions, after: CommitTimestamp, onEnd: () => void) {
    this.#range = checkWatchOptions(options);
    const { fromTimestamp = after, bufferCommits = 1024, signal } = options;
    this.#after = fromTimestamp;
    this.#bufferCommits = bufferCommits;
    this.#limit = bufferCommits;
    this.#signal = signal;
    this.#onEnd = onEnd;
  }

  /** Takes the past commits, which even a signal that has already aborted does not withhold. */
  start(past: Iterable<Committed>): void {
    this.#signal?.addEventListener("abort", this.#abort, { once: true });
    for (const committed of past) this.offer(committed);
    if (this.#signal?.aborted) this.#abort();
  }

  /** Lets one synchronous step overfill the buffer, since no consumer can keep up within it. */
  allowBursts(): void {
    this.#allowsBursts = true;
  }

  offer(committed: Committed): void {
    if (this.#end !== undefined || committed.timestamp <= this.#after) return;
    const event = eventFor(committed, this.#range);
    if (event === undefined) return;
    const waiting = this.#pending.shift();
    if (waiting !== undefined) waiting.resolve({ done: false, value: event });
    else if (this.#size < this.#limit || this.#beginBurst()) this.#buffer.push(event);
    else this.#overflow();
  }

  /** Ends the iteration after the commits in the buffer: with `error`, or without one if it is undefined. */
  end(error?: unknown): void {
    if (this.#end !== undefined) return;
    this.#end = error === undefined ? "done" : { error };
    this.#onEnd();
    this.#signal?.removeEventListener("abort", this.#abort);
    for (const { resolve, reject } of this.#pending.splice(0)) {
      if (error === undefined) resolve({ done: true, value: undefined });
      else reject(error);
    }
  }

  next(): Promise<IteratorResult<CommitEvent, undefined>> {
    if (this.#size > 0) return Promise.resolve({ done: false, value: this.#take() });
    if (this.#end === undefined) {
      return new Promise((resolve, reject) => this.#pending.push({ resolve, reject }));
    }
    const end = this.#end;
    this.#end = "done";
    if (end === "done") return Promise.resolve({ done: true, value: undefined });
    return Promise.reject(end.error);
  }

  return(): Promise<IteratorResult<CommitEvent, undefined>> {
    this.#buffer.length = this.#first = 0;
    this.end();
    this.#end = "done";
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  get #size(): number {
    return this.#buffer.length - this.#first;
  }

  #take(): CommitEvent {
    const event = this.#buffer[this.#first]!;
    this.#buffer[this.#first++] = undefined;
    if (this.#first >= 64 && this.#first >= this.#size) {
      this.#buffer = this.#buffer.slice(this.#first);
      this.#first = 0;
    }
    this.#lowerLimit();
    return event;
  }

  /** Returns false if the consumer has not caught up since the last burst. */
  #beginBurst(): boolean {
    if (!this.#allowsBursts || this.#limit > this.#bufferCommits) return false;
    this.#limit += BURST_COMMITS_MAX;
    void Promise.resolve().then(() => this.#lowerLimit());
    return true;
  }

  /** After a burst, the consumer may fall `#bufferCommits` behind the closest that it has come. */
  #lowerLimit(): void {
    this.#limit = Math.min(this.#limit, this.#size + this.#bufferCommits);
  }

  #overflow(): void {
    const last = this.#buffer[this.#buffer.length - 1];
    this.end(
      new KhonsuError(
        "KHONSU_WATCH_OVERFLOW",
        `Cannot keep more than ${this.#limit} commits for a watch that is not consumed: continue with fromTimestamp ${last?.timestamp ?? 0}`,
      ),
    );
  }
}
