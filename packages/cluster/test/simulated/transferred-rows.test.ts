// Tests that calls which return no rows transfer few bytes of a large table, and keep their conflicts.

import { ClusterSession } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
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
const ROWS = 20_000;
const BATCH = Item.toBatch(Array.from({ length: ROWS }, (_, id) => ({ id, code: id })));

interface Setting {
  /** It has sent no request yet. */
  readonly client: ClusterSession;
  /** Commits a change of a row through another client. */
  change(id: number): Promise<unknown>;
  /** Of `client`, with the bytes of the responses. */
  readonly traffic: { requests: ShardRequest[]; bytes: number };
}

function withTable(body: (setting: Setting) => Promise<void>, version?: number) {
  return inCluster(
    { nodes: 1, shards: 1, ...(version && { featureVersionOf: () => version }) },
    async (cluster) => {
      const { clock, coordinators: coordinator, router } = cluster.node(1);
      const [{ runtime }, other] = [cluster, cluster.node(1).session()];
      const traffic: Setting["traffic"] = { requests: [], bytes: 0 };
      const ask = async (shard: number, request: ShardRequest) => {
        traffic.requests.push(request);
        const response = encodeShardResponse(
          await router.ask(shard, decodeShardRequest(encodeShardRequest(request))),
        );
        traffic.bytes += response.length;
        return decodeShardResponse(response) as ServedResponse;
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
      await runtime.settle(body({ client, change, traffic }));
    },
  );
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
    expect(traffic.requests.map(({ kind }) => kind)).toEqual(["featureVersion", "read"]);
  }));

test("a shard of an earlier version is probed once, and gets the reads that it knows", () =>
  withTable(async ({ client, traffic }) => {
    for (let i = 0; i < 2; i++)
      expect(await client.transact((tx) => tx.has("t"), { readOnly: true })).toBe(true);
    const read = { request: { omitsLargeValues: undefined } };
    expect(traffic.requests).toMatchObject([{ isPassive: true }, read, read]);
  }, 6));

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
    expect(await table.count()).toBe(codes.size);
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
    expect(
      await tx.commit().then(
        () => undefined,
        ({ code }) => code,
      ),
    ).toBe(expected);
  }),
);
