/**
 * The part of a watch that follows one shard. It has one stream of requests, so that the shard's commits keep
 * their order even if its keys came from several shards (SH-18).
 */

import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { ClusterError } from "../../errors.ts";
import { WATCH_TIMEOUT_MS } from "../../ports/messages.ts";
import type { ShardAccess } from "../../ports/shard-access.ts";
import type { ChangeSet, ChangesResult } from "../../shard/changes.ts";
import { holds } from "../parts.ts";
import { advanced, type Cursor } from "./watch-position.ts";
import { WatchedTables } from "./watched-tables.ts";

export type Changes = Extract<ChangesResult, { kind: "changes" }>;

export class ShardWatch {
  readonly shard: number;
  readonly epoch: number | undefined;
  readonly #access: ShardAccess;
  readonly #range: KeyRange;
  readonly #tables = new WatchedTables();
  #cursors: readonly Cursor[];
  /** `#tables` has seen every change after this timestamp. */
  #followedFrom: CommitTimestamp;
  #seeksMarkers: boolean;

  /**
   * @param cursors at least one, all of one shard and epoch
   * @param seeksMarkers whether the first responses have to tell of the partitioned tables that exist already
   */
  constructor(access: ShardAccess, cursors: readonly Cursor[], range: KeyRange, seeksMarkers: boolean) {
    this.shard = cursors[0]!.part.shard;
    this.epoch = cursors[0]!.part.epoch;
    this.#access = access;
    this.#cursors = cursors;
    this.#range = range;
    this.#followedFrom = this.#after;
    this.#seeksMarkers = seeksMarkers;
  }

  get cursors(): readonly Cursor[] {
    return this.#cursors;
  }

  /** Records that the consumer has all commits up to `timestamp`. */
  advance(timestamp: CommitTimestamp): void {
    this.#cursors = advanced(this.#cursors, timestamp);
  }

  /** The shard that owned the key when the watch last reported everything about it. */
  originOf(key: string): number {
    return this.#cursors.find(({ part }) => holds(part, key))?.origin ?? this.shard;
  }

  /** The next commits; undefined if keys of the shard have moved. Call `advance` before the next call. */
  async next(): Promise<Changes | undefined> {
    let changes = await this.#call(this.#followedFrom);
    if (changes !== undefined && !this.#tables.canFollow(changes.commits)) {
      // The response has changed rows of a table that this watch lacks. Whole values are larger, so their
      // response can end at an earlier commit.
      changes = await this.#call(undefined);
      if (changes !== undefined) this.#followedFrom = changes.upTo;
    }
    // Only a replica that is past the position has all markers from before it.
    if (changes !== undefined && changes.upTo > this.#after) this.#seeksMarkers = false;
    return changes && { ...changes, commits: this.#unreported(this.#tables.follow(changes.commits)) };
  }

  get #after(): CommitTimestamp {
    return Math.min(...this.#cursors.map(({ after }) => after)) as CommitTimestamp;
  }

  #call(toldFrom: CommitTimestamp | undefined): Promise<Changes | undefined> {
    const { epoch, shard } = this;
    return requestChanges(this.#access, shard, {
      after: this.#after,
      range: this.#range,
      epoch,
      toldFrom,
      seeksMarkers: this.#seeksMarkers,
    });
  }

  #unreported(commits: readonly ChangeSet[]): readonly ChangeSet[] {
    const cursors = this.#cursors;
    if (cursors[0]!.part.spans === undefined) return commits;
    return commits
      .map(({ changes, timestamp }) => ({
        timestamp,
        changes: changes.filter(({ key }) =>
          cursors.some(({ after, part }) => timestamp > after && holds(part, key)),
        ),
      }))
      .filter(({ changes }) => changes.length > 0);
  }
}

interface ChangesRequest {
  /** Undefined: the response has no commits, and its `upTo` is the current timestamp. */
  readonly after: CommitTimestamp | undefined;
  readonly range: KeyRange;
  readonly epoch: number | undefined;
  readonly toldFrom?: CommitTimestamp | undefined;
  readonly seeksMarkers: boolean;
}

/**
 * @returns undefined if keys of the shard have moved. The placement then knows their new owners.
 * @throws ClusterError `KHONSU_WATCH_TOO_OLD`, `KHONSU_UNAVAILABLE`
 */
export async function requestChanges(
  access: ShardAccess,
  shard: number,
  request: ChangesRequest,
): Promise<Changes | undefined> {
  const sent = { kind: "changes", ...request, supportsTables: true, takesPartitions: true } as const;
  const response = await access.ask(shard, sent, WATCH_TIMEOUT_MS);
  if (response.kind === "changes") return response;
  if (response.kind === "snapshot-too-old") {
    const message = `Cannot watch from ${request.after}: commits up to ${response.floor} are no longer retained`;
    throw new ClusterError("KHONSU_WATCH_TOO_OLD", message, { detail: { floor: response.floor } });
  }
  if (response.kind !== "moved")
    throw new Error(`Invariant: unexpected response ${response.kind} to a request for changes`);
  access.placement.learn?.(response.layout);
  return undefined;
}
