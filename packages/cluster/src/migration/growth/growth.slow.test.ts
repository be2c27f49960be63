/** Tests when a leader splits or merges its shard, with the default times and limits. */
import { PartitionLayout } from "@khonsu/core/tables";
import { describe, expect, test } from "vitest";
import { bootstrapped, done, migrated } from "../../../test/directory-arbitraries.ts";
import { ManualRuntime } from "../../../test/manual-runtime.ts";
import { keysOf } from "../../directory/migration-changes.ts";
import { targetNodes } from "../../directory/rebalance/target.ts";
import type { DirectoryState } from "../../directory/state.ts";
import { isWithin } from "../../placement/span-table.ts";
import { LoadSampler, type Touching } from "../../replica/load-sampler.ts";
import type { ShardChange } from "../plan-migration.ts";
import { Growth } from "./growth.ts";

const MIB = 2 ** 20;
const KEYS = Array.from({ length: 400 }, (_, index) => `key-${index}`);
const PARTITIONS = [...PartitionLayout.of("orders", { by: ["shop"], count: 16 }).keys];
const oneKey = (n: number): Touching => ({ keys: [KEYS[n % KEYS.length]!], ranges: [] });

/** The node that leads `shard`, among nodes whose replicas are at their target placement. */
class Leader {
  readonly changes: ShardChange[] = [];
  state: DirectoryState;
  bytes = MIB;
  keys = KEYS;
  load = 0;
  request: ((n: number) => Touching) | undefined = oneKey;
  /** The usage of each other node and shard. */
  others = { load: 0, bytes: MIB, isDown: false };
  questions = 0;
  readonly #runtime = new ManualRuntime();
  readonly #loadSampler = new LoadSampler();
  readonly #growth: Growth;
  readonly #shard: number;
  readonly #targets = new Map<DirectoryState, ReturnType<typeof targetNodes>>();
  #usedMs = 0;

  constructor(state: DirectoryState, shard: number, values: Partial<Leader> = {}) {
    this.state = state;
    this.#shard = shard;
    Object.assign(this, values);
    const versions = { byteLength: this.bytes, allKeys: () => this.keys, newest: () => undefined };
    const log = { shard, loadSampler: this.#loadSampler, machine: { versions } };
    const replica = { log, consensus: { status: () => ({ isLeader: true }) } } as never;
    this.#growth = new Growth({
      self: targetNodes(state).get(shard)![0]!,
      directory: this,
      node: { replicas: [replica], replicaOf: () => replica },
      runtime: this.#runtime,
      bytesMax: 1024 * MIB,
      cpuTimeMs: () => this.#usedMs,
      call: async (node) => this.#usageOf(node),
      changeShards: async (change) => void this.changes.push(change),
      onProblem: (_, error) => expect.unreachable(String(error)),
    });
  }

  #usageOf(node: number) {
    const { bytes, isDown, load } = this.others;
    this.questions++;
    if (isDown) throw new Error("no answer");
    const targets = this.#targets.get(this.state) ?? targetNodes(this.state);
    this.#targets.set(this.state, targets);
    const replicas = keysOf(this.state)
      .shards.filter((shard) => targets.get(shard)!.includes(node))
      .map((shard) => ({
        shard,
        isLeader: targets.get(shard)![0] === node,
        bytes: shard === this.#shard ? this.bytes : bytes,
        load,
      }));
    return { kind: "usage", load, replicas } as const;
  }

  /** Resolves with the kind of the first change so far, or else with the outlook. */
  async after(minutes: number) {
    for (let step = 0; step < 12 * minutes; step++) {
      this.#usedMs += 5000 * this.load;
      for (let n = 0; this.request && n < 1000 * this.load; n++) this.#loadSampler.note(this.request(n));
      await this.#runtime.pass(5000);
    }
    return this.changes[0]?.kind ?? this.#growth.report().plannedActions.get(this.#shard);
  }
}

const two = migrated(bootstrapped(3, 1), { kind: "split", shard: 0 });
const set = (state: DirectoryState, policy: object) => done(state, { kind: "setGrowth", ...policy });
const others = (values: object) => ({ others: { load: 0, bytes: MIB, isDown: false, ...values } });

test("a shard within its limits sends no requests", async () => {
  const leader = new Leader(bootstrapped(5, 1), 0, { bytes: 250 * MIB, load: 0.5 });
  expect([await leader.after(30), leader.questions]).toEqual([undefined, 0]);
});

