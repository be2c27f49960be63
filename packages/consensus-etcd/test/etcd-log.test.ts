/**
 * Guarantees of the logs beyond the consensus suite: etcd's limits, slow replicas, lost leases, replaced
 * data.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Consensus, StartMode } from "@khonsu/cluster";
import type { ReplicaIdentity } from "@khonsu/cluster/internal";
import { systemRuntime } from "@khonsu/core";
import { Prng } from "@khonsu/testkit/simulator";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { EtcdClient, EtcdError, EtcdLogs, type EtcdLogsOptions, type Txn } from "../src/index.ts";
import { EtcdLog } from "../src/log/etcd-log.ts";
import { EtcdProcesses, hasEtcd } from "./etcd/etcd-processes.ts";
import { type EtcdFaults, FaultyEtcd } from "./etcd/faulty-etcd.ts";
import { command, largeCommand, Recorder } from "./etcd/recorder.ts";

const NO_FAULTS: EtcdFaults = {
  lostRequests: 0,
  lostResponses: 0,
  lateRequests: 0,
  cutWatches: 0,
  lostLeases: 0,
};
const encoder = new TextEncoder();
const voters: readonly ReplicaIdentity[] = [1, 2, 3].map((node) => ({ node, incarnation: 1 }));

function isReadOfEntries({ success }: Txn): boolean {
  const request = success?.[0]?.request;
  return request?.case === "requestRange" && request.value.keysOnly === true;
}

interface Node {
  readonly etcd: FaultyEtcd;
  readonly logs: EtcdLogs;
  /**
   * Opens the replica of a group, by default the first group. Waits for the refreshes that follow in the
   * background, which would otherwise pass a held watch, or take a fault that is meant for another request.
   */
  open(start?: StartMode, group?: number): Promise<{ log: Consensus; application: Recorder }>;
}

