// Tests that the rows which a client has buffered are committed as in the embedded store.

import { Khonsu, rowType, type TransactionContext } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

const Item = rowType({ id: new Int32(), code: new Int32() }, { key: "id" });

type Body = (tx: TransactionContext) => unknown;

/** Runs `body` on a table with row 1. `expected` is the error code, or the keys afterwards. */
async function expectInBoth(body: Body, expected: string | number[]): Promise<void> {
  const run = async (transact: (body: Body) => Promise<unknown>) => {
    await transact((tx) => tx.defineTable("t", Item));
    await transact((tx) => tx.table("t", Item).insert({ id: 1, code: 1 }));
    const keys: Body = async (tx) => Item.rows((await tx.read("t"))!).map(({ id }) => id);
    const outcome = await transact(body).then(
      () => transact(keys),
      ({ code }) => code,
    );
    expect(outcome).toEqual(expected);
  };
  await using embedded = await Khonsu.open();
  await run((each) => embedded.transact(each));
  await inCluster({ nodes: 1, shards: 1 }, (cluster) => {
    const session = cluster.node(1).session();
    return run((each) => cluster.runtime.settle(session.transact(each)));
  });
}

test("TB-3: a row that is read, deleted and upserted in a batch needs its required columns", () =>
  expectInBoth(async (tx) => {
    await tx.table("t", Item).get(1);
    await tx.table("t", Item).delete(1);
    tx.upsert("t", rowType({ id: new Int32() }, { key: "id" }).toBatch([{ id: 1 }]));
  }, "KHONSU_SCHEMA_MISMATCH"));

test("RW-8: new rows with different policies keep their order", () =>
  expectInBoth(
    (tx) => {
      for (const id of [2, 3, 4])
        tx.table("t", Item, { onConflict: id === 3 ? "replace" : "fail" }).upsert({ id, code: id });
    },
    [1, 2, 3, 4],
  ));

test("RW-8: new rows keep their order if one is read back", () =>
  expectInBoth(
    async (tx) => {
      for (const id of [2, 3, 4]) tx.table("t", Item).upsert({ id, code: id });
      await tx.table("t", Item).get(3);
    },
    [1, 2, 3, 4],
  ));
