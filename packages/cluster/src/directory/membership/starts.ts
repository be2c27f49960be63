/**
 * WIRE-13: distinguishes a node on its own disk from one on an old copy of that disk, and from a second
 * process on a copy.
 *
 * A node counts its starts on its disk, and generates a random mark for each. It shows the count and the
 * latest marks to other nodes, which remember the last start that they have seen. A later start has the mark
 * of the remembered one in its history. An old copy repeats start counts that its node has already used, so
 * its marks differ.
 *
 * Counting pauses while a node cannot take part. A supervisor's restarts of a copy would otherwise push out
 * the mark that reveals it. No start is ever undone, because another node may remember it.
 *
 * A copy has the same history as the original if the original has not started since. The two then cannot be
 * distinguished.
 */

/** The starts of a node on its disk. */
export interface Starts {
  readonly count: number;
  /** The marks of the latest starts, the last one first. */
  readonly marks: readonly number[];
  /** The starts since the node was last ready. It is stored, but not sent. Default: 0. */
  readonly unconfirmed?: number;
}

/** The last start of a node that another node has seen. */
export interface SeenStart {
  /** A disk that replaces a lost one has a higher incarnation, and counts its own starts. */
  readonly incarnation: number;
  readonly count: number;
  readonly mark: number;
}

/** @internal */
export type StartVerdict = "ready" | "refused";

/** With more marks, a node can be away for more starts of another node and still recognize an old copy. */
const MARKS_MAX = 32;

/**
 * The starts after one more start.
 *
 * @param before undefined on a new disk, and on one that an older release has written
 * @param mark a random integer of 32 bits
 * @param wallClock in milliseconds. A downgrade loses the count, while other nodes still remember it. So
 * counting begins at the current time in seconds, which is above any remembered count.
 */
export function startedAgain(before: Starts | undefined, mark: number, wallClock: number): Starts {
  if (before === undefined) return { count: Math.floor(wallClock / 1000), marks: [mark] };
  const { count, marks, unconfirmed = 0 } = before;
  if (unconfirmed >= MARKS_MAX) return before;
  return { count: count + 1, marks: [mark, ...marks.slice(0, MARKS_MAX - 1)], unconfirmed: unconfirmed + 1 };
}

/**
 * The starts once the node is ready, or another node has refused it. A refusal pauses the counting at once,
 * because a node that has missed a start may let the copy become ready first, at each restart.
 */
export function withVerdict(starts: Starts, verdict: StartVerdict): Starts {
  return { ...starts, unconfirmed: verdict === "ready" ? 0 : MARKS_MAX };
}

/**
 * How `starts` relate to the node's previously seen start:
 *
 * - `same`: the process that was seen.
 * - `later`: a later start on the same disk, as far as the marks show, or the first start that is seen.
 * - `stale`: a copy of the disk.
 * @internal
 */
export function relationOf(
  { count, marks }: Starts,
  incarnation: number,
  seen: SeenStart | undefined,
): "same" | "later" | "stale" {
  if (seen === undefined || incarnation > seen.incarnation) return "later";
  if (incarnation < seen.incarnation || count < seen.count) return "stale";
  const mark = marks[count - seen.count];
  if (mark === undefined) return "later";
  if (mark !== seen.mark) return "stale";
  return count === seen.count ? "same" : "later";
}
