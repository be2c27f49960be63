import { describe, expect, test } from "vitest";
import type { RefusedError } from "../src/driver/waiting.ts";
import {
  type AcceptorStorage,
  type Configuration,
  Driver,
  type DriverClock,
  type Effect,
  type Envelope,
  type PaxosError,
  type ReplicaId,
  type ReplicaOptions,
  replicaId,
} from "../src/index.ts";
import { noOp } from "../src/log/seal.ts";
import { slot } from "../src/log/slot.ts";
import { MemoryDisk } from "../src/testing/index.ts";

/** A test-controlled clock, a network that delivers on the next turn, and counters as state machines. */
class World implements DriverClock {
  private time = 0;
  private timers: { at: number; callback: () => void }[] = [];
  readonly drivers = new Map<ReplicaId, Driver>();
  readonly disks = new Map<ReplicaId, MemoryDisk>();
  readonly logs = new Map<ReplicaId, string[]>();
  readonly fenced: PaxosError[] = [];

  readonly stalls = new Map<ReplicaId, Promise<void>>();
  readonly unreadable = new Set<ReplicaId>();
  /** The applications of these replicas pause before each command, until `resume` is called. */
  readonly slow = new Set<ReplicaId>();
  private readonly pauses = new Map<ReplicaId, () => void>();
  isLost: (envelope: Envelope) => boolean = () => false;
  onSend: (envelope: Envelope) => void = () => {};
  onEffect: (self: ReplicaId, effect: Effect) => void = () => {};
  /** This many messages take longer than a tick to send. */
  slowSends = 0;
  followerDelayMilliseconds = 0;

  now(): number {
    return this.time;
  }

  after(milliseconds: number, callback: () => void): () => void {
    expect(milliseconds).toBeGreaterThanOrEqual(0);
    const timer = { at: this.time + milliseconds, callback };
    this.timers.push(timer);
    return () => {
      this.timers = this.timers.filter((other) => other !== timer);
    };
  }

  async open(
    self: ReplicaId,
    start: ReplicaOptions["start"],
    options: Partial<ReplicaOptions> = {},
  ): Promise<Driver> {
    const disk = this.disks.get(self) ?? new MemoryDisk();
    this.disks.set(self, disk);
    let log: string[] = [];
    this.logs.set(self, log);
    const driver = await Driver.open({
      replica: { self, start, seed: self % 97, ...options },
      storage: this.stallable(self, disk.open()),
      clock: this,
      followerDelayMilliseconds: this.followerDelayMilliseconds,
      transport: { send: (envelope) => this.send(envelope) },
      stateMachine: {
        apply: (_slot, command) => log.push(Buffer.from(command).toString()),
        prepare: () =>
          this.slow.has(self) ? new Promise((resolve) => this.pauses.set(self, resolve)) : undefined,
        save: () => [Buffer.from(JSON.stringify(log))],
        restore: (checkpointData) => {
          log = JSON.parse(Buffer.from(checkpointData).toString());
          this.logs.set(self, log);
        },
      },
      onFenced: (error) => this.fenced.push(error),
      onEffect: (effect) => this.onEffect(self, effect),
    });
    this.drivers.set(self, driver);
    return driver;
  }

  /** Lets a paused application apply one command, or all from now on. */
  async resume(self: ReplicaId, commands: "one" | "all"): Promise<void> {
    if (commands === "all") this.slow.delete(self);
    this.pauses.get(self)?.();
    await this.pass(1);
  }

  async stop(self: ReplicaId): Promise<void> {
    await this.drivers.get(self)?.close();
    this.drivers.delete(self);
  }

  async restartSlowly(self: ReplicaId, options: Partial<ReplicaOptions> = {}): Promise<Driver> {
    await this.stop(self);
    this.slow.add(self);
    return this.open(self, { kind: "restart" }, options);
  }

  private sequence = 0;
  async commit(commands: number): Promise<void> {
    for (let i = 0; i < commands; i++) {
      this.leader
        .propose({ client: 1, sequence: ++this.sequence, command: Buffer.from("x") })
        .catch(() => {});
      await this.pass(1);
    }
  }

  /** The leader, then the followers. */
  get ids(): [ReplicaId, ReplicaId, ReplicaId] {
    const { replica } = this.leader.status();
    return [replica, ...IDS.filter((id) => id !== replica)] as [ReplicaId, ReplicaId, ReplicaId];
  }

