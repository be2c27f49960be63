/** TX-59, TX-60, TX-61: a transaction sees the commits that were acknowledged before it began. */

import { ClusterSession, type ClusterTransaction, type ShardRequest } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import {
  batch,
  EVEN,
  inCluster,
  migration,
  numberIn,
  ODD,
  scanKeys,
} from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster, TestClusterOptions } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { commitOnlyAtHome } from "./commit-at-home.ts";

const Item = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });
const REPEATABLE = { isolation: "repeatable-read" } as const;

type Body<T = unknown> = (tx: ClusterTransaction) => T | Promise<T>;

interface Scene {
  readonly cluster: TestCluster;
  /** A session that has seen nothing, and the requests that it sends. */
  readonly own: ClusterSession;
  readonly sent: (readonly [shard: number, kind: ShardRequest["kind"]])[];
  commit(body: Body): Promise<unknown>;
}

/** Both keys have the value 0. */
function inScene(run: (scene: Scene) => Promise<void>, options: Partial<TestClusterOptions> = {}) {
  return inCluster(options, async (cluster) => {
    const { runtime } = cluster;
    const other = cluster.node(1).session();
    const commit = (body: Body) => other.transact(body);
    const { clock, coordinators: coordinator, router } = cluster.node(2);
    const sent: Scene["sent"] = [];
    const ask = (shard: number, request: ShardRequest) => {
      if (request.kind !== "featureVersion") sent.push([shard, request.kind]);
      return router.ask(shard, request);
    };
    const shards = { placement: router.placement, ask, readLocally: router.readLocally };
    const own = new ClusterSession({ shards, coordinator, clock, runtime });
    for (const key of [ODD, EVEN]) await runtime.settle(commit((tx) => tx.write(key, batch(0))));
    await runtime.settle(run({ cluster, own, sent, commit }));
  });
}

const set = (key: string, value: number) => (tx: ClusterTransaction) =>
  tx.table(key, Item).upsert({ id: 1, value });
const setBoth = (value: number) => (tx: ClusterTransaction) =>
  [ODD, EVEN].forEach((key) => void set(key, value)(tx));
const get = async (tx: ClusterTransaction, key: string) => (await tx.table(key, Item).get(1))?.value;

const neighbourOf = ({ placement }: TestCluster, key: string) =>
  [..."cdefgh"].find((other) => placement.shardOf(other) === placement.shardOf(key))!;

const READS: [string, Body, Body, unknown][] = [
  ["a value", (tx) => tx.write(ODD, batch(1)), (tx) => tx.read(ODD).then(numberIn), 1],
  ["a row", set(ODD, 1), (tx) => get(tx, ODD), 1],
  ["a deletion", (tx) => tx.delete(ODD), (tx) => tx.has(ODD), false],
  ["a scan", (tx) => tx.delete(ODD), (tx) => scanKeys(tx), [EVEN]],
];

describe.each(["repeatable-read", "serializable"] as const)("under %s", (isolation) => {
  test.each(READS)("a second shard shows %s to the first attempt", (_, change, read, expected) =>
    inScene(async ({ own, commit }) => {
      await commit(change);
      await using tx = own.begin({ isolation });
      await tx.read(EVEN);
      expect(await read(tx)).toEqual(expected);
      await tx.commit();
    }),
  );

  test("a concurrent commit stays hidden, while an earlier one shows", () =>
    inScene(async ({ cluster, own, commit }) => {
      await commit((tx) => tx.table(ODD, Item).upsert({ id: 2, value: 5 }));
      // Another node's clock is no help, since they differ by seconds.
      await cluster.runtime.sleep(50);
      await using tx = own.begin({ isolation });
      expect(await get(tx, EVEN)).toBe(0);
      await commit(setBoth(1));
      expect((await tx.table(ODD, Item).get(2))?.value).toBe(5);
      expect([await get(tx, ODD), await get(tx, EVEN)]).toEqual([0, 0]);
    }));
});

test("concurrent first reads of absent keys and of ranges are not repeated in the past", () =>
  inScene(async ({ own, commit }) => {
    await commit((tx) => tx.delete(ODD));
    const read: Body = (tx) => Promise.all([tx.read(EVEN).then(numberIn), scanKeys(tx, { prefix: ODD })]);
    expect(await own.transact(read, { ...REPEATABLE, maxRetries: 0 })).toEqual([0, []]);
  }));

