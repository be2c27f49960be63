/** Finds the hash range that holds about half of a shard's data or requests, so that it can be split off. */

import type { Steps } from "@khonsu/core/tables";
import { TOKEN_COUNT } from "@khonsu/hash-ring/internal";
import type { Span } from "../../placement/key-layout.ts";
import type { KeyMap } from "../../placement/key-map.ts";
import { isWithin } from "../../placement/span-table.ts";
import type { SampledRequest } from "../../replica/load-sampler.ts";
import type { Versions } from "../../shard/versions.ts";

/** The number of buckets in which hashes are counted. */
const STEPS = 2 ** 16;
const STEP = TOKEN_COUNT / STEPS;
/** The minimum share of each side. */
const SHARE_MIN = 0.2;
/** The cost of a key in addition to its value. */
const KEY_BYTES = 100;
/**
 * The maximum fraction of requests that may need both sides. Two-phase commit makes each of them several
 * times as expensive.
 */
const ACROSS_MAX = 0.1;

/**
 * @returns the upper part of `spans`; undefined if one bucket has most of the data, as when nearly all keys
 * have one placement prefix
 */
export function* splitPoint(
  versions: Pick<Versions, "allKeys" | "newest">,
  keys: KeyMap,
  spans: readonly Span[],
): Steps<readonly Span[] | undefined> {
  const bytes = new Float64Array(STEPS);
  for (const key of versions.allKeys()) {
    const size = KEY_BYTES + (versions.newest(key)?.value?.byteLength ?? 0);
    const hash = keys.hashOf(key);
    // Keys that were migrated away remain until the replica has time to remove them.
    if (isWithin(spans, hash)) bytes[Math.floor(hash / STEP)]! += size;
    yield;
  }
  return upperHalf(bytes, spans);
}

/**
 * @returns the upper part of `spans`; undefined if one bucket has most of the requests, or if many of them
 * would need both sides
 */
export function busyCut(
  sample: SampledRequest["sample"],
  keys: KeyMap,
  spans: readonly Span[],
): readonly Span[] | undefined {
  const requests = sample
    .filter((ranges) => ranges.every((range) => keys.hasOneHash(range)))
    .map((ranges) => ranges.map(({ low }) => keys.hashOf(low)));
  const counts = new Float64Array(STEPS);
  for (const [hash] of requests) counts[Math.floor(hash! / STEP)]! += 1;
  const upper = upperHalf(counts, spans);
  if (upper === undefined) return undefined;
  const whole = requests.filter((hashes) => new Set(hashes.map((hash) => isWithin(upper, hash))).size === 1);
  return whole.length >= (1 - ACROSS_MAX) * sample.length ? upper : undefined;
}

/** @param weights by bucket */
function upperHalf(weights: Float64Array, spans: readonly Span[]): readonly Span[] | undefined {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  if (total === 0) return undefined;
  let below = 0;
  let step = 0;
  while (step < STEPS && below + weights[step]! <= total / 2) below += weights[step++]!;
  // The middle bucket goes to the side that is smaller without it.
  if (step < STEPS && below < total - below - weights[step]!) below += weights[step++]!;
  if (below < SHARE_MIN * total || total - below < SHARE_MIN * total) return undefined;
  const cut = step * STEP;
  return spans.filter(({ to }) => to > cut).map(({ from, to }) => ({ from: Math.max(from, cut), to }));
}