  /** A storage that writes nothing while its disk stalls, and reads no entry while that is unreadable. */
  private stallable(self: ReplicaId, storage: AcceptorStorage): AcceptorStorage {
    const write = storage.write.bind(storage);
    storage.write = async (batch) => {
      await this.stalls.get(self);
      await write(batch);
    };
    const read = storage.readEntries!.bind(storage);
    storage.readEntries = (first, last) =>
      this.unreadable.has(self) ? Promise.reject(new Error("EIO")) : read(first, last);
    return storage;
  }

  private send(envelope: Envelope): void {
    this.onSend(envelope);
    if (this.isLost(envelope)) return;
    if (this.slowSends > 0) {
      this.slowSends--;
      this.time += 120;
    }
    void Promise.resolve().then(() => this.drivers.get(envelope.to)?.receive(envelope));
  }

  /** Advances tick by tick, processing all consequences of each. */
  async pass(ticks: number, tickMs = 50): Promise<void> {
    for (let i = 0; i < ticks; i++) {
      this.time += tickMs;
      const due = this.timers.filter(({ at }) => at <= this.time);
      this.timers = this.timers.filter(({ at }) => at > this.time);
      for (const { callback } of due) callback();
      for (let turn = 0; turn < 50; turn++) await Promise.resolve();
    }
  }

  get leader(): Driver {
    const leader = [...this.drivers.values()].find((driver) => driver.status().role === "leader");
    if (leader === undefined) throw new Error("nobody leads");
    return leader;
  }
}

const IDS = [1, 2, 3].map((node) => replicaId(node));
const GROUP: Configuration = { voters: IDS, learners: [], retired: [], quorums: "majority" };

async function threeDrivers(options: Partial<ReplicaOptions> = {}): Promise<World> {
  const world = new World();
  for (const id of IDS) await world.open(id, { kind: "found", configuration: GROUP }, options);
  await world.pass(40);
  return world;
}

test("three drivers decide proposals, serve reads and respond", async () => {
  const world = await threeDrivers();
  const follower = [...world.drivers.values()].find((driver) => driver !== world.leader)!;
  const outcomes = Promise.all([
    world.leader.propose({ client: 1, sequence: 1, command: Buffer.from("a") }),
    world.leader.propose({ client: 1, sequence: 2, command: Buffer.from("b") }),
    follower.propose({ client: 2, sequence: 1, command: Buffer.from("c") }),
  ]);
  await world.pass(5);
  expect(new Set((await outcomes).map(({ result }) => result))).toEqual(new Set([1, 2, 3]));
  const index = follower.readBarrier();
  await world.pass(5);
  expect(await index).toBeGreaterThanOrEqual((await outcomes)[2]!.slot);
  for (const log of world.logs.values()) expect(log.toSorted()).toEqual(["a", "b", "c"]);
});

test("a turn that takes longer than a tick sets no timer in the past", async () => {
  const world = await threeDrivers();
  world.slowSends = 5;
  await world.pass(40);
  expect(world.slowSends).toBe(0);
  expect(world.leader.status().role).toBe("leader");
});

test("the leader batches proposals while its accepted entries are being written, until the next tick", async () => {
  const world = await threeDrivers();
  const { leader } = world;
  let release = () => {};
  const batches: number[] = [];
  world.onSend = ({ from, message }) => {
    if (from === leader.status().replica && message.kind === "accept" && message.entries.length > 0)
      batches.push(message.entries.length);
  };
  const propose = (sequence: number) =>
    leader.propose({ client: 5, sequence, command: Buffer.from(`c${sequence}`) });
  world.stalls.set(leader.status().replica, new Promise((resolve) => (release = resolve)));
  const first = propose(1);
  for (let turn = 0; turn < 10; turn++) await Promise.resolve();
  expect(batches).toEqual([1, 1]);
  const later = [2, 3, 4].map(propose);
  for (let turn = 0; turn < 10; turn++) await Promise.resolve();
  expect(batches).toEqual([1, 1]);
  await world.pass(1);
  expect(batches).toEqual([1, 1, 3, 3]);
  const last = propose(5);
  for (let turn = 0; turn < 10; turn++) await Promise.resolve();
  expect(batches).toEqual([1, 1, 3, 3]);
  world.stalls.clear();
  release();
  for (let turn = 0; turn < 50; turn++) await Promise.resolve();
  expect(batches).toEqual([1, 1, 3, 3, 1, 1]);
  await world.pass(2);
  expect((await Promise.all([first, ...later, last])).map(({ result }) => result)).toEqual([1, 2, 3, 4, 5]);
});

