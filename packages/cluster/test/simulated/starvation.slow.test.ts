// Tests that transactions end beside a stream of others on two shards, of which some are always prepared
// (TX-50, TX-51).

import type { ClusterTransaction } from "@khonsu/cluster";
import { type IsolationLevel, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { batch, EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

const WRITERS = 12;
const Seat = rowType(
  { id: new Int32(), seat: new Int32() },
  { key: "id", indexes: { bySeat: { on: ["seat"] } } },
);

type Body = (tx: ClusterTransaction) => Promise<unknown>;
type Stream = (tx: ClusterTransaction, id: number) => Promise<unknown>;

/** The first table is in the home shard, where the transaction takes no locks. */
const writing =
  (keysOf: (id: number) => readonly string[]): Stream =>
  async (tx, id) => {
    for (const key of keysOf(id)) await tx.table(key, Seat).upsert({ id, seat: id });
  };
const oneWay = writing(() => [ODD, EVEN]);
const bothWays = writing((id) => (id % 2 === 0 ? [ODD, EVEN] : [EVEN, ODD]));
const reading: Stream = async (tx, id) => {
  await tx.table(EVEN, Seat).get(100);
  await tx.table(ODD, Seat).upsert({ id, seat: id });
};

const lookingUp: Stream = async (tx, id) => {
  await tx
    .table(EVEN, Seat)
    .by("bySeat")
    .page({ prefix: [id] });
  await bothWays(tx, id);
};
const readingAndWriting: Stream = async (tx, id) => {
  await tx.table(EVEN, Seat).get(100);
  await oneWay(tx, id);
};

const index = (key: string): Body => {
  return (tx) => tx.defineTable(key, { key: "id", indexes: { more: { on: ["seat", "id"] } } });
};
const replace: Body = async (tx) => tx.write(EVEN, Seat.toBatch([{ id: 100, seat: 1 }]));
const both =
  (...bodies: Body[]): Body =>
  async (tx) => {
    for (const body of bodies) await body(tx);
  };
const seats = (tx: ClusterTransaction) => tx.table(EVEN, Seat);
const scan: Body = async (tx) => {
  for await (const _ of tx.scan({ from: EVEN, to: `${EVEN}0` }));
};

/** The number limits the attempts. Beside equally wide rivals, only those that meet locks make a claim. */
const CASES: [string, Stream, Body[], IsolationLevel?, number?][] = [
  ["an index", oneWay, [index(EVEN)]],
  ["a write of the whole table", oneWay, [replace]],
  ["a write of the whole table at a snapshot", bothWays, [both((tx) => tx.read("other"), replace)]],
  ["indexes in both shards", bothWays, [both(index(EVEN), index(ODD))]],
  ["an index in each shard", bothWays, [index(EVEN), index(ODD)]],
  ["the deletion of a range", bothWays, [(tx) => seats(tx).deleteRange({ to: [50] })]],
  ["a scan and a write", oneWay, [both(scan, async (tx) => tx.write("other", batch(1)))]],
  ["a write of a row that all read", reading, [async (tx) => seats(tx).update(100, { seat: 1 })]],
  [
    "the deletion of a range beside other ranges",
    lookingUp,
    [(tx) => seats(tx).deleteRange({ to: [50] })],
    "serializable",
    12,
  ],
  [
    "a write of a row that the table's writers read",
    readingAndWriting,
    [async (tx) => seats(tx).update(100, { seat: 1 })],
  ],
  ["a range under read committed", oneWay, [(tx) => seats(tx).by("bySeat").page()], "read-committed"],
  [
    "a validation",
    oneWay,
    [
      both(
        (tx) => tx.read("other"),
        (tx) => seats(tx).by("bySeat").get(100),
      ),
    ],
  ],
  ["a table under read committed", oneWay, [(tx) => tx.read(EVEN)], "read-committed"],
];

test.each(CASES)("%s", (_, stream, bodies, isolation = "serializable", attemptsMax = 5) =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const session = cluster.node(1).session();
    const seat = { id: 100, seat: 100 };
    await runtime.settle(
      session.transact(
        both(
          ...[ODD, EVEN].map(
            (key): Body =>
              (tx) =>
                tx.table(key, Seat).insert(seat),
          ),
        ),
      ),
    );
    let [isOver, longestMs] = [false, 0];
    const writers = Array.from({ length: WRITERS }, async (_, id) => {
      const own = cluster.node(2 + (id % 2)).session();
      while (!isOver) {
        await runtime.sleep(runtime.random());
        const begun = runtime.now();
        await own.transact((tx) => stream(tx, id));
        longestMs = Math.max(longestMs, runtime.now() - begun);
      }
    });
    await runtime.elapse(50);
    const attempts = bodies.map(async (body) => {
      let count = 0;
      await session.transact(
        both(async () => count++, body),
        { isolation },
      );
      return count;
    });
    const counts = await runtime.settle(Promise.all(attempts), 1000);
    isOver = true;
    await runtime.settle(Promise.all(writers));
    expect(Math.max(...counts)).toBeLessThanOrEqual(attemptsMax);
    expect(longestMs).toBeLessThan(700);
  }),
);

