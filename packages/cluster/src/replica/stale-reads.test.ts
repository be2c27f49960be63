/** Tests the data age that a replica reports, and how long it waits for other replicas (TX-35). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import { ShardDriver } from "../../test/shard-driver.ts";
import type { Consensus } from "../ports/consensus.ts";
import { HybridClock } from "../time/hybrid-clock.ts";
import { encodeCommand } from "../wire/command-codec.ts";
import { ShardLog } from "./shard-log.ts";
import { StaleReads } from "./stale-reads.ts";

const EPOCH_MS = 1_000_000;
const at = (milliseconds: number) => ((EPOCH_MS + milliseconds) * 2048) as CommitTimestamp;

type Barrier = "passes" | "hangs" | "fails";

function openReplica() {
  const runtime = new ManualRuntime();
  const log = new ShardLog(0, () => {});
  const wall = { offsetMs: 0 };
  const elapsed = () => runtime.now();
  const clock = new HybridClock(() => EPOCH_MS + elapsed() + wall.offsetMs, undefined, elapsed);
  const others: { barrier: Barrier; isReplaying: boolean } = { barrier: "passes", isReplaying: false };
  const consensus: Consensus = {
    propose: async (command) => log.apply(1, command),
    readBarrier: () => {
      if (others.barrier === "hangs") return new Promise(() => {});
      return others.barrier === "fails" ? Promise.reject(new Error("no majority")) : Promise.resolve();
    },
    status: () => ({ isLeader: false, leader: 2, applied: 1, isReplaying: others.isReplaying }),
  };
  const advance = async (timestamp: CommitTimestamp) => {
    log.apply(1, encodeCommand({ kind: "advance", timestamp }));
  };
  const reads = new StaleReads({ log, consensus, runtime, clock, advance });
  /** The response, and how long it took. */
  const reach = async (since = 0, cut: readonly CommitTimestamp[] = []) => {
    const began = runtime.now();
    let answer: unknown;
    let took = 0;
    void reads.reach({ kind: "reach", since: since as CommitTimestamp, cut }).then((each) => {
      answer = each;
      took = runtime.now() - began;
    });
    await runtime.pass(1000);
    return { answer, took };
  };
  const shard = new ShardDriver(0);
  shard.machine = log.machine;
  return { advance, clock, others, reach, runtime, shard, wall };
}

test("a replica that reaches a quorum is up to date and advances to the requested timestamp", async () => {
  const { reach } = openReplica();
  expect(await reach(at(-50))).toEqual({ answer: { kind: "reach", upTo: at(-50), ageMs: 0 }, took: 0 });
});

test.each<Barrier>(["hangs", "fails"])(
  "if the barrier %s, the age grows, and the wait is short",
  async (barrier) => {
    const { others, reach, runtime } = openReplica();
    await reach(at(0));
    others.barrier = barrier;
    const first = await reach();
    expect(first.took).toBeLessThanOrEqual(250);
    await runtime.pass(5000);
    const { answer, took } = await reach();
    expect(answer).toEqual({ kind: "reach", upTo: at(0), ageMs: 7000 + took });
    expect(took).toBeLessThanOrEqual(20);
  },
);

test("a commit that is hidden because other shards do not show it counts as missing since its commit time", async () => {
  const { reach, shard } = openReplica();
  shard.commit({ puts: { a: "" }, proposed: at(-399) });
  await reach(at(-50));
  // The helper advances time by a second after each request.
  const { answer } = await reach(0, [at(-400)]);
  expect(answer).toEqual({ kind: "reach", upTo: at(-400), ageMs: 1400 });
});

test("a cut below the clock adds no age if it hides no commit", async () => {
  const { reach, shard } = openReplica();
  shard.commit({ puts: { a: "" }, proposed: at(-57_000) });
  await reach(at(0));
  expect((await reach(0, [at(-57_000)])).answer).toEqual({ kind: "reach", upTo: at(-57_000), ageMs: 1000 });
  // Its home shard may have committed this one.
  shard.prepare({ puts: { a: "" }, home: 1 });
  expect((await reach(0, [at(-57_000)])).answer).toMatchObject({ ageMs: 2000 });
  await reach();
  expect((await reach(0, [at(-57_000)])).answer).toMatchObject({ ageMs: 4000 });
});

test("after a restart without a quorum, the age is derived from the log, unless the log is empty", async () => {
  const { advance, others, reach } = openReplica();
  others.barrier = "fails";
  expect((await reach()).answer).toMatchObject({ kind: "unavailable" });
  await advance(at(-3000));
  expect((await reach()).answer).toEqual({ kind: "reach", upTo: at(-3000), ageMs: 4000 });
});

test("TX-46: a replica that is replaying refuses at once, so that the next one is asked", async () => {
  const { others, reach } = openReplica();
  await reach(at(0));
  Object.assign(others, { barrier: "hangs", isReplaying: true });
  expect(await reach()).toMatchObject({ answer: { kind: "unavailable" }, took: 0 });
});

test("the time for which the machine has slept counts towards the age", async () => {
  const { others, reach, wall } = openReplica();
  await reach(at(0));
  others.barrier = "fails";
  wall.offsetMs = 3_600_000;
  expect((await reach()).answer).toMatchObject({ ageMs: 3_601_000 });
});

test.each([
  ["far behind the log", -60_000, 10 ** 12],
  ["too far ahead to be followed", 4e10, 4e10],
])("after a restart without a majority, a clock that is %s gives no low age", async (_, offsetMs, ageMs) => {
  const { advance, clock, others, reach, wall } = openReplica();
  others.barrier = "fails";
  await advance(at(0));
  clock.merge(at(0));
  wall.offsetMs = offsetMs;
  expect((await reach()).answer).toMatchObject({ ageMs });
});
