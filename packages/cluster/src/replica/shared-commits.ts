/**
 * The commits of one shard that also involve other shards, tracked so that a stale read sees each of them
 * entirely or not at all (TX-34). They are derived from the applied log and are not part of a checkpoint. For
 * commits from before a checkpoint, or from too long ago, only a timestamp is kept, up to which such commits
 * may exist.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";

/** How many commits are kept for each other shard. */
const COMMITS_MAX = 4096;

/** The commits that this shard shares with one other. */
interface Shared {
  /** In log order. */
  readonly commits: CommitTimestamp[];
  /** No commit above this is missing from `commits`. */
  knownFrom: CommitTimestamp;
}

/** @internal */
export class SharedCommits {
  readonly #byShard = new Map<number, Shared>();
  readonly #knownFrom: CommitTimestamp;

  /** @param knownFrom the clock of the checkpoint that the shard started from */
  constructor(knownFrom: CommitTimestamp) {
    this.#knownFrom = knownFrom;
  }

  note(timestamp: CommitTimestamp, others: readonly number[]): void {
    for (const shard of others) {
      const shared = this.#byShard.getOrInsertComputed(shard, () => ({
        commits: [],
        knownFrom: this.#knownFrom,
      }));
      shared.commits.push(timestamp);
      if (shared.commits.length === 2 * COMMITS_MAX) {
        for (const each of shared.commits.splice(0, COMMITS_MAX)) {
          if (each > shared.knownFrom) shared.knownFrom = each;
        }
      }
    }
  }

  with(shard: number): Readonly<Shared> {
    return this.#byShard.get(shard) ?? { commits: [], knownFrom: this.#knownFrom };
  }

  /**
   * The latest timestamp up to `upTo` at which this shard shows no part of a commit that is above the
   * timestamp at which `shard` is read.
   */
  latestWith(shard: number, readAt: CommitTimestamp, upTo: CommitTimestamp): CommitTimestamp {
    if (readAt >= upTo) return upTo;
    const { commits, knownFrom } = this.with(shard);
    if (knownFrom > readAt) return readAt;
    let latest = upTo;
    for (const timestamp of commits) {
      if (timestamp > readAt && timestamp <= latest) latest = (timestamp - 1) as CommitTimestamp;
    }
    return latest;
  }
}