test("writers continue as soon as the claimant has committed in another shard", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const [session, writer] = [cluster.node(1).session(), cluster.node(2).session()];
    const write = () => writer.transact((tx) => seats(tx).upsert({ id: 1, seat: 1 }));
    await runtime.settle(write());
    let isOver = false;
    const writing = (async () => {
      while (!isOver) await write().then(() => runtime.sleep(5));
    })();
    let attempts = 0;
    const slowly: Body = async (tx) => {
      attempts++;
      await tx.read(EVEN);
      await runtime.sleep(200);
      tx.write(ODD, batch(1));
    };
    await runtime.settle(session.transact(slowly));
    const committedAt = runtime.now();
    isOver = true;
    await runtime.settle(writing);
    expect(attempts).toBe(3);
    expect(runtime.now() - committedAt).toBeLessThan(100);
  }));

test("read committed sees each acknowledged commit, although the shard's clock is below it", () =>
  inCluster({}, async (cluster) => {
    const [writer, reader] = [cluster.node(1).session(), cluster.node(2).session()];
    // No decision arrives, so each commit is still prepared when it is read.
    for (const replica of cluster.running.flatMap(({ replicas }) => replicas)) {
      const participate = replica.participate.bind(replica);
      replica.participate = (request) =>
        request.kind === "decide" ? new Promise(() => {}) : participate(request);
    }
    const steps = async () => {
      for (let id = 1; id <= 3; id++) {
        // The home shard's clock is then ahead, so the commit is above its vote in the other shard.
        const home = cluster.node(1).router.placement.shardOf(ODD);
        await cluster
          .node(1)
          .replicaOf(home)!
          .advanceTo((cluster.node(1).clock.next() + 10 ** 6) as never);
        await writer.transact((tx) => oneWay(tx, id));
        const count = await reader.transact((tx) => seats(tx).count(), { isolation: "read-committed" });
        expect(count).toBe(id);
      }
    };
    await cluster.runtime.settle(steps());
  }));

test("retries that change other rows than their first attempts hold no writer back", () =>
  inCluster({ isOnTime: true }, async (cluster) => {
    const { runtime } = cluster;
    const rows = Seat.toBatch(Array.from({ length: 20 }, (_, id) => ({ id, seat: 0 })));
    await runtime.settle(
      cluster
        .node(1)
        .session()
        .transact(
          both(
            (tx) => tx.defineTable(EVEN, Seat),
            async (tx) => tx.append(EVEN, rows),
          ),
        ),
    );
    const increment = async (tx: ClusterTransaction, id: number) =>
      seats(tx).update(id, { seat: (await seats(tx).get(id))!.seat + 1 });
    let longestMs = 0;
    const end = runtime.now() + 1500;
    const writers = Array.from({ length: 9 }, async (_, id) => {
      const session = cluster.node(1 + (id % 3)).session();
      while (runtime.now() < end) {
        await runtime.sleep(5 * runtime.random());
        const begun = runtime.now();
        await session.transact(
          both(
            (tx) => increment(tx, Math.floor(8 * runtime.random())),
            (tx) => increment(tx, 10 + id),
          ),
        );
        longestMs = Math.max(longestMs, runtime.now() - begun);
      }
    });
    await runtime.settle(Promise.all(writers));
    expect(longestMs).toBeLessThan(500);
  }));
