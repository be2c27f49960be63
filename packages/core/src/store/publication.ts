/**
 * Publishes the commits of a store: writes them to the storage, if there is one, and delivers them to watches
 * once they are durable. Both happen in commit order (IS-12 in docs/internals/spec/isolation.md).
 */

import type { KhonsuError } from "../errors.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { CommitLog } from "../storage/commit-log.ts";
import { mutationsOf } from "../storage/mutation.ts";
import type { Storage } from "../storage/storage.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { type Committed, committedOf } from "../watch/commit-history.ts";
import { WatchHub, type WatchOptions } from "../watch/watch.ts";
import type { Watch } from "../watch/watcher.ts";

export interface PublicationOptions {
  /** Without a storage, commits count as durable immediately. */
  readonly storage: Storage | undefined;
  /** How many commits are kept for watches that begin in the past. */
  readonly historyCommits: number;
  readonly lastCommit: CommitTimestamp;
  /** Called once, before the promises of the waiting commits are rejected. */
  readonly onFailure: (error: KhonsuError) => void;
}

export class Publication {
  readonly #log: CommitLog | undefined;
  readonly #takesRows: boolean;
  readonly #hub: WatchHub;
  /** Commits that are visible to transactions but not yet durable, in commit order. */
  #unpublished: Committed[] = [];

  constructor({ storage, historyCommits, lastCommit, onFailure }: PublicationOptions) {
    this.#hub = new WatchHub(historyCommits, lastCommit);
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
    return this.#hub.size;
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
    if (this.#log === undefined) {
      this.#hub.publishWrites(timestamp, entries);
      return;
    }
    const committed = committedOf(timestamp, entries);
    this.#log.append({ timestamp, mutations: mutationsOf(entries, committed.values, this.#takesRows) });
    this.#unpublished.push(committed);
  }

  /** Continues after `lastCommit`, whose predecessors are unknown. All watches end with `error`. */
  skipTo(lastCommit: CommitTimestamp, error: KhonsuError): void {
    this.#unpublished = [];
    this.#hub.skipTo(lastCommit, error);
    this.#log?.append({ timestamp: lastCommit, mutations: [] });
  }

  watch(options: WatchOptions, after?: CommitTimestamp): Watch {
    return this.#hub.watch(options, after);
  }

  /** Ends all watches with `error`. */
  end(error: KhonsuError): void {
    this.#hub.close(error);
  }

  /** Waits until all commits up to `lastCommit` are durable or have failed, and ends all watches. */
  async close(lastCommit: CommitTimestamp): Promise<void> {
    await this.#log?.whenDurable(lastCommit).catch(() => {});
    this.#hub.close(this.#log?.failure);
  }

  #publishUpTo(timestamp: CommitTimestamp): void {
    let due = 0;
    const unpublished = this.#unpublished;
    while (due < unpublished.length && unpublished[due]!.timestamp <= timestamp) {
      this.#hub.publish(unpublished[due++]!);
    }
    this.#unpublished = due === unpublished.length ? [] : unpublished.slice(due);
  }
}