test("hard case 19: a proposal retried through another replica is applied once and returns the same slot", async () => {
  const world = await threeDrivers();
  const [first, second] = [...world.drivers.values()];
  const proposal = { client: 9, sequence: 1, command: Buffer.from("once") };
  const outcomes = [first!.propose(proposal), second!.propose(proposal)];
  await world.pass(10);
  const again = second!.propose(proposal);
  await world.pass(5);
  const slots = new Set([...(await Promise.all(outcomes)), await again].map(({ slot }) => slot));
  expect(slots.size).toBe(1);
  for (const log of world.logs.values()) expect(log).toEqual(["once"]);
});

test("PX-15 a command that falls behind its client's window in flight is rejected, since it may never have been applied", async () => {
  const world = await threeDrivers();
  const outcomes = Promise.allSettled([
    world.leader.propose({ client: 1, sequence: 10_000, command: Buffer.from("new") }),
    world.leader.propose({ client: 1, sequence: 1, command: Buffer.from("old") }),
  ]);
  await world.pass(5);
  const [applied, expired] = await outcomes;
  expect(applied.status).toBe("fulfilled");
  expect(expired).toMatchObject({ status: "rejected", reason: { code: "KHONSU_SESSION_EXPIRED" } });
  for (const log of world.logs.values()) expect(log).toEqual(["new"]);
});

test("leadership is transferred, and a member is added, promoted and caught up from a checkpoint", async () => {
  const world = await threeDrivers({ checkpointEntries: 10, retainEntries: 0, chunkBytes: 32 });
  for (let i = 1; i <= 30; i++)
    void world.leader.propose({ client: 1, sequence: i, command: Buffer.from(`${i}`) });
  await world.pass(10);
  const to = IDS.find((id) => id !== world.leader.status().replica)!;
  const handed = world.leader.transferLeadership(to);
  await world.pass(10);
  await handed;
  expect(world.leader.status().replica).toBe(to);
  const newcomer = replicaId(4);
  await world.open(newcomer, { kind: "join" }, { checkpointEntries: 10, retainEntries: 0, chunkBytes: 32 });
  const added = world.leader.changeMembership({ kind: "add", replica: newcomer, promote: true });
  await world.pass(60);
  expect((await added).learners).toEqual([{ replica: newcomer, promote: true }]);
  expect(world.leader.status().configuration?.voters).toEqual([...IDS, newcomer]);
  expect(world.logs.get(newcomer)).toEqual(world.logs.get(to));
});

test.each<[string, (disk: MemoryDisk) => unknown]>([
  ["damaged", (disk) => disk.corruptEntry(slot(10))],
  ["outdated", (disk) => disk.write([{ kind: "learned", first: slot(10), entries: [noOp(slot(10))] }])],
])("PX-24: a lagging replica gets evicted entries from the disks, past one that is %s", async (_, spoil) => {
  const world = await threeDrivers({ cachedBytesMax: 0, batchEntriesMax: 4 });
  const { replica: leader } = world.leader.status();
  const lagging = IDS.find((id) => id !== leader)!;
  await world.stop(lagging);
  await world.commit(20);
  await spoil(world.disks.get(leader)!);
  const learned = new Map<number, ReplicaId>();
  world.onSend = ({ from, message }) => {
    if (message.kind === "learn")
      for (const i of message.entries.keys()) learned.set(message.first + i, from);
  };
  await world.open(lagging, { kind: "restart" });
  await world.pass(60);
  expect(world.logs.get(lagging)).toHaveLength(20);
  expect(learned.get(9)).toBe(leader);
  expect(learned.get(10)).toBe(IDS.find((id) => id !== leader && id !== lagging));
});

