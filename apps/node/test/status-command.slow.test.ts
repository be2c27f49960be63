/** `khonsu status` against running nodes, and its text for degraded clusters. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { StatusResponse } from "../src/client/status/fetch-status.ts";
import { shardsList } from "../src/client/status/shards-text.ts";
import { statusText } from "../src/client/status/status-text.ts";
import { freePorts } from "../src/launcher/free-ports.ts";
import type { NodeStatus } from "../src/node/node-status.ts";
import { VERSION } from "../src/node/version.ts";
import type { ClusterReport } from "../src/report/cluster-report.ts";
import { CALM } from "./node/calm.ts";
import { LocalCluster } from "./node/local-cluster.ts";
import { sampleReport, sampleStatuses } from "./page/sample-report.ts";
import { runKhonsu, runKhonsuUnread } from "./run-khonsu.ts";

/** A node serves the same report for a while, so a command that starts quickly may see an earlier state. */
async function untilReported(address: string, isExpected: (report: ClusterReport) => boolean): Promise<void> {
  const report = async () => (await (await fetch(`http://${address}/cluster.json`)).json()) as ClusterReport;
  await expect.poll(report, { timeout: 20_000 }).toSatisfy(isExpected);
}

describe("of a running cluster", () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await LocalCluster.open(3, CALM);
  });
  afterAll(() => cluster.close());

  test("commands, even a watch, end without an error if the reader of their output has gone", async () => {
    const { address } = cluster.node(1);
    await untilReported(address, ({ verdict }) => verdict.level === "well");
    const watch = ["status", "--watch", "--address", address];
    for (const args of [["help", "put"], watch])
      expect(await runKhonsuUnread(...args)).toEqual({ status: 0, stderr: "" });
  });

  test("reports nodes, shards, leaders and lag, with status 0 while all are ready and 1 otherwise", async () => {
    const address = cluster.node(2).address;
    await untilReported(address, ({ verdict }) => verdict.level === "well");
    const all = await runKhonsu("status", "--address", `http://${address}/`);
    expect(all.stderr).toBe("");
    expect(all.stdout).toMatch(/^test-[\d-]+ {2}3 of 3 nodes ready, 4 shards, all well\n/);
    for (const { node, address } of [1, 2, 3].map((id) => cluster.node(id)))
      expect(all.stdout).toMatch(new RegExp(`│ +${node} │ ${address} +│ ready`));
    expect(all.stdout.match(/│ +[0-3] │ +[123] │ [123 ]+│.*well/g)).toHaveLength(4);
    expect(all.stdout).toMatch(/^.*all well\n\n┌.*\n.* Version │\n/);
    expect(all.stdout.split(`│ ${VERSION.padEnd("Version".length)} │\n`)).toHaveLength(4);
    expect(all.status).toBe(0);
    const json = await runKhonsu("status", "--address", address, "--json");
    expect(JSON.parse(json.stdout)).toMatchObject(Array(3).fill({ sameVersion: true }));

    const stopped = cluster.node(3).address;
    await cluster.stop(3);
    await untilReported(address, ({ verdict }) => verdict.headline.startsWith("Node 3 is missing: "));
    const some = await runKhonsu("status", "--address", `${stopped},${address}`, "--json");
    const responses: StatusResponse[] = JSON.parse(some.stdout);
    expect(responses.map(({ status, problem }) => status?.node ?? problem)).toEqual([
      2,
      1,
      expect.any(String),
    ]);
    expect(responses).toMatchObject(Array(3).fill({ sameVersion: null }));
    expect(some.status).toBe(1);

    const text = await runKhonsu("status", "--address", `${stopped},${address}`);
    expect(text.stdout).toContain("\nNode 3 is missing: ");
    expect(text.stdout).toContain(`\nVersion: nodes 1 and 2 run ${VERSION}; unknown for node 3.\n`);
    expect(text.status).toBe(1);
  });
});

test("if no node responds, all addresses are listed", async () => {
  const [first, second] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const { status, stdout, stderr } = await runKhonsu(
    "status",
    "--address",
    first!,
    "--address",
    second!,
    "--timeout",
    "0.5",
  );
  expect(stderr).toMatch(
    new RegExp(`^khonsu: KHONSU_UNAVAILABLE: No node answers: ${first}: .*; ${second}: `),
  );
  expect([status, stdout]).toEqual([1, ""]);
});

