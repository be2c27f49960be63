/**
 * A scan over a cluster. It fetches the keys of each shard page by page, merges them in order, and adds the
 * transaction's own writes. All fetched keys count as read.
 */

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import { contains, type KeyRange } from "@khonsu/core/isolation";
import { isHiddenFrom } from "@khonsu/core/tables";
import type { ScanPlan } from "@khonsu/core/transactions";
import type { RangeRequest } from "../shard/read.ts";
import { byCodeUnits } from "../shard/transaction.ts";
import { pause } from "../time/pause.ts";
import { toBatch } from "../values/stored-value.ts";
import type { ClusterState } from "./cluster-state.ts";
import { ScannedKeys } from "./locks/read-ranges.ts";
import { valueOfTable } from "./partitions/table-values.ts";
import { holds, KeysMoved, type Part, partsOf } from "./parts.ts";
import type { SeenKey } from "./read-log.ts";
import { toSeen } from "./read-log.ts";

/** The maximum number of keys that a scan fetches from a shard at a time. */
const PAGE_KEYS = 256;
const PAGE_BYTES = 2 ** 20;

/**
 * @param check throws if the scan's handle may no longer be used
 * @param showsMarkers whether a partitioned table has no rows
 */
export async function* scanCluster(
  state: ClusterState,
  plan: ScanPlan,
  check: () => void,
  showsMarkers = false,
): AsyncGenerator<readonly [string, RecordBatch], void, undefined> {
  const { range, isReverse, limit } = plan;
  // The scan sees the writes that were issued before it.
  if (!state.operations.isIdle) await state.operations.earlier();
  const parts = partsOf(state.host.shards.placement, range);
  const page = pageKeys(limit, parts.length);
  let cursors = parts.map((part) => new ShardCursor(state, part, range, isReverse, page));
  const own = ownKeys(state, range, isReverse);
  const scanned = new ScannedKeys(plan);
  if (limit > 0) state.reads.lockable.add(scanned);
  let count = 0;
  while (count < limit) {
    const [first, ...rest] = cursors;
    // The first page fixes the snapshot. The other shards are then read concurrently.
    const peeked = first === undefined ? [] : await first.peek();
    cursors = peeked.concat(...(await Promise.all(rest.map((cursor) => cursor.peek()))));
    // The consumer may have issued writes since the last key.
    if (!state.operations.isIdle) await state.operations.earlier();
    check();
    const key = earliest(cursors, own[0], isReverse);
    if (key === undefined) {
      scanned.last = undefined;
      return;
    }
    const entry = cursors.find(({ head }) => head === key)?.take();
    if (own[0] === key) own.shift();
    const written = state.writes.get(key);
    if (written !== undefined) written.isReadBack = true;
    const stored = written === undefined ? entry?.value : await state.applied(written.intent, key);
    const isPartitioned = !showsMarkers && stored?.numRows === 0 && state.layoutOf(key) !== undefined;
    const value = isPartitioned ? await valueOfTable(state, key) : stored;
    if (value === undefined) continue;
    if (count++ === 0 && written === undefined) scanned.first = key;
    scanned.last = key;
    if (entry !== undefined && state.isolation !== "read-committed")
      state.scannedKeys = (state.scannedKeys ?? new Map()).set(key, entry);
    try {
      yield [key, toBatch(value)];
    } finally {
      state.scannedKeys?.delete(key);
    }
    check();
  }
}

/**
 * How many keys to request from each shard, if the scan needs `limit` keys from all of them together. Keys
 * are hashed, so that a shard holds its share, give or take the square root of the share. With a margin of
 * three such roots, few shards have to be read twice. Asking each shard for `limit` keys would fetch too
 * much, and all fetched keys count as read.
 */
function pageKeys(limit: number, shards: number): number {
  const share = limit / shards;
  const likely = shards > 1 ? Math.ceil(share + 3 * Math.sqrt(share)) : limit;
  return Math.min(limit, likely, PAGE_KEYS);
}

