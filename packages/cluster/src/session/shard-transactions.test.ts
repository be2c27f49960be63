/** Tests that the parts of a commit agree, whatever the transaction learns while they are built. */
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import type { ShardRequest } from "../ports/messages.ts";
import type { CommitCoordinator, ShardAccess } from "../ports/shard-access.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import { HybridClock } from "../time/hybrid-clock.ts";
import { ClusterSession } from "./cluster-session.ts";

const LATE = 77;

test("a read that is answered during the commit, as after a split, does not make the parts differ", async () => {
  const runtime = new ManualRuntime();
  const late = Promise.withResolvers<void>();
  const shards = {
    placement: { shardCount: 2, shardOf: (key: string) => (key === "a" ? 0 : 1) },
    async ask(shard: number, request: ShardRequest) {
      if (request.kind === "featureVersion") return { kind: "featureVersion", version: LATEST_VERSION };
      if (request.kind === "identities") {
        if (shard === 1) late.resolve();
        await runtime.pass(0);
        return { kind: "identities", identities: request.keys.map((key) => ({ key, version: 0 })) };
      }
      await late.promise;
      return { kind: "read", at: LATE, entries: [{ key: "late", version: 0 }], ranges: [] };
    },
  } as unknown as ShardAccess;
  let parts: readonly ShardTransaction[] = [];
  const coordinator = {
    async commit(_id: unknown, requests: ReadonlyMap<number, ShardTransaction>) {
      parts = [...requests.values()];
      return { kind: "committed", value: { timestamp: LATE + 1, ignored: [], conflicts: [], dropped: [] } };
    },
  } as unknown as CommitCoordinator;
  const session = new ClusterSession({ shards, coordinator, clock: new HybridClock(() => 0), runtime });
  await session.transact((tx) => {
    Promise.resolve(tx.read("late")).catch(() => {});
    // This resolution makes the commit ask each shard for the version that the write replaces.
    for (const key of ["a", "b"]) tx.write(key, tableFromArrays({ n: [1] }), { onConflict: "ignore" });
  });
  expect(parts.map(({ observed }) => observed)).toEqual([LATE, LATE]);
});
