/** TX-60, TX-71, TX-73: what a client's program does must not depend on how long its requests take. */
import { ClusterSession, type ClusterTransaction, type ShardRequest } from "@khonsu/cluster";
import { LiveKeyMap } from "@khonsu/cluster/internal";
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
} from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import type { ShardAccess } from "../../src/ports/index.ts";
import { commitOnlyAtHome } from "./commit-at-home.ts";

const Item = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });
const SLOW_MS = 200;

type Tx = ClusterTransaction;

interface Scene {
  readonly cluster: TestCluster;
  /** A new client outside the cluster. */
  readonly own: ClusterSession;
  readonly other: ClusterSession;
}

const get = async (tx: Tx, key: string, id = 1) => (await tx.table(key, Item).get(id))?.value;
const set = (key: string, value: number) => (tx: Tx) => tx.table(key, Item).upsert({ id: 1, value });
const setIgnoring = (tx: Tx, key: string, value: number) =>
  tx.table(key, Item, { onConflict: "ignore" }).upsert({ id: 1, value });

/** Both tables have the value 0. @param delayOf how long a request of `own` takes to reach its shard */
function inScene(
  delayOf: (request: ShardRequest, shard: number) => number,
  run: (scene: Scene) => Promise<void>,
) {
  return inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const other = cluster.node(1).session();
    for (const key of [ODD, EVEN]) {
      await runtime.settle(other.transact((tx) => tx.defineTable(key, Item)));
      await runtime.settle(other.transact(set(key, 0)));
    }
    const { clock, coordinators: coordinator, router } = cluster.node(2);
    const ask: ShardAccess["ask"] = async (shard, request, timeoutMs) => {
      await runtime.sleep(delayOf(request, shard));
      return router.ask(shard, request, timeoutMs);
    };
    const shards = { placement: new LiveKeyMap(router.placement.keys!), ask };
    const own = new ClusterSession({ shards, coordinator, clock, runtime });
    await runtime.settle(run({ cluster, own, other }));
  });
}

describe("with a slow request for the limit", () => {
  const slowLimit = (request: ShardRequest) =>
    request.kind === "read" && request.elapsedUs !== undefined ? SLOW_MS : 0;

  test.each(["serializable", "repeatable-read"] as const)(
    "a commit after the first read of its shard is a rival under %s",
    (isolation) =>
      inScene(slowLimit, async ({ own, other }) => {
        const writeBeside = async (tx: Tx, rival: number) => {
          await get(tx, ODD, 2);
          await other.transact(set(ODD, rival));
          await setIgnoring(tx, ODD, -1);
        };
        await own.transact((tx) => writeBeside(tx, 1), { isolation, maxRetries: 0 });
        expect(await other.transact((tx) => get(tx, ODD))).toBe(1);
        using tx = own.begin({ isolation });
        await writeBeside(tx, 2);
        await tx.commit();
        expect([tx.ignoredKeys, await other.transact((each) => get(each, ODD))]).toEqual([[ODD], 2]);
      }),
  );

  test("an earlier commit is no rival, although the shard had only prepared it at the first read", () =>
    inScene(slowLimit, async ({ cluster, own, other }) => {
      const neighbour = [..."cdefgh"].find((key) => own.shardOf(key) === own.shardOf(ODD))!;
      await commitOnlyAtHome(cluster, (tx) => [EVEN, ODD].forEach((key) => void set(key, 1)(tx)));
      await own.transact(async (tx) => {
        await tx.has(neighbour);
        await setIgnoring(tx, ODD, 2);
      });
      expect(await other.transact((tx) => get(tx, ODD))).toBe(2);
    }));
});

describe("a transaction without `readOnly` that writes nothing", () => {
  test("commits as the first one of its client, although its shard has changed", () =>
    inScene(
      () => 1,
      async ({ own, other }) => {
        using tx = own.begin();
        expect(await tx.read(ODD)).toBeDefined();
        await other.transact(set(ODD, 1));
        expect(await get(tx, ODD)).toBe(0);
        await tx.commit();
      },
    ));

  test("is validated if it has read two shards", () =>
    inScene(
      () => 1,
      async ({ own, other }) => {
        using tx = own.begin();
        expect([await get(tx, ODD), await get(tx, EVEN)]).toEqual([0, 0]);
        await other.transact(set(ODD, 1));
        await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
      },
    ));
});

describe("a watch that is slow to start", () => {
  const isStart = (request: ShardRequest) => request.kind === "changes" && request.after === undefined;

  test("reports the next commit of its client", () =>
    inScene(
      (request) => (isStart(request) ? SLOW_MS : 0),
      async ({ own }) => {
        await using watch = own.watch({ prefix: "w" });
        await own.transact((tx) => tx.write("w1", batch(1)));
        await watch.started;
        await own.transact((tx) => tx.write("w1", batch(2)));
        expect(numberIn((await watch.next()).value!.changes[0]!.batch)).toBe(1);
      },
    ));

  test("delays no commit of other keys, nor one in a shard that has responded", () =>
    inScene(
      (request, shard) => (isStart(request) && shard === 0 ? 5000 : 0),
      async ({ cluster: { runtime }, own }) => {
        const keyIn = (shard: number, prefix: string) =>
          [..."abcdefgh"].map((each) => prefix + each).find((key) => own.shardOf(key) === shard)!;
        await using watch = own.watch({ prefix: "w" });
        const begunAt = runtime.now();
        for (const key of [keyIn(0, "x"), keyIn(1, "w")]) await own.transact((tx) => tx.write(key, batch(1)));
        expect(runtime.now() - begunAt).toBeLessThan(1000);
        expect((await watch.next()).value!.changes[0]!.key).toBe(keyIn(1, "w"));
      },
    ));

  test("keeps a commit that has passed it, if it asks again because keys have moved", () =>
    inCluster({}, async (cluster) => {
      const { runtime } = cluster;
      const { clock, coordinators: coordinator, router } = cluster.node(2);
      const ask: ShardAccess["ask"] = async (shard, request, timeoutMs) => {
        if (isStart(request) && shard === 0) await runtime.sleep(SLOW_MS);
        return router.ask(shard, request, timeoutMs);
      };
      const shards = { placement: new LiveKeyMap(router.placement.keys!), ask };
      const own = new ClusterSession({ shards, coordinator, clock, runtime });
      const key = [..."abcdefgh"].find((each) => own.shardOf(each) === 1)!;
      await migration(cluster, { kind: "split", shard: 0 });
      const watch = own.watch();
      await runtime.settle(own.transact((tx) => tx.write(key, batch(1))));
      await runtime.settle(watch.started);
      await runtime.settle(own.transact((tx) => tx.write(key, batch(2))));
      expect(numberIn((await runtime.settle(watch.next())).value!.changes[0]!.batch)).toBe(1);
      await runtime.settle(watch.return());
    }));

  test("lets commits continue once it is ended", () =>
    inScene(
      (request) => (isStart(request) ? 5000 : 0),
      async ({ cluster: { runtime }, own }) => {
        const watch = own.watch();
        const begunAt = runtime.now();
        const committing = own.transact((tx) => tx.write("w", batch(1)));
        await runtime.sleep(10);
        await watch.return();
        await committing;
        expect(runtime.now() - begunAt).toBeLessThan(1000);
      },
    ));
});