/** The keys that the transaction has written so far, within `range`, in order. */
export function ownKeys(state: ClusterState, range: KeyRange, isReverse: boolean): string[] {
  return state.writes.entries
    .filter(
      ({ key, intent }) => intent.kind !== "ensure" && contains(range, key) && !isHiddenFrom(range, key),
    )
    .map(({ key }) => key)
    .sort((a, b) => (isReverse ? byCodeUnits(b, a) : byCodeUnits(a, b)));
}

/** A replica in this process answers without I/O, and its node has to send heartbeats meanwhile. */
export function betweenPages({ host }: ClusterState): Promise<void> | undefined {
  return host.shards.readLocally && pause(host.runtime, 0);
}

interface Found extends SeenKey {
  readonly key: string;
}

/** The keys of one part in a range, fetched page by page. */
class ShardCursor {
  readonly #state: ClusterState;
  readonly #part: Part;
  readonly #isReverse: boolean;
  readonly #page: number;
  #rest: KeyRange | undefined;
  #entries: Found[] = [];
  #taken = 0;
  #hasFetched = false;

  constructor(
    state: ClusterState,
    part: Part,
    range: KeyRange | undefined,
    isReverse: boolean,
    page: number,
  ) {
    this.#state = state;
    this.#part = part;
    this.#rest = range;
    this.#isReverse = isReverse;
    this.#page = page;
  }

  get head(): string | undefined {
    return this.#entries[this.#taken]?.key;
  }

  take(): Found | undefined {
    return this.#entries[this.#taken++];
  }

  /**
   * Fetches the next page if no fetched key is left.
   *
   * @returns the cursor itself, or those that continue from here because keys have moved to other shards
   */
  async peek(): Promise<readonly ShardCursor[]> {
    try {
      while (this.head === undefined && this.#rest !== undefined) {
        if (this.#hasFetched) await betweenPages(this.#state);
        await this.#fetch(this.#rest);
      }
      return [this];
    } catch (error) {
      if (!(error instanceof KeysMoved)) throw error;
    }
    const parts = this.#state.partsReplacing(this.#part);
    const next = parts.map(
      (part) => new ShardCursor(this.#state, part, this.#rest, this.#isReverse, this.#page),
    );
    return (await Promise.all(next.map((cursor) => cursor.peek()))).flat();
  }

  async #fetch(range: KeyRange): Promise<void> {
    const request: RangeRequest = {
      range,
      isReverse: this.#isReverse,
      limit: this.#page,
      bytesMax: PAGE_BYTES,
    };
    const { ranges } = await this.#state.fetch(this.#part, { keys: [], ranges: [request] });
    const { entries, covered, isCut } = ranges[0]!;
    const { reads, isolation, isReadOnly } = this.#state;
    const seen = entries
      .filter(({ key }) => holds(this.#part, key))
      .map((entry) => ({ key: entry.key, ...toSeen(this.#part.shard, entry) }));
    this.#entries = seen;
    this.#taken = 0;
    this.#hasFetched = true;
    this.#state.followKeys();
    for (const each of seen) {
      this.#state.baselines?.noteOwnRead(each.key);
      if (each.definition !== undefined) this.#state.tables.noteValue(each.key, each);
    }
    reads.addRange(this.#part, covered);
    this.#rest = isCut ? restOf(range, covered, this.#isReverse) : undefined;
    // Under the weaker isolation levels, a write replaces the version that was read here.
    if (isolation !== "serializable" && !isReadOnly) for (const each of seen) reads.addKey(each.key, each);
  }
}

/** The part of `range` that follows the covered part. */
function restOf(range: KeyRange, covered: KeyRange, isReverse: boolean): KeyRange {
  return isReverse
    ? { low: range.low, high: covered.low, isHighIncluded: false }
    : { ...range, low: `${covered.high}\u0000` };
}

function earliest(
  cursors: readonly ShardCursor[],
  own: string | undefined,
  isReverse: boolean,
): string | undefined {
  let key = own;
  for (const { head } of cursors)
    if (head !== undefined && (key === undefined || (isReverse ? head > key : head < key))) key = head;
  return key;
}
