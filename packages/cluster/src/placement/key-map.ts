/**
 * Maps each key to a shard, in the same way on every node (PL-1). It hashes the key's UTF-8 encoding with
 * `ShardMap` of `@khonsu/hash-ring`. If the cluster has a delimiter, only the part of the key before it is
 * hashed. Keys with the same prefix are then in one shard, and a scan of the prefix reads only that shard
 * (PL-2). A partition is placed by its number alone, so equal values of different tables meet (PT-6).
 */
import type { KeyRange } from "@khonsu/core/isolation";
import { PARTITION_PREFIX, partitionNameOf } from "@khonsu/core/tables";
import { ShardMap } from "@khonsu/hash-ring";
import { TOKEN_COUNT } from "@khonsu/hash-ring/internal";
import { epochIn, type KeyMigration, type Span } from "./key-layout.ts";
import type { KeyPlacement } from "./placement.ts";
import { SpanTable } from "./span-table.ts";

export interface KeyMapOptions {
  /** The number of shards at bootstrap: an integer from 1 to 16384. */
  readonly shardCount: number;
  /**
   * The character that ends the placement prefix, such as "/": one of U+0000 to U+007F. Default: none, so
   * that whole keys are hashed.
   */
  readonly delimiter?: string | undefined;
  /** The key migrations since bootstrap. Default: none. */
  readonly migrations?: readonly KeyMigration[] | undefined;
}

const EVERYTHING: readonly Span[] = [{ from: 0, to: TOKEN_COUNT }];

export class KeyMap implements KeyPlacement {
  readonly delimiter: string | undefined;
  readonly migrations: readonly KeyMigration[];
  readonly #map: ShardMap;
  /** Undefined without migrations. Then `#map` alone determines the shard of a key. */
  readonly #table: SpanTable | undefined;
  readonly #all: readonly number[];
  readonly #encoder = new TextEncoder();
  /** Short keys are encoded here. Allocating an array for each key would cost more than the hash. */
  readonly #scratch = new Uint8Array(256);

  /** @throws RangeError if `shardCount` or `delimiter` is out of range */
  constructor(options: KeyMapOptions) {
    const { shardCount, delimiter, migrations = [] } = options;
    if (delimiter !== undefined && !(delimiter.length === 1 && delimiter <= "\x7f")) {
      throw new RangeError(
        `The delimiter must be one character of U+0000 to U+007F: it is ${JSON.stringify(delimiter)}`,
      );
    }
    this.#map = new ShardMap({
      shardCount,
      ...(delimiter === undefined ? {} : { delimiter: delimiter.charCodeAt(0) }),
    });
    this.delimiter = delimiter;
    this.migrations = migrations;
    this.#table = migrations.length === 0 ? undefined : new SpanTable({ shardCount, migrations });
    this.#all = this.#table?.owners() ?? Array.from({ length: shardCount }, (_, shard) => shard);
  }

  /** The map itself. It never changes, so its results are consistent. */
  get keys(): this {
    return this;
  }

  get shardCount(): number {
    return this.#map.shardCount;
  }

  shardOf(key: string): number {
    if (this.#all.length === 1) return this.#all[0]!;
    const hash = this.hashOf(key);
    return this.#table?.ownerOf(hash) ?? Math.floor((hash * this.shardCount) / TOKEN_COUNT);
  }

  /** From 0 to 2^32 - 1. */
  hashOf(key: string): number {
    const partition = partitionNameOf(key);
    if (partition === undefined) return this.#map.hashOf(this.#encode(key));
    return Math.floor((partition.number * TOKEN_COUNT) / partition.count);
  }

  /** The shards that own keys, in ascending order. */
  get shards(): readonly number[] {
    return this.#all;
  }

  epochOf(shard: number): number {
    return epochIn(this.migrations, shard);
  }

  spansOf(shard: number): readonly Span[] {
    return this.ownersOf(EVERYTHING).get(shard) ?? [];
  }

  /** The owners of all parts of `spans`, with the part that each owns. */
  ownersOf(spans: readonly Span[]): ReadonlyMap<number, readonly Span[]> {
    return (this.#table ?? new SpanTable(this)).ownersOf(spans);
  }

  /** The UTF-8 encoding of a key, to be used immediately. */
  #encode(key: string): Uint8Array {
    const scratch = this.#scratch;
    if (3 * key.length > scratch.length) return this.#encoder.encode(key);
    const { written } = this.#encoder.encodeInto(key, scratch);
    return scratch.subarray(0, written);
  }

  shardsOf(range: KeyRange): readonly number[] {
    return this.hasOneHash(range) ? [this.shardOf(range.low)] : this.#all;
  }

  /**
   * Whether no split can divide the range: a single key, or keys with one prefix, from "prefix/" up to but
   * excluding "prefix0".
   */
  hasOneHash({ low, high, isHighIncluded }: KeyRange): boolean {
    if (high === low) return true;
    if (this.delimiter === undefined || high === undefined || low.startsWith(PARTITION_PREFIX)) return false;
    const end = low.indexOf(this.delimiter);
    if (end < 0) return false;
    const bound = low.slice(0, end) + String.fromCharCode(this.delimiter.charCodeAt(0) + 1);
    return high < bound || (high === bound && !isHighIncluded);
  }
}
