// Tests that reads of a large undeclared table wait for one build of its key index (TB-16).

import { rowType } from "@khonsu/core";

import { Int32, tableFromArrays } from "apache-arrow";
import { expect, onTestFinished, test, vi } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { Rows } from "../../src/values/rows.ts";

const ROWS = 20_000;
const Seat = rowType({ id: new Int32(), row: new Int32() }, { key: "id" });

test("TB-16: concurrent first reads share one build, and none indexes the table itself", () =>
  inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const session = cluster.node(1).session();
    const id = Int32Array.from({ length: ROWS }, (_, i) => i);
    await cluster.runtime.settle(
      session.transact((tx) => tx.write("seats", tableFromArrays({ id, row: id }))),
    );
    onTestFinished(() => void vi.restoreAllMocks());
    const builds = vi.spyOn(Rows.prototype, "indexingKeys");
    const { cellsAt } = Rows.prototype;
    const wasIndexed: boolean[] = [];
    vi.spyOn(Rows.prototype, "cellsAt").mockImplementation(function (this: Rows, key, name) {
      if (this.numRows === ROWS) wasIndexed.push(this.hasKeyIndex);
      return cellsAt.call(this, key, name);
    });
    const get = (key: number) => session.transact((tx) => tx.table("seats", Seat).get(key));
    const found = await cluster.runtime.settle(Promise.all([1, 2, 3].map(get)));
    expect(found.map((seat) => seat?.row)).toEqual([1, 2, 3]);
    expect(new Set(wasIndexed)).toEqual(new Set([true]));
    expect(builds.mock.contexts.filter((rows) => (rows as Rows).numRows === ROWS)).toHaveLength(1);
  }));
