/**
 * The versions that a shard has recently installed, in timestamp order. A watch checks for new versions after
 * each log entry, and must not scan all keys for that.
 */
import { firstFailing } from "@khonsu/core/internal";
import type { CommitTimestamp, Version, VersionChain } from "@khonsu/core/isolation";
import type { ShardValue } from "./values/shard-value.ts";
import { commitAt } from "./values/table-version.ts";

/** The timestamps of all commits after `since`, in ascending order. */
export interface RecentCommits {
  readonly since: number;
  readonly timestamps: Float64Array;
}

export class RecentChanges {
  #versions: Version<ShardValue>[] = [];
  /** The version of a table is in the list once for each of its commits. */
  #timestamps: number[] = [];
  /** The position of the first version that has not been discarded. */
  #first = 0;
  /** All versions above this are here. */
  #since = 0;
  /**
   * The versions above `since` that a key migration has delivered. They are held back until `take`, because
   * the source shard still owns their keys.
   */
  #incoming: { readonly since: CommitTimestamp; readonly versions: Version<ShardValue>[] } | undefined;

  /**
   * Inserts in timestamp order, searching from the end. Only a late decision of two-phase commit is out of
   * order, and usually by few versions.
   */
  add(version: Version<ShardValue>): void {
    const versions = this.#versions;
    const timestamps = this.#timestamps;
    const { timestamp } = version;
    let at = versions.length;
    for (; at > this.#first && timestamps[at - 1]! > timestamp; at--) {
      versions[at] = versions[at - 1]!;
      timestamps[at] = timestamps[at - 1]!;
    }
    versions[at] = version;
    timestamps[at] = timestamp;
  }

  /** Starts collecting the migrated versions above `since`. Undefined discards the collection. */
  expect(since: CommitTimestamp | undefined): void {
    this.#incoming = since === undefined ? undefined : { since, versions: [] };
  }

  /** Records a version that a key migration has delivered. */
  came(version: Version<ShardValue>): void {
    this.#incoming?.versions.push(version);
  }

  /**
   * Merges the migrated versions into the list. If none were collected, as after a restart, the list is
   * complete only above `clock`.
   *
   * @param clock at or above all of them
   */
  take(clock: CommitTimestamp): void {
    const { since = clock, versions = [] } = this.#incoming ?? {};
    this.#incoming = undefined;
    this.forget(since);
    // Both lists are nearly in order, so that sorting them takes one pass.
    const all = this.#versions.slice(this.#first).concat(versions);
    const timestamps = this.#timestamps.slice(this.#first).concat(versions.map(({ timestamp }) => timestamp));
    const order = [...all.keys()].sort((a, b) => timestamps[a]! - timestamps[b]!);
    this.#versions = order.map((at) => all[at]!);
    this.#timestamps = order.map((at) => timestamps[at]!);
    this.#first = 0;
  }

  /** The versions above `timestamp`; undefined if some of them are not here. */
  after(timestamp: CommitTimestamp): Iterable<Version<ShardValue>> | undefined {
    if (timestamp < this.#since) return undefined;
    const first = this.#position(timestamp);
    return commitsAt(this.#versions.slice(first), this.#timestamps.slice(first));
  }

  /** The number of commits above `timestamp`; undefined if some of them are not here. */
  countAfter(timestamp: CommitTimestamp): number | undefined {
    return timestamp < this.#since ? undefined : this.#versions.length - this.#position(timestamp);
  }

  /** The key of each commit that `countAfter` counts. */
  chainsAfter(timestamp: CommitTimestamp): VersionChain<ShardValue>[] {
    return this.#versions.slice(this.#position(timestamp)).map(({ chain }) => chain);
  }

  commits(): RecentCommits {
    return { since: this.#since, timestamps: Float64Array.from(this.#timestamps.slice(this.#first)) };
  }

  /** Discards the versions up to `timestamp`, or records that they were never here. */
  forget(timestamp: CommitTimestamp): void {
    const first = this.#position(timestamp);
    // One old version of a table keeps all later changes of it in memory.
    (this.#versions as unknown[]).fill(undefined, this.#first, first);
    this.#first = first;
    if (timestamp > this.#since) this.#since = timestamp;
    if (2 * this.#first < this.#versions.length) return;
    this.#versions = this.#versions.slice(this.#first);
    this.#timestamps = this.#timestamps.slice(this.#first);
    this.#first = 0;
  }

  /** The position of the first version above `timestamp`. */
  #position(timestamp: CommitTimestamp): number {
    return firstFailing(this.#first, this.#versions.length, (at) => this.#timestamps[at]! <= timestamp);
  }
}

/** It leaves out those that are purged while the caller pauses. */
function* commitsAt(
  versions: readonly Version<ShardValue>[],
  timestamps: readonly number[],
): Generator<Version<ShardValue>, void> {
  for (const [i, timestamp] of timestamps.entries()) {
    const commit = commitAt(versions[i]!, timestamp);
    if (commit.timestamp === timestamp) yield commit;
  }
}