test("a reopened replica resumes from its disk", async () => {
  const world = await threeDrivers({ checkpointEntries: 5, retainEntries: 2 });
  for (let i = 1; i <= 12; i++)
    void world.leader.propose({ client: 1, sequence: i, command: Buffer.from(`${i}`) });
  await world.pass(10);
  const before = world.logs.get(IDS[1]!)!;
  await world.drivers.get(IDS[1]!)!.close();
  world.drivers.delete(IDS[1]!);
  await world.open(IDS[1]!, { kind: "restart" }, { checkpointEntries: 5, retainEntries: 2 });
  await world.pass(40);
  expect(world.logs.get(IDS[1]!)).toEqual(before);
  expect(before.length).toBe(12);
});

test("a disk failure fences the replica and is reported, and the other replicas continue", async () => {
  const world = await threeDrivers();
  const failed = world.leader;
  world.disks.get(failed.status().replica)!.failWrites(1);
  const lost = failed.propose({ client: 1, sequence: 1, command: Buffer.from("x") });
  await world.pass(1);
  await expect(lost).rejects.toMatchObject({
    code: "KHONSU_REPLICA_STOPPED",
  } satisfies Partial<RefusedError>);
  expect(world.fenced.map(({ code }) => code)).toEqual(["KHONSU_STORAGE_FAILED"]);
  expect(failed.status().role).toBe("fenced");
  await world.pass(60);
  const other = [...world.drivers.values()].find((driver) => driver.status().role === "leader")!;
  const decided = other.propose({ client: 1, sequence: 1, command: Buffer.from("x") });
  await world.pass(5);
  expect((await decided).slot).toBeGreaterThan(0);
});

test.each([1, 2, 3, 4])(
  "a leader's heartbeats align with the shared clock when it started %i ticks out of phase",
  async (late) => {
    const world = new World();
    await world.pass(late);
    for (const id of IDS) await world.open(id, { kind: "found", configuration: GROUP });
    await world.pass(70 - late);
    const times = new Set<number>();
    world.onSend = ({ message }) => void (message.kind === "ping" && times.add(world.now()));
    await world.pass(15);
    expect([...times]).toEqual([3750, 4000, 4250]);
  },
);

describe("PX-23 a replica that is replaying", () => {
  test.each(["its disk", "a peer"])("entries from %s votes, but is not elected", async (source) => {
    const world = await threeDrivers();
    const [leader, slow, other] = world.ids;
    if (source === "a peer") await world.stop(slow);
    await world.commit(5);
    // It would win otherwise.
    const driver = await world.restartSlowly(slow, { priority: 9 });
    expect(driver.brief().replaying).toBe(source === "its disk");
    await world.pass(20);
    expect(driver.status()).toMatchObject({ replaying: true, recovering: true });
    await world.stop(leader);
    await world.pass(40);
    expect(world.ids[0]).toBe(other);
    await world.commit(1);
    expect(world.logs.get(other)).toHaveLength(6);
    await world.resume(slow, "all");
    expect(driver.status()).toMatchObject({ replaying: false, recovering: false });
  });

  test("declines a transfer at once, and accepts one afterwards", async () => {
    const world = await threeDrivers();
    const [leader, slow] = world.ids;
    await world.commit(5);
    await world.restartSlowly(slow);
    await world.pass(20);
    let code: string | undefined;
    world.leader.transferLeadership(slow).catch((error: RefusedError) => (code = error.code));
    await world.pass(1);
    expect([code, world.ids[0]]).toEqual(["KHONSU_TRANSFER_TARGET_BEHIND", leader]);
    await world.resume(slow, "all");
    const transferred = world.leader.transferLeadership(slow);
    await world.pass(2);
    await transferred;
  });

  test("gives up a campaign in which it has fetched a backlog", async () => {
    const world = await threeDrivers({ batchEntriesMax: 1 });
    const [leader, slow] = world.ids;
    await world.stop(slow);
    await world.commit(5);
    await world.stop(leader);
    await world.pass(30);
    // The replica learns of its gap only as a candidate.
    let isCandidate = false;
    world.isLost = ({ from, message }) => {
      isCandidate ||= from === slow && message.kind === "prepare";
      return !isCandidate && (message.kind === "fetch" || message.kind === "prepare");
    };
    await world.restartSlowly(slow, { priority: 9, batchEntriesMax: 1 });
    await world.pass(100);
    expect(isCandidate).toBe(true);
    expect(world.ids[0]).not.toBe(slow);
  });

  test("leads once it has finished, if all replicas have restarted", async () => {
    const world = await threeDrivers();
    await world.commit(5);
    for (const id of IDS) await world.restartSlowly(id);
    await world.pass(100);
    expect(() => world.leader).toThrow("nobody leads");
    await world.resume(IDS[1]!, "all");
    await world.pass(40);
    await world.commit(1);
    expect(world.logs.get(IDS[1]!)).toHaveLength(6);
  });

  test("includes what was decided meanwhile, but finishes under a load that never lets it rest", async () => {
    const world = await threeDrivers();
    const [, slow] = world.ids;
    await world.commit(2);
    const driver = await world.restartSlowly(slow);
    await world.pass(20);
    await world.commit(3);
    const replaying: boolean[] = [];
    for (let i = 0; i < 8; i++) {
      await world.commit(1);
      await world.resume(slow, "one");
      replaying.push(driver.brief().replaying);
    }
    expect(replaying).toEqual([true, true, true, true, true, false, false, false]);
  });

  test("is not one that pauses at a new command together with the others", async () => {
    const world = await threeDrivers();
    const [, follower] = world.ids;
    for (const id of IDS) world.slow.add(id);
    await world.commit(2);
    await world.pass(20);
    for (const driver of world.drivers.values()) expect(driver.status().recovering).toBe(false);
    const transferred = world.leader.transferLeadership(follower);
    await world.pass(2);
    await transferred;
  });
});

