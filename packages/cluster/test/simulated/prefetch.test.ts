/** TX-57: an attempt under an advisory lock gets the rows of the previous one without further round trips. */
import {
  ClusterSession,
  type ClusterTransaction,
  type ClusterTransactOptions,
  type ShardRequest,
} from "@khonsu/cluster";
import { KeyMap, pause } from "@khonsu/cluster/internal";
import { rowType } from "@khonsu/core";
import { inferredKey, internalsOf } from "@khonsu/core/tables";
import { Float64, Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { RENEWED_FROM_MS } from "../../src/session/snapshots/lease-renewal.ts";

const Counter = rowType({ id: new Int32(), count: new Int32() }, { key: "id" });
const keyMap = new KeyMap({ shardCount: 2 });
const OTHER_EVEN = [..."cdefghijk"].find((key) => keyMap.shardOf(key) === keyMap.shardOf(EVEN))!;

type Row = readonly [key: string, id: number];
type Body = (tx: ClusterTransaction) => Promise<unknown>;

interface Client {
  session: ClusterSession;
  rival: ClusterSession;
  requests: string[];
  sleep(milliseconds: number): Promise<void>;
  hooks: { onGrant(): Promise<unknown> };
  overwrite(key: string, id: number, count: number): Promise<unknown>;
  afterConflict(rows: Row[], retry: Body, options?: ClusterTransactOptions): Promise<unknown>;
  afterReading(first: Body, retry: Body): Promise<unknown>;
}

const get = async (tx: ClusterTransaction, key: string, id: number) =>
  (await tx.table(key, Counter).get(id))?.count;
const set = (tx: ClusterTransaction, key: string, id: number, count: number) =>
  tx.table(key, Counter).upsert({ id, count });

/** Runs a client whose requests are recorded, and a rival that takes no locks. */
function withClient(run: (client: Client) => Promise<void>, options = {}) {
  return inCluster(options, (cluster) => {
    const { clock, coordinators: coordinator, router } = cluster.node(1);
    const hooks = { onGrant: async () => {} };
    const requests: string[] = [];
    const ask = async (shard: number, request: ShardRequest) => {
      const response = await router.ask(shard, request);
      if (request.kind === "read")
        requests.push(
          request.isFresh && !request.namesPrepared
            ? "lease"
            : `read of ${request.request.rows?.length ?? "a key"}`,
        );
      if (request.kind === "claim" && request.request.rows.length > 0) requests.push("claim");
      if (request.kind === "turn" && response.kind === "turn" && response.isGranted) {
        requests.push(request.request.prefetch === undefined ? "lock" : "lock with rows");
        await hooks.onGrant();
      }
      return response;
    };
    const shards = { placement: router.placement, ask };
    const session = new ClusterSession({ shards, coordinator, clock, runtime: cluster.runtime });
    const sleep = (milliseconds: number) => pause(cluster.runtime, milliseconds);
    const rival = cluster.node(2).session();
    const overwrite: Client["overwrite"] = (key, id, count) =>
      rival.transact((tx) => set(tx, key, id, count), { maxRetries: 0 });
    /** The first attempt runs `first`, and then loses a row. Later ones run `retry`. */
    const afterReading = (first: Body, retry: Body, lost: Row = [EVEN, 1], transactOptions = {}) => {
      let attempts = 0;
      return session.transact(async (tx) => {
        if (attempts++ > 0) return retry(tx);
        await first(tx);
        await overwrite(...lost, 100);
        set(tx, ...lost, -1);
        requests.length = 0;
      }, transactOptions);
    };
    const afterConflict: Client["afterConflict"] = (rows, retry, transactOptions) =>
      afterReading(reading(rows), retry, rows[0], transactOptions);
    const created = rival.transact(async (tx) => {
      for (const [i, key] of [EVEN, OTHER_EVEN, ODD].entries()) {
        await tx.defineTable(key, Counter);
        for (const id of [1, 2, 3]) set(tx, key, id, 10 * i + id);
      }
    });
    return cluster.runtime.settle(
      created.then(async () => {
        session.observe(rival.observed);
        // The first blind write of a table would otherwise ask whether it is declared.
        await session.transact((tx) => tx.describeTable(EVEN));
        return run({ afterConflict, afterReading, hooks, overwrite, requests, rival, session, sleep });
      }),
    );
  });
}

const reading =
  (rows: Row[]): Body =>
  async (tx) => {
    const counts = [];
    for (const row of rows) counts.push(await get(tx, ...row));
    set(tx, ...rows[0]!, 0);
    return counts;
  };
const rowsOf = (key: string, ...ids: number[]): Row[] => ids.map((id) => [key, id]);

test("rows of the shard that grants the locks come with the lock, also absent ones", () =>
  withClient(async ({ afterConflict, requests }) => {
    const rows: Row[] = [...rowsOf(EVEN, 1, 2, 9), [OTHER_EVEN, 1]];
    expect(await afterConflict(rows, reading(rows))).toEqual([100, 2, undefined, 11]);
    expect(requests).toEqual(["lock with rows"]);
  }));

test("rows of another shard come in one request", () =>
  withClient(async ({ afterConflict, requests }) => {
    const rows = rowsOf(ODD, 1, 2);
    expect(await afterConflict(rows, reading(rows))).toEqual([100, 22]);
    expect(requests).toEqual(["lock", "read of 2"]);
  }));

test("other rows are read at the snapshot of the prefetch", () =>
  withClient(async ({ afterConflict, hooks, overwrite }) => {
    hooks.onGrant = () => overwrite(EVEN, 3, 300);
    const retry = reading(rowsOf(EVEN, 1, 3));
    expect(await afterConflict([[EVEN, 1]], retry, { isolation: "repeatable-read" })).toEqual([100, 3]);
  }));

test("a prefetched row is certified only if the body reads it", async () => {
  for (const [ids, counts, attempts] of [
    [[1], [100], 1],
    [[1, 2], [100, 200], 2],
  ] as const)
    await withClient(async ({ afterConflict, hooks, overwrite, requests }) => {
      hooks.onGrant = () => overwrite(EVEN, 2, 200);
      expect(await afterConflict(rowsOf(EVEN, 1, 2), reading(rowsOf(EVEN, ...ids)))).toEqual(counts);
      expect(requests.filter((each) => each.startsWith("lock"))).toHaveLength(attempts);
    });
});

test("the rows are fetched again if the session has seen a later commit", () =>
  withClient(async ({ afterConflict, hooks, overwrite, rival, session }) => {
    hooks.onGrant = () => overwrite(EVEN, 2, 200).then(() => session.observe(rival.observed));
    const rows = rowsOf(EVEN, 1, 2);
    expect(await afterConflict(rows, reading(rows), { isolation: "repeatable-read" })).toEqual([100, 200]);
  }));

test("a body that reads late commits, although its row changes after each start", () =>
  withClient(async ({ afterConflict, overwrite }) => {
    const late: Body = (tx) => overwrite(EVEN, 1, 7).then(() => reading([[EVEN, 1]])(tx));
    expect(await afterConflict([[EVEN, 1]], late, { maxRetries: 2 })).toEqual([7]);
  }));

test("read committed reads the newest rows instead", () =>
  withClient(async ({ afterConflict, hooks, overwrite }) => {
    hooks.onGrant = () => overwrite(EVEN, 2, 200);
    const rows = rowsOf(EVEN, 1, 2);
    expect(await afterConflict(rows, reading(rows), { isolation: "read-committed" })).toEqual([100, 200]);
  }));

test("a slow body keeps its snapshot by reading prefetched rows", () =>
  withClient(async ({ afterConflict, requests, sleep }) => {
    await afterConflict(rowsOf(EVEN, 1, 2), async (tx) => {
      await sleep(RENEWED_FROM_MS);
      await reading([[EVEN, 2]])(tx);
      await sleep(RENEWED_FROM_MS);
    });
    expect(requests).toContain("lease");
  }));

test("a slow body keeps its snapshot by reading a prefetched key", () =>
  withClient(async ({ afterReading, requests, sleep }) => {
    const read: Body = (tx) => tx.read(EVEN);
    await afterReading(read, async (tx) => {
      await sleep(RENEWED_FROM_MS);
      await read(tx);
      await sleep(RENEWED_FROM_MS);
    });
    expect(requests.filter((each) => each !== "lock").slice(0, 2)).toEqual(["read of a key", "lease"]);
  }));

test("a row whose key is NaN is fetched once", () =>
  withClient(async ({ afterReading, requests, session }) => {
    const Point = rowType({ x: new Float64() }, { key: "x" });
    const point = { x: Number.NaN };
    await session.transact((tx) => tx.delete(OTHER_EVEN));
    await session.transact((tx) => tx.table(OTHER_EVEN, Point).upsert(point));
    const read: Body = async (tx) => tx.table(OTHER_EVEN, Point).get(point.x);
    expect(await afterReading(read, read)).toEqual(point);
    expect(requests).toEqual(["lock with rows"]);
  }));

test("a prefetched row also serves a read by an inferred key of the same column", () =>
  withClient(async ({ afterConflict, requests }) => {
    const found = await afterConflict(rowsOf(EVEN, 1, 2), async (tx) => {
      const table = internalsOf(tx).batchTable(EVEN);
      const metadata = { ...(await table.metadata())!, keyColumn: inferredKey("id") };
      requests.length = 0;
      const index = { name: "", on: ["id"], unique: true };
      return Counter.rows(await table.matching(metadata, index, Counter.toBatch([{ id: 2, count: 0 }])));
    });
    expect(found).toEqual([{ id: 2, count: 2 }]);
    expect(requests).toEqual([]);
  }));

test("an attempt that needs a claim fetches its rows only after the claim", () =>
  withClient(async ({ afterConflict, overwrite, requests, sleep }) => {
    const rows = rowsOf(EVEN, 1, 2);
    let retries = 0;
    await afterConflict(rows, async (tx) => {
      await reading(rows)(tx);
      // Every other retry prefetches. The second is slow, so that the third is starving.
      if (++retries === 3) return;
      if (retries === 2) await sleep(1000);
      await overwrite(EVEN, 1, retries);
      requests.length = 0;
    });
    expect(requests).toEqual(["lock", "claim", "read of 2"]);
  }));

test("many rows are not prefetched", () =>
  withClient(async ({ afterConflict, requests }) => {
    await afterConflict(rowsOf(EVEN, ...Array(17).keys()), reading([[EVEN, 0]]));
    expect(requests).toEqual(["lock", "read of 1"]);
  }));
