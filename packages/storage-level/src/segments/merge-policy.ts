/**
 * Decides when segments of a key are merged, so that a key with many small appends has few segments. The tier
 * of a segment is the base-8 logarithm of its row count, rounded down. If at least the last 8 segments of a
 * key have the tier of the last one or a lower one, they are merged. So each row is rewritten at most once
 * per tier. A key has at most 7 segments of each tier, besides sealed ones, which are large and never merged
 * again (SF-7).
 */

/** The number of segments that are merged into one of the next tier. */
export const MERGE_FANOUT = 8;
/** The size at which a segment is sealed. Fewer segments of this size would not load faster. */
export const SEALED_BYTES = 4 * 2 ** 20;

/** The sizes that the policy compares. */
export interface Sized {
  readonly rows: number;
  readonly bytes: number;
}

/** The tier of a segment; infinite if it is sealed. */
export function tierOf(segment: Sized): number {
  if (segment.bytes >= SEALED_BYTES) return Number.POSITIVE_INFINITY;
  return segment.rows < 1 ? 0 : Math.floor(Math.log2(segment.rows) / Math.log2(MERGE_FANOUT));
}

/**
 * How many segments at the end of `segments` should be merged, or 0. If the merged segment would complete 8
 * of the next tier, those are merged with it in the same step.
 */
export function mergeDue(segments: readonly Sized[]): number {
  if (segments.length < MERGE_FANOUT) return 0;
  let merged: Sized | undefined;
  let keep = segments.length;
  while (keep > 0) {
    const from = runBefore(segments, keep, tierOf(merged ?? segments[keep - 1]!));
    const pieces = keep - from + (merged === undefined ? 0 : 1);
    if (pieces < MERGE_FANOUT) break;
    merged = sum(segments.slice(from, keep), merged);
    keep = from;
  }
  return segments.length - keep;
}

/** The start of the segments before `end` that all have `tier` or a lower one. */
function runBefore(segments: readonly Sized[], end: number, tier: number): number {
  if (tier === Number.POSITIVE_INFINITY) return end;
  let from = end;
  while (from > 0 && tierOf(segments[from - 1]!) <= tier) from--;
  return from;
}

function sum(segments: readonly Sized[], more: Sized = { rows: 0, bytes: 0 }): Sized {
  return segments.reduce((a, b) => ({ rows: a.rows + b.rows, bytes: a.bytes + b.bytes }), more);
}
