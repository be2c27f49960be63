/**
 * The parts into which a scan or watch divides its keys. Each part is served by one shard. If keys have
 * migrated from that shard since the client learned of it, new parts replace it and together cover exactly
 * the same keys.
 */
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import type { Span } from "../placement/key-layout.ts";
import type { KeyPlacement, KeyTable } from "../placement/placement.ts";
import { isWithin } from "../placement/span-table.ts";

export interface Part {
  readonly shard: number;
  /** The shard epoch for which the part was created (SH-1). */
  readonly epoch: number | undefined;
  /** The hashes of its keys. Undefined: all keys of the shard. */
  readonly spans: readonly Span[] | undefined;
  /** The key map at that time. Undefined: keys never change their shard. */
  readonly keys: KeyTable | undefined;
  /** Only if a rescue has chosen the shard and the epoch (SH-23). */
  readonly origin?: Origin;
}

/** How a rescue reads a part. Both fields are undefined if the replica owns the keys. */
export interface Origin {
  /** The migration for which the replica keeps the keys. */
  readonly keptOf?: number | undefined;
  readonly timestamp?: CommitTimestamp | undefined;
}

export function partsOf(placement: KeyPlacement, range: KeyRange): Part[] {
  const { keys } = placement;
  return (keys ?? placement).shardsOf(range).map((shard) => partOf(keys, shard, undefined));
}

export function partOf(keys: KeyTable | undefined, shard: number, spans: readonly Span[] | undefined): Part {
  return { shard, epoch: keys?.epochOf(shard), spans, keys };
}

/** The parts that replace `part` according to the current key map. */
export function partitionedBy({ keys }: Pick<KeyPlacement, "keys">, part: Part): Part[] {
  if (keys === undefined || part.keys === undefined) return [part];
  const owners = keys.ownersOf(part.spans ?? part.keys.spansOf(part.shard));
  return [...owners].map(([shard, spans]) => partOf(keys, shard, spans));
}

export function holds({ keys, spans }: Part, key: string): boolean {
  return spans === undefined || keys === undefined || isWithin(spans, keys.hashOf(key));
}

export function shardsWithKeys({ keys, shardCount }: KeyPlacement): readonly number[] {
  return keys?.shards ?? Array.from({ length: shardCount }, (_, shard) => shard);
}

/**
 * Keys have moved to another shard since the client last learned their location. The client now knows the new
 * one.
 */
export class KeysMoved extends Error {
  override readonly name = "KeysMoved";
}
