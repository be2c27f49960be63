/**
 * What a session has seen of each shard. Later transactions show at least as much, also those that read
 * without a majority (TX-36).
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { ReadResponse } from "./first-reads.ts";

/**
 * What a session has seen, by shard. JSON keeps it, and a session that takes it with `observe` continues from
 * there on any node.
 */
export type SessionPosition = Readonly<Record<number, CommitTimestamp>>;

const BEGINNING = 0 as CommitTimestamp;

export class SeenTimes {
  readonly #byShard = new Map<number, CommitTimestamp>();
  /** What was seen of every shard. */
  #everywhere = BEGINNING;

  of(shard: number): CommitTimestamp {
    return later(this.#byShard.get(shard) ?? BEGINNING, this.#everywhere);
  }

  note(shard: number, timestamp: CommitTimestamp): void {
    this.#byShard.set(shard, later(this.of(shard), timestamp));
  }

  noteEverywhere(timestamp: CommitTimestamp): void {
    this.#everywhere = later(this.#everywhere, timestamp);
  }

  /**
   * Notes what an answer shows. Versions that were read are visible from their timestamps on. That a key is
   * absent, what a range holds and which rows there are is known only of the time of the read.
   */
  noteAnswer(shard: number, { at, entries, ranges, rows = [] }: ReadResponse): void {
    const isVersions = ranges.length + rows.length === 0 && entries.every(({ version }) => version > 0);
    const newest = entries.reduce((latest, { version }) => later(latest, version), BEGINNING);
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
