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

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

const CAUSES = ["KHONSU_SNAPSHOT_TOO_OLD", "KHONSU_UNAVAILABLE"] as const;

test.each(CAUSES)("a copy starts again as a rescue after %s, and names what is partial", async (code) => {
  const report = {
    shards: [
      { shard: 0, ageMs: 0, hasMajority: true },
      { shard: 1, ageMs: 7_200_000, hasMajority: false },
    ],
    partial: [{ timestamp: 2048, presentIn: new Set([0]), missingIn: new Set([1]), keys: new Set(["a"]) }],
    migrated: [{ owner: 2, shard: 1 }, { owner: 3 }],
    doubtful: [{ shard: 1, timestamp: 2048, keys: ["b"] }],
    unchecked: [{ shard: 1, other: 0, after: 2048, upTo: 4096 }],
  } as unknown as RescueReport;
  const transact: StoreClient["transact"] = async (_, { isRescue, onAge } = {}) => {
    if (!isRescue) throw new ClusterError(code, "no common state");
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
      /^MIGRATING: keys that move to shard 2 are read from a copy in shard 1.* after their handover/,
      /^MISSING: keys that have moved to shard 3/,
      /^PARTIAL: .*00.001Z is in shard 0, but not in shard 1.*"a"/,
      /^IN DOUBT: the writes to "b" that shard 1/,
      /^UNCHECKED: shard 0 .*00.001Z to .*00.002Z whose part in shard 1/,
      /^no other commit/,
    ].map((line) => expect.stringMatching(line)),
  );
});

test.each([
  ["a cluster that lacks keys", false, undefined, 1],
  ["a cluster with an earlier copy of them", false, 0, undefined],
  ["a folder that lacks keys", true, undefined, 1],
])("the exit status after a copy from %s", async (_, isPartial, shard, status) => {
  const report = { shards: [], partial: [], migrated: [{ owner: 1, shard }], doubtful: [], unchecked: [] };
  const transact: StoreClient["transact"] = async (_, { onAge } = {}) =>
    onAge!(0, report as unknown as RescueReport) as never;
  vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const copy = (store: StoreClient) => store.transact(() => {});
  await copyWith({ transact, isPartial } as StoreClient, { consistency: "available" }, copy);
  expect(process.exitCode).toBe(status);
});

test("an unreachable shard is reported as such if the node knows no rescue", async () => {
  const transact: StoreClient["transact"] = async (_, { isRescue } = {}) => {
    throw new ClusterError(isRescue ? "KHONSU_REQUEST_MALFORMED" : "KHONSU_UNAVAILABLE", "refused");
  };
  const copy = (store: StoreClient) => store.transact(() => {});
  await expect(
    copyWith({ transact } as StoreClient, { consistency: "available" }, copy),
  ).rejects.toMatchObject({
    code: "KHONSU_UNAVAILABLE",
  });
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
