/** TX-62: the snapshot of a transaction comes from an idle shard, whose clock is behind. */
import type { ClusterSession, ClusterTransaction } from "@khonsu/cluster";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { describe, expect, test } from "vitest";
import { EVEN, inCluster, ODD } from "../../../testkit/src/simulator/cluster/in-cluster.ts";

const Item = rowType({ id: new Int32(), n: new Int32() }, { key: "id" });

type Body = (tx: ClusterTransaction) => unknown;
type Resolution = "fail" | "ignore" | "append";

const write =
  (id: number, n: number, onConflict: Resolution): Body =>
  (tx) =>
    tx.write(ODD, Item.toBatch([{ id, n }]), { onConflict });
const upsert =
  (id: number, n: number, onConflict: Resolution = "fail"): Body =>
  (tx) =>
    tx.table(ODD, Item, { onConflict }).upsert({ id, n });

/** One session commits row 1, and `run` starts after a pause. Returns the values at its end. */
async function valuesAfter(
  pauseMs: number,
  run: (own: ClusterSession, other: ClusterSession, sleep: (ms: number) => Promise<void>) => Promise<unknown>,
) {
  let values: number[] = [];
  await inCluster({}, async (cluster) => {
    const { runtime } = cluster;
    const other = cluster.node(1).session();
    await runtime.settle(other.transact(upsert(1, 0)));
    // A shard follows the clock of another only if it is over a second behind.
    await runtime.settle(other.transact((tx) => tx.delete(EVEN)));
    await runtime.settle(other.transact(upsert(1, 1)));
    await runtime.elapse(pauseMs);
    await runtime.settle(run(cluster.node(2).session(), other, (ms) => runtime.sleep(ms)));
    values = Item.rows((await runtime.settle(other.transact((tx) => tx.read(ODD))))!).map(({ n }) => n);
  });
  return values;
}

async function commitOnce(session: ClusterSession, body: Body, meanwhile?: () => unknown) {
  await using tx = session.begin();
  await tx.read(EVEN);
  await meanwhile?.();
  body(tx);
  await tx.commit();
}

describe.each([
  ["a value under ignore", write(1, 2, "ignore"), [3]],
  ["a value under append", write(2, 2, "append"), [3, 2]],
  ["a row under ignore", upsert(1, 2, "ignore"), [3]],
])("%s", (_, body, resolved) => {
  test.each(["serializable", "repeatable-read"] as const)("replaces an old commit: %s", async (isolation) => {
    const all: Body = (tx) => tx.read(EVEN).then(() => body(tx));
    expect(await valuesAfter(4000, (own) => own.transact(all, { isolation }))).toEqual([2]);
  });

  test.each([0, 4000])("replaces a commit of %d ms ago at the first attempt", async (pauseMs) => {
    expect(await valuesAfter(pauseMs, (own) => commitOnce(own, body))).toEqual([2]);
  });

  test("yields to a concurrent commit", async () => {
    const values = valuesAfter(4000, (own, other, sleep) =>
      // The shard counts a commit as an earlier one if it follows the start by less than a message takes.
      commitOnce(own, body, () => sleep(20).then(() => other.transact(upsert(1, 3)))),
    );
    expect(await values).toEqual(resolved);
  });
});

test("an earlier commit causes no conflict outside transact, and calls no resolver", async () => {
  const resolving: Body = (tx) =>
    tx.write(ODD, Item.toBatch([{ id: 1, n: 2 }]), { onConflict: () => "drop" });
  for (const body of [upsert(1, 2), resolving])
    expect(await valuesAfter(0, (own) => commitOnce(own, body))).toEqual([2]);
});

test("a recent commit of another row does not hide an old one", async () => {
  const values = await valuesAfter(4000, async (own, other) => {
    await other.transact(upsert(5, 3));
    await own.transact((tx) => tx.read(EVEN).then(() => upsert(1, 2, "ignore")(tx)));
  });
  expect(values).toEqual([2, 3]);
});

test.each<Body>([
  upsert(5, 2, "ignore"),
  (tx) => tx.upsert(ODD, Item.toBatch([{ id: 5, n: 2 }]), { onConflict: "ignore" }),
])("an old commit of another row causes no retry: %#", async (body) => {
  expect(await valuesAfter(4000, (own) => commitOnce(own, body))).toEqual([1, 2]);
});
