/** Tests rescues long after some shards have lost their majority, and stale reads during a replay. */
import type { ClusterTransaction } from "@khonsu/cluster";
import { openStoppedNode } from "@khonsu/cluster/internal";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { batch, inCluster, migration, numberIn } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const Row = rowType({ id: new Int32() }, { key: "id" });
const RETENTION = { snapshotMs: 1000, outcomeMs: 4000, everyMs: 250 };
const FOUR = { nodes: 4, shards: 4, retention: RETENTION, checkpointEntries: 5000 };
const SHARDS = [0, 1, 2, 3];

function keyIn({ placement }: TestCluster, shard: number, stem: string): string {
  for (let n = 0; ; n++) if (placement.shardOf(`${stem}/${n}`) === shard) return `${stem}/${n}`;
}

/** Two nodes without which some shards have a majority and others have none. */
function disaster({ placement }: TestCluster) {
  const lostWith = (nodes: number[]) =>
    SHARDS.filter((shard) => nodes.every((node) => placement.replicasOf(shard).includes(node)));
  const pairs = [1, 2, 3].flatMap((a) => [2, 3, 4].filter((b) => b > a).map((b) => [a, b]));
  const nodes = pairs.find((pair) => [1, 2].includes(lostWith(pair).length))!;
  const lost = lostWith(nodes);
  const survivor = placement.replicasOf(lost[0]!).find((node) => !nodes.includes(node))!;
  return { nodes, lost, survivor, working: SHARDS.filter((shard) => !lost.includes(shard)) };
}

/** The ids of all rows, by key. */
async function idsIn(tx: ClusterTransaction): Promise<Map<string, number[]>> {
  const found = new Map<string, number[]>();
  for await (const [key, rows] of tx.scan()) found.set(key, [...rows.getChild("id")!]);
  return found;
}

function rescue(cluster: TestCluster, node: number, before?: (tx: ClusterTransaction) => Promise<void>) {
  const body = async (tx: ClusterTransaction) => {
    await before?.(tx);
    return { found: await idsIn(tx), report: tx.rescueReport! };
  };
  const session = cluster.node(node).session();
  return cluster.runtime.settle(session.transact(body, { consistency: "available", isRescue: true }));
}

/** Writes in all shards until the disaster and in vain afterwards, then waits until outcomes have expired. */
async function loseMajorities(cluster: TestCluster, lagMs: number) {
  const { runtime } = cluster;
  const { lost, nodes, survivor, working } = disaster(cluster);
  const session = cluster.node(survivor).session();
  const tables = SHARDS.map((shard) => keyIn(cluster, shard, "table"));
  await runtime.settle(
    session.transact(async (tx) => {
      for (const table of tables) await tx.defineTable(table, Row);
    }),
  );
  const commits: { id: number; shards: number[]; isAcknowledged: boolean }[] = [];
  let isStopped = false;
  const work = async (node: number) => {
    const own = cluster.node(node).session();
    while (!isStopped) {
      const first = runtime.choices.integer(0, 3);
      const shards = [first, (first + runtime.choices.integer(1, 3)) % 4];
      const commit = { id: commits.length, shards, isAcknowledged: false };
      commits.push(commit);
      const write = (tx: ClusterTransaction) => {
        for (const shard of shards) {
          tx.write(keyIn(cluster, shard, `commit/${commit.id}`), batch(1));
          tx.table(tables[shard]!, Row).upsert({ id: commit.id });
        }
      };
      await own.transact(write, { timeout: 200, maxRetries: 0 }).then(
        () => (commit.isAcknowledged = true),
        () => runtime.sleep(20),
      );
    }
  };
  for (const node of [1, 2, 3, 4, 1, 2, 3, 4]) void work(node);
  await runtime.elapse(30);
  // The survivor misses the last entries of the shards that it follows.
  cluster.isolate(survivor);
  await runtime.elapse(lagMs);
  for (const node of nodes) cluster.crash(node);
  cluster.heal();
  await runtime.elapse(100);
  isStopped = true;
  await runtime.elapse(3000);
  const late = working.map((shard) => keyIn(cluster, shard, "late"));
  for (const key of late) await runtime.settle(session.transact((tx) => tx.write(key, batch(1))));
  await runtime.elapse(6000);
  return { commits, late, lost, survivor, tables, working };
}

