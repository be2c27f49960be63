import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import type { CommitCoordinator, ShardAccess } from "../ports/shard-access.ts";
import { HybridClock } from "../time/hybrid-clock.ts";
import { ClusterSession } from "./cluster-session.ts";

test("a session that catches up records the timestamp of each shard, even if one in between has no keys", async () => {
  const shards = {
    placement: { shardCount: 3, keys: { shards: [0, 2], epochOf: () => 1 } },
    ask: async (shard: number) => ({ kind: "read", at: 10 + shard }),
  } as unknown as ShardAccess;
  const session = new ClusterSession({
    shards,
    coordinator: {} as CommitCoordinator,
    clock: new HybridClock(() => 0),
    runtime: new ManualRuntime(),
  });
  await session.catchUp();
  expect(session.position).toEqual({ 0: 10, 1: 0, 2: 12 });
});
