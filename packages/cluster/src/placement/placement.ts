/** The interface that determines which shard a key belongs to, and which nodes have replicas of a shard. */
import type { KeyRange } from "@khonsu/core/isolation";
import type { KeyLayout, KeyMigration, RemovedShard, Span } from "./key-layout.ts";

/** Maps keys to shards as of one moment. */
export interface KeyTable {
  readonly shardCount: number;
  readonly delimiter: string | undefined;
  readonly migrations: readonly KeyMigration[];
  /** The shards that own keys, in ascending order. */
  readonly shards: readonly number[];
  shardOf(key: string): number;
  shardsOf(range: KeyRange): readonly number[];
  hashOf(key: string): number;
  epochOf(shard: number): number;
  spansOf(shard: number): readonly Span[];
  ownersOf(spans: readonly Span[]): ReadonlyMap<number, readonly Span[]>;
}

export interface Placement {
  readonly shardCount: number;
  shardOf(key: string): number;
  /**
   * The shards that may hold keys of `range`, ascending. These are all shards, unless a placement prefix
   * restricts them.
   */
  shardsOf(range: KeyRange): readonly number[];
  /** The current mapping of keys to shards. Undefined: no key ever changes its shard. */
  readonly keys?: KeyTable | undefined;
  /** Adopts the layout that a shard has reported, if it is newer. */
  learn?(layout: KeyLayout): void;
  /** The nodes with replicas of `shard`, in order of preference. */
  replicasOf(shard: number): readonly number[];
  /** The active members, also those without replicas. Default: only the nodes of `replicasOf`. @internal */
  members?(): readonly number[];
  /** Resolves once the placement has all members that joined before the call. Default: it does. @internal */
  catchUp?(): Promise<void>;
  /** The record that remains of `shard`; undefined unless it was removed. */
  removed?(shard: number): RemovedShard | undefined;
}

/** The part of a placement that clients need. They do not know where replicas are. */
export type KeyPlacement = Pick<Placement, "shardCount" | "shardOf" | "shardsOf" | "keys" | "learn">;