describe("TX-47, TX-48: a rescue after the others have collected garbage", () => {
  test.each([
    [2, 3, 5000],
    [19, 20, 5000],
    [24, 8, 10],
  ])(
    "reports every partial commit (seed %i, lag %i ms, checkpoints at %i)",
    (seed, lagMs, checkpointEntries) =>
      inCluster({ ...FOUR, seed, checkpointEntries }, async (cluster) => {
        const { commits, late, lost, survivor, tables, working } = await loseMajorities(cluster, lagMs);
        if (checkpointEntries === 10) {
          for (const node of cluster.ids.filter((id) => cluster.isRunning(id))) void cluster.start(node);
          await cluster.runtime.elapse(3000);
        }
        const stale = cluster.node(survivor).session().transact(idsIn, { consistency: "available" });
        await expect(cluster.runtime.settle(stale)).rejects.toMatchObject({
          code: "KHONSU_SNAPSHOT_TOO_OLD",
        });

        const { found, report } = await rescue(cluster, survivor);
        expect(late.filter((key) => !found.has(key))).toEqual([]);
        expect(report.shards.filter((each) => !each.hasMajority).map(({ shard }) => shard)).toEqual(lost);
        const named = new Set(report.partial.flatMap(({ keys }) => [...keys]));
        const doubtful = new Set(report.doubtful.flatMap(({ keys }) => keys));
        if (checkpointEntries > 10) expect(report.unchecked).toEqual([]);
        const split = new Set<string>();
        for (const { id, isAcknowledged, shards } of commits) {
          const keyOf = (shard: number) => keyIn(cluster, shard, `commit/${id}`);
          const present = shards.filter((shard) => found.has(keyOf(shard)));
          expect(shards.filter((shard) => found.get(tables[shard]!)!.includes(id))).toEqual(present);
          if (isAcknowledged && shards.every((shard) => working.includes(shard)))
            expect(present).toEqual(shards);
          if (present.length !== 1) continue;
          split.add(keyOf(present[0]!));
          const missing = shards.find((shard) => shard !== present[0])!;
          const isReported =
            named.has(keyOf(present[0]!)) ||
            doubtful.has(keyOf(missing)) ||
            report.unchecked.some(({ other, shard }) => shard === missing && other === present[0]);
          expect([id, lost.includes(missing), isReported]).toEqual([id, true, true]);
        }
        // A whole commit may have the same timestamp, so one of the keys must show the report to be true.
        expect(report.partial.filter(({ keys }) => ![...keys].some((key) => split.has(key)))).toEqual([]);
      }),
  );

  test("keeps its snapshot while the working shards continue", () =>
    inCluster(FOUR, async (cluster) => {
      const { nodes, survivor, working } = disaster(cluster);
      const session = cluster.node(survivor).session();
      const write = (key: string) => session.transact((tx) => tx.write(key, batch(1)));
      const keys = SHARDS.map((shard) => keyIn(cluster, shard, "first"));
      for (const key of keys) await cluster.runtime.settle(write(key));
      await cluster.runtime.elapse(1000);
      for (const node of nodes) cluster.crash(node);
      await cluster.runtime.elapse(3000);
      const { found } = await rescue(cluster, survivor, async (tx) => {
        await tx.read(keys[0]!);
        for (let n = 0; n < 6; n++) {
          await write(keyIn(cluster, working[0]!, `later/${n}`));
          await cluster.runtime.sleep(500);
        }
      });
      expect([...found.keys()]).toEqual(keys.toSorted());
    }));
});

