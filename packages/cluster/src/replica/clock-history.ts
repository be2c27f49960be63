/**
 * Remembers earlier values of a shard's clock, to look up its value some time ago. A monotonic clock measures
 * the time that has passed, so the age of snapshots and outcomes does not depend on the date that is set on a
 * node.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";

interface Sample {
  readonly at: number;
  readonly clock: CommitTimestamp;
}

export class ClockHistory {
  readonly #spanMs: number;
  #samples: Sample[] = [];

  /** @param spanMs how far back the history is queried, in milliseconds */
  constructor(spanMs: number) {
    this.#spanMs = spanMs;
  }

  /** Records the clock of the shard as of `now`. */
  note(clock: CommitTimestamp, now: number): void {
    this.#samples.push({ at: now, clock });
    // The last sample that is older than the span is kept, because it covers the start of the span.
    const first = this.#samples.findIndex(({ at }) => at > now - this.#spanMs);
    if (first > 1) this.#samples = this.#samples.slice(first - 1);
  }

  /** The clock as it was at least `milliseconds` before `now`; 0 if that is not known. */
  ago(milliseconds: number, now: number): CommitTimestamp {
    const found = this.#samples.findLast(({ at }) => at <= now - milliseconds);
    return found?.clock ?? (0 as CommitTimestamp);
  }
}
