// Tests that transactions end beside a stream of others on two shards, of which some are always prepared
// (TX-50, TX-51).

import { ClusterSession, type ClusterTransaction } from "@khonsu/cluster";
import { type IsolationLevel, isKhonsuError, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { batch, EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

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
const readingRanges: Stream = async (tx, id) => {
  await tx
    .table(EVEN, Seat)
    .by("bySeat")
    .page({ prefix: [id] });
  await oneWay(tx, 200 + id);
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
const deleteRange: Body = (tx) => seats(tx).deleteRange({ to: [50] });
const insertSeat: Body = async (tx) => seats(tx).upsert({ id: 0, seat: 0 });
const scan: Body = async (tx) => {
  for await (const _ of tx.scan({ from: EVEN, to: `${EVEN}0` }));
};

const CASES: [string, Stream, Body[], IsolationLevel?][] = [
  ["an index", oneWay, [index(EVEN)]],
  ["a write of the whole table", oneWay, [replace]],
  ["a write of the whole table at a snapshot", bothWays, [both((tx) => tx.read("other"), replace)]],
  ["indexes in both shards", bothWays, [both(index(EVEN), index(ODD))]],
  ["an index in each shard", bothWays, [index(EVEN), index(ODD)]],
  ["the deletion of a range", bothWays, [deleteRange]],
  ["a scan and a write", oneWay, [both(scan, async (tx) => tx.write("other", batch(1)))]],
  ["a write of a row that all read", reading, [async (tx) => seats(tx).update(100, { seat: 1 })]],
  ["a write into a range that the table's writers read", readingRanges, [insertSeat]],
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

/** Runs `run` beside writers that repeat `stream`. `longestMs` is the longest time that one of them took. */
async function beside<R>(
  cluster: TestCluster,
  stream: Stream,
  run: (session: ClusterSession) => Promise<R>,
  { limitMs = 1000, writerCount = WRITERS } = {},
): Promise<{ result: R; longestMs: number }> {
  const { runtime } = cluster;
  const session = cluster.node(1).session();
  await runtime.settle(
    session.transact(async (tx) => {
      for (const key of [ODD, EVEN]) await tx.table(key, Seat).insert({ id: 100, seat: 100 });
    }),
  );
  let [isOver, longestMs] = [false, 0];
  const writers = Array.from({ length: writerCount }, async (_, id) => {
    const own = cluster.node(2 + (id % 2)).session();
    while (!isOver) {
      await runtime.sleep(runtime.random());
      const begun = runtime.now();
      await own.transact((tx) => stream(tx, id));
      longestMs = Math.max(longestMs, runtime.now() - begun);
    }
  });
  await runtime.elapse(50);
  const result = await runtime.settle(run(session), limitMs);
  isOver = true;
  await runtime.settle(Promise.all(writers));
  return { result, longestMs };
}

async function attemptsOf(
  session: ClusterSession,
  body: Body,
  options: Parameters<ClusterSession["transact"]>[1],
): Promise<number> {
  let count = 0;
  await session.transact(
    both(async () => count++, body),
    options,
  );
  return count;
}

test.each(CASES)("%s", (_, stream, bodies, isolation = "serializable") =>
  inCluster({ isOnTime: true }, async (cluster) => {
    // The shards move to their preferred leaders at first, and a new leader has no claims.
    await cluster.runtime.elapse(500);
    const run = (session: ClusterSession) =>
      Promise.all(bodies.map((body) => attemptsOf(session, body, { isolation })));
    const { result: counts, longestMs } = await beside(cluster, stream, run);
    expect(Math.max(...counts)).toBeLessThanOrEqual(5);
    expect(longestMs).toBeLessThan(700);
  }),
);

// Only the ranges tell these rivals from peers, which takes the leader one more refusal (ADR 19).
test.each([1, 2, 3])("the deletion of a range ends beside writers that read other ranges, seed %i", (seed) =>
  inCluster({ isOnTime: true, seed }, async (cluster) => {
    const run = (session: ClusterSession) => attemptsOf(session, deleteRange, {});
    const { result, longestMs } = await beside(cluster, lookingUp, run);
    expect(result).toBeLessThanOrEqual(8);
    expect(longestMs).toBeLessThan(700);
  }),
);

/** Only its keys show the leader that one of these commits repeats another (ADR 19). */
describe("attempts that share no token", () => {
  /** The shards move to their preferred leaders at first, and a new leader has no claims. */
  const withLeaders = (run: (cluster: TestCluster) => Promise<void>) =>
    inCluster({ isOnTime: true }, async (cluster) => {
      await cluster.runtime.elapse(500);
      await run(cluster);
    });

  test("a loop around begin and commit ends within five attempts", () =>
    withLeaders(async (cluster) => {
      const loop = async (session: ClusterSession) => {
        for (let attempt = 1; attempt <= 10; attempt++) {
          const tx = session.begin();
          try {
            await deleteRange(tx);
            await tx.commit();
            return attempt;
          } catch (error) {
            if (!isKhonsuError(error) || !error.retryable) throw error;
          }
          await cluster.runtime.sleep(2);
        }
        return Number.POSITIVE_INFINITY;
      };
      expect((await beside(cluster, bothWays, loop)).result).toBeLessThanOrEqual(5);
    }));

  test("a client of an earlier release commits before it would request a claim", () =>
    withLeaders(async (cluster) => {
      const { runtime } = cluster;
      const { clock, coordinators, router: shards } = cluster.node(1);
      // Such a client draws a new id for each attempt, whatever the current session does.
      const coordinator: typeof coordinators = Object.create(coordinators);
      coordinator.commit = (id, ...rest) =>
        coordinators.commit({ ...id, random: Math.floor(runtime.random() * 2 ** 52) }, ...rest);
      const session = new ClusterSession({ shards, coordinator, clock, runtime });
      const run = () => attemptsOf(session, deleteRange, { maxRetries: 10 });
      expect((await beside(cluster, bothWays, run)).result).toBeLessThanOrEqual(5);
    }));

  test("a slow strict reader gets a certified snapshot for its second attempt", () =>
    withLeaders(async (cluster) => {
      const slowly: Body = async (tx) => {
        await tx.read(EVEN);
        await cluster.runtime.sleep(1100);
        await tx.read(ODD);
      };
      const run = (session: ClusterSession) => attemptsOf(session, slowly, { timeout: 4000 });
      expect((await beside(cluster, bothWays, run, { limitMs: 5000, writerCount: 6 })).result).toBe(2);
    }));
});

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
