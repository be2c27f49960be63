/**
 * A snapshot for a strict reader that is too slow to validate its reads beside writers (TX-21). A short
 * transaction commits a read of a key range without fetching it. While it holds its locks, the range is the
 * newest in all its shards, and its commit timestamp shows that state. Writers wait only for that transaction
 * (TX-50), not for the reader.
 */
import type { CommitTimestamp, KeyRange } from "@khonsu/core/isolation";
import { ClusterError } from "../errors.ts";
import type { KeyTable } from "../ports/placement.ts";
import { backoff, pause } from "../time/pause.ts";
import { type ClusterState, KeysMoved } from "./cluster-state.ts";
import { partOf } from "./parts.ts";
import type { ReadLog } from "./read-log.ts";
import type { SessionHost } from "./session-host.ts";

/** Each shard holds back its writers only after two refusals. */
const ATTEMPTS_MAX = 16;
const BACKOFF_CAP_MS = 10;

export interface CertifiedSnapshot {
  readonly timestamp: CommitTimestamp;
  readonly range: KeyRange;
  readonly shards: readonly number[];
  /** The key map to which `shards` refer. */
  readonly keys: KeyTable | undefined;
}

/** Certifies a range around all reads of the former attempt. Undefined if that fails. */
export async function certifySnapshot(
  host: SessionHost,
  former: ClusterState,
): Promise<CertifiedSnapshot | undefined> {
  const keys = former.followKeys();
  const [range, shards] = [rangeAround(former.reads), former.reads.shards()];
  const parts = shards.map((shard) => partOf(keys, shard, undefined));
  for (let attempt = 1; range !== undefined && attempt <= ATTEMPTS_MAX; attempt++) {
    const state = host.begin({ readOnly: true }, true, {
      wasTooOld: true,
      restarts: Number.POSITIVE_INFINITY,
    });
    try {
      await Promise.all(parts.map((part) => state.fetch(part, { keys: [], ranges: [] })));
      state.followKeys();
      for (const part of parts) state.reads.addRange(part, range);
      return { timestamp: await host.commit(state), range, shards, keys };
    } catch (error) {
      if (!(error instanceof ClusterError || error instanceof KeysMoved)) throw error;
      // The reader's own attempt reports an outage, and follows moved keys.
      if (state.refusal === undefined) break;
    }
    await pause(host.runtime, backoff(host.runtime, attempt, 1, BACKOFF_CAP_MS));
  }
  return undefined;
}

/** Whether the transaction has read only what was certified for its snapshot. */
export function isWithinCertified(state: ClusterState): boolean {
  const { certifiedSnapshot: certified, reads } = state;
  if (certified === undefined || reads.peeked !== undefined || state.followKeys() !== certified.keys)
    return false;
  const isInShards = reads.shards().every((shard) => certified.shards.includes(shard));
  return (
    isInShards &&
    rangesOf(reads).every((each) => each.low >= certified.range.low && endsWithin(each, certified.range))
  );
}

function rangeAround(reads: ReadLog): KeyRange | undefined {
  const ranges = rangesOf(reads);
  if (ranges.length === 0) return undefined;
  const first = ranges.reduce((a, b) => (b.low < a.low ? b : a));
  const last = ranges.reduce((a, b) => (endsWithin(b, a) ? a : b));
  return { ...last, low: first.low };
}

/** A read of rows counts as one of the whole table. */
function rangesOf(reads: ReadLog): KeyRange[] {
  const points = [...reads.keys(), ...reads.rows.keys()].map((key) => ({
    low: key,
    high: key,
    isHighIncluded: true,
  }));
  return [...points, ...reads.shards().flatMap((shard) => reads.rangesOf(shard))];
}

function endsWithin(inner: KeyRange, { high, isHighIncluded }: KeyRange): boolean {
  if (high === undefined || inner.high === undefined) return high === undefined;
  return inner.high === high ? isHighIncluded || !inner.isHighIncluded : inner.high < high;
}