test("a snapshot that cannot advance fails the read, and `transact` runs the body once more", () =>
  inScene(async ({ cluster, own, commit }) => {
    await commit(setBoth(0));
    await cluster.runtime.sleep(50);
    const ahead = cluster.node(1).session();
    ahead.observe((ahead.observed + cluster.node(1).clock.next() + 60_000 * 2048) as typeof ahead.observed);
    await ahead.transact(set(ODD, 1));
    // The clock of this node has not followed.
    const { coordinators: coordinator, router: shards } = cluster.node(1);
    const clock = Object.create(cluster.node(1).clock, {
      next: { value: () => own.observed + 1 },
      before: { value: () => 0 },
      merge: { value() {} },
    });
    const behind = new ClusterSession({ shards, coordinator, clock, runtime: cluster.runtime });
    const seen: unknown[] = [];
    const result = await own.transact(async (tx) => {
      if (seen.push(await get(tx, EVEN)) === 1) await behind.transact(set(EVEN, 2));
      return get(tx, ODD);
    }, REPEATABLE);
    expect([seen, result]).toEqual([[0, 2], 1]);
  }));

test("every read of a shard includes its earlier commits", () =>
  inScene(async ({ own, commit }) => {
    await commit((tx) => tx.table(ODD, Item).upsert({ id: 2, value: 5 }));
    await using tx = own.begin(REPEATABLE);
    await tx.read(EVEN);
    expect([await get(tx, ODD), (await tx.table(ODD, Item).get(2))?.value]).toEqual([0, 5]);
  }));

test("a later read of a shard includes an earlier commit that the first read did not need", () =>
  inScene(async ({ cluster, own, commit }) => {
    const neighbour = neighbourOf(cluster, ODD);
    await commit((tx) => tx.write(neighbour, batch(0)));
    await commit((tx) => tx.write(EVEN, batch(0)));
    await commit((tx) => tx.write(ODD, batch(1)));
    await using tx = own.begin(REPEATABLE);
    for (const key of [EVEN, neighbour]) await tx.read(key);
    expect(numberIn(await tx.read(ODD))).toBe(1);
  }));

describe("a commit that its home has acknowledged, while another shard has only prepared it", () => {
  const commitAtHome = ({ cluster }: Scene) =>
    commitOnlyAtHome(cluster, (tx) => [EVEN, ODD].forEach((key) => void tx.write(key, batch(1))));

  test("shows to a later read of that shard", () =>
    inScene(async (scene) => {
      await commitAtHome(scene);
      const neighbour = neighbourOf(scene.cluster, ODD);
      const read: Body = (tx) => tx.read(neighbour).then(() => tx.read(ODD).then(numberIn));
      expect(await scene.own.transact(read, { ...REPEATABLE, maxRetries: 0 })).toBe(1);
    }));

  test("does not drop the write of a transaction without reads", () =>
    inScene(async (scene) => {
      await commitAtHome(scene);
      await scene.own.transact((tx) => tx.write(ODD, batch(2), { onConflict: "ignore" }));
      expect(await scene.commit((tx) => tx.read(ODD).then(numberIn))).toBe(2);
    }));
});

test("keys that have moved bring their earlier commits", () =>
  inScene(async ({ cluster, own, commit }) => {
    await commit(set(ODD, 1));
    await using tx = own.begin(REPEATABLE);
    await tx.read(EVEN);
    const shardOf = (key: string) => cluster.placement.shardOf(key);
    await migration(cluster, { kind: "split", shard: shardOf(ODD) });
    expect(await get(tx, ODD)).toBe(1);
  }));

test.each(["repeatable-read", "serializable"] as const)(
  "one shard costs no further request: %s",
  (isolation) =>
    inScene(async ({ cluster, own, sent }) => {
      await own.transact(
        async (tx) => {
          await get(tx, ODD);
          tx.table(ODD, Item, { onConflict: "ignore" }).upsert({ id: 2, value: 1 });
        },
        { isolation },
      );
      expect(sent).toEqual([[cluster.placement.shardOf(ODD), "read"]]);
    }),
);
