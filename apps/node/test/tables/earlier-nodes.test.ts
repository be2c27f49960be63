/** What keeps the nodes of releases without partitions away from them. */
import { rowType, type TransactionContext } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../../src/server/start-node.ts";
import { LocalCluster } from "../node/local-cluster.ts";

const Sale = rowType({ id: new Int32() }, { key: "id", partitionBy: ["id"], partitions: 2 });
const define = (tx: TransactionContext) => tx.defineTable("sales", Sale);

test("TX-38, WIRE-15: a member without replicas has to consent, and cannot return in an earlier release", async () => {
  const cluster = await LocalCluster.open(3, {
    placement: { shards: 1, replicas: 1 },
    log: { level: "fatal" },
  });
  onTestFinished(() => cluster.close());
  const host = cluster.node(cluster.node(1).status().shards[0]!.replicas[0]!);
  const { node: other } = cluster.nodes.find(({ node }) => node !== host.node)!;
  await cluster.stop(other);
  await expect(host.transact(define)).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
  await (await cluster.start(other)).ready();
  await expect
    .poll(() => host.transact(define).then(() => "defined", String), { timeout: 10_000 })
    .toBe("defined");

  await cluster.stop(other);
  const earlier = await startNode(cluster.configs[other - 1]!, { peerProtocol: { min: 1, max: 1 } });
  try {
    const linkError = () => earlier.status().members.find(({ node }) => node === host.node)?.linkError;
    await expect
      .poll(linkError, { timeout: 10_000 })
      .toMatch(/speaks versions 1 to 1, node \d speaks 2 to 2/);
  } finally {
    await earlier.stop({ force: true });
  }
});
