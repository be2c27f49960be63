/**
 * The advisory lock of one `transact` call. After a conflict it requests a lock on all keys that its last
 * attempt touched, and reruns the body once the lock is granted. One leader grants the locks for all shards,
 * so that a transaction never holds one lock while it waits for another. If no lock is granted, the next
 * attempt starts anyway (TX-33).
 *
 * The rows of the last attempt may be of no use: each attempt of a queue's worker finds another first row. So
 * the lock includes the ranges that were read. They are shared, because many transactions read one range and
 * write outside it, unless the client has just seen one move like a queue, or sharing has not helped.
 */

import { KEY_LENGTH_MAX } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { decodeQuery, encodeQuery, FIRST, LAST } from "@khonsu/core/tables";
import type { KeyValue } from "@khonsu/core/values";
import type { ClusterState } from "../session/cluster-state.ts";
import type { SessionHost } from "../session/session-host.ts";
import { onlyRowsOf } from "../session/write-intent.ts";
import type { Footprint } from "./advisory-lock-table.ts";
import { ADVISORY_LOCK_KEYS_MAX, type AdvisoryLockRequest, DEFAULT_LOCK_LIMITS } from "./advisory-locks.ts";

/** The time between renewals. Nodes of earlier releases grant leases of only 250 ms. */
const RENEW_MS = 200;
/** A lock is renewed for at most this long, so that a body that hangs does not block its keys. */
const HOLD_MAX_MS = 5000;
/** How long a transaction stays in the queue before it runs without the lock. */
const QUEUE_MAX_MS = 30_000;
/**
 * A denial after this long means that the request timed out in the queue. An earlier one comes from a full
 * queue, or from a node that grants no locks.
 */
const QUEUED_MS = 0.9 * DEFAULT_LOCK_LIMITS.waitMs;
/** A lock has at most this many ranges, which leaves room for keys. */
const RANGES_MAX = 8;
/** A transaction shares its ranges in at most this many locks. */
const SHARED_LOCKS_MAX = 10;
/** How long a range counts as moving. A worker's next transaction then queues too, instead of overtaking. */
const MOVING_MS = 250;

/** The leader of this shard grants the advisory locks for the keys of all shards. */
export const LOCK_SHARD = 0;

export class AdvisoryLockClient {
  readonly #host: SessionHost;
  readonly #token: number;
  readonly #since: CommitTimestamp;
  #isTokenUsed = false;
  #takes = 0;
  /** What the attempt before the lock has used. */
  #former: { readonly written: ReadonlySet<string>; readonly ranges: Ranges } | undefined = undefined;
  /** The lock that the transaction holds or waits for. */
  #request: AdvisoryLockRequest | undefined = undefined;
  #cancelRenewal: (() => void) | undefined = undefined;

  constructor(host: SessionHost) {
    this.#host = host;
    this.#token = host.randomId();
    this.#since = host.clock.next();
  }

