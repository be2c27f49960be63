/**
 * Tests that a node serves data on which release 0.1.0+2 had stopped. That release wrote the files, with one
 * node: concurrent commits overflowed a dictionary, and a split encountered a chunk above
 * `limits.messageBytes`.
 */
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { connectCluster } from "@khonsu/transport-connect";
import { Dictionary, Int8, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../src/launcher/free-ports.ts";
import type { NodeConfigInput } from "../../src/node/config/schema.ts";
import type { RunningNode } from "../../src/node/running-node.ts";
import { startNode } from "../../src/server/start-node.ts";

interface Stored {
  readonly cluster: string;
  /** The key of the table, and of another value in its shard. */
  readonly key: string;
  readonly other?: string;
  /** The ids of the rows whose commits were acknowledged last. */
  readonly acknowledged?: readonly number[];
  /** The contents in Latin-1, by path. */
  readonly files: Readonly<Record<string, string>>;
}

async function upgrade(name: string, config: Partial<NodeConfigInput>): Promise<[RunningNode, Stored]> {
  const packed = await readFile(new URL(`./${name}.json.br`, import.meta.url));
  const stored: Stored = JSON.parse(brotliDecompressSync(packed).toString());
  const data = await mkdtemp(join(tmpdir(), "khonsu-released-"));
  for (const [path, contents] of Object.entries(stored.files)) {
    await mkdir(dirname(join(data, path)), { recursive: true });
    await writeFile(join(data, path), contents, "latin1");
  }
  const [port] = await freePorts(1);
  const bootstrap = [{ node: 1, address: `127.0.0.1:${port}` }];
  const node = await startNode({
    ...config,
    cluster: stored.cluster,
    node: 1,
    bootstrap,
    data,
    log: { level: "fatal" },
  });
  onTestFinished(async () => {
    await node.stop();
    await rm(data, { recursive: true });
  });
  await node.ready();
  return [node, stored];
}

test("a shard that a full dictionary had stopped has every acknowledged row, and accepts more", async () => {
  const [node, { acknowledged, key }] = await upgrade("stopped-by-dictionary", { placement: { shards: 2 } });
  await using db = await connectCluster({ addresses: [node.address] });
  const city = vectorFromArray(["city 500"], new Dictionary(new Utf8(), new Int8()));
  await db.transact((tx) => tx.upsert(key, new Table({ id: vectorFromArray([500], new Int32()), city })));
  const rows = (await db.transact((tx) => tx.read(key)))!.toArray().toSorted((a, b) => a.id - b.id);
  expect(acknowledged).toHaveLength(8);
  const ids = [...Array(126).keys(), ...acknowledged!, 500];
  expect(rows.map(({ city, id }) => [id, city])).toEqual(ids.map((id) => [id, `city ${id}`]));
});

test("a split that was stuck at a large chunk ends, and its keys have every acknowledged change", async () => {
  const [node, { key, other }] = await upgrade("stuck-in-split", { limits: { messageBytes: 2 ** 20 } });
  await expect.poll(() => node.status().placement?.shift, { timeout: 30_000 }).toBeNull();
  await using db = await connectCluster({ addresses: [node.address] });
  const [table, value] = await db.transact((tx) => Promise.all([tx.read(key), tx.read(other!)]));
  expect(node.status().shards).toHaveLength(2);
  expect(value?.numRows).toBe(1);
  const texts = Array.from({ length: 600 }, (_, id) => (id === 7 ? "y" : "x").repeat(4000));
  expect([...table!.getChild("text")!]).toEqual(texts);
});
