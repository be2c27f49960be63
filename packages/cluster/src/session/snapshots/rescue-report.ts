/** TX-48: the commits of which a rescue shows only a part, or may do so. All others are whole or absent. */
import { compareTransactionIds } from "@khonsu/2pc/internal";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { PreparedSummary, SharedWith } from "../../ports/messages.ts";
import type { AssumedOutcome } from "../../shard/rescue.ts";
import type { ReadResponse } from "../first-reads.ts";
import { isReadIn, type MigratedKeys, type RescueParts } from "./rescue-parts.ts";

export interface RescuedShard {
  readonly shard: number;
  readonly readAt: CommitTimestamp;
  readonly ageMs: number;
  readonly hasMajority: boolean;
  readonly shared: readonly SharedWith[];
  /** `isForgotten`: no participant knows the outcome, and one may have known it. */
  readonly prepared: readonly (PreparedSummary & AssumedOutcome & { readonly isForgotten: boolean })[];
}

/** A commit that never reached the surviving replica of some participants. */
interface PartialCommit {
  readonly timestamp: CommitTimestamp;
  readonly presentIn: Set<number>;
  readonly missingIn: Set<number>;
  /** The keys read so far whose version has its timestamp. Another commit may have the same one. */
  readonly keys: Set<string>;
}

/** `shard` lacks its part of any commit in this period that it shares with `other`, which has no record. */
interface UncheckedPeriod {
  readonly shard: number;
  readonly other: number;
  readonly after: CommitTimestamp;
  readonly upTo: CommitTimestamp;
}

/** The writes of a prepared transaction that are left out, although another shard may have committed it. */
interface DoubtfulWrites {
  readonly shard: number;
  readonly timestamp: CommitTimestamp;
  readonly keys: readonly string[];
}

/** @internal */
export class RescueReport {
  readonly shards: readonly Pick<RescuedShard, "shard" | "ageMs" | "hasMajority">[];
  readonly unchecked: UncheckedPeriod[] = [];
  readonly doubtful: DoubtfulWrites[] = [];
  readonly migrated: readonly MigratedKeys[];
  readonly #partial = new Map<CommitTimestamp, PartialCommit>();

  /** @param held undefined if every shard is read at its epoch in the layout */
  constructor(shards: readonly RescuedShard[], held?: RescueParts) {
    this.shards = shards.filter(({ shard }) => isReadIn(held, shard));
    this.migrated = held?.migrated ?? [];
    const byShard = new Map(shards.map((each) => [each.shard, each]));
    for (const ahead of shards) {
      for (const shared of ahead.shared) this.#compare(ahead, byShard.get(shared.shard)!, shared);
    }
    for (const { hasMajority, prepared, shard } of shards) {
      for (const each of prepared) {
        const { id, isForgotten, keys, timestamp } = each;
        // TX-17: only the home keeps a commit until every participant has applied it.
        const isUncommitted = hasMajority && byShard.get(id.home)?.hasMajority === true;
        if (isForgotten && !isUncommitted && keys.length > 0) this.doubtful.push({ shard, timestamp, keys });
        for (const other of each.participants) this.#compareCompleted(each, shard, byShard.get(other));
      }
    }
  }

  get partial(): PartialCommit[] {
    return [...this.#partial.values()].sort((a, b) => a.timestamp - b.timestamp);
  }

  /** Finds the keys of partial commits in a response. */
  noteResponse(shard: number, { entries, ranges }: ReadResponse): void {
    for (const { key, version } of entries.concat(...ranges.map((range) => range.entries))) {
      const commit = this.#partial.get(version);
      if (commit?.presentIn.has(shard)) commit.keys.add(key);
    }
  }

  /** A commit above the timestamp of `lagging` is there only if it is prepared and counts as committed. */
  #compare(ahead: RescuedShard, lagging: RescuedShard, { commits, knownFrom }: SharedWith): void {
    if (knownFrom > lagging.readAt) {
      const upTo = Math.min(knownFrom, ahead.readAt) as CommitTimestamp;
      this.unchecked.push({ shard: lagging.shard, other: ahead.shard, after: lagging.readAt, upTo });
    }
    const completed = lagging.prepared
      .filter(({ participants }) => participants.includes(ahead.shard))
      .map(({ committedAt }) => committedAt);
    for (const timestamp of commits) {
      // Two commits may have the same timestamp, so each completed one is matched once.
      const match = completed.indexOf(timestamp);
      if (match >= 0) completed.splice(match, 1);
      else this.#notePartial(timestamp, ahead.shard, lagging.shard);
    }
  }

  /** A shard has no record in `shared` of a commit that the rescue completes there. */
  #compareCompleted(
    { committedAt, id }: AssumedOutcome,
    shard: number,
    other: RescuedShard | undefined,
  ): void {
    if (committedAt === undefined || other === undefined || other.readAt >= committedAt) return;
    if (!other.prepared.some((each) => compareTransactionIds(each.id, id) === 0))
      this.#notePartial(committedAt, shard, other.shard);
  }

  #notePartial(timestamp: CommitTimestamp, presentIn: number, missingIn: number): void {
    const commit = this.#partial.getOrInsertComputed(timestamp, () => ({
      timestamp,
      presentIn: new Set(),
      missingIn: new Set(),
      keys: new Set(),
    }));
    commit.presentIn.add(presentIn);
    commit.missingIn.add(missingIn);
  }
}
