/**
 * The shards of real processes are merged, removed and split under load, through the command line, while
 * nodes are killed. That is also how a cluster of an earlier release ends up with one shard.
 */

import { expect, test } from "vitest";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { runKhonsu } from "../run-khonsu.ts";
import { runUnderLoad } from "./load-run.ts";

test("four shards become one and then two: clients see one history", async () => {
  const report = await runUnderLoad(
    {
      seed: "shards",
      clients: 2,
      betweenMs: 40,
      settings: { ...LONG_TIMEOUTS, retention: { outcomeMs: 3000 } },
    },
    async (cluster) => {
      const addresses = cluster.nodes.flatMap(({ address }) => ["--address", address]);
      const shards = async (...args: string[]) => {
        const done = runKhonsu("shards", ...args, ...addresses);
        await new Promise((resolve) => setTimeout(resolve, 300));
        const [node] = cluster.nodes;
        await node!.end("SIGKILL");
        await node!.serve();
        const { status, stderr } = await done;
        expect([status, stderr]).toEqual([0, expect.stringContaining("shard 0")]);
        await cluster.until(({ shards }) => shards.every(({ keyShare }) => keyShare > 0));
        const [settled] = await cluster.untilSettled();
        return Object.fromEntries(settled!.shards.map(({ keyShare, shard }) => [shard, keyShare]));
      };
      expect(await shards("merge", "--all")).toEqual({ 0: 1 });
      expect(await shards("split", "0")).toEqual({ 0: 0.5, 4: 0.5 });
    },
  );
  expect(report.violations).toEqual([]);
  expect(report.outcomes.lists.ok).toBeGreaterThan(5);
  expect(report.outcomes.bank.ok).toBeGreaterThan(5);
});
