/**
 * A snapshot for a strict reader that is too slow to validate its reads beside writers (TX-21). A short
 * transaction commits a read of key ranges without fetching them. While it holds its locks, they are the
 * newest in all shards, and its commit timestamp shows that state. Writers wait only for that transaction
 * (TX-50), not for the reader.
 */
import type { KeyRange } from "@khonsu/core/isolation";
import type { AbortScope } from "@khonsu/core/transactions";
import { ClusterError } from "../../errors.ts";
import { byCodeUnits } from "../../shard/transaction.ts";
import { backoff, pause, within } from "../../time/pause.ts";
import type { CertifiedSnapshot } from "../cluster-state.ts";
import { KeysMoved, partOf, shardsWithKeys } from "../parts.ts";
import type { ReadLog } from "../read-log.ts";
import type { SessionHost } from "../session-host.ts";
import { endsWithin, rangesOf } from "./certified-reads.ts";

/** A refusal names one range, and a shard holds back the writers of a range only after two refusals. */
const ATTEMPTS_MAX = 16;
const BACKOFF_CAP_MS = 10;
/** More ranges than this become one around all of them, and so do fewer after this many attempts. */
const RANGES_MAX = 4;
const NARROW_ATTEMPTS_MAX = 8;
/** TX-65: a shard that takes longer, in milliseconds, is left out. The reader may not need it. */
const RESPONSE_MS = 250;
const ALL_KEYS: KeyRange = { low: "", high: undefined, isHighIncluded: false };

/**
 * Undefined if the certification fails.
 *
 * @param reads those of the last attempt; undefined to certify all keys of the shards that respond
 */
export async function certifySnapshot(
  host: SessionHost,
  reads: ReadLog | undefined,
  abort: AbortScope | undefined,
): Promise<CertifiedSnapshot | undefined> {
  const { placement } = host.shards;
  const { keys } = placement;
  reads?.follow(keys);
  const [narrow, shards] = reads
    ? [rangesAround(reads), reads.shards()]
    : [[ALL_KEYS], await respondingShards(host)];
  if (shards.length === 0) return undefined;
  const parts = shards.map((shard) => partOf(keys, shard, undefined));
  for (let attempt = 1; attempt <= ATTEMPTS_MAX && abort?.error === undefined; attempt++) {
    const isWide = narrow.length > (attempt > NARROW_ATTEMPTS_MAX ? 1 : RANGES_MAX);
    const ranges = isWide ? [{ ...narrow.at(-1)!, low: narrow[0]!.low }] : narrow;
    const state = host.begin({ readOnly: true }, true, { needsRecentSnapshot: true, certifiesReads: true });
    try {
      await Promise.all(parts.map((part) => state.fetch(part, { keys: [], ranges: [] })));
      state.followKeys();
      for (const range of ranges) {
        const owners = (keys ?? placement).shardsOf(range);
        for (const part of parts) if (owners.includes(part.shard)) state.reads.addRange(part, range);
      }
      return { timestamp: await host.commit(state), ranges, shards, keys };
    } catch (error) {
      if (!(error instanceof ClusterError || error instanceof KeysMoved)) throw error;
      // The reader's own attempt reports an outage, and follows moved keys.
      if (state.commitAttempt?.refusal === undefined) break;
    }
    await pause(host.runtime, backoff(host.runtime, attempt, 1, BACKOFF_CAP_MS));
  }
  return undefined;
}

async function respondingShards({ runtime, shards }: SessionHost): Promise<number[]> {
  const all = shardsWithKeys(shards.placement);
  const responds = (shard: number) =>
    shards.ask(shard, { kind: "identities", keys: [] }).then(
      () => true,
      () => false,
    );
  const results = await Promise.all(
    all.map((shard) => within(runtime, RESPONSE_MS, responds(shard), () => false)),
  );
  return all.filter((_, i) => results[i]);
}

/** The shards of a scan may stop at different keys, so ranges that overlap become one. */
function rangesAround(reads: ReadLog): KeyRange[] {
  const merged: KeyRange[] = [];
  for (const range of rangesOf(reads).sort((a, b) => byCodeUnits(a.low, b.low))) {
    const last = merged.at(-1);
    if (last === undefined || (last.high !== undefined && range.low > `${last.high}\u0000`))
      merged.push(range);
    else if (!endsWithin(range, last)) merged[merged.length - 1] = { ...range, low: last.low };
  }
  return merged;
}
