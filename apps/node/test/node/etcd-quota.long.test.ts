/** A node warns before etcd is full, names the quota afterwards, and serves again once there is room. */
import { tableFromArrays } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { EtcdProcesses, hasEtcd } from "../../../../packages/consensus-etcd/test/etcd/etcd-processes.ts";
import { quickKhonsu } from "../quick-khonsu.ts";
import { LocalCluster } from "./local-cluster.ts";

const TIMEOUTS = { timeout: 30_000 };
const MIB = 2 ** 20;

test.runIf(hasEtcd)("status and errors name the quota of etcd, and a warning comes first", async () => {
  const etcd = await (await EtcdProcesses.start(1, { "quota-backend-bytes": String(16 * MIB) })).ready();
  onTestFinished(() => etcd.stop());
  const cluster = await LocalCluster.open(1, {
    consensus: { kind: "etcd", endpoints: [...etcd.endpoints] },
    log: { level: "silent" },
  });
  onTestFinished(() => cluster.close());
  const node = cluster.node(1);
  const khonsu = (...args: string[]) => quickKhonsu({}, ...args, "--address", node.address);
  const write = () => node.transact((tx) => tx.write("a", tableFromArrays({ n: [1] })));
  await write();
  // The shard switches its feature version while etcd has room.
  await node.transact((tx) => tx.describeTable("a"));
  const key = btoa("filler");
  const fill = (bytes = MIB / 2) =>
    etcd.call("/v3/kv/put", { key, value: Buffer.alloc(bytes).toString("base64") });
  const usedBytes = async () => Number((await etcd.call("/v3/maintenance/status", {})).dbSize);

  expect(node.status().warnings).toEqual([]);
  // etcd copies its pages when it writes, so large values would grow the file in unpredictable steps.
  while ((await usedBytes()) < 13 * MIB) await fill(MIB / 32);
  await expect
    .poll(() => node.status().warnings, TIMEOUTS)
    .toEqual([expect.stringContaining("quota of 16 MiB")]);
  expect((await khonsu("status")).stdout).toContain("Node 1 warns: etcd's database");

  await expect
    .poll(() => fill().then(String, String), { ...TIMEOUTS, interval: 10 })
    .toContain("space exceeded");
  await expect
    .poll(() => node.status().problems, TIMEOUTS)
    .toContainEqual(expect.stringContaining("NOSPACE"));
  await expect(write()).rejects.toMatchObject({
    code: "KHONSU_STORAGE_FULL",
    message: expect.stringContaining("quota"),
  });
  const upload = node.session().upload("a", [tableFromArrays({ n: [1] })], { inlineBytes: 0 });
  await expect(upload).rejects.toMatchObject({
    code: "KHONSU_STORAGE_FULL",
    message: expect.stringContaining("quota"),
  });
  expect((await khonsu("delete", "a")).stderr).toMatch(/KHONSU_STORAGE_FULL.*quota/);
  await expect
    .poll(async () => (await khonsu("status")).stdout, TIMEOUTS)
    .toContain("etcd has reached its quota");
  expect((await khonsu("status")).stdout).not.toContain("all well");
  expect((await khonsu("export", "-", "--consistency", "available")).stdout).toBe("n\n1\n");

  const { header } = await etcd.call("/v3/kv/deleterange", { key });
  await etcd.call("/v3/kv/compaction", {
    revision: (header as { revision: string }).revision,
    physical: true,
  });
  await etcd.call("/v3/maintenance/defragment", {});
  const { alarms } = await etcd.call("/v3/maintenance/alarm", { action: "GET" });
  for (const alarm of alarms as object[])
    await etcd.call("/v3/maintenance/alarm", { ...alarm, action: "DEACTIVATE" });
  await expect.poll(() => [...node.status().problems, ...node.status().warnings!], TIMEOUTS).toEqual([]);
  await write();
});
