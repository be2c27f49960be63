/** A backup becomes a rescue only after a read has timed out, so each one here takes seconds. */
import { join } from "node:path";
import { tableFromArrays } from "apache-arrow";
import { afterEach, expect, test, vi } from "vitest";
import { ShardReplica } from "../../../packages/cluster/src/replica/shard-replica.ts";
import { StaleReads } from "../../../packages/cluster/src/replica/stale-reads.ts";
import { LONG_TIMEOUTS } from "./node/calm.ts";
import { LocalCluster } from "./node/local-cluster.ts";
import { quickKhonsu } from "./quick-khonsu.ts";

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

test("SH-23: after an interrupted split both kinds of backup have all keys, and missing ones are a failure", async () => {
  const options = { ...LONG_TIMEOUTS, placement: { shards: 1 }, log: { level: "silent" } } as const;
  const cluster = await LocalCluster.open(1, options);
  try {
    await cluster.node(1).transact((tx) => {
      for (let n = 0; n < 20; n++) tx.write(`k${n}`, tableFromArrays({ n: Int32Array.of(n) }));
    });
    const { promise: handedOver, resolve } = Promise.withResolvers<void>();
    const { migrate } = ShardReplica.prototype;
    vi.spyOn(ShardReplica.prototype, "migrate").mockImplementation(async function (
      this: ShardReplica,
      command,
    ) {
      if (command.kind !== "take") return migrate.call(this, command);
      resolve();
      throw new Error("The target has no majority");
    });
    const { address } = cluster.node(1);
    await quickKhonsu({}, "shards", "split", "0", "--no-wait", "--address", address);
    await handedOver;
    const { data } = cluster.configs[0]!;
    const whole = { status: 0, stderr: expect.stringMatching(/MIGRATING: .*20 keys/s) };
    const live = ["--consistency", "available", "--address", address];
    expect(await quickKhonsu({}, "backup", join(data, "live.khonsu"), ...live)).toMatchObject(whole);

    // Replicas that report no copy of the moved keys.
    const { reach } = StaleReads.prototype;
    vi.spyOn(StaleReads.prototype, "reach").mockImplementation(async function (this: StaleReads, request) {
      const response = await reach.call(this, request);
      if (response.kind === "reach") Object.assign(response.rescue?.held ?? {}, { given: [], incoming: 0 });
      return response;
    });
    const file = join(data, "lacking.khonsu");
    const lacking = { status: 1, stderr: expect.stringMatching(/MISSING: .* of \d+ keys/s) };
    expect(await quickKhonsu({}, "backup", file, ...live)).toMatchObject(lacking);
    expect(await quickKhonsu({}, "restore", file, "--dir", join(data, "new"))).toMatchObject({ status: 0 });

    await cluster.stop(1);
    expect(await quickKhonsu({}, "backup", join(data, "stopped.khonsu"), "--dir", data)).toMatchObject(whole);
  } finally {
    await cluster.close();
  }
});
