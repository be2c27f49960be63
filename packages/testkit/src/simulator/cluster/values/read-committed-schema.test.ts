// Tests a read committed transaction on a table whose columns another transaction renames meanwhile.

import type { ClusterTransaction } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { expect, test } from "vitest";
import { inCluster } from "../in-cluster.ts";

const Before = rowType(
  { id: new Int32(), seat: new Int32() },
  { key: "id", indexes: { bySeat: { on: ["seat"] } } },
);
const After = rowType(
  { id: new Int32(), place: new Int32() },
  { key: "id", indexes: { bySeat: { on: ["place"] } } },
);

const CASES: [string, (tx: ClusterTransaction) => Promise<unknown>, unknown][] = [
  ["a range", async (tx) => (await tx.table("t", After).page()).rows, [{ id: 1, place: 10 }]],
  [
    "the table with its own append",
    async (tx) => {
      tx.append("t", After.toBatch([{ id: 2, place: 20 }]));
      return After.rows((await tx.read("t"))!);
    },
    [
      { id: 1, place: 10 },
      { id: 2, place: 20 },
    ],
  ],
  [
    "the description",
    async (tx) => (await tx.describeTable("t"))?.columns.map(({ name }) => name),
    ["id", "place"],
  ],
];

test.each(CASES)(
  "after a concurrent rename, read committed reads %s with the new name",
  (_, read, expected) =>
    inCluster({ shards: 1 }, async (cluster) => {
      const session = cluster.node(1).session();
      const steps = async () => {
        await session.transact((tx) => tx.table("t", Before).insert({ id: 1, seat: 10 }));
        await using tx = session.begin({ isolation: "read-committed" });
        await tx.describeTable("t");
        await session.transact((other) => other.alterTable("t", { rename: { seat: "place" } }));
        return await read(tx);
      };
      expect(await cluster.runtime.settle(steps())).toEqual(expected);
    }),
);
