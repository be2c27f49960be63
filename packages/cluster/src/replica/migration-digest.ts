/** A digest of keys as of one timestamp, for comparing the copies in two shards. */
import type { Runtime } from "@khonsu/core";
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { xxHash32 } from "@khonsu/core/values";
import type { ShardStateMachine } from "../shard/state-machine.ts";
import { inSlices } from "../time/slices.ts";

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
  runtime: Runtime,
): Promise<number> {
  const encoder = new TextEncoder();
  let digest = 0;
  function* steps() {
    for (const key of versions.allKeys()) {
      yield;
      const version = isWanted(key) ? versions.at(key, at) : undefined;
      if (version?.value === undefined) continue;
      digest = (digest + xxHash32(encoder.encode(`${version.timestamp} ${version.value.hash} ${key}`))) >>> 0;
    }
  }
  await inSlices(runtime, steps());
  return digest;
}
