/**
 * The timestamp up to which a session has seen each shard. Later transactions see at least as much, including
 * stale reads (TX-36).
 */
import { BEFORE_ANY, type CommitTimestamp } from "@khonsu/core/isolation";
import type { ReadResponse } from "./first-reads.ts";

/**
 * A session's position in each shard. It can be stored as JSON, and a session that passes it to `observe`
 * continues from there on any node.
 */
export type SessionPosition = Readonly<Record<number, CommitTimestamp>>;

export class SeenTimes {
  readonly #byShard = new Map<number, CommitTimestamp>();
  /** The timestamp that was seen in every shard. */
  #everywhere = BEFORE_ANY;

  of(shard: number): CommitTimestamp {
    return later(this.#byShard.get(shard) ?? BEFORE_ANY, this.#everywhere);
  }

  note(shard: number, timestamp: CommitTimestamp): void {
    this.#byShard.set(shard, later(this.of(shard), timestamp));
  }

  noteEverywhere(timestamp: CommitTimestamp): void {
    this.#everywhere = later(this.#everywhere, timestamp);
  }

  /**
   * Records what a response shows. Versions that were read are visible from their own timestamps. The absence
   * of a key, the contents of a range and the set of rows are known only as of the read timestamp.
   */
  noteResponse(shard: number, { at, entries, ranges, rows = [] }: ReadResponse): void {
    const isVersions = ranges.length + rows.length === 0 && entries.every(({ version }) => version > 0);
    const newest = entries.reduce((latest, { version }) => later(latest, version), BEFORE_ANY);
    this.note(shard, isVersions ? newest : at);
  }

  position(shardCount: number): SessionPosition {
    const shards = Array.from({ length: shardCount }, (_, shard) => shard);
    return Object.fromEntries(shards.map((shard) => [shard, this.of(shard)]));
  }
}

function later(a: CommitTimestamp, b: CommitTimestamp): CommitTimestamp {
  return a > b ? a : b;
}
