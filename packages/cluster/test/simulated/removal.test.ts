/**
 * Tests that a shard without keys is removed, and that clients that are unaware of this keep working (SH-16).
 */
import { migrationsOf, shardsOf } from "@khonsu/cluster/internal";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import {
  checkMembers,
  checkShards,
  isSettled,
} from "../../../testkit/src/simulator/cluster/check-members.ts";
import {
  batch,
  EVEN,
  inCluster,
  migration,
  numberIn,
  ODD,
  outsideSession,
} from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const SOON = { retention: { outcomeMs: 1000 }, isOnTime: true };
const Row = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });

async function removeShard1(cluster: TestCluster): Promise<void> {
  await migration(cluster, { kind: "merge", shard: 1, into: 0 });
  await cluster.until(() => shardsOf(cluster.directory.state!).length === 1 && isSettled(cluster));
}

test("SH-16: a client with an old map finds the keys, whatever its first operation", () =>
  inCluster(SOON, async (cluster) => {
    const { runtime } = cluster;
    const sessions = Array.from({ length: 10 }, () => outsideSession(cluster));
    const old = () => sessions.pop()!;
    await runtime.settle(old().transact((tx) => tx.write(ODD, batch(1))));
    await removeShard1(cluster);
    checkMembers(cluster);
    const once = { maxRetries: 0 };
    const steps = async () => {
      const watch = old().watch({});
      await watch.started;
      await old().transact((tx) => tx.write(ODD, batch(2)), once);
      for await (const { changes } of watch) {
        expect(changes.map(({ key }) => key)).toEqual([ODD]);
        break;
      }
      // The removed shard is the home of one transaction, and a plain participant of the other.
      for (const keys of [
        [ODD, EVEN],
        [EVEN, ODD],
      ]) {
        await old().transact((tx) => {
          for (const key of keys) tx.write(key, batch(3));
        }, once);
      }
      await old().transact((tx) => tx.table("a", Row).upsert({ id: 1, value: 4 }), once);
      const caughtUp = old();
      await caughtUp.catchUp();
      for (const [session, consistency] of [
        [old(), "strict"],
        [caughtUp, "snapshot"],
        [old(), "available"],
      ] as const) {
        expect(numberIn(await session.transact((tx) => tx.read(ODD), { consistency, ...once }))).toBe(4);
      }
      const scanned: string[] = [];
      await old().transact(async (tx) => {
        for await (const [key] of tx.scan({})) scanned.push(key);
      }, once);
      expect(scanned).toEqual([ODD, EVEN]);
    };
    await runtime.settle(steps());
  }));

test("SH-16: a commit of a removed home has expired, and is never reported as aborted", () =>
  inCluster(SOON, async (cluster) => {
    const { runtime } = cluster;
    await runtime.settle(outsideSession(cluster).transact((tx) => tx.write(ODD, batch(1))));
    const [entry] = cluster.node(cluster.leaderOf(1)!).replicaOf(1)!.log.machine.checkpoint().table.entries;
    const outcome = async () =>
      (await runtime.settle(cluster.node(2).coordinators.recover(entry!.id, [1]))).kind;
    expect(await outcome()).toBe("committed");
    await removeShard1(cluster);
    expect(await outcome()).toBe("expired");
    await runtime.settle(Promise.all(cluster.ids.map((id) => cluster.start(id))));
    await cluster.until(() => isSettled(cluster));
    expect(await outcome()).toBe("expired");
  }));

test("a node that was down deletes the shard when it is back, and the next shard has a new number", () =>
  inCluster(SOON, async (cluster) => {
    const { runtime } = cluster;
    await runtime.settle(cluster.member(1).changeShards({ kind: "setGrowth", isAutomatic: false }));
    await migration(cluster, { kind: "merge", shard: 1, into: 0 });
    cluster.crash(3);
    await cluster.until(() => migrationsOf(cluster.directory.state!).removed.length === 1);
    expect(cluster.groupsOnDisk(3)).toContain(1);
    await runtime.settle(cluster.start(3));
    await migration(cluster, { kind: "split", shard: 0 });
    expect(shardsOf(cluster.directory.state!)).toEqual([0, 2]);
    checkMembers(cluster);
    checkShards(cluster);
  }));
