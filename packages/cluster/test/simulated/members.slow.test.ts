/** Tests members that join, leave and lose their disks, under virtual time. */
import { DIRECTORY_GROUP } from "@khonsu/cluster/internal";
import { type RecordBatch, tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { isSettled } from "../../../testkit/src/simulator/cluster/check-members.ts";
import { TestCluster } from "../../../testkit/src/simulator/cluster/test-cluster.ts";

const batch = (value: number): RecordBatch =>
  tableFromArrays({ id: Int32Array.of(1), value: Int32Array.of(value) }).batches[0]!;
const KEYS = Array.from({ length: 20 }, (_, index) => `key-${index}`);

async function write(cluster: TestCluster, through: number, value: number): Promise<void> {
  const writing = cluster
    .node(through)
    .session()
    .transact((tx) => {
      for (const key of KEYS) tx.write(key, batch(value));
    });
  await cluster.runtime.settle(writing);
}

async function read(cluster: TestCluster, through: number): Promise<Set<unknown>> {
  const reading = cluster
    .node(through)
    .session()
    .transact(
      async (tx) => {
        const values = new Set<unknown>();
        for (const key of KEYS) values.add((await tx.read(key))?.getChild("value")?.get(0));
        return values;
      },
      { readOnly: true },
    );
  return cluster.runtime.settle(reading);
}

/** The nodes of each group's replicas, once no replica is moving. */
function replicas(cluster: TestCluster): Map<number, number[]> {
  const { groups } = cluster.directory.state!;
  return new Map(
    [...groups.values()].map((record) => [record.group, record.replicas.map(({ node }) => node)]),
  );
}

test("a cluster is bootstrapped, and its nodes agree on the directory", async () => {
  const cluster = await TestCluster.open({ seed: 1, nodes: 3, shards: 4 });
  await write(cluster, 1, 7);
  expect(await read(cluster, 3)).toEqual(new Set([7]));
  for (const id of [1, 2, 3]) {
    expect(cluster.member(id).directory.state).toEqual(cluster.directory.state);
  }
  expect(replicas(cluster).get(DIRECTORY_GROUP)).toEqual([1, 2, 3]);
  expect(cluster.problems).toEqual([]);
  cluster.close();
});

test("a node joins and takes its share of the replicas; another leaves and has none", async () => {
  const cluster = await TestCluster.open({ seed: 2, nodes: 3, shards: 8 });
  await write(cluster, 1, 1);
  await cluster.runtime.settle(cluster.start(4));
  await cluster.until(
    () =>
      isSettled(cluster) && [...replicas(cluster).values()].flat().filter((node) => node === 4).length >= 6,
  );
  await write(cluster, 4, 2);
  expect(await read(cluster, 2)).toEqual(new Set([2]));
  await cluster.runtime.settle(cluster.member(3).directory.change({ kind: "remove", node: 1 }));
  await cluster.until(() => cluster.member(1).isRetired);
  expect([...replicas(cluster).values()].flat()).not.toContain(1);
  expect(cluster.member(1).record.current.replicas).toEqual([]);
  cluster.crash(1);
  expect(await read(cluster, 4)).toEqual(new Set([2]));
  await write(cluster, 2, 3);
  expect(await read(cluster, 3)).toEqual(new Set([3]));
  cluster.close();
});

test("a node that lost its disk comes back under a higher incarnation, and gets its replicas again", async () => {
  const cluster = await TestCluster.open({ seed: 3, nodes: 3, shards: 4 });
  await write(cluster, 1, 1);
  const before = cluster.member(3).record.current;
  cluster.wipe(3);
  await cluster.runtime.settle(cluster.start(3));
  const after = cluster.member(3).record.current;
  expect(after.nonce).not.toBe(before.nonce);
  expect(after.cluster!.incarnation).toBeGreaterThan(before.cluster!.incarnation);
  await cluster.until(
    () => cluster.member(3).record.current.replicas.filter(({ isOpened }) => isOpened).length === 5,
  );
  await cluster.until(() => isSettled(cluster));
  for (const record of cluster.directory.state!.groups.values()) {
    const replica = record.replicas.find(({ node }) => node === 3);
    expect(replica!.incarnation).toBeGreaterThan(after.cluster!.incarnation);
  }
  // The votes of the node count again: without them there would now be no majority.
  cluster.crash(1);
  await write(cluster, 2, 2);
  expect(await read(cluster, 3)).toEqual(new Set([2]));
  cluster.close();
});

test("all nodes are killed at once, and resume with their previous state", async () => {
  const cluster = await TestCluster.open({ seed: 4, nodes: 5, shards: 4 });
  await cluster.runtime.settle(cluster.start(6));
  await write(cluster, 6, 5);
  await cluster.runtime.elapse(300);
  const { clusterId } = cluster.directory.state!;
  for (const id of cluster.ids) cluster.crash(id);
  // Nodes without a replica of the directory start too, in whatever order the nodes start.
  const starting = [6, 5, 4, 3, 2, 1].map((id) => cluster.start(id));
  await cluster.runtime.settle(Promise.all(starting));
  expect(await read(cluster, 6)).toEqual(new Set([5]));
  expect(cluster.member(6).directory.state!.clusterId).toBe(clusterId);
  cluster.close();
});

test("a node that is down delays only its own moves", async () => {
  const cluster = await TestCluster.open({ seed: 5, nodes: 3, shards: 12 });
  await cluster.runtime.settle(cluster.start(4));
  const moving = () =>
    [...cluster.directory.state!.groups.values()].filter(({ move }) => move?.add?.node === 4);
  await cluster.until(() => moving().length > 0);
  cluster.crash(4);
  await cluster.runtime.elapse(3000);
  // The moves that were in progress continue, and no new ones begin.
  expect(moving().length).toBeGreaterThan(0);
  expect(moving().length).toBeLessThanOrEqual(4);
  cluster.wipe(3);
  await cluster.runtime.settle(cluster.start(3));
  const { incarnation } = cluster.member(3).record.current.cluster!;
  const lost = () =>
    [...cluster.directory.state!.groups.values()].filter(({ replicas: all }) =>
      all.some((replica) => replica.node === 3 && replica.incarnation < incarnation),
    );
  // Lost replicas are replaced where no move waits for node 4.
  await cluster.until(() => lost().length <= moving().length);
  await cluster.runtime.settle(cluster.start(4));
  await cluster.until(() => isSettled(cluster));
  expect(lost()).toEqual([]);
  cluster.close();
});

test("a removed node cannot rejoin with its old disk, but can with an empty one", async () => {
  const cluster = await TestCluster.open({ seed: 6, nodes: 4, shards: 2 });
  await cluster.runtime.settle(cluster.member(1).directory.change({ kind: "remove", node: 4 }));
  await cluster.until(() => cluster.member(4).isRetired);
  await expect(cluster.runtime.settle(cluster.start(4))).rejects.toMatchObject({
    code: "KHONSU_MEMBER_RETIRED",
  });
  cluster.wipe(4);
  await cluster.runtime.settle(cluster.start(4));
  expect(cluster.member(4).isRetired).toBe(false);
  await cluster.until(() => replicas(cluster).get(0)!.includes(4) || replicas(cluster).get(1)!.includes(4));
  cluster.close();
});

test("invalid changes are rejected with a reason, on any node", async () => {
  const cluster = await TestCluster.open({ seed: 7, nodes: 3, shards: 2 });
  await cluster.runtime.settle(cluster.start(4));
  await cluster.until(() => isSettled(cluster));
  for (const id of [1, 4]) {
    const { directory } = cluster.member(id);
    const ask = (command: Parameters<typeof directory.change>[0]) =>
      cluster.runtime.settle(directory.change(command));
    await expect(ask({ kind: "remove", node: 9 })).rejects.toMatchObject({ code: "KHONSU_MEMBER_UNKNOWN" });
    await expect(ask({ kind: "setReplicas", replicas: 0 })).rejects.toMatchObject({
      code: "KHONSU_INVALID_OPTION",
    });
    await expect(ask({ kind: "retire", node: 2 })).rejects.toMatchObject({
      code: "KHONSU_MOVE_REFUSED",
      retryable: true,
    });
  }
  cluster.close();
});

test("a replica that lost its data on an otherwise intact node is abandoned and replaced", async () => {
  const cluster = await TestCluster.open({ seed: 8, nodes: 3, shards: 2 });
  await write(cluster, 1, 1);
  cluster.crash(3);
  cluster.wiped(3);
  cluster.disk(3).delete(0);
  await cluster.runtime.settle(cluster.start(3));
  const replicaOn3 = (group: number) =>
    cluster.directory.state!.groups.get(group)!.replicas.find(({ node }) => node === 3)?.incarnation;
  await cluster.until(() => isSettled(cluster) && (replicaOn3(0) ?? 0) > 1);
  expect(replicaOn3(1)).toBe(1);
  cluster.crash(1);
  await write(cluster, 2, 2);
  expect(await read(cluster, 3)).toEqual(new Set([2]));
  cluster.close();
});

test("PL-6: a new replica that loses its data before it has caught up does not block its group's move", async () => {
  const cluster = await TestCluster.open({ seed: 11, nodes: 3, shards: 4 });
  await write(cluster, 1, 1);
  await cluster.runtime.settle(cluster.start(4));
  const opened = () => cluster.member(4).record.durable.replicas.filter(({ isOpened }) => isOpened);
  while (opened().length === 0) await cluster.runtime.elapse(1);
  const { group, incarnation } = opened()[0]!;
  expect(cluster.logOf(4, group)!.describe().applied).toBe(0);
  cluster.crash(4);
  cluster.disk(4).delete(group);
  await cluster.runtime.settle(cluster.start(4));
  await cluster.until(() => isSettled(cluster));
  expect(cluster.directory.state!.groups.get(group)!.replicas).not.toContainEqual({ node: 4, incarnation });
  expect(replicas(cluster).get(group)).toHaveLength(3);
  expect(await read(cluster, 4)).toEqual(new Set([1]));
  cluster.close();
});

test("PL-6: a move that the group has completed is not cancelled, although the new replica's log is missing", async () => {
  const cluster = await TestCluster.open({ seed: 1, nodes: 3, shards: 3, replicas: 1 });
  await write(cluster, 1, 1);
  let isEndDelayed = true;
  for (const { directory } of cluster.members) {
    const propose = directory.proposeHere.bind(directory);
    directory.proposeHere = async (command) =>
      isEndDelayed && command.kind === "endMove" ? undefined : propose(command);
  }
  await cluster.runtime.settle(cluster.start(4));
  await cluster.runtime.settle(cluster.directory.change({ kind: "remove", node: 3 }));
  const moved = () =>
    [0, 1, 2].find(
      (id) => cluster.logOf(4, id)?.admin.membership()?.voters.length === 1 && cluster.leaderOf(id) === 4,
    );
  await cluster.until(() => moved() !== undefined);
  const [group, logs] = [moved()!, cluster.disk(4).groups as Map<number, unknown>];
  const log = logs.get(group);
  cluster.crash(4);
  isEndDelayed = false;
  logs.delete(group);
  await cluster.runtime.settle(cluster.start(4));
  await cluster.runtime.elapse(3000);
  cluster.crash(4);
  logs.set(group, log);
  await cluster.runtime.settle(cluster.start(4));
  await cluster.until(() => isSettled(cluster));
  expect(await read(cluster, 1)).toEqual(new Set([1]));
  cluster.close();
});

test("PL-9: a replica is recorded as opened while the first write of another one stalls", async () => {
  const cluster = TestCluster.withoutNodes({ seed: 13, nodes: 3, shards: 2 });
  const disk = cluster.disk(3);
  const open = disk.open.bind(disk);
  disk.open = (group, process) => {
    const storage = open(group, process);
    if (group === 1) disk.groups.get(1)!.stall();
    return storage;
  };
  for (const id of [1, 2, 3]) void cluster.start(id);
  await cluster.runtime.elapse(2000);
  const opened = cluster.member(3).record.durable.replicas.filter(({ isOpened }) => isOpened);
  expect(opened.map(({ group }) => group)).toEqual([0, DIRECTORY_GROUP]);
  cluster.close();
});

test("PL-9: replicas whose first write failed start empty again, so a bootstrap survives it", async () => {
  const cluster = TestCluster.withoutNodes({ seed: 12, nodes: 3, shards: 2 });
  const ids = [1, 2, 3];
  for (const id of ids) {
    cluster.disk(id).failWrites("io-error");
    void cluster.start(id).catch(() => {});
  }
  await cluster.until(() => ids.every((id) => cluster.groupsOnDisk(id).length === 3));
  await cluster.runtime.elapse(100);
  for (const id of ids) {
    cluster.crash(id);
    cluster.disk(id).failWrites(undefined);
  }
  await cluster.runtime.settle(Promise.all(ids.map((id) => cluster.start(id))));
  await write(cluster, 1, 1);
  expect(await read(cluster, 3)).toEqual(new Set([1]));
  cluster.close();
});

test("before a planned stop a node transfers all its leaderships and receives no new ones", async () => {
  const cluster = await TestCluster.open({ seed: 9, nodes: 3, shards: 6 });
  // By then every node leads its share of the groups.
  await cluster.runtime.elapse(3000);
  const groups = [...cluster.directory.state!.groups.keys()];
  const led = () => groups.filter((group) => cluster.leaderOf(group) === 2);
  expect(led().length).toBeGreaterThan(0);
  await cluster.runtime.settle(cluster.member(2).handOver());
  expect(led()).toEqual([]);
  await cluster.runtime.elapse(5000);
  expect(led()).toEqual([]);
  await write(cluster, 2, 1);
  cluster.close();
});

test("a member with a higher weight gets more replicas, and a new replica count applies to all shards", async () => {
  const cluster = await TestCluster.open({ seed: 10, nodes: 4, shards: 8, replicas: 2 });
  const heldBy = (node: number) =>
    [...replicas(cluster)].filter(([group, nodes]) => group !== DIRECTORY_GROUP && nodes.includes(node))
      .length;
  expect([1, 2, 3, 4].map(heldBy)).toEqual([4, 4, 4, 4]);
  const change = (command: Parameters<typeof cluster.directory.change>[0]) =>
    cluster.runtime.settle(cluster.member(3).directory.change(command));
  await change({ kind: "update", node: 4, weight: 3 });
  await cluster.until(() => isSettled(cluster) && heldBy(4) === 8);
  await change({ kind: "setReplicas", replicas: 3 });
  await cluster.until(() => isSettled(cluster));
  expect([1, 2, 3, 4].reduce((sum, node) => sum + heldBy(node), 0)).toBe(24);
  await change({ kind: "setReplicas", replicas: 1 });
  await cluster.until(() => isSettled(cluster));
  await write(cluster, 1, 2);
  expect(await read(cluster, 4)).toEqual(new Set([2]));
  cluster.close();
});
