/**
 * Maps keys to the shards (hash slots) that a cluster is created with. This map never changes. Later splits
 * and merges are applied on top of it by `KeyMap` of `@khonsu/cluster`.
 *
 * With a delimiter, only the part of a key before it is hashed, the placement prefix. Keys with the same
 * prefix are in one shard, and a scan of them reads only that shard. A key without the delimiter is hashed in
 * full, so it shares a shard with the keys that have it as their placement prefix.
 *
 * HR-4: the shard is the hash scaled to the number of shards, so each shard has one contiguous range of
 * hashes, and the lengths of the ranges differ by at most one.
 */
import { HashSeed, hashBytes, hashIntegers, TOKEN_COUNT, type Token } from "./hash.ts";

/** The number of a shard: an integer from 0 to `shardCount` − 1. */
export type ShardId = number;

export interface ShardMapOptions {
  /** The number of shards at bootstrap: an integer from 1 to 16384. */
  readonly shardCount: number;
  /**
   * The byte that ends the placement prefix, such as 0x2f for "/". Default: none, the whole key is hashed.
   */
  readonly delimiter?: number;
}

const SHARD_COUNT_MAX = 16_384;

export class ShardMap {
  readonly shardCount: number;
  readonly delimiter: number | undefined;

  /** @throws RangeError if `shardCount` is not an integer from 1 to 16384, or `delimiter` is not a byte */
  constructor(options: ShardMapOptions) {
    checkShardCount(options.shardCount);
    const { delimiter } = options;
    if (delimiter !== undefined && !(Number.isInteger(delimiter) && delimiter >= 0 && delimiter <= 255)) {
      throw new RangeError(`delimiter must be a byte, from 0 to 255, but is ${delimiter}`);
    }
    this.shardCount = options.shardCount;
    this.delimiter = delimiter;
  }

  /** The shard of a key given as bytes. Always encode text keys as UTF-8. */
  shardOf(key: Uint8Array): ShardId {
    return Math.floor((this.hashOf(key) * this.shardCount) / TOKEN_COUNT);
  }

  /** The hash that determines a key's shard. Keys with the same placement prefix have the same hash. */
  hashOf(key: Uint8Array): Token {
    const end = this.delimiter === undefined ? -1 : key.indexOf(this.delimiter);
    return hashBytes(end < 0 ? key : key.subarray(0, end), HashSeed.key);
  }

  /** The shard that holds all keys that begin with `prefix`; undefined if they are in several shards. */
  shardOfPrefix(prefix: Uint8Array): ShardId | undefined {
    if (this.shardCount === 1) return 0;
    if (this.delimiter === undefined || !prefix.includes(this.delimiter)) return undefined;
    return this.shardOf(prefix);
  }
}

/** The token of a shard on the ring. It depends only on the number of the shard. */
export function tokenOfShard(shard: ShardId): Token {
  return hashIntegers([shard], HashSeed.shard);
}

export function checkShardCount(shardCount: number): void {
  if (!Number.isInteger(shardCount) || shardCount < 1 || shardCount > SHARD_COUNT_MAX) {
    throw new RangeError(`shardCount must be an integer from 1 to ${SHARD_COUNT_MAX}, but is ${shardCount}`);
  }
}
