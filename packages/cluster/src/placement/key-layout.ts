/**
 * Which shard owns which keys. At bootstrap each shard gets an equal span of key hashes. Key migrations then
 * move spans from one shard to another (docs/internals/spec/key-migration.md).
 */

/** Hashes from `from` up to, but not including, `to`. The last span ends at 2^32. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** A move of keys from one shard to another. The directory numbers migrations starting at 1. */
export interface KeyMigration {
  readonly number: number;
  readonly source: number;
  readonly target: number;
  /** In ascending order; at least one. */
  readonly spans: readonly Span[];
}

/** The record that remains of a removed shard. Its number is not reused. */
export interface RemovedShard {
  readonly shard: number;
  /** No transaction with a later start timestamp has committed in it. */
  readonly idFloor: number;
}

export interface KeyLayout {
  /** The number of shards at bootstrap. */
  readonly shardCount: number;
  readonly delimiter: string | undefined;
  /** All migrations so far, in order. */
  readonly migrations: readonly KeyMigration[];
}

/**
 * The epoch of a shard: the number of the last migration that changed its keys, or 0 if there was none. Two
 * layouts with the same epoch for a shard agree on that shard's keys.
 */
export function epochIn(migrations: readonly KeyMigration[], shard: number): number {
  return migrations.findLast(({ source, target }) => source === shard || target === shard)?.number ?? 0;
}
