/** Tests which transactions in doubt a node finishes while one of its shards prepares a large entry. */
import { expect, onTestFinished, test, vi } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { ShardDriver } from "../../test/shard-driver.ts";
import { ShardMapPlacement } from "../placement/shard-map-placement.ts";
import { ClusterNode } from "./cluster-node.ts";

/** Shard 0 has two transactions in doubt, whose homes are shards 1 and 2. Shard 2 prepares an entry. */
async function nodeInDoubt() {
  const runtime = new ManualRuntime();
  const node = await ClusterNode.open({
    self: 1,
    placement: new ShardMapPlacement({ shardCount: 3, nodes: [{ id: 1 }] }),
    transport: { ask: async () => ({ kind: "unavailable", message: "there is nobody else" }) },
    openConsensus: async (_shard, application) => ({
      propose: async (command) => application.apply(1, command),
      readBarrier: async () => {},
      status: () => ({ isLeader: true, leader: 1, applied: 1 }),
    }),
    runtime,
    wallClock: () => runtime.now(),
  });
  onTestFinished(() => node.close());
  const shard = new ShardDriver(0);
  shard.machine = node.replicaOf(0)!.log.machine;
  for (const home of [1, 2]) shard.prepare({ puts: { [home]: "" }, home, participants: [0, home] });
  const homesInDoubt = () => Array.from(shard.machine.allPrepared(), ({ id }) => id.home);
  const { log } = node.replicaOf(2)!;
  const isPreparing = vi.spyOn(log, "isPreparing", "get").mockReturnValue(true);
  return { runtime, log, isPreparing, homesInDoubt };
}

test("TB-13: only the transactions of a shard that prepares an entry wait for it", async () => {
  const { runtime, isPreparing, homesInDoubt } = await nodeInDoubt();
  await runtime.pass(10_000);
  expect(homesInDoubt()).toEqual([2]);
  isPreparing.mockReturnValue(false);
  // Its own coordinator gets the time to commit it.
  await runtime.pass(1000);
  expect(homesInDoubt()).toEqual([2]);
  await runtime.pass(5000);
  expect(homesInDoubt()).toEqual([]);
});

test("TP-11: a shard that prepares one entry after the other delays no recovery for ever", async () => {
  const { runtime, log, homesInDoubt } = await nodeInDoubt();
  const preparations = vi.spyOn(log, "preparations", "get");
  for (let entries = 1; entries <= 20; entries++) {
    preparations.mockReturnValue(entries);
    await runtime.pass(3000);
    if (entries === 5) expect(homesInDoubt()).toEqual([2]);
  }
  expect(homesInDoubt()).toEqual([]);
});