test("PX-24 an I/O error in a read of evicted entries fences the replica, and a peer sends them", async () => {
  const world = await threeDrivers({ cachedBytesMax: 0 });
  const [leader, late] = world.ids;
  await world.stop(late);
  await world.commit(5);
  world.unreadable.add(leader);
  await world.open(late, { kind: "restart" });
  await world.pass(60);
  expect(world.fenced.map(({ code }) => code)).toEqual(["KHONSU_STORAGE_FAILED"]);
  expect(world.logs.get(late)).toHaveLength(5);
});

describe("PX-20 the entries behind a pause of the application are bounded", () => {
  const LIMITS = { batchBytesMax: 256, queueBytesMax: 512 };

  test("at a follower, which catches up afterwards", async () => {
    const world = await threeDrivers(LIMITS);
    const [, slow] = world.ids;
    world.slow.add(slow);
    await world.commit(60);
    expect(world.drivers.get(slow)!.status().decided).toBeLessThan(20);
    await world.resume(slow, "all");
    await world.pass(60);
    expect(world.logs.get(slow)).toHaveLength(60);
  });

  test("at a leader, which refuses proposals and reads, and defers those of its followers", async () => {
    const world = await threeDrivers(LIMITS);
    const [leader, follower] = world.ids;
    world.slow.add(leader);
    await world.commit(60);
    const command = Buffer.from("y");
    const forwarded = world.drivers.get(follower)!.propose({ client: 2, sequence: 1, command });
    await world.pass(5);
    expect(world.leader.status().decided).toBeLessThan(20);
    expect(world.logs.get(follower)).not.toContain("y");
    const overloaded = { code: "KHONSU_OVERLOADED", retryable: true };
    await expect(world.leader.propose({ client: 3, sequence: 1, command })).rejects.toMatchObject(overloaded);
    await expect(world.leader.readBarrier()).rejects.toMatchObject(overloaded);
    await world.resume(leader, "all");
    await world.pass(40);
    await forwarded;
  });
});

describe("PX-16 a replica whose apply queue is full", () => {
  const LIMITS = { batchBytesMax: 256, queueBytesMax: 512 };

  /** The replica with the highest priority follows, and pauses at a new command. */
  async function withSlowFavourite(): Promise<World> {
    const world = new World();
    for (const [i, id] of IDS.entries())
      await world.open(id, { kind: "found", configuration: GROUP }, { ...LIMITS, priority: i === 0 ? 9 : 0 });
    await world.pass(40);
    const transferred = world.leader.transferLeadership(IDS[1]!);
    await world.pass(5);
    await transferred;
    world.slow.add(IDS[0]!);
    await world.commit(30);
    return world;
  }

  test("does not delay an election with campaigns in which it cannot fetch", async () => {
    const world = await withSlowFavourite();
    const candidates = new Set<ReplicaId>();
    world.onSend = ({ from, message }) => message.kind === "prepare" && candidates.add(from);
    await world.stop(IDS[1]!);
    await world.open(IDS[1]!, { kind: "restart" }, LIMITS);
    await world.pass(40);
    expect(candidates).not.toContain(IDS[0]);
    await world.commit(1);
    expect(world.logs.get(IDS[2]!)).toHaveLength(31);
    expect(world.drivers.get(IDS[0]!)!.status().replaying).toBe(false);
  });

  test("may lead again once the application has continued", async () => {
    const world = await withSlowFavourite();
    await world.resume(IDS[0]!, "all");
    await world.pass(60);
    await world.stop(IDS[1]!);
    await world.pass(40);
    expect(world.ids[0]).toBe(IDS[0]);
  });
});

