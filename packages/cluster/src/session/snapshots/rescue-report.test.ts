/** Tests which commits a rescue reports as partial, in doubt or unchecked (TX-47, TX-48). */
import type { CommitTimestamp } from "@khonsu/core/isolation";
import { expect, test } from "vitest";
import { type RescuedShard, RescueReport } from "./rescue-report.ts";

const at = (timestamp: number) => timestamp as CommitTimestamp;
type Prepared = RescuedShard["prepared"][number];

const idAt = (home: number) => ({ home, birth: 1, random: 1 }) as Prepared["id"];

const prepared = (more: Partial<Prepared>): Prepared => ({
  id: idAt(0),
  timestamp: at(9),
  participants: [0, 1],
  keys: ["k"],
  isForgotten: false,
  ...more,
});

/** Shard 0 works and is read at 100. Shard 1 has stopped at 10. */
function reportOf(commits: number[], knownFrom: number, stopped: Prepared[], working: Prepared[] = []) {
  const shared = [{ shard: 1, knownFrom: at(knownFrom), commits: commits.map(at) }];
  return new RescueReport([
    { shard: 0, readAt: at(100), ageMs: 0, hasMajority: true, shared, prepared: working },
    { shard: 1, readAt: at(10), ageMs: 90, hasMajority: false, shared: [], prepared: stopped },
  ]);
}

test("a completed transaction accounts for one commit of its timestamp", () => {
  const completed = [11, 12].map((timestamp) => prepared({ committedAt: at(timestamp) }));
  const { doubtful, partial, unchecked } = reportOf([11, 12, 12, 13], 10, completed);
  expect([partial.map(({ timestamp }) => timestamp), doubtful, unchecked]).toEqual([[12, 13], [], []]);
});

test("the period that a checkpoint has replaced is unchecked", () => {
  expect(reportOf([], 50, []).unchecked).toEqual([{ shard: 1, other: 0, after: 10, upTo: 50 }]);
});

test("a forgotten outcome is in doubt only at a replica that may lag", () => {
  const forgotten = prepared({ isForgotten: true });
  const { doubtful } = reportOf([], 0, [forgotten, prepared({})], [forgotten]);
  expect(doubtful).toEqual([{ shard: 1, timestamp: 9, keys: ["k"] }]);
});

test("a forgotten outcome is in doubt at a current replica if the home has no majority", () => {
  const { doubtful } = reportOf([], 0, [], [prepared({ id: idAt(1), isForgotten: true })]);
  expect(doubtful).toEqual([{ shard: 0, timestamp: 9, keys: ["k"] }]);
});

test("a completed transaction is partial if another participant never received it", () => {
  const completed = prepared({ id: idAt(1), committedAt: at(20) });
  const report = reportOf([], 0, [], [completed]);
  report.noteResponse(0, { entries: [{ key: "k", version: at(20) }], ranges: [] } as never);
  expect(report.partial).toEqual([
    { timestamp: 20, presentIn: new Set([0]), missingIn: new Set([1]), keys: new Set(["k"]) },
  ]);
  expect(reportOf([], 0, [completed], [completed]).partial).toEqual([]);
});
