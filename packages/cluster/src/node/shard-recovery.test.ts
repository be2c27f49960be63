/** Tests which transactions in doubt a node finishes while one of its shards prepares a large entry. */
import { expect, onTestFinished, test, vi } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { ShardDriver } from "../../test/shard-driver.ts";
import { ShardMapPlacement } from "../placement/shard-map-placement.ts";
import { ClusterNode } from "./cluster-node.ts";

test("TB-13: only the transactions of a shard that prepares an entry wait for it", async () => {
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
  const isPreparing = vi.spyOn(node.replicaOf(2)!.log, "isPreparing", "get").mockReturnValue(true);
  await runtime.pass(10_000);
  expect(homesInDoubt()).toEqual([2]);
  isPreparing.mockReturnValue(false);
  // Its own coordinator gets the time to commit it.
  await runtime.pass(1000);
  expect(homesInDoubt()).toEqual([2]);
  await runtime.pass(5000);
  expect(homesInDoubt()).toEqual([]);
});
