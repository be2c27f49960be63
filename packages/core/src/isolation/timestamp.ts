/**
 * Commit timestamps: positive safe integers that increase in commit order. Zero is the time before the first
 * commit, so a version with the timestamp zero represents a key that was never written.
 */

declare const brand: unique symbol;

/**
 * The position of a commit in the store's commit order: a positive safe integer. 0 means before any commit.
 */
export type CommitTimestamp = number & { readonly [brand]: "CommitTimestamp" };

/** The time before the first commit. */
export const BEFORE_ANY = 0 as CommitTimestamp;

/** The largest timestamp, 2^53 - 2^32. Sums slightly above it are still exact. */
export const TIMESTAMP_MAX = (2 ** 53 - 2 ** 32) as CommitTimestamp;

/** The timestamp after `timestamp`. */
export function next(timestamp: CommitTimestamp): CommitTimestamp {
  return (timestamp + 1) as CommitTimestamp;
}
