/**
 * The commits of one shard that have a part in other shards, so that a read without a majority shows each of
 * them whole or not at all (TX-34). They follow from the applied log and are in no checkpoint. Of those from
 * before a checkpoint, or from too long ago, only a timestamp is kept: there may be some up to there.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";

/** How many commits are kept for each other shard. */
const COMMITS_MAX = 4096;

/** The commits that this shard shares with one other. */
interface Shared {
  /** In the order of the log. */
  readonly commits: CommitTimestamp[];
  /** No commit above this is missing in `commits`. */
  knownFrom: CommitTimestamp;
}

/** @internal */
export class SharedCommits {
  readonly #byShard = new Map<number, Shared>();
  readonly #knownFrom: CommitTimestamp;

  /** @param knownFrom the clock of the checkpoint that the shard began with */
  constructor(knownFrom: CommitTimestamp) {
    this.#knownFrom = knownFrom;
  }

  note(timestamp: CommitTimestamp, others: readonly number[]): void {
    for (const shard of others) {
      let shared = this.#byShard.get(shard);
      if (shared === undefined) {
        shared = { commits: [], knownFrom: this.#knownFrom };
        this.#byShard.set(shard, shared);
      }
      shared.commits.push(timestamp);
      if (shared.commits.length === 2 * COMMITS_MAX) {
        for (const each of shared.commits.splice(0, COMMITS_MAX)) {
          if (each > shared.knownFrom) shared.knownFrom = each;
        }
      }
    }
  }

  /**
   * The latest time up to `upTo` at which nothing is visible here of a commit that is above the time at which
   * `shard` is read.
   */
  latestWith(shard: number, readAt: CommitTimestamp, upTo: CommitTimestamp): CommitTimestamp {
    if (readAt >= upTo) return upTo;
    const { commits, knownFrom } = this.#byShard.get(shard) ?? { commits: [], knownFrom: this.#knownFrom };
    if (knownFrom > readAt) return readAt;
    let latest = upTo;
    for (const timestamp of commits) {
      if (timestamp > readAt && timestamp <= latest) latest = (timestamp - 1) as CommitTimestamp;
    }
    return latest;
  }
}
