/** A cluster notices replicas whose contents differ, and a key migration that makes no progress. */
import { migrationsOf, ReplicaComparison, type ReplicaMismatch, ShardValue } from "@khonsu/cluster/internal";
import { rowType } from "@khonsu/core";
import { encodeBatches } from "@khonsu/core/values";
import { howMany } from "@khonsu/properties/how-many";
import { Dictionary, Int16, Int32, Table, Utf8, vectorFromArray } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, inCluster, migration } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const Row = rowType({ id: new Int32(), city: new Utf8() }, { key: "id" });
const CITY = new Dictionary(new Utf8(), new Int16());
const categorical = (id: number, city: string) =>
  new Table({ id: vectorFromArray([id], new Int32()), city: vectorFromArray([city], CITY) });
const NODES = [1, 2, 3];

/** Starts a comparison on each node. Those in `released` reject its requests. */
function compare(cluster: TestCluster, released: readonly number[] = []) {
  const findings: (ReplicaMismatch | unknown)[] = [];
  const comparisons: ReplicaComparison[] = NODES.map(
    (self) =>
      new ReplicaComparison({
        self,
        node: cluster.node(self),
        runtime: cluster.runtime,
        call: async (to, request) => {
          if (released.includes(to)) throw new Error("There is no channel");
          return comparisons[to - 1]!.serve(request);
        },
        onMismatch: (mismatch) => findings.push(mismatch),
        onProblem: (_, error) => findings.push(error),
        roundMs: 20,
      }),
  );
  const reports = () => comparisons.map((comparison) => comparison.reportOf(0));
  return {
    findings,
    slices: () => reports().reduce((sum, { slices }) => sum + slices, 0),
    differing: () => reports().flatMap(({ differing }) => differing),
  };
}

function followersOf(cluster: TestCluster): number[] {
  return NODES.filter((id) => !cluster.node(id).replicaOf(0)!.consensus.status().isLeader);
}

function damage(cluster: TestCluster, node: number, key: string, value: ShardValue | undefined): void {
  cluster.node(node).replicaOf(0)!.log.machine.versions.newest(key)!.value = value;
}

test.each(Array.from({ length: howMany(1, 12) }, (_, index) => index + 1))(
  "RC-1: correct replicas never differ under commits, restores, purges and migrations, seed %i",
  (seed) =>
    inCluster(
      { seed, restores: 0.02, loss: 0.02, retention: { snapshotMs: 300, everyMs: 50 } },
      async (cluster) => {
        const { runtime } = cluster;
        const { findings, slices } = compare(cluster);
        let isOver = false;
        const writers = NODES.map(async (id) => {
          const session = cluster.node(id).session();
          const below = (limit: number) => Math.floor(runtime.random() * limit);
          while (!isOver) {
            await session.transact(async (tx) => {
              for (const name of ["a", "b"]) {
                const table = tx.table(name, Row);
                if (below(4) === 0) await table.delete(below(20));
                else table.upsert({ id: below(20), city: `city ${below(50)}` });
              }
              tx.upsert("c", categorical(below(20), `city ${below(50)}`), { keyColumn: "id" });
              if (below(3) === 0) tx.delete(`key-${below(8)}`);
              else tx.append(`key-${below(8)}`, batch(id));
            });
            await new Promise<void>((resolve) => runtime.schedule(below(60), resolve));
          }
        });
        await runtime.elapse(500);
        await migration(cluster, { kind: "merge", shard: 1, into: 0 });
        await migration(cluster, { kind: "split", shard: 0 });
        isOver = true;
        await runtime.settle(Promise.all(writers));
        expect(findings).toEqual([]);
        expect(slices()).toBeGreaterThan(10);
      },
    ),
);

test.each([
  ["another value", ShardValue.of(encodeBatches([batch(2)]))],
  ["a lost key", undefined],
])("RC-4: a replica with %s in a late slice is reported once, until it agrees again", (_, value) =>
  inCluster({ shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const session = cluster.node(1).session();
    const one = batch(1);
    await runtime.settle(
      session.transact((tx) => {
        for (let index = 0; index < 2100; index++) tx.write(`key-${index}`, one);
        tx.write("last", one);
      }),
    );
    await runtime.elapse(500);
    const [damaged, released] = followersOf(cluster) as [number, number];
    damage(cluster, damaged, "last", value);
    const { differing, findings } = compare(cluster, [released]);
    await runtime.elapse(5000);
    expect(findings).toMatchObject([{ shard: 0, node: damaged, range: { high: undefined } }]);
    expect(differing()).toEqual([damaged]);
    await runtime.settle(session.transact((tx) => tx.write("last", batch(3))));
    await runtime.elapse(5000);
    expect(differing()).toEqual([]);
  }),
);

test("RC-2: a replica with the same rows in other bytes is not reported", () =>
  inCluster({ shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    await runtime.settle(
      cluster
        .node(1)
        .session()
        .transact((tx) => tx.write("a", batch(1))),
    );
    await runtime.elapse(500);
    const chunks = [batch(1), batch(1).slice(0, 0)].map((rows) => encodeBatches([rows]));
    damage(cluster, followersOf(cluster)[0]!, "a", ShardValue.ofChunks(chunks));
    const { findings, slices } = compare(cluster);
    await runtime.elapse(500);
    expect([findings, slices() > 0]).toEqual([[], true]);
  }));

test.for<readonly [string, (command: { piece: number; upTo?: number | undefined }) => boolean]>([
  ["the same piece", ({ piece }) => piece === 2],
  ["the end of a pass", ({ upTo }) => upTo !== undefined],
])("SH-21: a migration that repeatedly fails at %s is reported with the cause", ([, isRefused]) =>
  inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const large = Row.toBatch([{ id: 1, city: "x".repeat(300_000) }]);
    const keys = Array.from({ length: 20 }, (_, index) => `key-${index}`)
      .filter((key) => cluster.placement.shardOf(key) === 1)
      .slice(0, 2);
    await runtime.settle(
      cluster
        .node(1)
        .session()
        .transact((tx) => {
          for (const key of keys) tx.write(key, large);
        }),
    );
    let isFailing = true;
    for (const id of NODES) {
      const { router } = cluster.node(id);
      const ask = router.ask.bind(router);
      router.ask = async (shard, request, timeoutMs) => {
        const fails =
          request.kind === "migration" && request.command?.kind === "receive" && isRefused(request.command);
        if (!isFailing || !fails) return ask(shard, request, timeoutMs);
        await new Promise<void>((resolve) => runtime.schedule(2000, resolve));
        throw new Error("the piece is too large");
      };
    }
    const stalled = () => cluster.members.flatMap(({ stalledMigration }) => stalledMigration ?? []);
    await runtime.settle(cluster.members[0]!.changeShards({ kind: "merge", shard: 1, into: 0 }));
    await runtime.elapse(15_000);
    expect(stalled()).toEqual([]);
    await runtime.elapse(10_000);
    expect(stalled()).toMatchObject([{ source: 1, target: 0, cause: "the piece is too large" }]);
    isFailing = false;
    await cluster.until(() => migrationsOf(cluster.directory.state!).done.length === 1);
    await runtime.elapse(1000);
    expect(stalled()).toEqual([]);
  }),
);
