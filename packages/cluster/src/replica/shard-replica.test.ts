/** Tests which requests a replica rejects, and when it serves a read (TX-19, TX-22, TX-24). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import type { Consensus } from "../ports/consensus.ts";
import type { CommitRequest } from "../ports/messages.ts";
import type { Command } from "../shard/command.ts";
import { LATEST_VERSION } from "../shard/feature-versions.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import { HybridClock, MAX_AHEAD_DEFAULT_MS } from "../time/hybrid-clock.ts";
import { decodeCommand, encodeCommand } from "../wire/command-codec.ts";
import { ShardLog } from "./shard-log.ts";
import { DEFAULT_TIMEOUTS, ShardReplica } from "./shard-replica.ts";

function servingLog(): ShardLog {
  const log = new ShardLog(0, () => {});
  log.apply(0, encodeCommand({ kind: "featureVersion", version: LATEST_VERSION }));
  return log;
}

/** A replica whose log applies every proposal, and the list of those proposals. */
function replicaAt(wallClock: number, isLeader = true) {
  const log = servingLog();
  const proposed: Uint8Array[] = [];
  const barriers = { count: 0 };
  const consensus: Consensus = {
    propose: async (command) => log.apply(proposed.push(command), command),
    readBarrier: async () => void barriers.count++,
    status: () => ({ isLeader, leader: 1, applied: proposed.length }),
  };
  const replica = new ShardReplica({
    log,
    consensus,
    runtime: { now: () => 0, random: () => 0, schedule: () => () => {} },
    clock: new HybridClock(() => wallClock),
    callHome: async () => ({ kind: "unknown" }),
    timeouts: DEFAULT_TIMEOUTS,
  });
  return { replica, proposed, barriers, log };
}

const NOW_MS = 1_000_000;
const TOO_FAR = ((NOW_MS + MAX_AHEAD_DEFAULT_MS) * 2048 + 1) as CommitTimestamp;
const NONE = 0 as CommitTimestamp;

const empty: ShardTransaction = {
  isolation: "serializable",
  snapshot: NONE,
  proposed: NONE,
  observed: NONE,
  reads: [],
  ranges: [],
  writes: [],
  readBack: [],
};
const id = { birth: 1, random: 1, home: 0 };
const alone = { kind: "commit", id, participants: [0], votes: undefined } as const;

test.each<readonly [string, CommitRequest]>([
  ["birth", { ...alone, id: { ...id, birth: TOO_FAR }, request: empty }],
  ["proposed timestamp", { ...alone, request: { ...empty, proposed: TOO_FAR } }],
  ["observed timestamp", { ...alone, request: { ...empty, observed: TOO_FAR } }],
  [
    "snapshot of a prepare",
    {
      kind: "prepare",
      id: { ...id, home: 1 },
      participants: [0, 1],
      request: { ...empty, snapshot: TOO_FAR },
    },
  ],
])("a %s too far ahead of the leader's clock is rejected before anything is proposed", async (_, request) => {
  const { replica, proposed } = replicaAt(NOW_MS);
  expect(await replica.serve({ kind: "commit", request })).toMatchObject({ kind: "clock-skew" });
  expect(proposed).toEqual([]);
});