describe("by bytes", () => {
  const large = { bytes: 1025 * MIB };

  test("a shard is split ten minutes after the last migration", async () => {
    const leader = new Leader(bootstrapped(3, 2), 0, large);
    expect(await leader.after(9)).toBe("large");
    leader.state = migrated(leader.state, { kind: "split", shard: 1 });
    expect(await leader.after(9)).toBe("large");
    expect(await leader.after(3)).toBe("split");
  });

  test.each([
    ["below the limit", bootstrapped(3, 1), { bytes: 1000 * MIB }, undefined],
    ["above a quarter of the limit, with an empty node", bootstrapped(4, 1), { bytes: 260 * MIB }, "split"],
    [
      "with nodes that do not respond",
      bootstrapped(4, 1),
      { bytes: 260 * MIB, ...others({ isDown: true }) },
      undefined,
    ],
    ["below the directory's limit", set(bootstrapped(3, 1), { bytesMax: 2048 * MIB }), large, undefined],
    ["turned off", set(bootstrapped(3, 1), { isAutomatic: false }), large, undefined],
    ["with four shards per node", bootstrapped(3, 12), large, "too-many-shards"],
    ["in one key", bootstrapped(3, 1), { ...large, keys: ["one"] }, "indivisible-data"],
    ["in one partitioned table", bootstrapped(3, 1), { ...large, keys: PARTITIONS }, "split"],
  ])("%s", async (_, state, values, expected) => {
    expect(await new Leader(state, 0, values).after(15)).toBe(expected);
  });
});

describe("by load", () => {
  test("a shard is split after five consecutive busy minutes", async () => {
    const leader = new Leader(bootstrapped(3, 1), 0);
    for (const [load, minutes] of [
      [0, 15],
      [0.95, 4],
      [0.5, 1],
      [0.95, 4],
    ]) {
      leader.load = load!;
      await leader.after(minutes!);
    }
    expect(await leader.after(0)).toBe("busy");
    expect(await leader.after(3)).toBe("split");
  });

  test("the split halves the requests, wherever their keys are", async () => {
    const map = keysOf(bootstrapped(3, 1));
    const hot = KEYS.filter((key) => map.hashOf(key) < 2 ** 29);
    const request = (n: number) => ({ writes: [{ key: hot[n % hot.length]! }], ranges: [] });
    const leader = new Leader(bootstrapped(3, 1), 0, { load: 0.95, request });
    await leader.after(12);
    const { spans } = leader.changes[0] as Extract<ShardChange, { kind: "split" }>;
    const share = hot.filter((key) => isWithin(spans!, map.hashOf(key))).length / hot.length;
    expect(Math.abs(share - 0.5)).toBeLessThan(0.1);
  });

  test("the split of busy partitions keeps each beside those of other tables with its number", async () => {
    const lines = PartitionLayout.of("lines", { by: ["shop"], count: 16 }).keys;
    const request = (n: number) => ({ keys: [PARTITIONS[n % 16]!, lines[n % 16]!], ranges: [] });
    const leader = new Leader(bootstrapped(3, 1), 0, { load: 0.95, request });
    await leader.after(12);
    const { spans } = leader.changes[0] as Extract<ShardChange, { kind: "split" }>;
    const moves = (key: string) => isWithin(spans!, keysOf(leader.state).hashOf(key));
    expect(lines.map(moves)).toEqual(PARTITIONS.map(moves));
    expect(Math.abs(lines.filter(moves).length - 8)).toBeLessThanOrEqual(1);
  });

  const twoKeys = (n: number) => ({ keys: [KEYS[n % 400]!, KEYS[(n + 7) % 400]!], ranges: [] });
  const scan = (n: number) => ({ ranges: [{ low: KEYS[n % 400]!, high: undefined, isHighIncluded: false }] });

  test.each([
    ["the other nodes are busy too", others({ load: 0.45 }), "no-idle-node"],
    ["the other nodes do not respond", others({ isDown: true }), "no-idle-node"],
    ["one key gets all requests", { request: () => oneKey(0) }, "indivisible-load"],
    ["transactions would need both halves", { request: twoKeys }, "indivisible-load"],
    ["scans would need both halves", { request: scan }, "indivisible-load"],
    ["the process is busy with something else", { request: undefined }, undefined],
  ])("not if %s", async (_, values, expected) => {
    expect(await new Leader(bootstrapped(3, 1), 0, { load: 0.95, ...values }).after(15)).toBe(expected);
  });
});

describe("merging", () => {
  test("happens after an hour, and a split restarts that hour", async () => {
    const leader = new Leader(two, 1);
    expect(await leader.after(58)).toBe("small");
    leader.state = migrated(two, { kind: "split", shard: 1 });
    expect(await leader.after(58)).toBe("small");
    await leader.after(4);
    expect(leader.changes[0]).toEqual({ kind: "merge", shard: 1, into: 0 });
  });

  test.each([
    ["too large together", two, 1, { bytes: 70 * MIB, ...others({ bytes: 70 * MIB }) }, undefined],
    ["too busy together", two, 1, { load: 0.15, ...others({ load: 0.15 }) }, undefined],
    ["the lower of the two", two, 0, {}, undefined],
    ["as many as at bootstrap", bootstrapped(3, 2), 1, {}, undefined],
    ["as many, and turned on", set(bootstrapped(3, 2), { isAutomatic: true }), 1, {}, "merge"],
    ["turned off", set(two, { isAutomatic: false }), 1, {}, undefined],
  ])("%s", async (_, state, shard, values, expected) => {
    expect(await new Leader(state, shard, values).after(65)).toBe(expected);
  });
});
