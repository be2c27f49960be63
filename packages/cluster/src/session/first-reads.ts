/**
 * The reads that a transaction begins before it has a snapshot. They run concurrently, and each shard
 * responds at its own clock. The snapshot is the lowest of these clocks, so that no shard has to advance to
 * it. A read whose result would differ at the snapshot is repeated (TX-20).
 */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import type { ServedResponse } from "../ports/messages.ts";

export type ReadResponse = Extract<ServedResponse, { kind: "read" }>;

/**
 * The maximum spread of shard clocks within which the lowest one is used: a second, in timestamps. An idle
 * shard's clock is far behind, and other shards may have purged the versions of that time. Such a shard
 * advances instead.
 */
const SPREAD_MAX = 1000 * 2048;

export class FirstReads {
  /** The timestamps of the responses. */
  readonly #times: CommitTimestamp[] = [];
  /** The newest version in a response. */
  #newest = 0;
  /** The shards that have responded; undefined once one has not named its prepared keys (TX-71). */
  #freshShards: Set<number> | undefined = new Set();
  readonly #keepsAll: boolean;
  #pending = 0;
  #settle: (snapshot: CommitTimestamp | undefined) => void = () => {};
  /** The snapshot, once every read has completed or has failed; undefined if all have failed. */
  readonly snapshot: Promise<CommitTimestamp | undefined>;

  /** @param keepsAll whether no read may be repeated at a lower timestamp, where it might miss a commit */
  constructor(keepsAll = false) {
    this.#keepsAll = keepsAll;
    this.snapshot = new Promise((resolve) => {
      this.#settle = resolve;
    });
  }

  /** Resolves with the response. Rejects if `pending` does. */
  async join(pending: Promise<ReadResponse>, shard?: number): Promise<ReadResponse> {
    this.#pending++;
    try {
      const response = await pending;
      this.#times.push(response.at);
      if (response.prepared === undefined || shard === undefined) this.#freshShards = undefined;
      else this.#freshShards?.add(shard);
      for (const { version } of response.entries) this.#newest = Math.max(this.#newest, version);
      for (const { since, version } of response.rows ?? []) {
        if (version > 0) this.#newest = Math.max(this.#newest, since);
      }
      if (this.#keepsAll) this.#newest = Math.max(this.#newest, earliestOf(response));
      return response;
    } finally {
      if (--this.#pending === 0)
        this.#settle(snapshotOf(this.#times, this.#newest, this.#freshShards?.size === 1));
    }
  }
}

/**
 * The snapshot is not below a version that was found, because the read of that key would be outdated from the
 * start.
 *
 * @param isFresh whether all responses are fresh snapshots of one shard. Only the timestamp of one of them
 *   spares a reader its validation (TX-71).
 */
function snapshotOf(
  times: readonly CommitTimestamp[],
  newest: number,
  isFresh: boolean,
): CommitTimestamp | undefined {
  if (times.length === 0) return undefined;
  const least = times.reduce((a: number, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
  const most = times.reduce((a: number, b) => Math.max(a, b), 0);
  if (most - least > SPREAD_MAX || (isFresh && newest > least)) return most as CommitTimestamp;
  return Math.max(least, newest) as CommitTimestamp;
}

/** Whether the shard would give the same response at `snapshot`. */
export function standsAt(response: ReadResponse, snapshot: CommitTimestamp): boolean {
  return response.at === snapshot || (response.at > snapshot && earliestOf(response) <= snapshot);
}

/**
 * The lowest timestamp at which the shard is known to give the same response. An absent key may have existed
 * earlier, and the same holds for the keys of a range.
 */
export function earliestOf({ at, entries, ranges, rows = [] }: ReadResponse): CommitTimestamp {
  if (ranges.length > 0) return at;
  let earliest = 0;
  for (const { version } of entries) earliest = Math.max(earliest, version > 0 ? version : at);
  for (const { since } of rows) earliest = Math.max(earliest, since);
  return Math.min(earliest, at) as CommitTimestamp;
}
