/** Tests the members and options that earlier releases have offered under other names. */
import { Directory, KeyMap, type KeyMigration, ShardMapPlacement, shiftsOf, Turns } from "@khonsu/cluster";
import type { CommitTimestamp } from "@khonsu/core";
import { expect, test, vi } from "vitest";
import { inCluster } from "../../../testkit/src/simulator/cluster/in-cluster.ts";
import { ShardDriver } from "../shard-driver.ts";

test("a key map takes and returns shifts", () => {
  const shifts: KeyMigration[] = [{ number: 1, giver: 0, taker: 1, spans: [{ from: 0, to: 2 ** 32 }] }];
  const options = { shardCount: 1, shifts };
  for (const map of [new KeyMap(options), new ShardMapPlacement({ ...options, nodes: [{ id: 1 }] })]) {
    expect([map.shardOf("a"), map.editionOf(1), map.editionOf(2)]).toEqual([1, 1, 0]);
    expect(map.shifts).toEqual(shifts);
  }
});

test("a split with an old edition is not repeated, and the directory shows it as a shift", async () => {
  await inCluster({ shards: 1 }, async (cluster) => {
    const member = cluster.members[0]!;
    const state = () => member.directory.state!;
    const split = () => cluster.runtime.settle(member.changeShards({ kind: "split", shard: 0, edition: 0 }));
    const shift = { number: 1, giver: 0, taker: 1 };
    expect(state().shifts).toBeUndefined();
    await split();
    await cluster.until(() => state().shifts !== undefined, 60_000);
    expect(state().shifts).toMatchObject({ done: [], underWay: shift });
    await cluster.until(() => shiftsOf(state()).underWay === undefined, 60_000);
    await split();
    expect(state().shifts).toMatchObject({ last: 1, done: [shift], underWay: undefined });
    expect(shiftsOf({ shifts: state().shifts })).toEqual(state().shifts);
    expect(member.growth.outlooks).toEqual(new Map());
  });
});

test("askHome, raiseFloors and turns reach the shard", async () => {
  await inCluster({ shards: 1 }, async (cluster) => {
    const node = cluster.node(1);
    const id = { birth: node.replicaOf(0)!.log.machine.clock, random: 7, home: 0 };
    const inquire = (method: "askHome" | "callHome") =>
      cluster.runtime.settle(node.router[method](id, { kind: "inquire", id }));
    expect(await inquire("askHome")).toEqual(await inquire("callHome"));
    const replica = node.replicaOf(0)!;
    const { clock, versions } = replica.log.machine;
    const raise = vi.spyOn(replica, "raiseThresholds");
    await cluster.runtime.settle(replica.raiseFloors(clock, versions.gcThreshold));
    expect(raise).toHaveBeenCalledWith(clock, expect.any(Number));
    expect(replica.turns).toBe(replica.advisoryLocks);
  });
});

test("a directory polls through ask, and turns are limited by placesMax", async () => {
  await inCluster({ shards: 1 }, async (cluster) => {
    const { runtime } = cluster;
    const ask = vi.fn(() => Promise.reject(new Error("down")));
    const directory = new Directory({ self: 9, runtime, ask });
    directory.learn(cluster.directory.state!);
    await cluster.until(() => ask.mock.calls.length > 0, 60_000);
    directory.close();
    const turns = new Turns(runtime, { placesMax: 0 });
    expect(await turns.take({ token: 1, since: 0 as CommitTimestamp, written: ["a"], read: [] })).toBe(false);
  });
});

test("a state machine has its rules, its shifting, its floor and its last birth", () => {
  const shard = new ShardDriver(0);
  shard.commit({ puts: { a: "1" } });
  const { machine } = shard;
  machine.versions.raiseFloor(machine.clock);
  expect(machine.versions.floor).toBe(machine.clock);
  expect([machine.rules, machine.shifting]).toEqual([machine.featureVersion, machine.migration]);
  expect(machine.lastCommittedBirth()).toBe(machine.lastCommittedStart());
});
