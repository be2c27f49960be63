/**
 * The watches of a store. Each commit is delivered to them in commit order, and only once it is durable, so
 * that no consumer acts on a change that a crash undoes.
 */

import type { TableWrite } from "../engine/table-write.ts";
import { KhonsuError } from "../errors.ts";
import { BEFORE_ANY, type CommitTimestamp } from "../isolation/timestamp.ts";
import { type KeySelection, refuseUnknownBounds, toRange } from "../key.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { CommitHistory, type Committed, committedOf, keptValueOf } from "./commit-history.ts";
import { type Watch, Watcher } from "./watcher.ts";

export type WatchOptions = KeySelection & {
  /** Begin with the changes after this commit rather than with the next one. */
  readonly fromTimestamp?: CommitTimestamp | undefined;
  /** How many commits the watch buffers for its consumer. Default: 1024. */
  readonly bufferCommits?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

export class WatchHub {
  readonly #watchers = new Set<Watcher>();
  readonly #historyCommits: number;
  #history: CommitHistory;

  /** @param historyCommits how many commits are kept for `fromTimestamp`. */
  constructor(historyCommits: number, lastCommit: CommitTimestamp) {
    this.#historyCommits = historyCommits;
    this.#history = new CommitHistory(historyCommits, lastCommit);
  }

  /** Ends all watches with `error`, and drops the commits up to `lastCommit`. */
  skipTo(lastCommit: CommitTimestamp, error: KhonsuError): void {
    this.close(error);
    this.#history = new CommitHistory(this.#historyCommits, lastCommit);
  }

  get size(): number {
    return this.#watchers.size;
  }

  /** Delivers a durable commit to all watches. Timestamps must increase with each call. */
  publish(committed: Committed): void {
    for (const watcher of this.#watchers) watcher.offer(committed);
    this.#history.addCommit(committed);
  }

  /** Like `publish`, within the commit. Without a watch it allocates nothing. */
  publishWrites(timestamp: CommitTimestamp, entries: readonly Entry[]): void {
    if (this.#watchers.size > 0) {
      this.publish(committedOf(timestamp, entries));
      return;
    }
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!;
      if (entry.isDropped) continue;
      const rows = entry.rows as TableWrite | undefined;
      if (rows !== undefined) this.#history.addRows(timestamp, entry.key, rows.segment!);
      else this.#history.add(timestamp, entry.key, keptValueOf(timestamp, entry));
    }
  }

  /**
   * @throws KhonsuError `KHONSU_WATCH_TOO_OLD` if some commits after `fromTimestamp` are no longer retained;
   * `KHONSU_INVALID_RANGE`, `KHONSU_INVALID_OPTION`.
   */
  watch(options: WatchOptions, after = BEFORE_ANY): Watch {
    const range = toRange(options);
    refuseUnknownBounds(options, ["key", "prefix", "from", "to", "fromTimestamp", "bufferCommits", "signal"]);
    const { fromTimestamp, bufferCommits = 1024, signal } = options;
    if (!Number.isSafeInteger(bufferCommits) || bufferCommits < 1) {
      throw new KhonsuError("KHONSU_INVALID_OPTION", `bufferCommits must be at least 1: ${bufferCommits}`);
    }
    if (fromTimestamp !== undefined) this.#checkKept(fromTimestamp);
    const abort = () =>
      watcher.end(new KhonsuError("KHONSU_ABORTED", "The watch was aborted", { cause: signal?.reason }));
    const onEnd = (ended: Watcher) => {
      this.#watchers.delete(ended);
      signal?.removeEventListener("abort", abort);
    };
    const watcher = new Watcher(range, fromTimestamp ?? after, bufferCommits, onEnd);
    this.#watchers.add(watcher);
    if (fromTimestamp !== undefined) this.#replay(watcher);
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
    return watcher;
  }

  close(error?: KhonsuError): void {
    for (const watcher of [...this.#watchers]) watcher.end(error);
  }

  #checkKept(fromTimestamp: CommitTimestamp): void {
    if (!Number.isSafeInteger(fromTimestamp) || fromTimestamp < 0) {
      throw new KhonsuError("KHONSU_INVALID_OPTION", `fromTimestamp is a commit timestamp: ${fromTimestamp}`);
    }
    const { forgottenUpTo } = this.#history;
    if (fromTimestamp < forgottenUpTo) {
      throw new KhonsuError(
        "KHONSU_WATCH_TOO_OLD",
        `Cannot watch from ${fromTimestamp}: commits up to ${forgottenUpTo} are no longer retained`,
      );
    }
  }

  #replay(watcher: Watcher): void {
    for (const committed of this.#history) watcher.offer(committed);
  }
}
