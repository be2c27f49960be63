/**
 * Three nodes whose logs are in a real etcd behave like nodes with Paxos. A cluster moves from one consensus
 * to the other through a backup, and a node does not change its consensus implicitly.
 */

import { join } from "node:path";
import { EtcdClient } from "@khonsu/consensus-etcd";
import { rowType } from "@khonsu/core";
import { Int32, type RecordBatch, tableFromArrays, Utf8 } from "apache-arrow";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { EtcdProcesses, hasEtcd } from "../../../../packages/consensus-etcd/test/etcd/etcd-processes.ts";
import type { NodeConfigInput } from "../../src/node/config/schema.ts";
import { startNode } from "../../src/server/start-node.ts";
import { runKhonsu } from "../run-khonsu.ts";
import { LocalCluster } from "./local-cluster.ts";

const batch = (value: number): RecordBatch => tableFromArrays({ value: Int32Array.of(value) }).batches[0]!;
const valueIn = (found: RecordBatch | undefined): unknown => found?.getChild("value")?.get(0);

describe.runIf(hasEtcd)("nodes with their logs in etcd", () => {
  let etcd: EtcdProcesses;
  let settings: Partial<NodeConfigInput>;
  let cluster: LocalCluster;

  beforeAll(async () => {
    etcd = await (await EtcdProcesses.start()).ready();
    settings = { consensus: { kind: "etcd", endpoints: etcd.endpoints as string[] } };
    cluster = await LocalCluster.open(3, settings);
  });
  afterAll(async () => {
    await cluster?.close();
    await etcd.stop();
  });

  const keys = Array.from({ length: 12 }, (_, index) => `key-${index}`);
  const total = (at: LocalCluster, id: number): Promise<unknown[]> =>
    at.node(id).transact(async (tx) => Promise.all(keys.map(async (key) => valueIn(await tx.read(key)))));

  test("a write through one node is read through another, across several shards", async () => {
    await cluster.node(1).transact((tx) => {
      for (const [index, key] of keys.entries()) tx.write(key, batch(index));
    });
    expect(await total(cluster, 2)).toEqual([...keys.keys()]);
  });

  test("a transaction that is larger than a message commits through an upload", async () => {
    const value = Float64Array.from({ length: 1_100_000 }, (_, i) => i);
    await cluster.node(1).transact((tx) => tx.write("large", tableFromArrays({ value })));
    const found = await cluster.node(2).transact((tx) => tx.read("large"));
    expect(
      Buffer.from(value.buffer).equals(
        Buffer.from(Float64Array.from(found!.getChild("value")!.toArray()).buffer),
      ),
    ).toBe(true);
    await cluster.node(1).transact((tx) => tx.delete("large"));
  });

  test("a node that stops transfers leadership, and restarts with all data", async () => {
    await cluster.stop(1);
    const { needsMajority, shards } = cluster.node(2).status();
    expect(needsMajority).toBe(false);
    expect(shards.filter(({ leader }) => leader === 1)).toEqual([]);
    await cluster.node(2).transact((tx) => tx.write("meanwhile", batch(8)));
    const again = await cluster.start(1);
    await again.ready();
    expect(await again.transact(async (tx) => valueIn(await tx.read("meanwhile")))).toBe(8);
  });

  test("changed rows and an added index are there after all nodes have restarted", async () => {
    const columns = { id: new Int32(), code: new Utf8(), stock: new Int32() };
    const byCode = { on: ["code"], unique: true } as const;
    const Part = rowType(columns, { key: "id", indexes: { byCode } });
    const Stocked = rowType(columns, { key: "id", indexes: { byCode, byStock: { on: ["stock"] } } });
    const part = (id: number, stock = 10 * id) => ({ id, code: `p${id}`, stock });
    await cluster.node(1).transact(async (tx) => {
      await tx.defineTable("parts", Part);
      for (const id of [1, 2, 3, 4]) await tx.table("parts", Part).insert(part(id));
    });
    await cluster.node(2).transact(async (tx) => {
      await tx.table("parts", Part).update(1, { code: "new", stock: 35 });
      await tx.table("parts", Part).delete(2);
    });
    await cluster.node(3).transact((tx) => tx.defineTable("parts", Stocked));
    await cluster.node(1).transact((tx) => tx.table("parts", Stocked).update(4, { stock: 0 }));

    const ids = [1, 2, 3];
    await Promise.all(ids.map((id) => cluster.stop(id)));
    await Promise.all(ids.map(async (id) => (await cluster.start(id)).ready()));
    const renamed = { ...part(1, 35), code: "new" };
    for (const id of ids)
      await cluster.node(id).transact(async (tx) => {
        const parts = tx.table("parts", Stocked);
        expect((await parts.by("byStock").page()).rows).toEqual([part(4, 0), part(3), renamed]);
        expect((await parts.by("byCode").page()).rows).toEqual([renamed, part(3), part(4, 0)]);
      });
    await expect(
      cluster.node(2).transact((tx) => tx.table("parts", Stocked).upsert({ ...part(5), code: "new" })),
    ).rejects.toMatchObject({ code: "KHONSU_CONSTRAINT_VIOLATED" });
  });

  test("a node does not continue with the other consensus, in either direction", async () => {
    const { consensus: _, ...config } = cluster.configs[2]!;
    await cluster.stop(3);
    const refused = { code: "KHONSU_CONFIG_INVALID", message: expect.stringContaining("take a backup") };
    await expect(startNode(config)).rejects.toMatchObject(refused);
    await (await cluster.start(3)).ready();

    const alone = { ...config, data: join(config.data, "other"), node: 1, listen: { port: 0 } };
    const bootstrap = [{ node: 1, address: "127.0.0.1:1" }];
    const node = await startNode({ ...alone, bootstrap });
    await node.stop();
    await expect(startNode({ ...alone, bootstrap, ...settings })).rejects.toMatchObject(refused);
  });

  test("a shard is split while all its keys are being incremented", async () => {
    const shards = () => cluster.node(2).status().shards.length;
    const before = shards();
    const first = await total(cluster, 2);
    let isSplit = false;
    let rounds = 0;
    const counting = (async () => {
      for (; !isSplit; rounds++)
        await cluster.node(2).transact(async (tx) => {
          for (const key of keys) tx.write(key, batch((valueIn(await tx.read(key)) as number) + 1));
        });
    })();
    const split = await runKhonsu("shards", "split", "0", "--address", cluster.addresses[0]!);
    isSplit = true;
    await counting;
    expect(split).toMatchObject({ status: 0 });
    expect(shards()).toBe(before + 1);
    expect(rounds).toBeGreaterThan(0);
    const counted = first.map((value) => (value as number) + rounds);
    expect(await total(cluster, 3)).toEqual(counted);
    await cluster.node(1).transact((tx) => {
      for (const [index, key] of keys.entries()) tx.write(key, batch(index));
    });
  });

  test("the log of a shard that was merged away is deleted from etcd", async () => {
    const merging = await LocalCluster.open(3, { ...settings, retention: { outcomeMs: 1000 } });
    const client = new EtcdClient({ endpoints: etcd.endpoints });
    const log = `khonsu/${merging.node(1).status().clusterId}/log/3`;
    const entries = async () =>
      (await client.range({ key: Buffer.from(`${log}/`), rangeEnd: Buffer.from(`${log}0`) })).kvs.length;
    try {
      expect(await entries()).toBeGreaterThan(0);
      await runKhonsu("shards", "merge", "3", "--address", merging.addresses[0]!);
      await expect.poll(entries, { timeout: 30_000 }).toBe(0);
      await expect
        .poll(() => merging.nodes.flatMap((node) => node.status().problems), { timeout: 30_000 })
        .toEqual([]);
    } finally {
      client.close();
      await merging.close();
    }
  });

  test("a backup moves the tables to a cluster with Paxos, and back to another in the same etcd", async () => {
    const file = join(cluster.configs[0]!.data, "moving.backup");
    let from = cluster;
    for (const options of [{}, settings]) {
      const to = await LocalCluster.open(1, options);
      const run = async (command: string, at: LocalCluster): Promise<void> => {
        const { status, stderr } = await runKhonsu(command, file, "--address", at.addresses[0]!);
        expect([status, stderr]).toEqual([0, expect.any(String)]);
      };
      await run("backup", from);
      await run("restore", to);
      expect(await total(to, 1)).toEqual([...keys.keys()]);
      if (from !== cluster) await from.close();
      from = to;
    }
    await from.close();
  });
});
