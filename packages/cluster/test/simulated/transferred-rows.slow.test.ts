// Tests that calls which return no rows transfer few bytes of a large table, and keep their conflicts.

import { ClusterSession } from "@khonsu/cluster";
import { type Runtime, rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { ServedResponse, ShardRequest } from "../../src/ports/messages.ts";
import {
  decodeShardRequest,
  decodeShardResponse,
  encodeShardRequest,
  encodeShardResponse,
} from "../../src/wire/request-codec.ts";

const Item = rowType(
  { id: new Int32(), code: new Int32() },
  { key: "id", indexes: { byCode: { on: ["code"] } } },
);
const OnlyKey = rowType({ id: new Int32() }, { key: "id" });
const ROWS = 20_000;
const BATCH = Item.toBatch(Array.from({ length: ROWS }, (_, id) => ({ id, code: id })));

const codeOf = (commit: Promise<unknown>) =>
  commit.then(
    () => undefined,
    ({ code }) => code,
  );

interface Setting {
  /** It has sent no request yet. */
  readonly client: ClusterSession;
  /** Commits a change of a row through another client. */
  change(id: number): Promise<unknown>;
  readonly runtime: Runtime;
  /** Of `client`, with the bytes of the responses. */
  readonly traffic: { requests: ShardRequest[]; bytes: number };
}

/** @param isValidated whether the client gets no fresh snapshot (TX-71), so that it validates its reads */
function withTable(body: (setting: Setting) => Promise<void>, isValidated = false) {
  return inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const { clock, coordinators: coordinator, router } = cluster.node(1);
    const [{ runtime }, other] = [cluster, cluster.node(1).session()];
    const traffic: Setting["traffic"] = { requests: [], bytes: 0 };
    const ask = async (shard: number, request: ShardRequest) => {
      traffic.requests.push(request);
      const response = encodeShardResponse(
        await router.ask(shard, decodeShardRequest(encodeShardRequest(request))),
      );
      traffic.bytes += response.length;
      const served = decodeShardResponse(response) as ServedResponse;
      return isValidated && served.kind === "read" ? { ...served, prepared: undefined } : served;
    };
    const client = new ClusterSession({
      shards: { placement: router.placement, ask },
      coordinator,
      clock,
      runtime,
    });
    const change = (id: number) => other.transact((tx) => tx.table("t", Item).update(id, { code: -1 }));
    await runtime.settle(
      other.transact(async (tx) => {
        tx.write("small", BATCH.slice(0, 3));
        tx.write("t", BATCH);
        await tx.defineTable("t", Item);
      }),
    );
    await runtime.settle(body({ client, change, runtime, traffic }));
  });
}

describe.each(["has", "version", "ensure"] as const)("%s", (call) => {
  test("leaves the rows to later reads, at the same snapshot", () =>
    withTable(async ({ change, client, traffic }) => {
      await using tx = client.begin();
      expect(await tx[call]("t")).toEqual(
        { has: true, version: expect.any(Number), ensure: undefined }[call],
      );
      await change(5);
      expect(await tx.table("t", Item).get(5)).toEqual({ id: 5, code: 5 });
      expect(await tx.table("t", Item).count()).toBe(ROWS);
      expect(traffic.bytes).toBeLessThan(1000);
      expect(Item.rows((await tx.read("t"))!)[5]).toEqual({ id: 5, code: 5 });
    }));

  test.each(["serializable", "repeatable-read", "read-committed"] as const)(
    "is the basis of a write under %s, whose retry fetches no rows either",
    (isolation) =>
      withTable(async ({ change, client, traffic }) => {
        let attempts = 0;
        await client.transact(
          async (tx) => {
            await tx[call]("t");
            if (++attempts === 1) await change(5);
            tx.delete("t");
          },
          { isolation },
        );
        expect(attempts).toBe(2);
        expect(traffic.bytes).toBeLessThan(1000);
        expect(await client.transact((tx) => tx.has("t"))).toBe(false);
      }),
  );
});

test("a small value comes with its version", () =>
  withTable(async ({ client, traffic }) => {
    await using tx = client.begin();
    await tx.version("small");
    expect((await tx.read("small"))?.numRows).toBe(3);
    expect(traffic.requests.map(({ kind }) => kind)).toEqual(["read"]);
  }));

test("a list of tables takes one request", () =>
  withTable(async ({ client, traffic }) => {
    await client.transact((tx) => tx.listTables(), { readOnly: true });
    expect(traffic.requests.map(({ kind }) => kind)).toEqual(["read"]);
  }));

test.each([6, 1500])("a count after %i changes includes them", (changes) =>
  withTable(async ({ client, traffic }) => {
    await using tx = client.begin();
    const table = tx.table("t", Item);
    const codes = new Map(Item.rows(BATCH).map(({ code, id }) => [id, code]));
    for (let i = 0; i < changes; i++) {
      // Rows enter and leave the range, and some are absent.
      const [id, code] = [(i * 7919) % (ROWS + 4000), (i * 4999) % ROWS];
      if (i % 4 === 1) {
        await table.delete(id);
        codes.delete(id);
      } else {
        table.upsert({ id, code });
        codes.set(id, code);
      }
    }
    const inRange = [...codes.values()].filter((code) => code >= 7000);
    expect(await table.by("byCode").count({ from: [7000] })).toBe(inRange.length);
    expect((await tx.describeTable("t"))?.rowCount).toBe(codes.size);
    expect(traffic.bytes).toBeLessThan(5000 + 130 * changes);
    // A node refuses more.
    const reads = traffic.requests.flatMap((each) => (each.kind === "read" && each.request.rows) || []);
    expect(Math.max(...reads.map(({ rows }) => rows.length))).toBeLessThanOrEqual(1024);
  }),
);

