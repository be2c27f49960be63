/** Tests the commit without a coordinator, and when a coordinator takes over. */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { ManualRuntime } from "../../test/manual-runtime.ts";
import type { CommitResult } from "../ports/shard-access.ts";
import type { ShardStatus } from "../shard/state-machine.ts";
import type { ShardTransaction } from "../shard/transaction.ts";
import { OnePhaseCommits } from "./one-phase-commits.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;
const ID = { birth: 1, random: 2, home: 3 };
const REQUEST: ShardTransaction = {
  isolation: "serializable",
  snapshot: at(0),
  proposed: at(1),
  observed: at(0),
  reads: [],
  ranges: [],
  writes: [],
  readBack: [],
};
const HERE: CommitResult = { kind: "committed", value: { timestamp: at(5), ignored: [] } };
const ELSEWHERE: CommitResult = { kind: "committed", value: { timestamp: at(7), ignored: [] } };

/** @param certify the behaviour of shard 3's replica as leader; undefined if it is not the leader */
function setUp(certify: (() => Promise<ShardStatus> | undefined) | undefined) {
  const runtime = new ManualRuntime();
  const commits = new OnePhaseCommits(
    (shard) => (certify && shard === 3 ? { certify } : undefined),
    runtime,
    250,
  );
  const world = { coordinators: 0, results: [] as CommitResult[], runtime };
  const coordinate = async () => {
    world.coordinators++;
    return ELSEWHERE;
  };
  void commits.commit(ID, REQUEST, coordinate).then((result) => world.results.push(result));
  return world;
}

test("the local shard's decision is reported without a coordinator", async () => {
  const world = setUp(async () => HERE);
  await world.runtime.pass(10_000);
  expect(world).toMatchObject({ coordinators: 0, results: [HERE] });
});

test.each<readonly [string, (() => Promise<ShardStatus> | undefined) | undefined]>([
  ["the shard's leader is on another node", undefined],
  ["a timestamp is too far ahead", () => undefined],
  ["it refuses", async () => ({ kind: "refused", reason: { kind: "timestamp-limit" } })],
  ["it knows nothing", async () => ({ kind: "unknown" })],
  ["it cannot tell", async () => Promise.reject(new Error("the leader has changed"))],
])("a coordinator takes over when %s", async (_, certify) => {
  const world = setUp(certify);
  await world.runtime.pass(0);
  expect(world).toMatchObject({ coordinators: 1, results: [ELSEWHERE] });
});

test("a coordinator takes over after a timeout, and a late outcome is not reported", async () => {
  let decide = (_: ShardStatus): void => {};
  const world = setUp(() => new Promise((resolve) => (decide = resolve)));
  await world.runtime.pass(249);
  expect(world).toMatchObject({ coordinators: 0, results: [] });
  await world.runtime.pass(1);
  expect(world).toMatchObject({ coordinators: 1, results: [ELSEWHERE] });
  decide(HERE);
  await world.runtime.pass(1000);
  expect(world).toMatchObject({ coordinators: 1, results: [ELSEWHERE] });
});
