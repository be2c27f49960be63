/**
 * Publishes the commits of a store: writes them to the storage, if there is one, and delivers them to present
 * and future watches once they are durable, so that no consumer acts on a change that a crash undoes. Both
 * happen in commit order (IS-12 in docs/internals/spec/isolation.md).
 */

import { KhonsuError } from "../errors.ts";
import { BEFORE_ANY, type CommitTimestamp } from "../isolation/timestamp.ts";
import { CommitLog } from "../storage/commit-log.ts";
import { mutationsOf } from "../storage/mutation.ts";
import type { Storage } from "../storage/storage.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { type Watch, Watcher, type WatchOptions } from "../watch/watcher.ts";
import { CommitHistory, committedOf, type HistoryLimits, type WeighedCommit } from "./commit-history.ts";

export interface PublicationOptions {
  /** Without a storage, commits count as durable immediately. */
  readonly storage: Storage | undefined;
  /** What is kept for watches that begin in the past. */
  readonly historyLimits: HistoryLimits;
  readonly lastCommit: CommitTimestamp;
  /** Called once, before the promises of the waiting commits are rejected. */
  readonly onFailure: (error: KhonsuError) => void;
}

export class Publication {
  readonly #log: CommitLog | undefined;
  readonly #takesRows: boolean;
  readonly #watchers = new Set<Watcher>();
  readonly #historyLimits: HistoryLimits;
  #history: CommitHistory;
  /** Commits that are visible to transactions but not yet durable, in commit order. */
  #unpublished: WeighedCommit[] = [];

  constructor({ storage, historyLimits, lastCommit, onFailure }: PublicationOptions) {
    this.#historyLimits = historyLimits;
    this.#history = new CommitHistory(historyLimits, lastCommit);
    this.#takesRows = storage?.takesRows === true;
    if (storage === undefined) return;
    const onDurable = (upTo: CommitTimestamp) => this.#publishUpTo(upTo);
    this.#log = new CommitLog(storage, lastCommit, { onDurable, onFailure });
  }

  /** All commits up to this one are durable; undefined without a storage. */
  get durable(): CommitTimestamp | undefined {
    return this.#log?.durable;
  }

  get watchers(): number {
    return this.#watchers.size;
  }

  isDurable(timestamp: CommitTimestamp): boolean {
    return this.#log === undefined || this.#log.durable >= timestamp;
  }

  /** Resolves once all commits up to `timestamp` are durable; rejects with `KHONSU_STORAGE_FAILED`. */
  whenDurable(timestamp: CommitTimestamp): Promise<void> {
    return this.#log === undefined ? Promise.resolve() : this.#log.whenDurable(timestamp);
  }

  /** Publishes a commit and its writes. Timestamps must increase with each call. */
  committed(timestamp: CommitTimestamp, entries: readonly Entry[]): void {
    if (this.#log !== undefined) this.#store(this.#log, timestamp, entries);
    else if (this.#watchers.size > 0) this.#publish(committedOf(timestamp, entries));
    else this.#history.addWrites(timestamp, entries);
  }

  #store(log: CommitLog, timestamp: CommitTimestamp, entries: readonly Entry[]): void {
    const committed = committedOf(timestamp, entries);
    log.append({ timestamp, mutations: mutationsOf(entries, committed.values, this.#takesRows) });
    this.#unpublished.push(committed);
  }

  /** Continues after `lastCommit`, whose predecessors are unknown. All watches end with `error`. */
  skipTo(lastCommit: CommitTimestamp, error: KhonsuError): void {
    this.#unpublished = [];
    this.end(error);
    this.#history = new CommitHistory(this.#historyLimits, lastCommit);
    this.#log?.append({ timestamp: lastCommit, mutations: [] });
  }

  /**
   * @param after a watch without `fromTimestamp` omits the commits up to this one
   * @throws KhonsuError `KHONSU_WATCH_TOO_OLD`; as `Watcher`
   */
  watch(options: WatchOptions, after = BEFORE_ANY): Watch {
    const watcher: Watcher = new Watcher(options, after, () => this.#watchers.delete(watcher));
    const { fromTimestamp } = options;
    if (fromTimestamp !== undefined && fromTimestamp < this.#history.forgottenUpTo) {
      const why = `commits up to ${this.#history.forgottenUpTo} are no longer retained`;
      throw new KhonsuError("KHONSU_WATCH_TOO_OLD", `Cannot watch from ${fromTimestamp}: ${why}`);
    }
    this.#watchers.add(watcher);
    watcher.start(fromTimestamp === undefined ? [] : this.#history);
    return watcher;
  }

  /** Ends all watches, with `error` if there is one. */
  end(error: KhonsuError | undefined): void {
    for (const watcher of [...this.#watchers]) watcher.end(error);
  }

  /** Waits until all commits up to `lastCommit` are durable or have failed, and ends all watches. */
  async close(lastCommit: CommitTimestamp): Promise<void> {
    await this.#log?.whenDurable(lastCommit).catch(() => {});
    this.end(this.#log?.failure);
  }

  #publish(committed: WeighedCommit): void {
    for (const watcher of this.#watchers) watcher.offer(committed);
    this.#history.addCommit(committed);
  }

  #publishUpTo(timestamp: CommitTimestamp): void {
    let due = 0;
    const unpublished = this.#unpublished;
    while (due < unpublished.length && unpublished[due]!.timestamp <= timestamp) {
      this.#publish(unpublished[due++]!);
    }
    this.#unpublished = due === unpublished.length ? [] : unpublished.slice(due);
  }
}
