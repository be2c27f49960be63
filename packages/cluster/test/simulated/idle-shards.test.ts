/** TX-25: the snapshot of a transaction comes from an idle shard, whose clock is behind. */
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

const Item = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });
const write = (tx, id, n, onConflict) => tx.write(ODD, Item.toBatch([{ id, n }]), { onConflict });
const upsert = (tx, id, n, onConflict) => tx.table(ODD, Item, { onConflict }).upsert({ id, n });

/** The values after a commit of row 1, a pause, and a transaction of another session that writes `n: 2`. */
async function valuesAfter(pause, body, concurrent = (_) => {}) {
  let values = [];
  await inCluster({}, (cluster) => {
    const run = async (first, second) => {
      await first.transact((tx) => upsert(tx, 1, 1, "fail"));
      await pause(cluster, second);
      await using tx = second.begin();
      await tx.read(EVEN);
      await first.transact(concurrent);
      body(tx);
      await tx.commit();
      values = Item.rows(await first.transact((last) => last.read(ODD))).map(({ n }) => n);
    };
    return cluster.runtime.settle(run(cluster.node(1).session(), cluster.node(2).session()));
  });
  return values;
}

describe.each([
  ["two seconds", (cluster) => cluster.runtime.sleep(2000)],
  ["catchUp", (_, session) => session.catchUp()],
])("after %s", (_, pause) => {
  test.each([
    ["a value under ignore", (tx) => write(tx, 1, 2, "ignore"), [3]],
    ["a value under append", (tx) => write(tx, 2, 2, "append"), [3, 2]],
    ["a row under ignore", (tx) => upsert(tx, 1, 2, "ignore"), [3]],
  ])("only a concurrent commit affects %s", async (_, body, resolved) => {
    expect(await valuesAfter(pause, body)).toEqual([2]);
    expect(await valuesAfter(pause, body, (tx) => upsert(tx, 1, 3, "fail"))).toEqual(resolved);
  });

  test("a concurrent commit of another row drops nothing", async () => {
    const body = (tx) => [upsert(tx, 1, 2, "ignore"), upsert(tx, 6, 2, "fail")];
    expect(await valuesAfter(pause, body, (tx) => upsert(tx, 5, 3, "fail"))).toEqual([2, 3, 2]);
  });
});
