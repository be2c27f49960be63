/** TX-71: a strict reader of one shard runs once beside writers, and still misses no earlier commit. */
import { ClusterSession, type ClusterTransaction } from "@khonsu/cluster";
import { type CommitTimestamp, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test, vi } from "vitest";
import {
  batch,
  EVEN,
  inCluster,
  migration,
  numberIn,
  ODD,
  outsideSession,
  scanKeys,
} from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster, TestClusterOptions } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import type { ShardAccess } from "../../src/ports/index.ts";
import { preparedKeysAt } from "../../src/shard/read.ts";
import { commitOnlyAtHome } from "./commit-at-home.ts";

const Item = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });
const READ_ONLY = { readOnly: true };

type Tx = ClusterTransaction;

interface Scene {
  readonly cluster: TestCluster;
  readonly commit: (body: (tx: Tx) => unknown) => Promise<unknown>;
  readonly neighbour: string;
  /** The reader's node, its session, and the kinds of the requests that this has sent. */
  readonly number: number;
  readonly own: ClusterSession;
  readonly sent: string[];
  readonly shard: number;
}

const get = async (tx: Tx, key: string, id = 1) => (await tx.table(key, Item).get(id))?.value;
const set = (key: string, value: number) => (tx: Tx) => tx.table(key, Item).upsert({ id: 1, value });

/** The table `ODD` and its neighbour are in one shard, and `EVEN` in the other. All values are 0. */
function inScene(
  where: string,
  run: (scene: Scene) => Promise<void>,
  options: Partial<TestClusterOptions> = {},
) {
  return inCluster({ delimiter: "/", ...options }, async (cluster) => {
    const { placement, runtime } = cluster;
    const shard = placement.shardOf(ODD);
    const neighbour = [..."cdefgh"].find((key) => placement.shardOf(key) === shard)!;
    const writer = cluster.node(1).session();
    const commit: Scene["commit"] = (body) => writer.transact(body);
    for (const key of [ODD, EVEN, neighbour]) {
      await runtime.settle(commit((tx) => tx.defineTable(key, Item)));
      await runtime.settle(commit(set(key, 0)));
    }
    const leads = (number: number) => cluster.node(number).replicaOf(shard)!.consensus.status().isLeader;
    const number = [1, 2, 3].find((each) => leads(each) === (where === "the leader"))!;
    const { clock, coordinators: coordinator, router } = cluster.node(number);
    const sent: string[] = [];
    const ask: ShardAccess["ask"] = (to, request) => {
      sent.push(request.kind);
      return router.ask(to, request);
    };
    const { isLocal, readLocally } = where === "a client" ? {} : router;
    const shards = { placement: router.placement, ask, isLocal, readLocally };
    const own = new ClusterSession({ shards, coordinator, clock, runtime });
    // The session learns the versions of the shards.
    await runtime.settle(own.transact((tx) => Promise.all([get(tx, ODD), get(tx, EVEN)]), READ_ONLY));
    sent.length = 0;
    await runtime.settle(run({ cluster, commit, neighbour, number, own, sent, shard }));
  });
}

