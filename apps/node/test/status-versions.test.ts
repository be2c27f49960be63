/** `khonsu status` says whether all nodes run the same version. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { isSameVersion, versionsText } from "../src/client/status/versions.ts";
import type { NodeStatus } from "../src/node/node-status.ts";
import { makeReport } from "../src/report/make-report.ts";
import { digestOf } from "../src/report/node-digest.ts";
import { sampleStatuses } from "./page/sample-report.ts";
import { runKhonsu } from "./run-khonsu.ts";

test.each<[(string | null)[], boolean | null, string]>([
  [["0.5.0"], true, "Version: node 1 runs 0.5.0."],
  [["0.5.0", "0.5.0", "0.5.0"], true, "Version: all 3 nodes run 0.5.0."],
  [["0.5.0", "0.6.0", "0.5.0"], false, "Versions differ: nodes 1 and 3 run 0.5.0; node 2 runs 0.6.0."],
  [["0.5.0", null, "0.5.0"], null, "Version: nodes 1 and 3 run 0.5.0; unknown for node 2."],
  [
    [null, "0.5.0", "0.6.0"],
    false,
    "Versions differ: node 2 runs 0.5.0; node 3 runs 0.6.0; unknown for node 1.",
  ],
])("nodes with the versions %j run the same release: %s", (versions, isSame, text) => {
  expect(isSameVersion(versions)).toBe(isSame);
  expect(versionsText(versions.map((version, i) => ({ node: i + 1, version })))).toBe(text);
});

/** Starts servers that have only the status of a node, and its report. Returns the first address. */
async function serve(changes: readonly Partial<NodeStatus>[]): Promise<string> {
  const servers = changes.map(() => createServer().listen(0, "127.0.0.1"));
  onTestFinished(
    async () => void (await Promise.all(servers.map((server) => server[Symbol.asyncDispose]()))),
  );
  await Promise.all(servers.map((server) => once(server, "listening")));
  const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  const statuses = sampleStatuses(300)
    .slice(0, changes.length)
    .map((status, i) => {
      const members = addresses.map((address, j) => ({ ...status.members[j]!, address }));
      return { ...status, address: addresses[i]!, members, ...changes[i] };
    });
  const responses = statuses.map((status) => ({ node: status.node, digest: digestOf(status, []) }));
  for (const [i, status] of statuses.entries())
    servers[i]!.on("request", ({ url }, response) => {
      response.end(JSON.stringify(url === "/status.json" ? status : makeReport(status, responses)));
    });
  return addresses[0]!;
}

test("a cluster in the middle of an upgrade is ready, and its versions are shown", async () => {
  const address = await serve(["0.6.0", "0.5.0", "0.5.0", "1\u001b[2J"].map((version) => ({ version })));
  const text = await runKhonsu("status", "--address", address);
  expect(text.stdout).toContain(
    "\nVersions differ: node 1 runs 0.6.0; nodes 2 and 3 run 0.5.0; node 4 runs 1\\u001b[2J.\n",
  );
  const json = await runKhonsu("status", "--address", address, "--json");
  expect(JSON.parse(json.stdout)).toMatchObject(Array(4).fill({ sameVersion: false }));
  expect([text.status, json.status]).toEqual([0, 0]);
});

test("a node that does not know its cluster yet claims nothing about the others", async () => {
  const placement = { ...sampleStatuses(300)[0]!.placement, version: 0 };
  const address = await serve([{ version: "0.5.0", members: [], shards: [], placement }]);
  expect((await runKhonsu("status", "--address", address)).stdout).not.toMatch(/^Version/m);
  const json = await runKhonsu("status", "--address", address, "--json");
  expect(JSON.parse(json.stdout)).toMatchObject([{ sameVersion: null }]);
});
