/** TX-68: a request with an old snapshot finds the undo records unpacked, because that is done in slices. */
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { afterEach, expect, test, vi } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { Revision } from "../../src/values/revision.ts";
import { range } from "../table-log.ts";

const Item = rowType({ id: new Int32(), value: new Int32() }, { key: "id" });

afterEach(() => vi.restoreAllMocks());

test.each(["validate", "awaitChange"] as const)("%s unpacks no records while it examines them", (kind) =>
  inCluster({ nodes: 1, shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const node = cluster.node(1);
    const session = node.session();
    const write = (ids: number[], value: number) =>
      runtime.settle(
        session.transact(async (tx) => {
          for (const id of ids) await tx.table("t", Item).upsert({ id, value });
        }),
      );
    await runtime.settle(session.transact((tx) => tx.defineTable("t", Item)));
    await write(range(0, 100), 0);
    const snapshot = node.replicaOf(0)!.log.machine.clock;
    for (const value of range(0, 30)) await write(range(0, 100), 1 + value);

    const werePacked: boolean[] = [];
    const { writesSince } = Revision.prototype;
    vi.spyOn(Revision.prototype, "writesSince").mockImplementation(function (this: Revision, earlier) {
      werePacked.push(earlier.isPacked);
      return writesSince.call(this, earlier);
    });
    const validation = { snapshot, reads: [], ranges: [], rows: [{ key: "t", keyColumn: "id", rows: [5] }] };
    const response = await runtime.settle(node.serve(0, { kind, validation }));
    expect([response.kind, new Set(werePacked)]).toEqual(["outdated", new Set([false])]);
  }),
);
