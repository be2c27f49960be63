/**
 * The two example plugins run as `khonsu serve` with their own configuration files. The command, a remote
 * client, Flight and the status page work with each, and need a token as on any other node.
 */
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectCluster } from "@khonsu/transport-connect";
import { fetchIntroduction } from "@khonsu/transport-connect/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { freePorts } from "../../../examples/other-transport/src/ports.ts";
import { all, toTable } from "../../../packages/flight/test/flight-data.ts";
import { connectFlight } from "../../../packages/flight/test/serve-flight.ts";
import { loopbackAddress, NodeProcess, type NodeSettings } from "../src/launcher/node-process.ts";
import type { NodeStatus } from "../src/node/node-status.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { runKhonsuWith, testPath } from "./run-khonsu.ts";

const token = randomUUID();
const headers = { authorization: `Bearer ${token}` };

describe.each(["single-node-log", "other-transport"])("%s", (example) => {
  const folder = testPath(`../../../examples/${example}`);
  const given: NodeSettings = parse(readFileSync(join(folder, "khonsu.config.yaml"), "utf8"));
  const directory = new TemporaryDirectory("khonsu-plugin-");
  const nodes: NodeProcess[] = [];
  let settings: NodeSettings;

  async function khonsu({ address }: NodeProcess, ...args: string[]): Promise<string> {
    const env = { KHONSU_ADDRESS: address, KHONSU_TOKEN: token };
    const { status, stderr, stdout } = await runKhonsuWith({ env }, ...args);
    expect(status, stderr).toBe(0);
    return stdout;
  }

  async function statusOf({ address }: NodeProcess): Promise<NodeStatus> {
    return (await (await fetch(`http://${address}/status.json`, { headers })).json()) as NodeStatus;
  }

  beforeAll(async () => {
    const ports = await freePorts(given.bootstrap!.length);
    const bootstrap = ports.map((port, i) => ({ node: i + 1, address: loopbackAddress(port) }));
    const tokens = join(directory.path, "tokens.json");
    writeFileSync(tokens, JSON.stringify({ tokens: [{ name: "tests", token }] }));
    settings = { ...given, plugin: join(folder, given.plugin!), bootstrap, tokens, secret: randomUUID() };
    for (const [i, port] of ports.entries())
      nodes.push(await NodeProcess.configure(directory.path, i + 1, port, settings));
    await Promise.all(nodes.map((node) => node.serve()));
    const file = join(directory.path, "prices.csv");
    writeFileSync(file, "id,price\n1,30\n2,40\n");
    await khonsu(nodes[0]!, "put", "prices", file);
  });
  afterAll(async () => {
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    directory[Symbol.dispose]();
  });

  test("a remote client and Flight read what the command has loaded", async () => {
    const { address } = nodes.at(-1)!;
    await using client = await connectCluster({ addresses: [address], token });
    expect((await client.transact((tx) => tx.read("prices")))?.numRows).toBe(2);
    const flight = connectFlight(`http://${address}`);
    const table = toTable(await all(flight.client.doGet({ ticket: Buffer.from("prices") }, { headers })));
    flight.disconnect();
    expect(table?.numRows).toBe(2);
  });

  test("the status and its page show the cluster, but not to strangers", async () => {
    const url = `http://${nodes[0]!.address}`;
    expect(await (await fetch(url, { headers })).text()).toContain("<title>");
    expect((await fetch(url)).status).toBe(401);
    const report = async () => (await fetch(`${url}/cluster.json`, { headers })).json();
    await expect.poll(report, { timeout: 60_000 }).toMatchObject({ verdict: { level: "well" } });
    expect(await (await fetch(`${url}/metrics`, { headers })).text()).not.toContain("NaN");
    expect(await khonsu(nodes[0]!, "status")).toContain(given.cluster);
  });

  test("the data survives a crash of all nodes", async () => {
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    await Promise.all(nodes.map((node) => node.serve()));
    expect(await khonsu(nodes.at(-1)!, "get", "prices", "--format", "csv")).toBe("id,price\n1,30\n2,40\n");
  });

  if (example === "single-node-log")
    test("a shard is split and merged again", async () => {
      const shares = async () => (await statusOf(nodes[0]!)).shards.map(({ keyShare }) => keyShare);
      await khonsu(nodes[0]!, "shards", "split", "0");
      await expect.poll(shares, { timeout: 60_000 }).toEqual([0.5, 0.5]);
      await khonsu(nodes[0]!, "shards", "merge", "1");
      await expect.poll(async () => (await shares())[0], { timeout: 60_000 }).toBe(1);
      expect(await khonsu(nodes[0]!, "get", "prices", "--format", "csv")).toContain("2,40");
    });

  if (example === "other-transport") {
    test("the node's own port does not serve other nodes", async () => {
      const secret = { texts: [settings.secret!] };
      await expect(fetchIntroduction({ address: nodes[0]!.address, secret })).rejects.toThrow();
    });

    test("a fourth node joins through the transport", async () => {
      const [port] = await freePorts(1);
      const joining = { ...settings, bootstrap: undefined, join: [`1@${nodes[0]!.address}`] };
      nodes.push(await NodeProcess.configure(directory.path, 4, port!, joining));
      await nodes[3]!.serve();
      expect(await khonsu(nodes[3]!, "get", "prices", "--format", "csv")).toContain("2,40");
    });
  }

  test("the nodes stop gracefully", async () => {
    for (const node of nodes) expect(await node.end("SIGTERM"), node.log).toBe(0);
  });
});
