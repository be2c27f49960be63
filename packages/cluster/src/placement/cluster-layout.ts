/**
 * The settings that are fixed when a cluster is bootstrapped, such as the number of shards, with their limits
 * and defaults.
 */

export interface ClusterLayout {
  /** The initial number of shards. From 1 to 16384. Default 1. */
  readonly shardCount?: number | undefined;
  /** The character that ends the placement prefix, for the life of the cluster. Default: none. */
  readonly delimiter?: string | undefined;
  /**
   * How many replicas each shard gets, limited by the number of nodes. From 1 to 32. Default 3. It can be
   * changed later.
   */
  readonly replicas?: number | undefined;
}

export const SHARDS_MAX = 16_384;
export const SHARDS_DEFAULT = 1;
export const REPLICAS_MAX = 32;
export const REPLICAS_DEFAULT = 3;
export const SHARD_BYTES_DEFAULT = 2 ** 30;
export const COOLDOWN_MS_DEFAULT = 600_000;
