/**
 * TX-60: bounds the timestamps of the commits that were acknowledged before a past moment. An entry that this
 * replica has proposed since that moment follows all of them in the log, and so does a later read index. The
 * history only narrows the bound. Without it, a reader has to assume that every applied commit preceded it.
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";

/** Beyond this, every second mark of the older half is dropped, so the gaps grow with their age. */
const MARKS_MAX = 1024;
/** Monotonic clocks are assumed to differ in rate by less than this. NTP slews each by at most half of it. */
const DRIFT_MAX = 0.001;
/** A request from a machine with another clock takes longer than this, which makes up for as much drift. */
const MESSAGE_MIN_MS = 0.02;

/** A position in the log. */
export interface LogMark {
  /** The transactions before it have committed or prepared at or below this. */
  readonly certifiedUpTo: CommitTimestamp;
  /** Those that are decided have committed at or below this. */
  committedUpTo: CommitTimestamp;
  /** It follows every commit that was acknowledged before this time of the runtime's clock. */
  reachedAfter: number;
}

/** A time of this node's clock that is not before the start of a client's transaction. */
export function startTime(now: number, elapsedUs: number): number {
  const elapsedMs = elapsedUs / 1000;
  return now - elapsedMs + Math.max(0, DRIFT_MAX * elapsedMs - MESSAGE_MIN_MS);
}

export class CommitHistory {
  /** In the order of the log. */
  #marks: LogMark[] = [];
  /** Unlike the shard's clock, it does not rise with an `advance`. */
  #latest: CommitTimestamp;

  constructor(clock: CommitTimestamp) {
    this.#latest = clock;
  }

  /**
   * Records a commit or prepare entry. The replica that has proposed it sets `reachedAfter` of the result.
   *
   * @param clock that of the shard after the entry
   */
  noteCertification(clock: CommitTimestamp): LogMark {
    const mark = this.#add(Number.NEGATIVE_INFINITY);
    this.#latest = clock;
    return mark;
  }

  /** The home shard may have acknowledged the commit at any time since it was prepared here. */
  noteDecision(preparedAt: CommitTimestamp, committedAt: CommitTimestamp): void {
    if (committedAt > this.#latest) this.#latest = committedAt;
    for (let i = this.#marks.length - 1; i >= 0 && this.#marks[i]!.certifiedUpTo >= preparedAt; i--) {
      const mark = this.#marks[i]!;
      if (committedAt > mark.committedUpTo) mark.committedUpTo = committedAt;
    }
  }

  /**
   * The first known position that follows every commit that was acknowledged before `time`.
   *
   * @param barrierAt when a read index was requested that has been applied since; not before `time`
   */
  markAfter(time: number, barrierAt: number): LogMark {
    const known = this.#marks.find(({ reachedAfter }) => reachedAfter >= time);
    if (known !== undefined) return known;
    const last = this.#marks.at(-1);
    if (last?.certifiedUpTo !== this.#latest) return this.#add(barrierAt);
    last.reachedAfter = barrierAt;
    return last;
  }

  #add(reachedAfter: number): LogMark {
    if (this.#marks.length >= MARKS_MAX)
      this.#marks = this.#marks.filter((_, i) => i % 2 === 1 || i >= MARKS_MAX / 2);
    const mark = { certifiedUpTo: this.#latest, committedUpTo: this.#latest, reachedAfter };
    this.#marks.push(mark);
    return mark;
  }
}
