/** Tests copies of a node's data directory: restored later, and started alongside the node itself. */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { cp, rename, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { tableFromArrays } from "apache-arrow";
import { afterEach, expect, test } from "vitest";
import {
  decodeRecord,
  encodeRecord,
} from "../../../../packages/cluster/src/directory/membership/node-record.ts";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { startNode } from "../../src/server/start-node.ts";
import { LocalCluster } from "./local-cluster.ts";

const LONG_TIMEOUTS = { timeout: 30_000 };
/** More than the 32 marks of earlier releases. `disk-copies.test.ts` covers a copy that has lost its mark. */
const RESTARTS = 33;
const KEYS = Array.from({ length: 20 }, (_, i) => `key/${i}`);

let cluster: LocalCluster | undefined;
afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
});

async function write(node: number, keys: readonly string[]): Promise<void> {
  const rows = tableFromArrays({ n: [1] });
  await cluster!.node(node).transact((tx) => {
    for (const key of keys) tx.write(key, rows);
  });
}

async function countOn(node: number): Promise<number> {
  return cluster!.node(node).transact(
    async (tx) => {
      let count = 0;
      for await (const _ of tx.scan({ prefix: "key/" })) count++;
      return count;
    },
    { readOnly: true },
  );
}

test("an old copy of a directory cannot undo later writes, even after failed and refused starts", async () => {
  cluster = await LocalCluster.open(3);
  const data = cluster.configs[2]!.data;
  await cluster.stop(3);
  await cp(data, `${data}.copy`, { recursive: true });
  await (await cluster.start(3)).ready();
  await expect.poll(() => cluster!.node(2).status().members[2]?.link, LONG_TIMEOUTS).toBe("up");
  await cluster.stop(2);
  await write(1, KEYS);
  await cluster.stop(1);
  await cluster.stop(3);
  await rm(data, { recursive: true });
  await rename(`${data}.copy`, data);
  // A supervisor restarts it, first while its port is taken.
  const config = { ...cluster.configs[2]!, log: { level: "silent" } } as const;
  const other = createServer().listen(config.listen!.port, "127.0.0.1");
  await once(other, "listening");
  for (let start = 0; start < RESTARTS; start++)
    await expect(startNode(config)).rejects.toMatchObject({ code: "KHONSU_LISTEN_FAILED" });
  await other[Symbol.asyncDispose]();
  const [, stale] = await Promise.all([cluster.start(2), cluster.start(3)]);
  await expect(stale.ready()).rejects.toMatchObject({
    code: "KHONSU_PEER_STALE",
    message: expect.stringContaining("older than what other nodes have heard"),
  });
  expect(stale.status().problems.join()).toContain("Stop this process");
  await cluster.stop(3);
  for (let start = 0; start < RESTARTS; start++) {
    await using again = await startNode(config);
    await expect(again.ready()).rejects.toMatchObject({ code: "KHONSU_PEER_STALE" });
  }
  await (await cluster.start(1)).ready();
  expect(await countOn(2)).toBe(20);

  // The message says how to continue.
  await rm(data, { recursive: true });
  await (await cluster.start(3)).ready();
  expect(await countOn(3)).toBe(20);
});

test("a start that one node refuses stays valid for another, which has accepted it", async () => {
  cluster = await LocalCluster.open(3, { log: { level: "silent" } });
  const pathOf = (node: number) => join(cluster!.configs[node - 1]!.data, "node.json");
  const recordOf = (node: number) => decodeRecord(readFileSync(pathOf(node), "utf8"));
  const restart = async () => {
    await cluster!.stop(3);
    await (await cluster!.start(3)).ready();
    await expect.poll(() => recordOf(1).seen![3]!.mark, LONG_TIMEOUTS).toBe(recordOf(3).starts!.marks[0]);
  };
  await cluster.stop(2);
  await restart();
  // As if node 2 had missed that start and accepted a copy, so that it refuses the original.
  const original = recordOf(1).seen![3]!;
  const seen = { 3: { ...original, mark: original.mark ^ 1 } };
  writeFileSync(pathOf(2), encodeRecord({ ...recordOf(2), seen }));
  await restart();
  await cluster.start(2);
  await expect.poll(() => cluster!.node(3).status().problems.join(), LONG_TIMEOUTS).toContain("is older");
  await cluster.stop(2);
  await restart();
});

test("a second process on a copy of a directory does not affect the cluster", async () => {
  cluster = await LocalCluster.open(3);
  const config = cluster.configs[2]!;
  await cluster.stop(3);
  const copy = `${config.data}.copy`;
  await cp(config.data, copy, { recursive: true });
  await (await cluster.start(3)).ready();
  const [port] = await freePorts(1);
  const second = await startNode({ ...config, data: copy, listen: { port: port! } });
  try {
    await expect(second.ready()).rejects.toMatchObject({ code: "KHONSU_PEER_STALE" });
    await write(3, KEYS);
    expect(await countOn(1)).toBe(20);
  } finally {
    await second.stop();
  }
});