test("PX-15 a follower answers a proposal whose decision reaches it in a checkpoint", async () => {
  const world = await threeDrivers({ checkpointEntries: 5, retainEntries: 0 });
  const [, id] = world.ids;
  world.isLost = ({ to, message }) => to === id && message.kind !== "ping" && message.kind !== "pong";
  let outcome: unknown;
  const proposal = { client: 2, sequence: 1, command: Buffer.from("own") };
  void world.drivers
    .get(id)!
    .propose(proposal)
    .then((answer) => (outcome = answer));
  await world.commit(8);
  expect(outcome).toBeUndefined();
  world.isLost = () => false;
  await world.pass(8);
  expect(world.logs.get(id)).toContain("own");
  expect(outcome).toEqual(await world.leader.propose(proposal));
});

describe("PX-22 a follower that learns of a decision with further entries", () => {
  const FIRST = ["1", "2", "3", "4"];

  /** The only follower that is up gets four commands, and then their decision with a fifth one. */
  async function decided(before = (_world: World, _id: ReplicaId): unknown => undefined) {
    const world = new World();
    world.followerDelayMilliseconds = 10;
    for (const id of IDS) await world.open(id, { kind: "found", configuration: GROUP });
    await world.pass(40);
    const [, id, other] = world.ids;
    await world.stop(other);
    await world.commit(1);
    await world.pass(3);
    const propose = (text: string) =>
      world.leader.propose({ client: 2, sequence: Number(text), command: Buffer.from(text) });
    const applied = () => world.logs.get(id)!.slice(1);
    world.isLost = ({ message }) =>
      message.kind !== "accepted" && !(message.kind === "accept" && message.entries.length > 0);
    await Promise.all(FIRST.map(propose));
    expect(applied()).toEqual([]);
    before(world, id);
    const fifth = propose("5");
    await world.pass(1, 0);
    return { world, id, applied, fifth };
  }

  test("votes first, and applies in the next turn", async () => {
    const { world, applied, fifth } = await decided();
    await fifth;
    expect(applied()).toEqual([]);
    await world.pass(1, 0);
    expect(applied()).toEqual(FIRST);
  });

  test("applies at the next tick if its disk stalls", async () => {
    const { world, applied } = await decided(({ stalls }, id) => stalls.set(id, new Promise(() => {})));
    await world.pass(1, 0);
    expect(applied()).toEqual([]);
    await world.pass(1);
    expect(applied()).toEqual(FIRST);
  });

  test("applies at once if a caller of its own waits", async () => {
    const proposal = { client: 3, sequence: 1, command: Buffer.from("own") };
    const { applied } = await decided(({ drivers }, id) => drivers.get(id)!.propose(proposal));
    expect(applied()).toEqual(FIRST);
  });

  test("applies before it serves a read", async () => {
    const { world, id, applied } = await decided();
    world.isLost = () => false;
    const read = world.drivers.get(id)!.readBarrier().then(applied);
    await world.pass(3);
    expect(await read).toEqual([...FIRST, "5"]);
  });

  test("skips no entry if it is closed in the middle of a step", async () => {
    const { world, id, applied, fifth } = await decided();
    await fifth;
    world.onEffect = (self, { kind }) => self === id && kind === "persist" && world.stop(id);
    world.leader.propose({ client: 2, sequence: 6, command: Buffer.from("6") }).catch(() => {});
    for (let turn = 0; turn < 50; turn++) await Promise.resolve();
    expect(applied()).toEqual([]);
  });

  test("applies nothing after it was closed", async () => {
    const { world, id, applied } = await decided();
    await world.stop(id);
    await world.pass(1);
    expect(applied()).toEqual([]);
  });
});