  /** Resolves with whether the transaction got the lock. Never rejects. */
  async take(former: ClusterState): Promise<boolean> {
    const { advisoryLocks, runtime } = this.#host;
    const [keys, ranges] = [keysOf(former), rangesOf(former)];
    this.#former = { written: new Set(keys.written), ranges };
    const room = ADVISORY_LOCK_KEYS_MAX - ranges.size;
    const written = keys.written.slice(0, room);
    const read = keys.read.slice(0, room - written.length);
    const isStarving = ++this.#takes > SHARED_LOCKS_MAX;
    for (const name of ranges.keys())
      (isStarving || advisoryLocks.wanted(movingName(name)) > 0 ? written : read).push(name);
    if (written.length + read.length === 0) return false;
    if (this.#request !== undefined) advisoryLocks.remove(this.#request);
    this.#cancelRenewal?.();
    const request = { token: this.#token, since: this.#since, written, read };
    this.#request = request;
    advisoryLocks.add(request);
    const deadline = runtime.now() + QUEUE_MAX_MS;
    // A repeated request keeps its position in the queue, which is ordered by `since`.
    for (;;) {
      const sentAt = runtime.now();
      const isGranted = await this.#acquire(request);
      if (isGranted) this.#scheduleRenewal(request, runtime.now() + HOLD_MAX_MS);
      const wasQueued = isGranted === false && runtime.now() - sentAt >= QUEUED_MS;
      if (!wasQueued || runtime.now() >= deadline) return isGranted === true;
    }
  }

  /** A range moves if a retry finds it ending elsewhere, and writes other keys. */
  noteMovingRanges(retry: ClusterState): void {
    const former = this.#former;
    if (!former?.ranges.size || keysOf(retry).written.every((key) => former.written.has(key))) return;
    const moved = [...rangesOf(retry)].filter(([name, ends]) => ends !== (former.ranges.get(name) ?? ends));
    if (moved.length === 0) return;
    const { advisoryLocks, runtime } = this.#host;
    const moving = { written: moved.map(([name]) => movingName(name)), read: [] };
    advisoryLocks.add(moving);
    runtime.schedule(MOVING_MS, () => advisoryLocks.remove(moving));
  }

  /** Undefined after the first call. A clock may be set back, so no two ids may have the same random part. */
  tokenForId(): number | undefined {
    if (this.#isTokenUsed) return undefined;
    this.#isTokenUsed = true;
    return this.#token;
  }

  /** Releases the lock. */
  end(): void {
    if (this.#request === undefined) return;
    this.#host.advisoryLocks.remove(this.#request);
    this.#request = undefined;
    this.#cancelRenewal?.();
    this.#release();
  }

  #scheduleRenewal(request: AdvisoryLockRequest, until: number): void {
    const { runtime } = this.#host;
    if (this.#request !== request || runtime.now() >= until) return;
    this.#cancelRenewal = runtime.schedule(RENEW_MS, () => {
      void this.#acquire(request).then((isGranted) => isGranted && this.#scheduleRenewal(request, until));
    });
  }

  /** @returns undefined if there is no response, or if the lock is no longer wanted */
  async #acquire(request: AdvisoryLockRequest): Promise<boolean | undefined> {
    const isGranted = await this.#send(request);
    // The release may have overtaken this request.
    if (isGranted && this.#request === undefined) this.#release();
    return this.#request === request ? isGranted : undefined;
  }

  #release(): void {
    void this.#send({ token: this.#token, since: this.#since, written: [], read: [] });
  }

  async #send(request: AdvisoryLockRequest): Promise<boolean | undefined> {
    try {
      const response = await this.#host.shards.ask(LOCK_SHARD, { kind: "turn", request });
      return response.kind === "turn" ? response.isGranted : undefined;
    } catch {
      // If the cluster cannot be reached, the attempt itself fails with the reason.
      return undefined;
    }
  }
}

/** The keys, rows and ranges that the commit of an attempt depends on. */
export function footprintOf(state: ClusterState): Footprint {
  const { written, read } = keysOf(state);
  return { written, read: read.concat(...Array.from(rangesOf(state), ([name]) => [name, movingName(name)])) };
}

function keysOf({ isolation, reads, writes }: ClusterState): Footprint {
  const written: string[] = [];
  for (const { key, intent } of writes.entries) {
    const buffer = onlyRowsOf(intent);
    // Readers of a whole table conflict, whichever rows they write.
    if (buffer === undefined || (isolation === "serializable" && reads.get(key))) written.push(key);
    for (const row of buffer?.rows ?? []) written.push(nameOf(key, row.key));
  }
  if (isolation !== "serializable") return { written, read: [] };
  const read = [...reads.keys()].filter((key) => writes.get(key) === undefined);
  const own = new Set(written);
  for (const { key, rows } of reads.rows.of(() => true) ?? []) {
    for (const name of rows.map((row) => nameOf(key, row))) if (!own.has(name)) read.push(name);
  }
  return { written, read };
}

/** The ends of ranges by their names. A name has only the start, as a full page ends at its last row. */
type Ranges = ReadonlyMap<string, string>;

function rangesOf({ reads }: ClusterState): Ranges {
  const ranges = new Map<string, string>();
  const add = (name: string, end: string) => {
    if (ranges.size < RANGES_MAX || ranges.has(name)) ranges.set(name, (ranges.get(name) ?? "") + end);
  };
  for (const { key, query } of reads.rows.of(() => true) ?? []) {
    if (!query || ranges.size === RANGES_MAX) continue;
    const range = decodeQuery(query);
    const open = range.isReverse ? { low: FIRST } : { high: LAST };
    add(nameOf(key, encodeQuery({ ...range, ...open, limit: 0 })), query);
  }
  // A scan's direction is not recorded, so either end may be its start. Unlike a key, it may be ill-formed.
  for (const { low, high = "" } of reads.shards().flatMap((shard) => reads.rangesOf(shard))) {
    add(nameOf("from", low.toWellFormed()), high);
    add(nameOf("to", high.toWellFormed()), low);
  }
  return ranges;
}

/** Only the client's own table has this name. Waiting transactions do not keep it there. */
function movingName(range: string): string {
  return `\u0000${range}`;
}

/** The name of a row or range in a lock request: a key that no transaction uses otherwise. */
function nameOf(table: string, row: KeyValue | null): string {
  const name = `${table}\u0000${row}`;
  return name.length <= KEY_LENGTH_MAX ? name : table;
}
