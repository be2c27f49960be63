/**
 * The last commits of a shard before its keys changed. A watch continues at the new owner from its position,
 * which on an idle shard can be below the owner's GC threshold although the watch has missed nothing. The
 * replica therefore first reports to it the timestamp up to which there were no commits (SH-17).
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { RecentCommits } from "../shard/recent-changes.ts";

export class PreviousEpoch {
  readonly #epoch: number;
  readonly #commits: RecentCommits;
  readonly #end: CommitTimestamp;

  /** @param end the watermark after the change. Later commits of these keys are above it in any shard. */
  constructor(epoch: number, commits: RecentCommits, end: CommitTimestamp) {
    this.#epoch = epoch;
    this.#commits = commits;
    this.#end = end;
  }

  /** The timestamp up to which the keys of that epoch have no commit after `after`; `after` if unknown. */
  idleUntil(after: CommitTimestamp, epoch = 0): CommitTimestamp {
    const { since, timestamps } = this.#commits;
    if (epoch !== this.#epoch || after < since) return after;
    const next = timestamps.find((timestamp) => timestamp > after) ?? Number.POSITIVE_INFINITY;
    return Math.max(after, Math.min(next - 1, this.#end)) as CommitTimestamp;
  }
}
