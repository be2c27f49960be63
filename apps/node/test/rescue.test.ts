/** What the operator is told by a rescue, and by a node that is replaying its log. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { ClusterError } from "@khonsu/cluster";
import { ReplicatedLog } from "@khonsu/paxos";
import { tableFromArrays } from "apache-arrow";
import { afterEach, expect, test, vi } from "vitest";
import { copyWith } from "../src/client/recovery/available-copy.ts";
import type { RescueReport, StoreClient } from "../src/client/store-client.ts";
import { LONG_TIMEOUTS } from "./node/calm.ts";
import { LocalCluster } from "./node/local-cluster.ts";
import { quickKhonsu } from "./quick-khonsu.ts";

afterEach(() => vi.restoreAllMocks());

test("a copy whose common snapshot is purged starts again as a rescue, and names what is partial", async () => {
  const report = {
    shards: [
      { shard: 0, ageMs: 0, hasMajority: true },
      { shard: 1, ageMs: 7_200_000, hasMajority: false },
    ],
    partial: [{ timestamp: 2048, presentIn: new Set([0]), missingIn: new Set([1]), keys: new Set(["a"]) }],
    doubtful: [{ shard: 1, timestamp: 2048, keys: ["b"] }],
    unchecked: [{ shard: 1, other: 0, after: 2048, upTo: 4096 }],
  } as unknown as RescueReport;
  const transact: StoreClient["transact"] = async (_, { isRescue, onAge } = {}) => {
    if (!isRescue) throw new ClusterError("KHONSU_SNAPSHOT_TOO_OLD", "purged");
    return onAge!(7_200_000, report) as never;
  };
  const written = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  await copyWith({ transact } as StoreClient, { consistency: "available" }, async (store) => {
    for (const _ of [1, 2]) await store.transact(() => {});
  });
  expect(written.mock.calls.map(([line]) => line)).toEqual(
    [
      /newest state of each/,
      /^shard 0 is current/,
      /^shard 1 is as of 7200.0 s ago: commits after \S+ may be missing\n/,
      /^PARTIAL: .*00.001Z is in shard 0, but not in shard 1.*"a"/,
      /^IN DOUBT: the writes to "b" that shard 1/,
      /^UNCHECKED: shard 0 .*00.001Z to .*00.002Z whose part in shard 1/,
      /^no other commit/,
    ].map((line) => expect.stringMatching(line)),
  );
});

test("a node that is replaying is not ready and serves no stale read or backup, until it has finished", async () => {
  const options = { ...LONG_TIMEOUTS, placement: { shards: 1 }, log: { level: "silent" } } as const;
  const cluster = await LocalCluster.open(1, options);
  try {
    for (const key of ["a", "b"])
      await cluster.node(1).transact((tx) => tx.write(key, tableFromArrays({ n: Int32Array.of(1) })));
    await cluster.stop(1);
    const { promise, resolve } = Promise.withResolvers<void>();
    let commands = 0;
    const { open } = ReplicatedLog;
    vi.spyOn(ReplicatedLog, "open").mockImplementation((given) => {
      const { stateMachine } = given;
      // Only shards prepare commands.
      if (stateMachine.prepare) stateMachine.prepare = () => (++commands > 1 ? promise : undefined);
      return open(given);
    });
    const node = await cluster.start(1);
    await vi.waitFor(() => expect(node.status().problems.join()).toContain("still being replayed"), 30_000);
    const get = () => quickKhonsu({}, "get", "b", "--consistency", "available", "--address", node.address);
    expect(await get()).toMatchObject({ status: 1, stderr: expect.stringContaining("being replayed") });
    const file = join(cluster.configs[0]!.data, "rescued.khonsu");
    const backup = () =>
      quickKhonsu({}, "backup", file, "--consistency", "available", "--address", node.address);
    expect(await backup()).toMatchObject({ status: 1, stderr: expect.stringContaining("replay") });
    expect(existsSync(file)).toBe(false);
    resolve();
    await node.ready();
    expect(await get()).toMatchObject({ status: 0, stdout: "n\n1\n" });
    expect(await backup()).toMatchObject({ status: 0, stderr: expect.stringContaining("2 keys") });
  } finally {
    await cluster.close();
  }
});
