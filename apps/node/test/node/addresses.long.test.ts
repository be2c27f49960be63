/** Tests the addresses that nodes listen on and advertise, and how nodes find each other after a move. */
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectCluster } from "@khonsu/transport-connect";
import { type RecordBatch, tableFromArrays } from "apache-arrow";
import { afterEach, beforeEach, expect, test } from "vitest";
import { freePorts } from "../../src/launcher/free-ports.ts";
import type { NodeConfigInput } from "../../src/node/config/schema.ts";
import type { RunningNode } from "../../src/node/running-node.ts";
import { startNode } from "../../src/server/start-node.ts";

const COMMON = { cluster: "addresses", placement: { shards: 2 }, log: { level: "fatal" } } as const;
const batch = (value: number): RecordBatch => tableFromArrays({ value: Int32Array.of(value) }).batches[0]!;
const valueIn = (found: RecordBatch | undefined): unknown => found?.getChild("value")?.get(0);

let directory: string;
let running: RunningNode[];
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "khonsu-addresses-"));
  running = [];
});
afterEach(async () => {
  await stopAll();
  await rm(directory, { recursive: true });
});

async function start(node: number, config: Partial<NodeConfigInput>): Promise<RunningNode> {
  const started = await startNode({ ...COMMON, ...config, node, data: join(directory, `${node}`) });
  running.push(started);
  return started;
}

async function stopAll(): Promise<void> {
  await Promise.all(running.splice(0).map((node) => node.stop()));
}

/** The test's own timeout ends a wait that never succeeds. */
const LONG_TIMEOUTS = { timeout: 30_000 };
const membersOf = (node: RunningNode) => node.status().members.map(({ address }) => address);

test("clients reach a node at an IPv6 address", async () => {
  const node = await start(1, { bootstrap: [{ node: 1, address: "[::1]:0" }], listen: { host: "::1" } });
  expect(node.address).toMatch(/^\[::1\]:[1-9]\d*$/);
  const client = await connectCluster({ addresses: [node.address] });
  try {
    await client.transact((tx) => tx.write("a", batch(1)));
    expect(valueIn(await client.transact((tx) => tx.read("a")))).toBe(1);
  } finally {
    await client.close();
  }
  expect((await fetch(`http://${node.address}/status.json`)).status).toBe(200);
});

test("a node that joins is known at the address where it listens", async () => {
  const [port] = await freePorts(1);
  const first = await start(1, { bootstrap: [{ node: 1, address: `127.0.0.1:${port}` }] });
  const seeds = { join: [`1@${first.address}`] };
  const others = [
    await start(2, { ...seeds, listen: { port: 0 } }),
    await start(3, { ...seeds, listen: { host: "::1", port: 0 } }),
  ];
  await Promise.all(others.map((node) => node.ready()));
  await expect
    .poll(() => membersOf(first), LONG_TIMEOUTS)
    .toEqual([first, ...others].map(({ address }) => address));
  expect(others[0]!.address).toMatch(/^127\.0\.0\.1:[1-9]\d*$/);
  expect(others[1]!.address).toMatch(/^\[::1\]:[1-9]\d*$/);
});

/** How the nodes know each other: all initial members know all, and nodes that join know the first one. */
const WAYS = {
  founders: (addresses: readonly string[]) => ({
    bootstrap: addresses.map((address, index) => ({ node: index + 1, address })),
  }),
  joined: ([first]: readonly string[], node: number) =>
    node === 1 ? { bootstrap: [{ node, address: first! }] } : { join: [`1@${first}`] },
};

test.each(["founders", "joined"] as const)("%s find each other after all have moved", async (way) => {
  const ports = await freePorts(6);
  const startAt = async (mine: readonly number[]) => {
    const addresses = mine.map((port) => `127.0.0.1:${port}`);
    const started = mine.map((port, index) =>
      start(index + 1, { ...WAYS[way](addresses, index + 1), listen: { port } }),
    );
    const nodes = await Promise.all(started);
    await Promise.all(nodes.map((node) => node.ready()));
    for (const node of nodes) await expect.poll(() => membersOf(node), LONG_TIMEOUTS).toEqual(addresses);
    return nodes;
  };
  const before = await startAt(ports.slice(0, 3));
  await before[0]!.transact((tx) => tx.write("kept", batch(7)));
  // Each node stores the directory, so that none of them can continue alone.
  await expect.poll(() => before[0]!.status().placement.directoryReplicas, LONG_TIMEOUTS).toEqual([1, 2, 3]);
  await stopAll();
  const after = await startAt(ports.slice(3));
  expect(valueIn(await after[1]!.transact((tx) => tx.read("kept")))).toBe(7);
});
