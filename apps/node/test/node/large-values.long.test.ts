/** Tests values that have grown by appends beyond the largest message, from nodes to clients and back. */
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClusterClient, connectCluster } from "@khonsu/transport-connect";
import { tableFromArrays } from "apache-arrow";
import { afterEach, expect, test } from "vitest";
import type { StoreClient } from "../../src/client/store-client.ts";
import { backUp, restore } from "../../src/client/transfer/backup.ts";
import { createProgress } from "../../src/progress.ts";
import { LocalCluster } from "./local-cluster.ts";

const MIB = 2 ** 20;
const ROWS = 50_000;
const APPENDS = 6;
const FILE = join(tmpdir(), `khonsu-large-${process.pid}.khonsu`);

const clusters: LocalCluster[] = [];
afterEach(async () => {
  await Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
  rmSync(FILE, { force: true });
});

async function open(nodes: number): Promise<{ cluster: LocalCluster; client: ClusterClient }> {
  const cluster = await LocalCluster.open(nodes, { limits: { messageBytes: MIB } });
  clusters.push(cluster);
  return { cluster, client: await connectCluster({ addresses: cluster.addresses }) };
}

async function sumOf(client: ClusterClient): Promise<readonly unknown[]> {
  return client.transact(
    async (tx) => {
      const n = (await tx.read("large"))?.getChild("n")?.toArray() as Float64Array;
      const scanned: [string, number][] = [];
      for await (const [key, { numRows }] of tx.scan()) scanned.push([key, numRows]);
      return [n.every((value, i) => value === i), scanned];
    },
    { readOnly: true },
  );
}

test("a value larger than a message is read, scanned, backed up and restored", async () => {
  const { client, cluster } = await open(3);
  for (let i = 0; i < APPENDS; i++) {
    const n = Float64Array.from({ length: ROWS }, (_, row) => i * ROWS + row);
    await client.transact((tx) => tx.append("large", tableFromArrays({ n }), { keyColumn: null }));
  }
  const expected = [true, [["large", APPENDS * ROWS]]];
  expect(await sumOf(client)).toEqual(expected);
  // A node that does not lead the value's shard calls another node.
  for (const { address } of cluster.nodes) {
    const through = await connectCluster({ addresses: [address] });
    expect(await sumOf(through)).toEqual(expected);
    await through.close();
  }
  const quiet = createProgress(true);
  await backUp(client as unknown as StoreClient, FILE, quiet);
  await client.close();
  const other = await open(1);
  const restored = await restore(other.client as unknown as StoreClient, FILE, { exists: "fail" }, quiet);
  expect(restored).toMatchObject({ keys: 1, rows: APPENDS * ROWS });
  expect(await sumOf(other.client)).toEqual(expected);
  await other.client.close();
});
