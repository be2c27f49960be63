/** Real nodes whose disks fill up (TX-63, TX-64, PL-12), or that return without their data (PL-11). */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import v8 from "node:v8";
import { tableFromArrays } from "apache-arrow";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { EtcdProcesses, hasEtcd } from "../../../../packages/consensus-etcd/test/etcd/etcd-processes.ts";
import type { NodeConfigInput } from "../../src/node/config/schema.ts";
import { quickKhonsu } from "../quick-khonsu.ts";
import { LONG_TIMEOUTS } from "./calm.ts";
import { LocalCluster } from "./local-cluster.ts";

const FULL = { code: "KHONSU_STORAGE_FULL" };
const eventually = <T>(check: () => T) => vi.waitFor(check, { timeout: 40_000, interval: 50 });

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

async function open(nodes: number, settings: Partial<NodeConfigInput> = {}): Promise<LocalCluster> {
  const quiet = { placement: { shards: 1 }, log: { level: "silent" } } as const;
  const cluster = await LocalCluster.open(nodes, { ...LONG_TIMEOUTS, ...quiet, ...settings });
  onTestFinished(() => cluster.close());
  return cluster;
}

function write(cluster: LocalCluster, node: number, key: string, rows = 1): Promise<unknown> {
  return cluster.node(node).transact((tx) => tx.write(key, tableFromArrays({ n: new Int32Array(rows) })));
}

/** The disks of the nodes in the returned set report 1 MiB of free space. Call it before they start. */
function fullDisks(): Set<number> {
  const full = new Set<number>();
  vi.spyOn(fs, "statfsSync").mockImplementation((path) => {
    const isFull = [...full].some((node) => String(path).endsWith(`node-${node}`));
    return { bsize: 2 ** 20, blocks: 2 ** 20, bavail: isFull ? 1 : 2 ** 19 } as fs.StatsFs;
  });
  syncBuiltinESMExports();
  return full;
}

/** The directory that a crash of the node leaves. Its journal lacks the second half of its bytes. */
async function crashAndCut(cluster: LocalCluster, node: number): Promise<void> {
  const { data } = cluster.configs[node - 1]!;
  fs.cpSync(data, `${data}.crashed`, { recursive: true });
  await cluster.stop(node);
  fs.rmSync(data, { recursive: true });
  fs.renameSync(`${data}.crashed`, data);
  const path = join(data, "consensus", "JOURNAL-1");
  fs.truncateSync(path, fs.readFileSync(path).findLastIndex((byte) => byte !== 0) >> 1);
}

async function replaceDisk(cluster: LocalCluster): Promise<void> {
  await write(cluster, 1, "before");
  await cluster.stop(3);
  fs.rmSync(cluster.configs[2]!.data, { recursive: true });
  const replaced = await cluster.start(3);
  await replaced.ready();
  expect(["follower", "leader"]).toContain(replaced.status().shards[0]!.here?.role);
  await cluster.stop(1);
  await write(cluster, 3, "after");
}

test("a full leader hands over, two full nodes refuse data, and the status says which are full", async () => {
  const full = fullDisks();
  const cluster = await open(3);
  await write(cluster, 1, "first");
  const leaderOf = () => cluster.node(1).status().shards[0]!.leader!;
  const first = await vi.waitUntil(leaderOf, { timeout: 40_000 });
  full.add(first);
  await eventually(() => expect(cluster.node(first).status().fullBecause).toMatch(/disk .* 1.0 MiB left/));
  await eventually(() => expect([first, null]).not.toContain(leaderOf()));
  await write(cluster, first, "second");
  full.add((first % 3) + 1);
  const roomy = [1, 2, 3].find((node) => !full.has(node))!;
  const named = { ...FULL, message: expect.stringMatching(/(Node \d is full: the disk .*){2}/) };
  await eventually(() => expect(write(cluster, roomy, "third", 2)).rejects.toMatchObject(named));
  await cluster.node(roomy).transact((tx) => tx.delete("first"));
  await eventually(async () => {
    const { stdout } = await quickKhonsu({}, "status", "--address", cluster.node(roomy).address);
    expect(stdout).toContain("No data can be added to shard 0");
    expect(stdout).toContain(`Node ${first} warns: it is full`);
  });
  full.clear();
  await eventually(() => write(cluster, roomy, "fourth"));
});

