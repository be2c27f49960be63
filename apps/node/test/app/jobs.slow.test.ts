/** AP-44, AP-45, AP-54, AP-55: the jobs of real nodes, through failovers, restores and commands. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connectApp } from "@khonsu/app/client";
import { expect, onTestFinished, test } from "vitest";
import type app from "../model/installed/jobs-app.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { runKhonsu, testPath } from "../run-khonsu.ts";

const PATIENTLY = { timeout: 60_000 };

async function open(nodes: number, hasApp = true) {
  const cluster = await LocalCluster.open(nodes, {
    ...(hasApp && { app: { module: testPath("model/installed/jobs-app.ts") } }),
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
  const khonsu = (...args: string[]) => runKhonsu(...args, "--address", cluster.addresses[0]!);
  const warnings = () => (cluster.node(1).status().warnings ?? []).join("\n");
  return { api, cluster, effects, khonsu, warnings };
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
    "--run-jobs",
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
  // The failed job has had its week, and the action in doubt takes its place. The recurring one waits for a
  // version with its route.
  await expect.poll(states, PATIENTLY).toEqual(["failed", "", "recurring"]);
});

/** The backup has jobs with origins, a job that runs singly, and the claim of a runner that has died. */
test("stored jobs of format 2 are restored paused, listed, and run once they are resumed", async () => {
  const { effects, khonsu, warnings } = await open(1);
  const restored = await khonsu("restore", testPath("app/jobs-2.khonsu"), "--exists", "replace");
  expect(restored).toMatchObject({
    status: 0,
    stderr: expect.stringContaining("4 jobs restored, and paused"),
  });
  await expect.poll(warnings, PATIENTLY).toMatch(/the jobs of expire.* are paused/);
  const listed = await khonsu("jobs", "list", "expire", "--format", "csv");
  expect(listed.stdout).toMatch(/^expire,[\w-]+,pending,2024-01-01T00:00:00.000Z,0,keyed,counts,/m);
  expect([listed.stderr, await effects()]).toEqual(["All jobs are paused\n", {}]);
  expect(await khonsu("jobs", "resume", "expire")).toMatchObject({ status: 1 });
  expect(await khonsu("jobs", "resume")).toMatchObject({ status: 0 });
  await expect.poll(effects, PATIENTLY).toEqual({ "keyed by 1": 1, "claimed by 1": 1, "single by 1": 1 });
});

test("a node without the app names the restored jobs, and warns that it does not run them", async () => {
  const { khonsu, warnings } = await open(1, false);
  const restored = await khonsu("restore", testPath("app/jobs-2.khonsu"), "--run-jobs");
  expect(restored.stderr).toMatch(/4 jobs restored, which the app will run/);
  await expect.poll(warnings, PATIENTLY).toMatch(/due jobs of expire, tick, but has no app/);
});

test("failed jobs show in the status and the metrics, until they are cancelled", async () => {
  const { api, cluster, khonsu, warnings } = await open(1);
  const metrics = () => fetch(`http://${cluster.addresses[0]}/metrics`).then((response) => response.text());
  const id = await api.later({ name: "<refused", afterMs: 0 });
  await expect.poll(warnings, PATIENTLY).toMatch(/1 job of expire failed/);
  expect(await khonsu("jobs", "pause", "expire")).toMatchObject({
    stderr: "The jobs of expire are paused\n",
  });
  expect(await khonsu("jobs", "retry", "expire", id)).toMatchObject({ status: 0, stderr: "1 job retried\n" });
  await expect.poll(metrics, PATIENTLY).toMatch(/khonsu_job_oldest_due_seconds\{function="expire".*\} [1-9]/);
  expect(await khonsu("jobs", "resume", "expire")).toMatchObject({ status: 0 });
  await expect
    .poll(metrics, PATIENTLY)
    .toMatch(/khonsu_job_runs_total\{function="expire",result="failed".*\} 2$/m);
  await expect.poll(metrics, PATIENTLY).toMatch(/khonsu_jobs\{function="expire",state="failed".*\} 1$/m);
  expect(await khonsu("jobs", "cancel", "expire")).toMatchObject({ status: 2 });
  expect(await khonsu("jobs", "cancel", "expire", "none")).toMatchObject({ status: 1 });
  expect(await khonsu("jobs", "cancel", "expire", "--failed")).toMatchObject({ stderr: "1 job cancelled\n" });
  await expect.poll(warnings, PATIENTLY).toBe("");
});

test("a node that stops lets a running action finish, and stores its outcome", async () => {
  const { api, cluster, effects } = await open(1);
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  const requested = once(server, "request");
  await api.pay({ name: "order", service: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  const [, response] = await requested;
  const stopping = cluster.stop(1);
  // A further attempt would get no response.
  response.end("paid");
  await stopping;
  await (await cluster.start(1)).ready();
  expect(await effects()).toEqual({ "order paid": 1 });
});