describe.each(["the leader", "a follower", "a client"])("a reader in %s", (where) => {
  test("sees the earlier commits, and runs once although its rows change", () =>
    inScene(where, async ({ commit, neighbour, own, sent }) => {
      await commit(set(neighbour, 1));
      const seen: unknown[] = [];
      await own.transact(async (tx) => {
        seen.push((await tx.table(ODD, Item).page()).rows[0]!.value);
        await commit((rival) => [ODD, neighbour].forEach((key) => void set(key, 2)(rival)));
        seen.push(await get(tx, neighbour));
      }, READ_ONLY);
      expect(seen).toEqual([0, 1]);
      expect(sent).not.toContain("validate");
      if (where !== "a client") expect(sent).toEqual(["read"]);
    }));

  test("is validated if it reads a second shard", () =>
    inScene(where, async ({ commit, own }) => {
      await own.catchUp();
      for (let value = 1; value <= 3; value++) await commit(set(EVEN, value));
      const read = async (tx: Tx) => [await get(tx, ODD), await get(tx, EVEN)];
      expect(await own.transact(read, READ_ONLY)).toEqual([0, 3]);
    }));

  test("of two shards runs twice beside writers of both", () =>
    inScene(where, async ({ commit, own }) => {
      const seen: unknown[] = [];
      await own.transact(async (tx) => {
        seen.push([await get(tx, ODD), await get(tx, EVEN)]);
        await commit((rival) => [ODD, EVEN].forEach((key) => void set(key, seen.length)(rival)));
      }, READ_ONLY);
      expect(seen).toEqual([
        [0, 0],
        [1, 1],
      ]);
    }));

  test.each([
    ["a row", (tx: Tx) => get(tx, ODD), 1],
    ["a value", (tx: Tx) => tx.read(ODD).then(numberIn), 1],
  ])("sees %s of a commit that its shard has only prepared", (_, read, expected) =>
    inScene(where, async ({ cluster, neighbour, own }) => {
      await commitOnlyAtHome(cluster, (tx) => [EVEN, ODD].forEach((key) => void set(key, 1)(tx)));
      const body = (tx: Tx) => get(tx, neighbour).then(() => read(tx));
      expect(await own.transact(body, READ_ONLY)).toBe(expected);
    }),
  );

  test("finds a key in a range that its shard has only prepared", () =>
    inScene(where, async ({ cluster, neighbour, own, shard }) => {
      const prefix = [..."ijklmnopqrstuvwxyz"]
        .map((name) => `${name}/`)
        .find((each) => cluster.placement.shardOf(each) === shard)!;
      const added = `${prefix}1`;
      await commitOnlyAtHome(cluster, (tx) => [EVEN, added].forEach((key) => void tx.write(key, batch(1))));
      const body = (tx: Tx) => get(tx, neighbour).then(() => scanKeys(tx, { prefix }));
      expect(await own.transact(body, READ_ONLY)).toEqual([added]);
    }));

  test("is not held up by a prepared write of another table", () =>
    inScene(where, async ({ cluster, neighbour, own, sent }) => {
      await commitOnlyAtHome(cluster, (tx) => [EVEN, ODD].forEach((key) => void set(key, 1)(tx)));
      const body = async (tx: Tx) => [await get(tx, neighbour), await get(tx, neighbour, 2)];
      expect(await own.transact(body, READ_ONLY)).toEqual([0, undefined]);
      expect(sent).not.toContain("validate");
    }));

  test("gets no snapshot from a node that is cut off", () =>
    inScene(where, async ({ cluster, number, own }) => {
      cluster.isolate(number);
      const other = cluster.node((number % 3) + 1).session();
      await other.transact(set(ODD, 1));
      const reading = own.transact(async (tx) => [await get(tx, ODD), await get(tx, ODD, 2)], READ_ONLY);
      await cluster.runtime.sleep(1000);
      cluster.heal();
      expect(await reading).toEqual([1, undefined]);
    }));

  test("runs again after `retry`, once a row has changed", () =>
    inScene(where, async ({ cluster, commit, neighbour, own }) => {
      const body = async (tx: Tx) => (await get(tx, neighbour)) || (await get(tx, ODD)) || tx.retry();
      const waiting = own.transact(body, READ_ONLY);
      await cluster.runtime.sleep(100);
      await commit(set(ODD, 1));
      expect(await waiting).toBe(1);
    }));

  test("ends with its signal while it takes its snapshot", () =>
    inScene(where, async ({ cluster, number, own }) => {
      cluster.isolate(number);
      const controller = new AbortController();
      const body = (tx: Tx) => Promise.all([get(tx, ODD), get(tx, ODD, 2)]);
      const reading = own.transact(body, { ...READ_ONLY, signal: controller.signal });
      await cluster.runtime.sleep(10);
      controller.abort();
      await expect(reading).rejects.toMatchObject({ code: "KHONSU_ABORTED" });
      // The request fails later, which must not be an unhandled rejection.
      await cluster.runtime.sleep(15_000);
    }));

  test("outside `transact` commits although its rows change", () =>
    inScene(where, async ({ commit, neighbour, own, sent }) => {
      using tx = own.begin(READ_ONLY);
      expect(await get(tx, ODD)).toBe(0);
      await commit((rival) => [ODD, neighbour].forEach((key) => void set(key, 1)(rival)));
      expect(await get(tx, neighbour)).toBe(0);
      await tx.commit();
      expect(sent).not.toContain("validate");
    }));
});

