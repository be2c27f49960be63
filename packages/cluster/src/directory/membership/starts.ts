/**
 * WIRE-13: distinguishes a node on its own disk from one on an old copy of that disk, and from a second
 * process on a copy.
 *
 * A node counts its starts on its disk, and generates a random mark for each. It shows the count and the
 * latest marks to other nodes, which remember the last start that they have seen. A later start has the mark
 * of the remembered one in its history. An old copy repeats start counts that its node has already used, so
 * its marks differ.
 *
 * Every start counts, also one that fails: another node may remember it, and a start without a new mark could
 * not be told from a copy. Enough restarts of a copy therefore push out the mark that reveals it, so a node
 * also remembers the last start that it has refused, and refuses those that follow it.
 *
 * A copy has the same history as the original if the original has not started since. The two then cannot be
 * distinguished.
 */

/** The starts of a node on its disk. */
export interface Starts {
  readonly count: number;
  /** The marks of the latest starts, the last one first. */
  readonly marks: readonly number[];
}

/** The last start of a node that another node has seen. */
export interface SeenStart {
  /** A disk that replaces a lost one has a higher incarnation, and counts its own starts. */
  readonly incarnation: number;
  readonly count: number;
  readonly mark: number;
  /** The last start of a copy that was refused. */
  readonly refused?: { readonly count: number; readonly mark: number } | undefined;
}

/**
 * One mark is that of the current start, so a copy is recognized after up to 1,023 starts that nobody saw.
 * The handshake of `@khonsu/transport-connect` refuses more marks.
 */
const MARKS_MAX = 1024;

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
  return { count: before.count + 1, marks: [mark, ...before.marks.slice(0, MARKS_MAX - 1)] };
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
  if (mark === undefined) {
    const { refused } = seen;
    return refused !== undefined && marks[count - refused.count] === refused.mark ? "stale" : "later";
  }
  if (mark !== seen.mark) return "stale";
  return count === seen.count ? "same" : "later";
}
