// Tests that small operations on a large table transfer few bytes, and have the embedded store's results.

import { ClusterSession } from "@khonsu/cluster";
import { Khonsu, rowType, type TransactionContext } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test, vi } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import type { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";
import { ShardValue } from "../../src/shard/values/shard-value.ts";

const COLUMNS = { id: new Int32(), code: new Int32() };
const Item = rowType(COLUMNS, { key: "id" });
const Indexed = rowType(COLUMNS, { key: "id", indexes: { byCode: { on: ["code"] } } });
const ROWS = 2000;

type Body = (tx: TransactionContext) => unknown;

const items = (tx: TransactionContext) => tx.table("t", Item);
const byCode = (tx: TransactionContext) => tx.table("t", Indexed).by("byCode");
const batchOf = (...ids: number[]) => Item.toBatch(ids.map((id) => ({ id, code: -id })));
const append =
  (...ids: number[]): Body =>
  (tx) =>
    tx.append("t", batchOf(...ids));
const upsert =
  (...ids: number[]): Body =>
  (tx) =>
    tx.upsert("t", batchOf(...ids));
const remove =
  (id: number): Body =>
  (tx) =>
    items(tx).delete(id);
const get =
  (id: number): Body =>
  (tx) =>
    items(tx).get(id);
const contents: Body = async (tx) => JSON.stringify([...(await items(tx).rows())]);

function setUp(isDeclared: boolean): Body[] {
  return [
    (tx) => tx.write("t", Item.toBatch(Array.from({ length: ROWS }, (_, id) => ({ id, code: id })))),
    isDeclared ? (tx) => tx.defineTable!("t", Indexed) : remove(0),
  ];
}

function bytesIn(message: unknown): number {
  if (message instanceof ShardValue) return bytesIn(message.chunks());
  if (ArrayBuffer.isView(message)) return message.byteLength;
  const parts =
    message instanceof Map
      ? [...message.values()]
      : typeof message === "object"
        ? Object.values(message ?? {})
        : [];
  return parts.reduce<number>((sum, part) => sum + bytesIn(part), 0);
}

/** `takeBytes` returns the size of the responses and commits since its last call. */
function meteredClient(cluster: TestCluster) {
  const { clock, coordinators: coordinator, router } = cluster.node(1);
  const [ask, commit] = [vi.fn(router.ask.bind(router)), vi.spyOn(coordinator, "commit")];
  const shards = { placement: router.placement, ask };
  const takeBytes = () => {
    const bytes = bytesIn([ask.mock.settledResults, commit.mock.calls]);
    vi.clearAllMocks();
    return bytes;
  };
  return { session: new ClusterSession({ shards, coordinator, clock, runtime: cluster.runtime }), takeBytes };
}

/** Calls the operations in one transaction, in both kinds of store. Returns the bytes that this transfers. */
async function compare(isDeclared: boolean, operations: readonly Body[]): Promise<number> {
  await using embedded = await Khonsu.open();
  let bytes = 0;
  await inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const { session, takeBytes } = meteredClient(cluster);
    const inBoth = async (body: Body) => {
      const found = await cluster.runtime.settle(session.transact(body).catch(({ code }) => code));
      expect(found).toEqual(await embedded.transact(body).catch(({ code }) => code));
      return takeBytes();
    };
    for (const body of setUp(isDeclared)) await inBoth(body);
    bytes = await inBoth((tx) => Promise.all(operations.map((operation) => operation(tx))));
    expect(await inBoth(contents)).toBeGreaterThan(7 * ROWS);
  });
  return bytes;
}

test.each<[string, ...Body[]]>([
  ["append, delete", append(-1, -2), remove(5), remove(-1)],
  ["delete, append", remove(5), append(-1)],
  ["upsert, delete", upsert(-1, 6), remove(5)],
  ["append, get", append(-1, -2, -3), get(-2), append(-4), get(5)],
  ["upsert, update", upsert(-1, 5), (tx) => items(tx).update(5, { code: 1 })],
  ["append, insert", append(-1), (tx) => items(tx).insert({ id: -2, code: 1 })],
  [
    "two policies",
    append(-1),
    (tx) => tx.table("t", Item, { onConflict: "replace" }).upsert({ id: -2, code: 1 }),
    append(-3),
    get(5),
  ],
])("%s: the table is not transferred", async (_, ...operations) => {
  for (const isDeclared of [true, false])
    expect(await compare(isDeclared, operations)).toBeLessThan(2 * ROWS);
});

test.each<[string, ...Body[]]>([
  ["append, page", append(-1), (tx) => byCode(tx).page({ limit: 3 })],
  ["upsert, deleteRange", upsert(-1), (tx) => items(tx).deleteRange({ to: [3] })],
  ["delete, count", remove(500), remove(-1), (tx) => items(tx).count()],
  ["upsert, count of a range", upsert(-1, -20, -30, 5, 500), (tx) => byCode(tx).count({ from: [10] })],
])("%s: a declared table is not transferred", async (_, ...operations) => {
  expect(await compare(true, operations)).toBeLessThan(2 * ROWS);
});

test.each<[string, ...Body[]]>([
  ["a committed key is refused", append(-1, 5), remove(6)],
  ["an upserted key is refused", upsert(-1), append(-1), remove(6)],
  ["a deleted key moves its row", remove(5), append(5)],
])("an append of %s", async (_, ...operations) => {
  await compare(true, operations);
});

test.each<[string, "serializable" | "repeatable-read", Body, Body, boolean]>([
  ["another row", "serializable", get(5), upsert(-2), true],
  ["the appended key", "serializable", get(5), upsert(-1), false],
  ["the appended key", "repeatable-read", get(5), upsert(-1), false],
  ["a counted row", "serializable", (tx) => items(tx).count(), remove(900), false],
])("an append and a read, beside a commit of %s under %s", (_, isolation, read, other, commits) =>
  inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    const run = async () => {
      for (const body of setUp(true)) await session.transact(body);
      const tx = session.begin({ isolation });
      append(-1)(tx);
      await read(tx);
      tx.table("t", Item, { onConflict: "replace" }).upsert({ id: -1, code: 7 });
      await session.transact(other);
      return tx.commit().then(
        () => true,
        () => false,
      );
    };
    expect(await cluster.runtime.settle(run())).toBe(commits);
  }),
);

test("a row that is read, deleted and upserted in a batch needs its required columns (TB-3)", async () => {
  const onlyKey = rowType({ id: COLUMNS.id }, { key: "id" }).toBatch([{ id: 5 }]);
  const replace: Body = async (tx) => {
    await items(tx).get(5);
    await items(tx).delete(5);
    tx.upsert("t", onlyKey);
  };
  await compare(true, [replace]);
  await compare(true, [append(-1), replace]);
});
