/**
 * Which shard owns which keys. At the foundation each shard gets an equal span of the hashes of keys. Shifts
 * then move spans from one shard to another (docs/internals/spec/key-migration.md).
 */

/** Hashes from `from` up to, but not including, `to`. The last span ends at 2^32. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** A move of keys from one shard to another. The directory numbers shifts, from 1. */
export interface KeyMigration {
  readonly number: number;
  readonly giver: number;
  readonly taker: number;
  /** Rising, at least one. */
  readonly spans: readonly Span[];
}

/** What is left of a shard whose group has ended. Its number is not used again. */
export interface RemovedShard {
  readonly shard: number;
  /** No transaction that was born later has committed in it. */
  readonly idFloor: number;
}

export interface KeyLayout {
  /** The number of shards at the foundation. */
  readonly shardCount: number;
  readonly delimiter: string | undefined;
  /** All shifts so far, in order. */
  readonly shifts: readonly KeyMigration[];
}

/**
 * The edition of a shard: the number of the last shift that has changed its keys, or 0 without one. Two
 * layouts with the same edition of a shard agree on the keys of that shard.
 */
export function epochIn(migrations: readonly KeyMigration[], shard: number): number {
  return migrations.findLast(({ giver, taker }) => giver === shard || taker === shard)?.number ?? 0;
}