test("replicas that have found the disk full restart once there is room, and have lost nothing", async () => {
  const full = fullDisks();
  const cluster = await open(1);
  await write(cluster, 1, "before");
  const refusal = Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
  const failing = vi.spyOn(fs, "write").mockImplementation((...args: unknown[]) => {
    setImmediate(args.at(-1) as (error: Error) => void, refusal);
  });
  syncBuiltinESMExports();
  full.add(1);
  const deleting = cluster.node(1).transact((tx) => tx.delete("other"), { timeout: 1000 });
  await expect(deleting).rejects.toThrow();
  await eventually(() => expect(cluster.node(1).status().problems.join()).toContain("its disk is full"));
  failing.mockRestore();
  syncBuiltinESMExports();
  full.clear();
  await cluster.node(1).ready();
  await write(cluster, 1, "after");
  expect(await cluster.node(1).transact((tx) => tx.read("before"))).toBeDefined();
});

test("a node with a new disk is ready once it votes, so that the next one can stop", async () => {
  await replaceDisk(await open(3));
});

test("a node whose journal was cut does not vote, until the others have replaced its replicas", async () => {
  const cluster = await open(3);
  await cluster.stop(2);
  for (let n = 0; n < 20; n++) await write(cluster, 1, `key/${n}`, 1000);
  await crashAndCut(cluster, 3);
  await cluster.stop(1);
  const [, cut] = await Promise.all([cluster.start(2), cluster.start(3)]);
  await eventually(() => expect(cut.status().problems.join()).toContain("the journal was cut"));
  await cluster.start(1);
  await cut.ready();
  await cluster.stop(1);
  for (let n = 0; n < 20; n++) expect(await cut.transact((tx) => tx.read(`key/${n}`))).toBeDefined();
});

test("the folder of a node whose journal was cut can be read, with a warning", async () => {
  const cluster = await open(1);
  for (let n = 0; n < 20; n++) await write(cluster, 1, `key/${n}`, 1000);
  await crashAndCut(cluster, 1);
  const { stdout, stderr } = await quickKhonsu({}, "scan", "--keys", "--dir", cluster.configs[0]!.data);
  expect(stderr).toContain("the log of shard 0 was cut");
  expect(stdout).toContain("key/0");
});

describe.runIf(hasEtcd)("with the logs in etcd", () => {
  async function openOnEtcd(): Promise<LocalCluster> {
    const etcd = await (await EtcdProcesses.start()).ready();
    onTestFinished(() => etcd.stop());
    return open(3, { consensus: { kind: "etcd", endpoints: etcd.endpoints as string[] } });
  }

  test("full disks of the nodes refuse nothing, and full memories do", async () => {
    const full = fullDisks();
    const cluster = await openOnEtcd();
    for (const node of [1, 2, 3]) full.add(node);
    await write(cluster, 1, "large", 2 ** 19);
    expect(cluster.nodes.map((node) => node.status().fullBecause)).toEqual([null, null, null]);
    const usage = { ...v8.getHeapStatistics(), external_memory: 2 ** 50 };
    const spy = vi.spyOn(v8, "getHeapStatistics").mockReturnValue(usage);
    syncBuiltinESMExports();
    await eventually(() => expect(write(cluster, 1, "small")).rejects.toMatchObject(FULL));
    await cluster.node(1).transact((tx) => tx.delete("large"));
    spy.mockRestore();
    syncBuiltinESMExports();
    await eventually(() => write(cluster, 1, "small"));
  });

  test("a node with a new disk is ready once it has the data", async () => {
    await replaceDisk(await openOnEtcd());
  });
});
