/** A digest of keys as of one timestamp, for comparing the copies in two shards. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { xxHash32 } from "@khonsu/core/values";
import type { ShardStateMachine } from "../shard/state-machine.ts";

/** The number of keys processed per event loop turn. */
export const KEYS_PER_SLICE = 1000;

/**
 * Digests the keys for which `isWanted` is true as of `at`, which must not be below the GC threshold. The
 * shard need not own the keys.
 *
 * @returns the sum of the hashes of these keys with their versions and values
 */
export async function digestOf(
  { versions }: ShardStateMachine,
  isWanted: (key: string) => boolean,
  at: CommitTimestamp,
  nextTurn: () => Promise<void>,
): Promise<number> {
  const encoder = new TextEncoder();
  let digest = 0;
  let count = 0;
  for (const key of versions.allKeys()) {
    if (++count % KEYS_PER_SLICE === 0) await nextTurn();
    if (!isWanted(key)) continue;
    const version = versions.at(key, at);
    if (version?.value === undefined) continue;
    digest = (digest + xxHash32(encoder.encode(`${version.timestamp} ${version.value.hash} ${key}`))) >>> 0;
  }
  return digest;
}