describe.runIf(hasEtcd)("logs in etcd", () => {
  let etcd: EtcdProcesses;
  let clusters = 0;
  let cluster = "";
  const nodes: Node[] = [];

  beforeAll(async () => {
    etcd = await (await EtcdProcesses.start(1)).ready();
  });
  afterAll(() => etcd.stop());
  beforeEach(() => void vi.spyOn(EtcdLog.prototype, "refresh").mockClear());
  afterEach(async () => {
    for (const { etcd, logs } of nodes.splice(0)) {
      etcd.faults = NO_FAULTS;
      await logs.close();
      etcd.close();
    }
    cluster = "";
  });

  function nodeOf(number: number, options: Partial<EtcdLogsOptions> = {}, incarnation = 1): Node {
    if (cluster === "") cluster = `cluster-${++clusters}`;
    const name = cluster;
    const client = new FaultyEtcd(new EtcdClient({ endpoints: etcd.endpoints }), new Prng(number), NO_FAULTS);
    const logs = new EtcdLogs({ etcd: client, runtime: systemRuntime, leaseSeconds: 2, ...options });
    const open: Node["open"] = async (start = { kind: "found", voters }, group = 0) => {
      const application = new Recorder();
      const self = { node: number, incarnation };
      const log = await logs.open(group, application, { self, start, cluster: name });
      await client.watching;
      const { contexts, results } = vi.mocked(log.refresh).mock;
      await Promise.all(results.filter((_, call) => contexts[call] === log).map(({ value }) => value));
      return { log, application };
    };
    const node = { etcd: client, logs, open };
    nodes.push(node);
    return node;
  }

  test("a dissolved group leaves one key, and no replica continues or restarts (ET-11)", async () => {
    const limits = { checkpointCommands: 5, retainEntries: 1 };
    const stopped: string[] = [];
    const first = nodeOf(1, { limits });
    const second = nodeOf(2, { limits, onStopped: (_, { code }) => stopped.push(code) });
    const [{ log }, other] = await Promise.all([
      first.open(undefined, 3),
      first.open(undefined, 30),
      second.open(undefined, 3),
    ]);
    const keysOfGroup = async () => {
      const [key, rangeEnd] = [encoder.encode(`khonsu/${cluster}/`), encoder.encode(`khonsu/${cluster}0`)];
      const { kvs } = await first.etcd.range({ key, rangeEnd });
      return kvs
        .map((kv) => Buffer.from(kv.key.subarray(key.length)).toString())
        .filter((name) => name.includes("/3/"));
    };
    while (!(await keysOfGroup()).includes("group/3/checkpoint")) await log.propose(command("one more"));
    await first.logs.dissolve(3);
    await expect.poll(() => stopped, { timeout: 20_000 }).toHaveLength(1);
    await expect(nodeOf(3).open(undefined, 3)).rejects.toMatchObject({ code: "KHONSU_LOG_DIVERGED" });
    await second.logs.dissolve(3);
    expect(await keysOfGroup()).toEqual(["group/3/members"]);
    await other.log.propose(command("another group continues"));
  });

  test("a read from before the first checkpoint does not stop a replica that knows of it", async () => {
    const { etcd, logs, open } = nodeOf(1, { limits: { checkpointCommands: 5 } });
    const { log } = await open({ kind: "found", voters: voters.slice(0, 1) });
    const replica = logs.get(0)!;
    const txn = etcd.txn.bind(etcd);
    etcd.txn = async (request) => {
      etcd.txn = txn;
      const response = await txn(request);
      while (replica.report().checkpoint === 0) await log.propose(command("one more"));
      return response;
    };
    await replica.refresh();
    expect(replica.report().stoppedBecause).toBeUndefined();
    await log.propose(command("it continues"));
  });

  test("short commands that rebuild much of the state lead to one checkpoint", async () => {
    const { logs, open } = nodeOf(1);
    const { log, application } = await open({ kind: "found", voters: voters.slice(0, 1) });
    const checkpoint = () => logs.get(0)!.report().checkpoint;
    // A follower has twice the threshold.
    await expect.poll(() => log.status().isLeader).toBe(true);
    await log.propose(command("cheap"));
    expect(checkpoint()).toBe(0);
    Object.assign(application, { rebuiltBytes: () => 2 ** 26 });
    await log.propose(command("expensive"));
    await expect.poll(checkpoint).toBeGreaterThan(0);
    const first = checkpoint();
    for (let i = 0; i < 10; i++) await log.propose(command("cheap"));
    expect(checkpoint()).toBe(first);
  });

  test("replicas catch up although their link cannot carry several large entries in time", async () => {
    const [first, groups] = [nodeOf(1), [0, 1, 2, 3]];
    for (const group of groups) {
      const { log } = await first.open(undefined, group);
      for (let i = 0; i < 8; i++) await log.propose(largeCommand(`entry ${i}`, 400_000));
    }
    const late = nodeOf(2);
    let timeouts = 0;
    const txn = late.etcd.txn.bind(late.etcd);
    late.etcd.txn = async (request) => {
      const result = await txn(request);
      const kvs = result.responses.flatMap(({ response }) =>
        response.case === "responseRange" ? response.value.kvs : [],
      );
      if (kvs.reduce((sum, { value }) => sum + value.length, 0) < 2 ** 21) return result;
      timeouts++;
      throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "The response took too long");
    };
    const replicas = await Promise.all(groups.map((group) => late.open(undefined, group)));
    expect(replicas.map(({ application }) => application.commands.length)).toEqual([8, 8, 8, 8]);
    expect(timeouts).toBeGreaterThan(0);
    expect(timeouts).toBeLessThanOrEqual(groups.length);
  });

  test("a barrier waits for all large entries before it, and for none that a faster writer adds", async () => {
    const { log } = await nodeOf(1).open();
    const reader = nodeOf(2);
    const { application, log: follower } = await reader.open();
    await follower.readBarrier();
    const { promise, resolve } = Promise.withResolvers<void>();
    reader.etcd.holdWatches = promise;
    const append = () => log.propose(largeCommand("entry", 600_000));
    // These reduce the reads to one entry.
    for (let i = 0; i < 5; i++) await append().then(() => follower.readBarrier());
    for (let i = 0; i < 3; i++) await append();
    let added = 0;
    const txn = reader.etcd.txn.bind(reader.etcd);
    reader.etcd.txn = async (request) => {
      const result = await txn(request);
      if (added++ < 10) await append();
      return result;
    };
    await follower.readBarrier().finally(resolve);
    expect(application.commands).toHaveLength(8);
  });

  test("a replica catches up with reads whose ranges are limited to a few entries", async () => {
    const { log } = await nodeOf(1).open();
    for (let i = 0; i < 40; i++) await log.propose(command(`entry ${i}`));
    const late = nodeOf(2);
    const counts: bigint[] = [];
    const txn = late.etcd.txn.bind(late.etcd);
    late.etcd.txn = async (request) => {
      const result = await txn(request);
      // The count covers the whole range that etcd has scanned.
      for (const { response } of result.responses)
        if (response.case === "responseRange") counts.push(response.value.count);
      return result;
    };
    const { application } = await late.open();
    expect(application.commands).toHaveLength(40);
    expect(Math.max(...counts.map(Number))).toBe(16);
  });

  test("a replica opens although reads time out, as long as it gets further", async () => {
    const { log } = await nodeOf(1).open();
    for (let i = 0; i < 40; i++) await log.propose(command(`entry ${i}`));
    const late = nodeOf(2, { limits: { proposeMs: 500 } });
    const txn = late.etcd.txn.bind(late.etcd);
    let reads = 0;
    late.etcd.txn = async (request) => {
      if (!isReadOfEntries(request) || ![2, 6].includes(++reads)) return txn(request);
      await sleep(600);
      throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "The response took too long");
    };
    expect((await late.open()).application.commands).toHaveLength(40);
  });

  test("barriers that wait for one backlog share its reads", async () => {
    const [{ log }, reader] = [await nodeOf(1).open(), nodeOf(2)];
    const { log: follower } = await reader.open();
    await follower.readBarrier();
    const { promise, resolve } = Promise.withResolvers<void>();
    reader.etcd.holdWatches = promise;
    for (let i = 0; i < 96; i++) await log.propose(command(`entry ${i}`));
    const barriers: Promise<void>[] = [];
    const txn = reader.etcd.txn.bind(reader.etcd);
    let rangesMax = 0;
    reader.etcd.txn = (request) => {
      if (isReadOfEntries(request)) rangesMax = Math.max(rangesMax, request.success!.length);
      if (barriers.length < 5) barriers.push(follower.readBarrier());
      return txn(request);
    };
    await follower.readBarrier();
    await Promise.all(barriers).finally(resolve);
    expect([follower.status().applied, rangesMax]).toEqual([96, 2]);
  });

  test("a failed read during the pause after a failed append ends nothing", async () => {
    const [{ log: other }, node] = [await nodeOf(1).open(), nodeOf(2)];
    const { application, log } = await node.open();
    await log.readBarrier();
    const held = Promise.withResolvers<void>();
    node.etcd.holdWatches = held.promise;
    await other.propose(command("other"));
    Object.assign(application, { prepare: () => sleep(1) });
    const [sent, failed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const txn = node.etcd.txn.bind(node.etcd);
    let requests = 0;
    // The first entry is refused after the second one has failed, and the next reads fail too.
    node.etcd.txn = async (request) => {
      const number = ++requests;
      if (number === 1) return txn(request).finally(() => Promise.all([sent.resolve(), failed.promise]));
      if (number > 5) return txn(request);
      setImmediate(failed.resolve);
      throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "The test dropped a request");
    };
    const first = log.propose(command("first"));
    await sent.promise;
    await Promise.all([first, log.propose(command("second"))]).finally(held.resolve);
    expect(application.commands).toEqual(["other", "first", "second"]);
  });

  test("a compaction that an outage prevents raises no warning", async () => {
    let rounds = 0;
    const { etcd, logs, open } = nodeOf(1, { historyMs: 20 });
    etcd.compact = () => Promise.reject(new EtcdError("KHONSU_ETCD_UNREACHABLE", `round ${++rounds}`));
    await open();
    await expect.poll(() => rounds, { timeout: 20_000 }).toBeGreaterThan(1);
    expect(logs.warnings).toEqual([]);
  });

  test("a failed compaction raises a warning until one succeeds", async () => {
    let changes = 0;
    const { etcd, logs, open } = nodeOf(1, { historyMs: 20, onSpaceChange: () => changes++ });
    etcd.compact = () => Promise.reject(new EtcdError("KHONSU_ETCD_ACCESS_DENIED", "permission denied"));
    await open();
    const timeouts = { timeout: 20_000 };
    await expect.poll(() => logs.warnings, timeouts).toEqual([expect.stringContaining("permission denied")]);
    etcd.compact = async () => {};
    await expect.poll(() => logs.warnings, timeouts).toEqual([]);
    expect(changes).toBeGreaterThanOrEqual(2);
  });

  test("commands larger than a request arrive intact and in one order among other writers' commands (ET-5)", async () => {
    const opened = await Promise.all([1, 2, 3].map((number) => nodeOf(number).open()));
    const names = opened.map((_, index) => `large ${index}`);
    const small = Array.from({ length: 60 }, (_, index) => `small ${index}`);
    await Promise.all([
      ...names.map((name, index) => opened[index]!.log.propose(largeCommand(name, 3_000_000 + index))),
      ...small.map((name, index) => opened[index % 3]!.log.propose(command(name))),
    ]);
    for (const { log } of opened) await log.readBarrier();
    const [first, ...others] = opened.map(({ application }) => application.commands);
    const large = names.map((name, index) => `${name}, ${3_000_000 + index} bytes, whole`);
    expect([...first!].sort()).toEqual([...large, ...small].sort());
    for (const commands of others) expect(commands).toEqual(first);
  });

  test("more groups than fit into one etcd transaction make progress concurrently", async () => {
    const node = nodeOf(1);
    const groups = Array.from({ length: 150 }, (_, group) => group);
    const opened = await Promise.all(groups.map((group) => node.open(undefined, group)));
    const results = await Promise.all(opened.map(({ log }, group) => log.propose(command(`in ${group}`))));
    expect(new Set(results)).toEqual(new Set([1]));
    await Promise.all(opened.map(({ log }) => log.readBarrier()));
    expect(opened.map(({ application }) => application.commands)).toEqual(
      groups.map((group) => [`in ${group}`]),
    );
  });

  test("a replica whose watch is stuck recovers after checkpoints and a compaction (ET-6, ET-7)", async () => {
    const limits = { checkpointCommands: 20, retainEntries: 2 };
    const [fast, slow] = [nodeOf(1, { limits }), nodeOf(2, { limits })];
    const [writer, reader] = [await fast.open(), await slow.open()];
    let release = (): void => {};
    slow.etcd.holdWatches = new Promise((resolve) => {
      release = resolve;
    });
    const names = Array.from({ length: 200 }, (_, index) => `command ${index}`);
    for (const name of names) await writer.log.propose(command(name));
    await expect.poll(() => fast.logs.get(0)!.report().checkpoint).toBeGreaterThan(100);
    const { header } = await fast.etcd.range({ key: encoder.encode("any") });
    await fast.etcd.compact(header!.revision);
    expect(reader.application.commands.length).toBeLessThan(100);
    slow.etcd.faults = { ...NO_FAULTS, cutWatches: 1 };
    release();
    slow.etcd.holdWatches = undefined;
    await reader.log.readBarrier();
    expect(reader.application.commands).toEqual(names);
    expect(reader.application.restored).toBeGreaterThan(0);
    expect(await reader.log.propose(command("afterwards"))).toBe(201);
  });

  test("barriers requested while reads are in progress share the next read (ET-8)", async () => {
    const node = nodeOf(1);
    const { application, log } = await node.open();
    const writer = await nodeOf(2).open();
    const { etcd } = node;
    const txn = etcd.txn.bind(etcd);
    let requests = 0;
    let release = (): void => {};
    const held = new Promise<void>((resolve) => {
      release = resolve;
    });
    etcd.txn = async (request) => {
      requests++;
      const response = await txn(request);
      await held;
      return response;
    };
    const barriers: Promise<void>[] = [];
    for (let turn = 0; turn < 100; turn++) {
      barriers.push(log.readBarrier());
      await new Promise((resolve) => setImmediate(resolve));
    }
    await writer.log.propose(command("later"));
    barriers.push(log.readBarrier());
    release();
    await barriers.at(-1);
    expect(application.commands).toEqual(["later"]);
    await Promise.all(barriers);
    // Apart from the barriers, the replica may read its group's records.
    expect(requests).toBeLessThan(10);
  });

  test("without any lease, and so without a leader, every replica appends and reads (ET-9)", async () => {
    const [one, two] = [nodeOf(1), nodeOf(2)];
    for (const { etcd } of [one, two])
      etcd.grantLease = () => Promise.reject(new Error("there is no lease for this test"));
    const [a, b] = [await one.open(), await two.open()];
    for (let i = 0; i < 10; i++) {
      await a.log.propose(command(`a${i}`));
      await b.log.propose(command(`b${i}`));
      await a.log.readBarrier();
      expect(a.application.commands).toHaveLength(2 * i + 2);
    }
    expect([a, b].map(({ log }) => log.status().leader)).toEqual([undefined, undefined]);
    expect(a.log.status().canLead).toBe(false);
  });

  test("leadership moves to another node when the leader stops responding or transfers it", async () => {
    const [one, two] = [nodeOf(1), nodeOf(2)];
    const [a, b] = [await one.open(), await two.open()];
    await expect.poll(() => b.log.status().leader).toBe(1);
    one.logs.abandon();
    await expect.poll(() => b.log.status().isLeader).toBe(true);
    const three = await nodeOf(3).open();
    await b.log.admin!.handOver({ node: 3, incarnation: 1 });
    await expect.poll(() => three.log.status().isLeader).toBe(true);
    expect(b.log.status()).toMatchObject({ isLeader: false, leader: 3, canLead: true });
    await expect(a.log.propose(command("late"))).rejects.toMatchObject({ code: "KHONSU_REPLICA_STOPPED" });
  });

  test("a replica that is replaying leaves leadership to one that has finished (ET-12)", async () => {
    const before = nodeOf(3);
    await (await before.open()).log.propose(command("slow"));
    await before.logs.close();
    const { promise: replayed, resolve: finish } = Promise.withResolvers<void>();
    const { promise: paused, resolve: onPause } = Promise.withResolvers<void>();
    const prepare = () => {
      onPause();
      return replayed;
    };
    // Node 1 takes precedence over node 2.
    const how = { self: voters[0]!, start: { kind: "restart" }, cluster } as const;
    const opening = nodeOf(1).logs.open(0, Object.assign(new Recorder(), { prepare }), how);
    opening.catch(() => {});
    await paused;
    const two = await nodeOf(2).open();
    await expect
      .poll(() => two.log.status().leader, { timeout: 10_000 })
      .toBe(2)
      .finally(finish);
    expect((await opening).status().isLeader).toBe(false);
  });

  /** A follower whose watch has missed 40 entries and the end of the leader, and then starts again. */
  async function afterLostWatch(beforeRead: (entries: number) => Promise<void>) {
    const [one, two] = [nodeOf(1), nodeOf(2)];
    const [a, b] = [await one.open(), await two.open()];
    await expect.poll(() => b.log.status().leader).toBe(1);
    const { promise, resolve } = Promise.withResolvers<void>();
    two.etcd.holdWatches = promise;
    for (let i = 0; i < 40; i++) await a.log.propose(command(`entry ${i}`));
    await one.logs.close();
    const txn = two.etcd.txn.bind(two.etcd);
    two.etcd.txn = async (request) => {
      if (request.compare === undefined) await beforeRead(b.application.commands.length);
      two.etcd.faults = NO_FAULTS;
      return txn(request);
    };
    two.etcd.faults = { ...NO_FAULTS, cutWatches: 1 };
    resolve();
    return { ...b, replica: two.logs.get(0)! };
  }

  test("a replica that catches up after a lost watch says so, and leads only afterwards (ET-12)", async () => {
    const { promise: mayRead, resolve } = Promise.withResolvers<void>();
    const { application, log, replica } = await afterLostWatch(async (entries) => {
      if (entries >= 16) await mayRead;
    });
    await expect.poll(() => application.commands.length, { timeout: 10_000 }).toBeGreaterThanOrEqual(16);
    // The second voter would claim the group after 150 ms.
    await sleep(400);
    const status = log.status();
    resolve();
    expect(status).toMatchObject({ isReplaying: true, isLeader: false, leader: undefined });
    await expect.poll(() => log.status()).toMatchObject({ isReplaying: false, isLeader: true, applied: 40 });
    expect(replica.report().stoppedBecause).toBeUndefined();
  });

  test.each(["fails", "is older than the missing entries"])(
    "a replica is still replaying after another read that %s (ET-12)",
    async (outcome) => {
      const [one, two] = [nodeOf(1), nodeOf(2)];
      const [a, b] = [await one.open(), await two.open()];
      await expect.poll(() => b.log.status()).toMatchObject({ leader: 1, canLead: true });
      const gate = (): PromiseWithResolvers<void> => Promise.withResolvers();
      const [wasRead, mayRespond, isPaused, mayApply] = [gate(), gate(), gate(), gate()];
      two.etcd.holdWatches = mayApply.promise;
      const txn = two.etcd.txn.bind(two.etcd);
      two.etcd.txn = async (request) => {
        if (!isReadOfEntries(request)) return txn(request);
        two.etcd.txn = txn;
        const response = await txn(request);
        wasRead.resolve();
        await mayRespond.promise;
        if (outcome === "fails") throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "The response took too long");
        return response;
      };
      b.log.readBarrier().catch(() => {});
      await wasRead.promise;
      await a.log.propose(command("missed"));
      const prepare = (): Promise<void> => {
        isPaused.resolve();
        return mayApply.promise;
      };
      Object.assign(b.application, { prepare });
      const refreshed = two.logs.get(0)!.refresh();
      await isPaused.promise;
      mayRespond.resolve();
      await new Promise(setImmediate);
      const status = b.log.status();
      mayApply.resolve();
      await refreshed;
      expect(status).toMatchObject({ applied: 0, isReplaying: true, canLead: false });
      expect(b.log.status()).toMatchObject({ applied: 1, isReplaying: false, canLead: true });
    },
  );

  test("a replica that has caught up is not replaying while etcd is gone", async () => {
    let isGone = false;
    const { log, replica } = await afterLostWatch(async () => {
      if (isGone) throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "etcd is gone");
    });
    await expect.poll(() => log.status().applied, { timeout: 10_000 }).toBe(40);
    isGone = true;
    void replica.refresh();
    await expect.poll(() => log.status().isReplaying).toBe(false);
  });

  test("a replica repeats the reads after a lost watch until etcd answers them", async () => {
    let failures = 0;
    const { log } = await afterLostWatch(async () => {
      if (failures++ < 3) throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "The response took too long");
    });
    await expect.poll(() => log.status(), { timeout: 10_000 }).toMatchObject({ isLeader: true, applied: 40 });
  });

  test("a replica joins, becomes a voter once it has caught up, and stops when it is removed", async () => {
    const one = await nodeOf(1).open();
    await one.log.propose(command("before"));
    await expect.poll(() => one.log.status().isLeader).toBe(true);
    const stopped: unknown[] = [];
    const onStopped = (_group: number, error: unknown) => stopped.push(error);
    const comes = { node: 4, incarnation: 9 };
    const four = await nodeOf(4, { onStopped }, comes.incarnation).open({ kind: "join" });
    const { admin } = one.log;
    const promoting = admin!.changeMembers("promote", comes);
    await expect(promoting).rejects.toMatchObject({ code: "KHONSU_LEARNER_BEHIND", retryable: true });
    await admin!.changeMembers("add", comes);
    await expect.poll(() => admin!.membership()!.voters).toContainEqual(comes);
    await admin!.changeMembers("promote", comes);
    expect(four.application.commands).toEqual(["before"]);
    await admin!.changeMembers("remove", comes);
    await expect.poll(() => stopped).toEqual([expect.objectContaining({ code: "KHONSU_REPLICA_RETIRED" })]);
    expect(admin!.membership()).toEqual({ voters, learners: [] });
  });

  test("two clusters in one etcd are isolated from each other (ET-1)", async () => {
    const one = await nodeOf(1).open();
    await one.log.propose(command("of the first"));
    cluster = `cluster-${++clusters}`;
    const other = await nodeOf(1).open();
    expect(await other.log.propose(command("of the second"))).toBe(1);
    await one.log.readBarrier();
    expect(one.application.commands).toEqual(["of the first"]);
  });

  test("a restarting replica does not start with an empty log", async () => {
    const opening = nodeOf(1).open({ kind: "restart" });
    await expect(opening).rejects.toMatchObject({ code: "KHONSU_ETCD_LOG_MISSING", retryable: true });
  });

  test("a replica stops when etcd's history differs from the one it has applied (ET-10)", async () => {
    const stopped: unknown[] = [];
    const onStopped = (_group: number, error: unknown) => stopped.push(error);
    const node = nodeOf(1, { onStopped });
    const { log } = await node.open();
    await log.propose(command("one"));
    await log.propose(command("two"));
    // Simulates an etcd that was restored from a backup and then written to by other replicas.
    const [first, last] = [`khonsu/${cluster}/log/0/`, `khonsu/${cluster}/log/00`].map((key) =>
      encoder.encode(key),
    );
    const value = { key: first!, rangeEnd: last! };
    await node.etcd.txn({ success: [{ request: { case: "requestDeleteRange", value } }] });
    await expect(log.readBarrier()).rejects.toMatchObject({ code: "KHONSU_LOG_DIVERGED", retryable: false });
    expect(stopped).toEqual([expect.objectContaining({ code: "KHONSU_LOG_DIVERGED" })]);
    await expect(log.propose(command("three"))).rejects.toMatchObject({ code: "KHONSU_LOG_DIVERGED" });
    expect(node.logs.get(0)!.report()).toMatchObject({ role: "fenced" });
  });
});