test("SH-17: raising the clock fails if it has shared a proposal that failed", async () => {
  const { replica, log } = replicaAt(NOW_MS);
  const { propose } = replica.consensus;
  replica.consensus.propose = () => {
    replica.consensus.propose = propose;
    return Promise.reject(new Error("no leader"));
  };
  const results = await Promise.allSettled([20, 10].map((at) => replica.advanceTo(at as CommitTimestamp)));
  expect(results.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  await Promise.all([10, 30, 20].map((at) => replica.advanceTo(at as CommitTimestamp)));
  expect(log.machine.clock).toBe(30);
});

test("a request that the clock admits is proposed", async () => {
  const { replica, proposed } = replicaAt(NOW_MS);
  const response = await replica.serve({ kind: "commit", request: { ...alone, request: empty } });
  expect(response).toMatchObject({ kind: "status", status: { kind: "committed" } });
  expect(proposed).toHaveLength(1);
});

test.each<readonly [string, CommitRequest]>([
  ["commit", { ...alone, id: { ...id, home: 1 }, request: empty }],
  ["prepare", { kind: "prepare", id: { ...id, home: 1 }, participants: [1, 2], request: empty }],
  ["acknowledgement", { kind: "acknowledge", id: { ...id, home: 1 }, participants: [0] }],
])("a %s for another shard is not proposed: in the log it would stop every replica", async (_, request) => {
  const { replica, proposed } = replicaAt(NOW_MS);
  const response = await replica.serve({ kind: "commit", request });
  expect(response).toMatchObject({ kind: "unavailable", message: expect.stringContaining("another shard") });
  expect(proposed).toEqual([]);
});

test("a range of rows is proposed with its feature version, although the client has not set it", async () => {
  const { replica, proposed } = replicaAt(NOW_MS);
  const rows = [{ key: "k", keyColumn: "id", rows: [], query: "" }];
  const request = { ...alone, request: { ...empty, isolation: "serializable", rows } } as const;
  await replica.serve({ kind: "commit", request });
  expect(proposed.map(decodeCommand)).toMatchObject([{ request: { rows, supportsTables: true } }]);
});

test.each<readonly [string, Partial<typeof empty>]>([
  ["an empty list of rows", { rows: [] }],
  ["a version that is too large", { reads: [{ key: "k", version: (2 ** 53) as CommitTimestamp }] }],
  [
    "reads under read committed",
    { isolation: "read-committed", ranges: [{ low: "a", high: "b", isHighIncluded: false }] },
  ],
])("a transaction with %s is not proposed, since no replica could decode it", async (_, parts) => {
  const { replica, proposed } = replicaAt(NOW_MS);
  const request = { ...alone, request: { ...empty, isolation: "serializable", ...parts } } as const;
  expect(await replica.serve({ kind: "commit", request })).toMatchObject({ kind: "unavailable" });
  expect(proposed).toEqual([]);
});

test.each([
  { isLeader: true, isFresh: false, barriers: 0 },
  { isLeader: false, isFresh: false, barriers: 1 },
  { isLeader: true, isFresh: true, barriers: 2 },
])("TX-19: a read above the clock advances it; %o", async ({ barriers, isFresh, isLeader }) => {
  const world = replicaAt(NOW_MS, isLeader);
  const at = 5 as CommitTimestamp;
  const time = { kind: "at-least", timestamp: at } as const;
  const request = { keys: ["k"], ranges: [] };
  for (let count = 0; count < 2; count++)
    expect(await world.replica.serve({ kind: "read", time, isFresh, request })).toMatchObject({ at });
  expect(world.proposed).toEqual([encodeCommand({ kind: "advance", timestamp: at })]);
  expect(world.barriers.count).toBe(barriers);
});

/** A leader at which a transaction of another home shard has prepared the deletion of "k". */
function replicaWithPrepared(statusAtHome: () => ShardStatus) {
  const log = servingLog();
  let index = 0;
  const apply = (command: Command) => log.apply(++index, encodeCommand(command));
  const elsewhere = { birth: 1, random: 1, home: 1 };
  const key = { key: "k", operation: { kind: "delete" }, onConflict: "fail", baseline: undefined } as const;
  const writes = [{ ...key, mergeBy: undefined, isConditional: false }];
  apply({ kind: "prepare", id: elsewhere, participants: [0, 1], request: { ...empty, writes } });
  const runtime = new ManualRuntime();
  const replica = new ShardReplica({
    log,
    consensus: {
      propose: async (command) => log.apply(++index, command),
      readBarrier: async () => {},
      status: () => ({ isLeader: true, leader: 1, applied: index }),
    },
    runtime,
    clock: new HybridClock(() => NOW_MS),
    callHome: async () => statusAtHome(),
    timeouts: DEFAULT_TIMEOUTS,
  });
  return { apply, elsewhere, replica, runtime };
}

const PREPARED = { kind: "prepared", value: { timestamp: 1 as CommitTimestamp, ignored: [] } } as const;
const COMMITTED = { kind: "committed", value: { timestamp: 9 as CommitTimestamp, ignored: [] } } as const;

/**
 * A transaction is committed at its home and prepared here when a reader begins, which therefore must see it;
 * its decision arrives while the reader waits, at a timestamp above the clock that the reader took for its
 * snapshot.
 */
test("TX-22: a read is not the newest if a transaction committed above it while it waited", async () => {
  const { apply, elsewhere, replica, runtime } = replicaWithPrepared(() => PREPARED);
  const responding = replica.serve({
    kind: "read",
    time: { kind: "at-least", timestamp: NONE },
    isFresh: true,
    request: { keys: ["k"], ranges: [] },
  });
  await runtime.pass(0);
  apply({ kind: "decide", id: elsewhere, outcome: COMMITTED });
  await runtime.pass(100);
  expect(await responding).toMatchObject({ kind: "read", at: 1, isNewest: false, entries: [{ version: 0 }] });
});

test("TX-24: each read under read committed asks the home shard again", async () => {
  let status: ShardStatus = PREPARED;
  const { replica } = replicaWithPrepared(() => status);
  const [time, request] = [{ kind: "newest", timestamp: NONE } as const, { keys: ["k"], ranges: [] }];
  const read = () => replica.serve({ kind: "read", time, isFresh: false, request });
  expect(await read()).toMatchObject({ entries: [{ version: 0 }] });
  status = COMMITTED;
  expect(await read()).toMatchObject({ entries: [{ version: 9 }] });
});
