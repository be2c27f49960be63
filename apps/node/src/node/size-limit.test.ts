import type { CommitCoordinator } from "@khonsu/cluster";
import type { NamedResolution, ShardTransaction } from "@khonsu/cluster/internal";
import type { CommitTimestamp } from "@khonsu/core";
import { expect, test } from "vitest";
import { limited } from "./size-limit.ts";

/** Deletes one key of 1,000 characters in each of 20 shards. */
function commit(onConflict: NamedResolution): Promise<unknown> {
  const zero = 0 as CommitTimestamp;
  const write = {
    key: "k".repeat(1000),
    operation: { kind: "delete" },
    onConflict,
    baseline: zero,
    mergeBy: undefined,
    isConditional: false,
  } as const;
  const request: ShardTransaction = {
    isolation: "serializable",
    snapshot: zero,
    proposed: zero,
    observed: zero,
    reads: [],
    ranges: [],
    writes: [write],
    readBack: [],
  };
  const expired = async () => ({ kind: "expired" }) as const;
  const inner: CommitCoordinator = { commit: expired, recover: expired };
  const requests = new Map(Array.from({ length: 20 }, (_, shard) => [shard, request]));
  return limited(inner, 10_000).commit({ birth: 1, random: 0, home: 0 }, requests);
}

test("limited rejects a transaction whose parts fit an entry, but whose decision may not", async () => {
  await expect(commit("fail")).resolves.toEqual({ kind: "expired" });
  await expect(commit("ignore")).rejects.toMatchObject({ code: "KHONSU_TRANSACTION_TOO_LARGE" });
});