const BOTH = [ODD, EVEN];
const getBoth = (tx: Tx) => Promise.all(BOTH.map((key) => get(tx, key)));

test.each<[string, (tx: Tx) => Promise<unknown>, { readOnly?: boolean }]>([
  ["a reader", getBoth, READ_ONLY],
  ["a reader of a row and a value", (tx: Tx) => Promise.all([get(tx, ODD), tx.read(EVEN)]), READ_ONLY],
  ["a writer", (tx: Tx) => getBoth(tx).then(() => set(ODD, 2)(tx)), {}],
  ["an updater", (tx) => Promise.all(BOTH.map((key) => tx.table(key, Item).update(1, { value: 2 }))), {}],
])("%s that begins in two shards at once runs once, although the local one is behind", (_, body, options) =>
  inScene("the leader", async ({ commit, own }) => {
    await commit(set(EVEN, 1));
    const counted = vi.fn(body);
    await own.transact(counted, options);
    expect(counted).toHaveBeenCalledTimes(1);
  }),
);

test("a reader turns to the leader if its own replica lags", () =>
  inScene("a follower", async ({ cluster, commit, number, own, shard }) => {
    const { runtime } = cluster;
    const { consensus } = cluster.node(number).replicaOf(shard)!;
    vi.spyOn(consensus, "readBarrier").mockReturnValue(new Promise(() => {}));
    await commit(set(ODD, 1));
    const begunAt = runtime.now();
    expect(await own.transact((tx) => get(tx, ODD), READ_ONLY)).toBe(1);
    expect(runtime.now() - begunAt).toBeLessThan(500);
  }));

test("a shard gives a fresh snapshot only once it has the keys that the reader expects", () =>
  inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const { router } = cluster.node(1);
    const asking = router.ask(0, {
      kind: "read",
      time: { kind: "at-least", timestamp: 0 as CommitTimestamp },
      isFresh: true,
      namesPrepared: true,
      request: { keys: [], ranges: [] },
      epoch: 1,
    });
    await migration(cluster, { kind: "merge", shard: 1, into: 0 });
    expect(await runtime.settle(asking)).toMatchObject({ prepared: { keys: [] } });
  }));

test("a shard names no keys below its clock, or for another key map", () =>
  inScene("the leader", async ({ cluster, number, shard }) => {
    const { machine } = cluster.node(number).replicaOf(shard)!.log;
    expect(preparedKeysAt(machine, machine.clock, undefined)).toEqual([]);
    expect(preparedKeysAt(machine, (machine.clock - 1) as CommitTimestamp, undefined)).toBeUndefined();
    expect(preparedKeysAt(machine, machine.clock, 1)).toBeUndefined();
  }));

test("a reader with an old key map sees what the new shard has committed", () =>
  inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const keys = [..."acdefghijklmnop"].filter((key) => cluster.placement.shardOf(key) === 1);
    const setAll = (value: number) =>
      cluster
        .node(1)
        .session()
        .transact((tx) => keys.forEach((key) => void set(key, value)(tx)));
    const own = outsideSession(cluster);
    const readAll = async (tx: Tx) => {
      const values = [];
      for (const key of keys) values.push(await get(tx, key));
      return values;
    };
    await runtime.settle(setAll(0).then(() => own.transact(readAll, READ_ONLY)));
    await migration(cluster, { kind: "split", shard: 1 });
    await runtime.settle(setAll(1));
    expect(await runtime.settle(own.transact(readAll, READ_ONLY))).toEqual(keys.map(() => 1));
  }));
