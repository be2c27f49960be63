// TX-38: a request for a feature version that fails is never taken for the refusal of an earlier release.

import { ClusterError, ClusterSession, type ShardAccess, type ShardRequest } from "@khonsu/cluster";
import { EarlierClients } from "@khonsu/cluster/internal";
import { rowType, toRange } from "@khonsu/core";
import { internalsOf } from "@khonsu/core/tables";
import { Int32, tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { probeVersion, reportedVersion, versionOfShard } from "../../src/session/reported-versions.ts";
import { LATEST_VERSION } from "../../src/shard/feature-versions.ts";

const columns = { n: new Int32(), id: new Int32() };
const Plain = rowType(columns, { key: "id" });
const Spread = rowType(columns, { key: "id", partitionBy: ["id"] });
const UNAVAILABLE = { code: "KHONSU_UNAVAILABLE" };

/** A new client, whose first requests of one kind fail. */
function clientOf(cluster: TestCluster, failures: number, kind: ShardRequest["kind"] = "featureVersion") {
  const { runtime } = cluster;
  const { clock, coordinators: coordinator, router } = cluster.node(1);
  const sent: ShardRequest[] = [];
  let left = failures;
  const shards: ShardAccess = {
    placement: router.placement,
    async ask(shard, request, timeoutMs) {
      sent.push(request);
      if (request.kind !== kind || left-- <= 0) return router.ask(shard, request, timeoutMs);
      throw new ClusterError("KHONSU_UNAVAILABLE", "The node did not answer in time", { retryable: true });
    },
  };
  return { runtime, shards, sent, session: new ClusterSession({ shards, coordinator, clock, runtime }) };
}

/** @returns the timestamp before a row of "spread", and then the key "end", were written */
async function writeRows(cluster: TestCluster) {
  const { session } = clientOf(cluster, 0);
  await session.transact((tx) => tx.defineTable("spread", Spread));
  await session.transact((tx) => tx.table("plain", Plain).insert({ n: 1, id: 1 }));
  const before = session.observed;
  await session.transact((tx) => tx.table("spread", Spread).insert({ n: 1, id: 1 }));
  await session.transact((tx) => tx.write("end", tableFromArrays({ n: [1] })));
  return before;
}

function inOneShard(steps: (cluster: TestCluster) => Promise<void>, featureVersion = LATEST_VERSION) {
  const featureVersionOf = () => featureVersion;
  return inCluster({ shards: 1, featureVersionOf }, (cluster) => cluster.runtime.settle(steps(cluster)));
}

test("a resumed watch reports a partition or fails, however many requests for the version fail", () =>
  inOneShard(async (cluster) => {
    const fromTimestamp = await writeRows(cluster);
    for (const failures of [1, 3, 5, 100]) {
      const watch = clientOf(cluster, failures).session.watch({ fromTimestamp });
      const first = await watch.next().then(
        ({ value }) => value!.changes[0]!.key,
        ({ code }) => code,
      );
      expect(first).toBe(failures < 4 ? "spread" : UNAVAILABLE.code);
      await watch.return();
    }
  }));

test("a new watch reports partitions after failed requests for the version", () =>
  inOneShard(async (cluster) => {
    await writeRows(cluster);
    await expect(clientOf(cluster, 100).session.watch({}).started).rejects.toMatchObject(UNAVAILABLE);
    const { session } = clientOf(cluster, 3);
    const watch = session.watch({});
    await watch.started;
    await session.transact((tx) => tx.table("spread", Spread).insert({ n: 2, id: 2 }));
    expect((await watch.next()).value!.changes[0]!.key).toBe("spread");
    await watch.return();
  }));

test("a blind upsert waits for the version, and then uses the table's own key", () =>
  inOneShard(async (cluster) => {
    await writeRows(cluster);
    const rows = Plain.toBatch([{ n: 2, id: 1 }]);
    const lost = clientOf(cluster, 100).session.begin();
    lost.upsert("plain", rows);
    await expect(lost.commit()).rejects.toMatchObject(UNAVAILABLE);
    const { session } = clientOf(cluster, 2);
    const tx = session.begin();
    tx.upsert("plain", rows);
    await tx.commit();
    expect([...(await session.transact((tx) => tx.table("plain", Plain).rows()))]).toEqual([{ n: 2, id: 1 }]);
  }));

test("a table is defined although the first requests for the version fail", () =>
  inOneShard(async (cluster) => {
    const tx = clientOf(cluster, 2).session.begin();
    await tx.defineTable("spread", Spread);
    await tx.commit();
    expect(cluster.node(1).replicaOf(0)!.log.machine.featureVersion).toBe(LATEST_VERSION);
  }));

test("a list of tables whose request has failed does not raise the version", () =>
  inOneShard(async (cluster) => {
    const { session, sent } = clientOf(cluster, 1);
    await session.transact((tx) => internalsOf(tx).listTables!(), { isolation: "read-committed" });
    const requests = sent.filter((each) => each.kind === "featureVersion");
    expect(requests.map(({ isPassive }) => isPassive)).toEqual([true, true]);
  }));

test("a probe that has failed is repeated soon", () =>
  inOneShard(async (cluster) => {
    await writeRows(cluster);
    const client = clientOf(cluster, 1);
    for (let i = 0; i < 2; i++) {
      await probeVersion(client, 0);
      await new Promise<void>((resolve) => client.runtime.schedule(1000, resolve));
    }
    expect(reportedVersion(client.shards, 0)).toBe(LATEST_VERSION);
  }));

test.each(["featureVersion", "read"] as const)(
  "the watch of an earlier client gets no response while a request of the kind %s fails",
  (kind) =>
    inOneShard(async (cluster) => {
      const after = await writeRows(cluster);
      const request = { kind: "changes", after, range: toRange({}), epoch: undefined } as const;
      const response = await cluster.node(1).router.ask(0, request);
      const check = (failures: number) =>
        new EarlierClients(clientOf(cluster, failures, kind)).check(0, request, response);
      await expect(check(100)).rejects.toMatchObject(UNAVAILABLE);
      await expect(check(0)).rejects.toMatchObject({ code: "KHONSU_STORAGE_FORMAT" });
    }),
);

test.each([1, 2])(
  "nodes that know only version %i are recognized by their refusals, also by a watch",
  (version) =>
    inOneShard(async (cluster) => {
      const client = clientOf(cluster, 0);
      expect(await versionOfShard(client, 0, { wanted: LATEST_VERSION })).toBe(version);
      const watch = client.session.watch({});
      await watch.started;
      await client.session.transact((tx) => tx.write("end", tableFromArrays({ n: [1] })));
      expect((await watch.next()).value!.changes[0]!.key).toBe("end");
      await watch.return();
    }, version),
);