test("a dead node is reported with its consequences, and a node's strings cannot move the cursor", () => {
  const report = sampleReport(300, {
    silent: [4],
    change: (status) => ({
      ...status,
      members: status.members.map((member) => ({ ...member, zone: "a\u001b[2Jb" })),
    }),
  });
  const text = statusText(report);
  expect(text).toMatch(
    /^flights-eu {2}3 of 4 nodes ready, 16 shards, 12 in trouble\nNode 4 is missing: all data/,
  );
  expect(text).toContain("  No further node may fail: without node 1, 2 or 3 up to");
  expect(text).toMatch(/│ +4 │ 127\.0\.0\.1:50055 │ unreachable/);
  expect(text).toContain("zone a\\u001b[2Jb");
  expect(text).not.toContain("\u001b[2J");
});

test.each([
  [{ comparison: { slices: 9, differing: [3] } }, "contents differ between 1 and 3"],
  [
    { stalledMigration: { to: 7, stalledMs: 31_500, cause: "Shard 7 cannot be reached" } },
    "key migration to shard 7 without progress for 31 s: Shard 7 cannot be reached",
  ],
  [{ damagedAt: 7 }, "the log on 1 is damaged"],
  [{ fencedBecause: "the disk has failed" }, "fenced on 1: the disk has failed"],
])("a fault of a shard is reported, and the cluster is not shown as healthy: %o", (fault, message) => {
  const change = (status: NodeStatus): NodeStatus => ({
    ...status,
    shards: status.shards.map((each) =>
      status.node === 1 && each.shard === 0 ? { ...each, here: { ...each.here!, ...fault } } : each,
    ),
  });
  const text = statusText(sampleReport(300, { change }));
  expect(text).toContain("16 shards, 1 in trouble");
  expect(text).toContain(message);
});

test("a split or merge that writers keep from ending is reported with its cause and remedy", () => {
  const cause = "clients write the keys as fast as they are copied";
  const stalledMigration = { to: 7, stalledMs: 600_000, cause };
  const change = (status: NodeStatus): NodeStatus => ({
    ...status,
    shards: status.shards.map((each) =>
      status.node === 1 && each.shard === 0 ? { ...each, here: { ...each.here!, stalledMigration } } : each,
    ),
  });
  const report = sampleReport(300, { change });
  expect(report.verdict.level).toBe("weakened");
  expect(statusText(report)).toContain(cause);
  expect(report.verdict.points).toContainEqual(expect.stringMatching(/shard 0 .*`khonsu shards cancel`/));
});

test.each([
  [[2], "No node may fail: without node 1, 3 or 4"],
  [[1, 2, 3, 4], "Too few replicas can write the log of 16 shards."],
])("replicas that cannot write their logs count as failed: nodes %j", (nodes, message) => {
  const change = (status: NodeStatus): NodeStatus => ({
    ...status,
    shards: status.shards.map((each) => ({
      ...each,
      here: each.here && { ...each.here, logStalled: nodes.includes(status.node) },
    })),
  });
  const text = statusText(sampleReport(300, { change }));
  expect(text).toContain(message);
  expect(text).toContain("2 cannot write its log");
});

test.each([1, 3])("while two nodes have no link, no node may be stopped, as seen by node %i", (seenBy) => {
  const change = (status: NodeStatus): NodeStatus => ({
    ...status,
    members: status.members.map((each) => (status.node + each.node === 3 ? { ...each, link: "down" } : each)),
  });
  const text = statusText(sampleReport(300, { change, seenBy }));
  expect(text).toContain("Stop no other node while a link between two nodes is down.");
  expect(text).toContain("no link between 1 and 2");
});

test("`shards list` names no leader that the node only remembers", () => {
  const { shards } = sampleStatuses(300)[0]!;
  const status = { ...sampleStatuses(300, [3])[0]!, shards };
  const leaders = shardsList([{ address: status.address, status }]).shards.map(({ leader }) => leader);
  expect(leaders).toContain(null);
  expect(leaders).toEqual(shards.map(({ leader }) => (leader === 3 ? null : leader)));
});

test("a node whose replica of the directory has stopped is not shown as healthy", () => {
  const change = (status: NodeStatus) => ({ ...status, ready: false, problems: ["the directory is fenced"] });
  expect(statusText(sampleReport(300, { change }))).not.toContain("all well");
});

test("with very many shards only those with problems are listed, unless all are requested", () => {
  const report = sampleReport(300);
  const [model] = report.shards;
  const shards = Array.from({ length: 200 }, (_, shard) => ({
    ...{ ...model!, shard },
    troubles: shard === 150 ? ["no leader"] : [],
  }));
  const short = statusText({ ...report, shards });
  expect(short).toContain("199 more shards are healthy");
  expect(short.match(/no leader/g)).toHaveLength(1);
  expect(statusText({ ...report, shards }, { isAll: true }).match(/well/g)!.length).toBeGreaterThanOrEqual(
    199,
  );
});
