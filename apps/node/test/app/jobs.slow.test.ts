/** AP-44, AP-45: the jobs of real nodes, through a failover and a restore. */
import { connectApp } from "@khonsu/app/client";
import { expect, onTestFinished, test } from "vitest";
import type app from "../model/installed/jobs-app.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { runKhonsu, testPath } from "../run-khonsu.ts";

const PATIENTLY = { timeout: 60_000 };

async function open(nodes: number) {
  const cluster = await LocalCluster.open(nodes, {
    app: { module: testPath("model/installed/jobs-app.ts") },
    log: { level: "silent" },
  });
  const api = connectApp<typeof app>({ addresses: cluster.addresses });
  onTestFinished(() => {
    api.close();
    return cluster.close();
  });
  const effects = async () => {
    const { tick: _, ...others } = await api.counts();
    return others;
  };
  return { api, cluster, effects };
}

test("the jobs of a node that stops run on the next leaders", async () => {
  const { api, cluster, effects } = await open(3);
  const names = Array.from({ length: 40 }, (_, i) => `job${i}`);
  await Promise.all(names.map((name, i) => api.later({ name, afterMs: 50 * i, route: `shop${i % 10}` })));
  await cluster.stop(cluster.nodes.find((node) => node.status().shards[0]!.here?.role === "leader")!.node);
  await expect.poll(effects, PATIENTLY).toEqual(Object.fromEntries(names.map((name) => [`${name} by 1`, 1])));
});

/**
 * The backup has format 1 of a job table, with a row in each state. The table sorts before `counts`, which
 * has "pending by 1" at 10. A job that ran before `counts` was restored would thus lose its effect.
 */
test("stored jobs of format 1 run after a restore, once their data is there", async () => {
  const { cluster, effects } = await open(1);
  const [address] = cluster.addresses;
  const restored = await runKhonsu(
    "restore",
    testPath("app/jobs-1.khonsu"),
    "--exists",
    "replace",
    "--address",
    address!,
  );
  expect(restored).toMatchObject({ status: 0 });
  await expect
    .poll(effects, PATIENTLY)
    .toEqual({ "pending by 1": 11, "finishing paid": 1, "started KHONSU_IN_DOUBT": 1 });
  const states = () =>
    cluster
      .node(1)
      .transact(async (tx) => (await tx.table("a/khonsu.jobs.v1").page()).rows.map(({ state }) => state));
  // The failed job has had its week, and the recurring one waits for a version with its route.
  await expect.poll(states, PATIENTLY).toEqual(["", "recurring"]);
});
