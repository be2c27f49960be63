/** AP-5, TX-70: on a shard's leader, a batch runs while the one before it is being synced. */
import type { TransactionContext } from "@khonsu/core";
import { afterEach, expect, test, vi } from "vitest";
import { PredictedCommit } from "../../cluster/src/replica/predicted-commit.ts";
import { stateHash } from "../../cluster/src/wire/state-hash.ts";
import { RowIndex } from "../../core/src/engine/indexes/row-index.ts";
import { TestCluster } from "../../testkit/src/simulator/cluster/test-cluster.ts";
import { AloneRunner } from "../src/execution/alone.ts";
import { Account, add, type Body, bank } from "./bank.ts";
import { resultsOf, start } from "./stores.ts";

afterEach(() => vi.restoreAllMocks());

/** An app on the leader of three nodes, whose calls count. Each batch has two calls. */
async function onLeader(count: number, during: (cluster: TestCluster, call: number) => void = () => {}) {
  const nodes = await TestCluster.open({ seed: 1, nodes: 3, shards: 1, syncMeanUs: 3000 });
  const { runtime } = nodes;
  await runtime.elapse(5000);
  const leader = nodes.leaderOf(0)!;
  const subject = { store: nodes.node(leader).session(), runtime, [Symbol.asyncDispose]: async () => {} };
  const log: string[] = [];
  const bodies = Array.from(
    { length: count },
    (_, i): Body =>
      async (context) => {
        during(nodes, i);
        context.tx.onCommit(() => log.push(`committed ${i}`));
        await context.tables.accounts.get(`absent ${i}`);
        const result = await add(context, "count", 1);
        log.push(`ran ${i} -> ${result}`);
        return result;
      },
  );
  const { running, events } = await start(bank(...bodies), subject, { batchCallsMax: 2 });
  const ann = running.as({ id: "ann" });
  await runtime.settle(ann.add(1));
  const close = async () => {
    nodes.close();
    for (const { error } of nodes.problems) throw error;
  };
  const perform = () =>
    resultsOf(
      subject,
      bodies.map((_, i) => ann.perform(i)),
    );
  const stored = () =>
    runtime.settle(
      nodes
        .node(1)
        .session()
        .transact((tx) => tx.table("accounts", Account).get("count")),
    );
  return { nodes, leader, log, events, ann, perform, stored, [Symbol.asyncDispose]: close };
}

test("a batch reads the writes of the one before it, before that is decided, and commits after it", async () => {
  await using app = await onLeader(6);
  const copies = vi.spyOn(RowIndex.prototype, "copyFrom");
  expect(await app.perform()).toEqual([1, 2, 3, 4, 5, 6]);
  expect(app.log).toEqual([
    ...["ran 0 -> 1", "ran 1 -> 2", "ran 2 -> 3", "ran 3 -> 4", "committed 0", "committed 1"],
    ...["ran 4 -> 5", "ran 5 -> 6", "committed 2", "committed 3", "committed 4", "committed 5"],
  ]);
  await app.nodes.runtime.elapse(1000);
  const hashes = [1, 2, 3].map((node) => stateHash(app.nodes.node(node).replicaOf(0)!.log.machine));
  expect([new Set(hashes).size, copies.mock.calls.length]).toEqual([1, 0]);
});

test("no other reader sees a predicted commit", async () => {
  let seen: Promise<unknown> | undefined;
  await using app = await onLeader(4, (nodes, call) => {
    if (call !== 2) return;
    const { versions } = nodes.node(app.leader).replicaOf(0)!.log.machine;
    seen = Promise.resolve(versions.newest("accounts")!.value!.table!.cellsAt("count", "") ?? "absent");
  });
  await app.perform();
  expect(await seen).toBe("absent");
});

test("if the leader loses the earlier batch, the later one does not commit what it has computed from it", async () => {
  let isCut = false;
  const settled = vi.spyOn(PredictedCommit.prototype, "settle");
  await using app = await onLeader(6, (nodes, call) => {
    if (call !== 1 || isCut) return;
    isCut = true;
    nodes.isolate(app.leader);
    const other = nodes.node((app.leader % 3) + 1).session();
    // The new leader's commit precedes any repetition of the first batch.
    nodes.runtime.schedule(1500, async () => {
      await other.transact((tx) => tx.table("accounts", Account).upsert({ owner: "count", balance: 100 }));
      nodes.heal();
    });
  });
  expect(await app.perform()).toEqual([101, 102, 103, 104, 105, 106]);
  expect(app.log).toContain("ran 3 -> 4");
  expect(settled.mock.contexts.map((each) => (each as PredictedCommit).hasHeld)).toContain(false);
  expect([await app.stored(), app.events]).toEqual([{ owner: "count", balance: 106 }, []]);
});

test("a call that meets a failed prediction stays in the batches", async () => {
  let isCut = false;
  const alone = vi.spyOn(AloneRunner.prototype, "run");
  await using app = await onLeader(4, (nodes, call) => {
    if (call !== 1 || isCut) return;
    isCut = true;
    nodes.isolate(app.leader);
    const other = nodes.node((app.leader % 3) + 1).session();
    nodes.runtime.schedule(1500, async () => {
      await other.transact((tx) => tx.table("accounts", Account).upsert({ owner: "other", balance: 0 }));
      nodes.heal();
    });
  });
  const { runtime } = app.nodes;
  const calls = [0, 1, 2].map((i) => app.ann.perform(i));
  await runtime.elapse(100);
  expect(await runtime.settle(Promise.all([...calls, app.ann.perform(3)]))).toEqual([1, 2, 3, 4]);
  expect(alone).not.toHaveBeenCalled();
});

test("a commit is not predicted behind another entry, which would have to copy the table", async () => {
  const copies = vi.spyOn(RowIndex.prototype, "copyFrom");
  await using app = await onLeader(4, (nodes, call) => {
    const write = (tx: TransactionContext) =>
      tx.table("accounts", Account).upsert({ owner: `other ${call}`, balance: 1 });
    void nodes.node(app.leader).session().transact(write);
  });
  copies.mockClear();
  expect(await app.perform()).toEqual([1, 2, 3, 4]);
  expect(copies).not.toHaveBeenCalled();
});