describe("SH-23: a rescue after the majority was lost around a key migration", () => {
  const KEYS = Array.from({ length: 40 }, (_, n) => `k${n}`).sort();
  const SPLIT = { kind: "split", shard: 0 } as const;
  const MERGE = { kind: "merge", shard: 1, into: 0 } as const;
  const stateAt = (cluster: TestCluster, node: number, shard: number) =>
    cluster.node(node).replicaOf(shard)?.log.machine.migration;

  async function writeAll(cluster: TestCluster, value: number): Promise<void> {
    const write = (tx: ClusterTransaction) => {
      for (const key of KEYS) tx.write(key, batch(value));
    };
    await cluster.runtime.settle(cluster.node(1).session().transact(write));
    await cluster.runtime.elapse(500);
  }

  /** The rescued value of each key, on which a scan, single reads and the list of tables must agree. */
  async function rescueAlone(cluster: TestCluster, survivor: number) {
    for (const node of cluster.ids) if (node !== survivor) cluster.crash(node);
    await cluster.runtime.elapse(3000);
    const body = async (tx: ClusterTransaction) => {
      const found: [string, number][] = [];
      for await (const [key, rows] of tx.scan()) found.push([key, numberIn(rows)]);
      for (const [key, value] of found) expect(numberIn(await tx.read(key))).toBe(value);
      expect((await tx.listTables()).map(({ key }) => key)).toEqual(found.map(([key]) => key));
      return { found, report: tx.rescueReport! };
    };
    const session = cluster.node(survivor).session();
    return cluster.runtime.settle(session.transact(body, { consistency: "available", isRescue: true }));
  }

  /** A follower of `shard` that receives no entries of it from the moment at which `isDue` is true. */
  function lagging(cluster: TestCluster, shard: number, isDue = (_node: number) => true): number {
    const node = cluster.ids.find((id) => [0, 1].every((each) => id !== cluster.leaderOf(each)))!;
    const log = cluster.logOf(node, shard)!;
    const receive = log.receive.bind(log);
    log.receive = (...message) => (isDue(node) ? undefined : receive(...message));
    return node;
  }

  /** Resolves with the leader of `source` as soon as it has handed over the keys. */
  async function handedOver(cluster: TestCluster, change: typeof SPLIT | typeof MERGE, source: number) {
    const leader = cluster.leaderOf(source)!;
    cluster.members[0]!.changeShards(change).catch(() => {});
    while (stateAt(cluster, leader, source)!.epoch === 0) await cluster.runtime.elapse(0.5);
    return leader;
  }

  /** Opens `node` as if it had stopped now. Only the logs of `shards` have entries. */
  async function openStopped(cluster: TestCluster, node: number, shards: number[], damaged?: number) {
    const { runtime } = cluster;
    const disk = cluster.disk(node);
    const record = (await disk.record(undefined as never).load())!;
    const saved = shards.map((shard) => Buffer.concat([...cluster.node(node).replicaOf(shard)!.log.save()]));
    const opening = openStoppedNode({
      record,
      runtime,
      wallClock: () => Date.now(),
      replay: async (group, application) => {
        if (group === damaged) throw new Error("The log is damaged");
        if (shards.includes(group)) application.restore(saved[shards.indexOf(group)]!);
      },
    });
    return runtime.settle(opening);
  }

  const learned = (cluster: TestCluster, node: number) =>
    cluster.until(() => cluster.node(node).router.placement.keys!.migrations.length > 0);

  test.each([
    [SPLIT, 1, 0, 1],
    [MERGE, 2, 1, 0],
  ])("reads the keys that the source retains after the handover: %o", (change, shards, source, target) =>
    inCluster({ shards }, async (cluster) => {
      await writeAll(cluster, 1);
      const survivor = await handedOver(cluster, change, source);
      const { found, report } = await rescueAlone(cluster, survivor);
      expect(stateAt(cluster, survivor, target)!.epoch).toBe(0);
      expect(found).toEqual(KEYS.map((key) => [key, 1]));
      expect(report.migrated).toEqual([{ owner: target, shard: source, upTo: undefined }]);
    }),
  );

  test.each([true, false])(
    "a stopped node has the keys that it handed over (with a target: %s)",
    (hasTarget) =>
      inCluster({ shards: 1 }, async (cluster) => {
        const { runtime } = cluster;
        await writeAll(cluster, 1);
        const node = await handedOver(cluster, SPLIT, 0);
        const stopped = await openStopped(cluster, node, [0, 1], hasTarget ? undefined : 1);
        expect(stopped.missingShards).toEqual([]);
        const reading = stopped.session.transact(idsIn, { consistency: "available", isRescue: true });
        expect([...(await runtime.settle(reading)).keys()]).toEqual(KEYS);
        stopped.close();
      }),
  );

  test("a stopped node names a source whose log it has never received", () =>
    inCluster({ shards: 1 }, async (cluster) => {
      await writeAll(cluster, 1);
      await migration(cluster, SPLIT);
      await cluster.runtime.elapse(3000);
      const stopped = await openStopped(cluster, 1, [1]);
      expect(stopped.missingShards).toEqual([0]);
      stopped.close();
    }));

  test("prefers the target to a source that has missed the split", () =>
    inCluster({ shards: 1 }, async (cluster) => {
      await writeAll(cluster, 1);
      const survivor = lagging(cluster, 0);
      await writeAll(cluster, 2);
      cluster.members[0]!.changeShards(SPLIT).catch(() => {});
      await learned(cluster, survivor);
      const { found, report } = await rescueAlone(cluster, survivor);
      const { placement } = cluster.node(survivor).router;
      expect(found).toEqual(KEYS.map((key) => [key, placement.shardOf(key) === 1 ? 2 : 1]));
      expect(report).toMatchObject({ migrated: [], unchecked: [{ shard: 0, other: 1 }] });
    }));

  test("TX-46: reads no copy in the source while the target is replaying", () =>
    inCluster({ shards: 1, restores: 0, checkpointEntries: 5000 }, async (cluster) => {
      const { runtime } = cluster;
      await writeAll(cluster, 1);
      // Its source never learns that it may delete the keys that it has handed over.
      const survivor = lagging(cluster, 0, (node) => stateAt(cluster, node, 0)!.epoch > 0);
      cluster.members[0]!.changeShards(SPLIT).catch(() => {});
      await learned(cluster, survivor);
      const { placement } = cluster.node(survivor).router;
      const [deleted, table] = KEYS.filter((key) => placement.shardOf(key) === 1);
      const session = cluster.node(survivor).session();
      // A definition is slow to replay, and only the target has one.
      await runtime.settle(session.transact((tx) => tx.defineTable(table!, { key: "id" })));
      await runtime.settle(session.transact((tx) => tx.delete(deleted!)));
      await runtime.elapse(2000);
      cluster.close();
      cluster.prepareMs = 8000;
      void cluster.start(survivor);
      await runtime.elapse(1000);
      expect([0, 1].map((shard) => cluster.logOf(survivor, shard)!.status().isReplaying)).toEqual([
        false,
        true,
      ]);
      await expect(rescue(cluster, survivor)).rejects.toMatchObject({
        code: "KHONSU_UNAVAILABLE",
        message: expect.stringMatching(/^Shard 1 .*replaying/),
      });
      await cluster.until(() => !cluster.logOf(survivor, 1)!.status().isReplaying);
      const { found, report } = await rescue(cluster, survivor);
      expect([[...found.keys()], report.migrated]).toEqual([KEYS.filter((key) => key !== deleted), []]);
    }));

  test.each([true, false])(
    "finds keys that the source has deleted in the target's copy, if any: %s",
    (hasCopy) =>
      inCluster({ shards: 2 }, async (cluster) => {
        await writeAll(cluster, 1);
        const staying = KEYS.filter((key) => cluster.placement.shardOf(key) === 0);
        const isCopied = (node: number) => (stateAt(cluster, node, 0)!.state.incoming?.upTo ?? 0) > 0;
        const survivor = lagging(cluster, 0, (node) => !hasCopy || isCopied(node));
        cluster.members[0]!.changeShards(MERGE).catch(() => {});
        await learned(cluster, survivor);
        await cluster.until(() => stateAt(cluster, survivor, 1)!.state.given.length === 0);
        const { found, report } = await rescueAlone(cluster, survivor);
        expect(found).toEqual((hasCopy ? KEYS : staying).map((key) => [key, 1]));
        const origin = hasCopy
          ? { shard: 0, upTo: expect.any(Number) }
          : { shard: undefined, upTo: undefined };
        expect(report.migrated).toEqual([{ owner: 0, ...origin }]);
      }),
  );
});

test("TX-46: a restarted survivor serves no stale read before it has replayed its log", () =>
  inCluster({ shards: 1, restores: 0 }, async (cluster) => {
    const { runtime } = cluster;
    const session = cluster.node(1).session();
    await runtime.settle(session.transact((tx) => tx.write("first", batch(1))));
    await runtime.settle(session.transact((tx) => tx.defineTable("first", { key: "id" })));
    await runtime.settle(session.transact((tx) => tx.write("second", batch(1))));
    await runtime.elapse(2000);
    cluster.close();
    cluster.prepareMs = 5000;
    void cluster.start(3);
    await runtime.elapse(1000);
    const read = () =>
      runtime.settle(cluster.node(3).session().transact(idsIn, { consistency: "available" }));
    await expect(read()).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
    await runtime.elapse(5000);
    expect([...(await read()).keys()]).toEqual(["first", "second"]);
  }));