test.each([
  [19_000, "KHONSU_SERIALIZATION_FAILURE"],
  [5, undefined],
])("a count after a change, beside a commit of row %i: %s", (id, expected) =>
  withTable(async ({ change, client }) => {
    const tx = client.begin();
    const table = tx.table("t", Item);
    await table.delete(100);
    expect(await table.count({ from: [10] })).toBe(ROWS - 11);
    await change(id);
    expect(await codeOf(tx.commit())).toBe(expected);
  }),
);

test("under read committed, no read overtakes a client's first `version`", () =>
  withTable(async ({ client, traffic }) => {
    await using tx = client.begin({ isolation: "read-committed" });
    await Promise.all([tx.version("t"), tx.read("small")]);
    expect(traffic.requests.flatMap((each) => (each.kind === "read" ? each.request.keys : []))).toEqual([
      "t",
      "small",
    ]);
  }));

test.each([
  ["t", undefined],
  ["small", "KHONSU_SERIALIZATION_FAILURE"],
])("TX-22: a strict reader of a changing table's version, and then of %s: %s", (key, expected) =>
  withTable(async ({ change, client }) => {
    const tx = client.begin({ readOnly: true });
    await tx.version("t");
    await change(5);
    await tx.table("t", Item).get(5);
    await tx.read(key);
    expect(await codeOf(tx.commit())).toBe(expected);
  }, true),
);

test("a range has the rows of a row type that lacks the indexed column", () =>
  withTable(async ({ client, traffic }) => {
    await using tx = client.begin();
    for (const id of [11, 500]) tx.table("t", OnlyKey).upsert({ id });
    const byCode = tx.table("t", Item).by("byCode");
    expect((await byCode.page({ from: [10], limit: 3 })).rows).toEqual(Item.rows(BATCH.slice(10, 13)));
    expect(await byCode.count({ from: [100] })).toBe(ROWS - 100);
    expect(traffic.bytes).toBeLessThan(5000);
  }));

test("a new client names the column of a refused write", () =>
  withTable(async ({ client, traffic }) => {
    await expect(client.transact((tx) => tx.write("t", OnlyKey.toBatch([{ id: 1 }])))).rejects.toThrow(
      '"code"',
    );
    expect(traffic.bytes).toBeLessThan(1000);
  }));

test("a long loop of partial rows and ranges fetches the table, instead of completing them each time", () =>
  withTable(async ({ client, traffic }) => {
    await using tx = client.begin();
    for (let id = 0; id < 300; id++) {
      tx.table("t", OnlyKey).upsert({ id });
      expect((await tx.table("t", Item).page({ from: [id], limit: 1 })).rows).toEqual([{ id, code: id }]);
    }
    expect(traffic.requests.length).toBeLessThan(200);
  }));

describe("the current key of a scan", () => {
  test.each([true, false])(
    "is read without a request, and recorded only for the locks of a writer; readOnly: %s",
    (readOnly) =>
      withTable(async ({ client, traffic }) => {
        const version = await client.transact((tx) => tx.version("small"));
        await using tx = client.begin({ readOnly });
        const found = [];
        for await (const [key] of tx.scan({ prefix: "s" })) {
          traffic.requests.length = 0;
          found.push(await tx.has(key), await tx.version(key), (await tx.read(key))!.numRows);
        }
        expect([found, traffic.requests]).toEqual([[true, version, 3], []]);
        await tx.has("absent");
        await tx.commit();
        const reads = (readOnly ? ["absent"] : ["absent", "small"]).map((key) => ({ key }));
        expect(traffic.requests.at(-1)).toMatchObject({ validation: { reads } });
      }, true),
  );

  test("is read again under read committed", () =>
    withTable(async ({ change, client }) => {
      await using tx = client.begin({ isolation: "read-committed" });
      await tx.scan({ prefix: "t" }).next();
      await change(5);
      expect(Item.rows((await tx.read("t"))!)[5]).toEqual({ id: 5, code: -1 });
    }));

  test("is certified by its range once 1,024 keys are recorded", () =>
    withTable(async ({ change, client, traffic }) => {
      await client.transact((tx) => {
        for (let i = 0; i < 1100; i++) tx.write(`k/${i}`, Item.toBatch([]));
      });
      await using tx = client.begin();
      for await (const [key] of tx.scan()) await tx.read(key);
      await change(5);
      await expect(tx.commit()).rejects.toMatchObject({ code: "KHONSU_SERIALIZATION_FAILURE" });
      expect(traffic.requests.at(-1)).toHaveProperty("validation.reads.length", 1024);
    }, true));

  test("is not kept after the scan", () =>
    withTable(async ({ client, traffic }) => {
      await using tx = client.begin();
      for await (const _ of tx.scan()) break;
      traffic.requests.length = 0;
      await tx.read("small");
      expect(traffic.requests).toHaveLength(1);
    }));

  test.each(["fail", "replace", "ignore", "append", () => BATCH] as const)(
    "conflicts with a concurrent change, with the policy %s",
    (onConflict) =>
      withTable(async ({ change, client }) => {
        await using tx = client.begin();
        for await (const [key] of tx.scan({ prefix: "t" }))
          tx.write(key, (await tx.read(key))!.slice(0, 2), { onConflict });
        await change(5);
        await expect(tx.commit()).rejects.toMatchObject({ retryable: true });
      }),
  );
});
