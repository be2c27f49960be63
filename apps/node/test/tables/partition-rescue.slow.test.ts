/** BK-6: the commands rescue partitioned tables, and name the partitions that they do not find. */
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/cluster-client.ts";
import { openEmbedded } from "../../src/client/embedded-store.ts";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import { quickKhonsu } from "../quick-khonsu.ts";
import { expectWholeTables, openShops, shopRows } from "./shop-tables.ts";

const directory = new TemporaryDirectory("khonsu-rescue-");
afterAll(() => directory[Symbol.dispose]());
const path = (name: string) => join(directory.path, name);
const khonsu = (...args: string[]) => quickKhonsu({}, ...args, "--quiet");

async function openCluster(nodes: number, replicas: number) {
  const cluster = await LocalCluster.open(nodes, { placement: { shards: 4, replicas } });
  onTestFinished(() => cluster.close());
  await using store = await connect({ address: cluster.addresses });
  await openShops(store);
  return { cluster, rows: await shopRows(store) };
}

async function rowsIn(folder: string): Promise<unknown[][]> {
  await using store = await openEmbedded(folder, false);
  await expectWholeTables(store);
  return await shopRows(store);
}

test("the folders of two nodes, each with some partitions, give the whole tables", async () => {
  const { cluster, rows } = await openCluster(2, 1);
  const folders = cluster.configs.map(({ data }) => data!);
  await Promise.all(cluster.nodes.map((node) => node.stop({ force: true })));
  const lines: string[] = [];
  const statuses: number[] = [];
  for (const [i, folder] of folders.entries()) {
    const saved = await khonsu("backup", path(`${i}.khonsu`), "--dir", folder);
    const exported = await khonsu("export", "-", "--prefix", "sales", "--dir", folder);
    const split = await khonsu("export", path(`split-${i}`), "--split", "--prefix", "sales", "--dir", folder);
    for (const { status, stderr } of [saved, exported, split]) {
      expect(stderr).toMatch(/^MISSING: "sales" lacks partitions? .* of 4$/m);
      expect(status).toBe(1);
    }
    const found = exported.stdout.trimEnd().split("\n").slice(1);
    expect(split.stderr).toContain(`${found.length} rows of 1 key`);
    lines.push(...found);
    statuses.push(
      (await khonsu("restore", path(`${i}.khonsu`), "--dir", path("both"), "--exists", "replace")).status,
    );
  }
  expect(new Set(lines).size).toBe(24);
  expect(statuses).toEqual([1, 0]);
  expect(await rowsIn(path("both"))).toEqual(rows);

  const lacking = await khonsu("restore", path("0.khonsu"), "--dir", path("one"));
  expect(lacking.stderr).toMatch(/"sales" lacks partition.*--fill-missing/);
  expect(await khonsu("backup", path("again.khonsu"), "--dir", path("one"))).toMatchObject({ status: 1 });
  const filled = await khonsu(
    "restore",
    path("0.khonsu"),
    "--dir",
    path("one"),
    "--exists",
    "replace",
    "--fill-missing",
  );
  expect(filled).toMatchObject({ status: 0 });
  expect((await rowsIn(path("one")))[0]).toEqual(rows[0]);
});

test("a survivor without a majority gives the whole tables", async () => {
  const { cluster, rows } = await openCluster(3, 3);
  const [survivor, ...others] = cluster.nodes;
  const available = ["--address", survivor!.address, "--consistency", "available"];
  // Its replicas may lag behind the commit.
  const exported = async () => (await khonsu("export", "-", "--prefix", "sales", ...available)).stderr;
  await expect.poll(exported, { timeout: 20_000 }).toContain("24 rows of 1 key");
  await Promise.all(others.map((node) => node.stop({ force: true })));
  expect(await khonsu("backup", path("survivor.khonsu"), ...available)).toMatchObject({ status: 0 });
  expect(await exported()).toContain("24 rows of 1 key");
  expect(await khonsu("restore", path("survivor.khonsu"), "--dir", path("new"))).toMatchObject({ status: 0 });
  expect(await rowsIn(path("new"))).toEqual(rows);
});
