/** The goals of each suite are computed from the right rows, and left out if a peer is missing. */
import { expect, test } from "vitest";
import { madeUpRow } from "../report/made-up-row.ts";
import type { MeasuredRow } from "../report/row.ts";
import { caseName, IN_FLIGHT, SUBJECTS } from "../suites/cluster.ts";
import { clusterGoals } from "./cluster.ts";
import { coreGoals, durableGoals, keyGrowthGoals } from "./embedded.ts";
import { failoverGoals } from "./failover.ts";

/** @param ours Khonsu's operations per second in the case */
const row = (name: string, subject: string, rate: number, ours: number): MeasuredRow =>
  madeUpRow(name, subject, rate, { ratio_to_khonsu: ours / rate });

test("the cluster: five times etcd, two thirds of its latency, its idle time, two thirds on the leader", () => {
  const operations = ["write", "writeBoth", "updateBoth"] as const;
  const rows = IN_FLIGHT.flatMap((inFlight) => {
    const ours = inFlight === 256 ? 50_000 : 9000;
    return operations.flatMap((operation) => {
      const name = caseName(operation, inFlight);
      return [
        row(name, SUBJECTS.khonsu, ours, ours),
        row(name, SUBJECTS.etcd, operation === "write" ? 4500 : 7000, ours),
        row(name, SUBJECTS.khonsuOnEtcd, 9000, ours),
      ];
    });
  });
  const idle = (subject: string, milliseconds: number) => ({
    "while nothing happens": subject,
    "CPU ms per second, all nodes": milliseconds,
  });
  const details = [
    idle(SUBJECTS.khonsu, 30),
    idle(SUBJECTS.etcd, 24),
    { what: "three nodes: all together", "of embedded %": 99, "of one node %": 99 },
    { what: "three nodes: the leader", "of embedded %": 10, "of one node %": 67 },
  ];
  const goals = clusterGoals({ rows, details });
  expect(goals.map(({ figure, isMet }) => [figure, isMet])).toEqual([
    ["2 ×", false],
    ["11.1 ×", true],
    ["1.29 ×", false],
    ["7.14 ×", true],
    ["1.29 ×", false],
    ["7.14 ×", true],
    ["2 ×", false],
    ["0.5 ×", true],
    ["0.778 ×", false],
    ["0.778 ×", false],
    ["1.25 ×", false],
    ["0.67 ×", true],
    ["0.1 ×", false],
  ]);
  const withoutEtcd = rows.filter((each) => each.subject !== SUBJECTS.etcd);
  expect(clusterGoals({ rows: withoutEtcd, details: [] })).toEqual([]);
});

test("core: transact and manual transactions against the peers; a missing peer is omitted", () => {
  const name = "2 reads + 2 writes over 10,000 keys";
  const rows = [
    row(name, "khonsu serializable", 1000, 1000),
    row(name, "khonsu serializable, manual begin and commit", 1200, 1000),
    row(name, "effect 4 TxRef", 40, 1000),
    row(name, "plain Map, no transactions", 10_000, 1000),
  ];
  expect(coreGoals({ rows, details: [] }).map(({ figure, isMet }) => [figure, isMet])).toEqual([
    ["25 ×; manually 30 ×", true],
    ["0.1 ×; manually 0.12 ×", false],
  ]);
});

test("durable: the latency of fdatasync, and every peer at 256 callers except the limit itself", () => {
  const [one, many] = ["commit of one write, 1 caller", "commit of one write, 256 callers"];
  const rows = [
    row(one, "khonsu on LevelStorage", 1000, 1000),
    row(one, "fdatasync of 293 bytes", 1250, 1000),
    row(many, "khonsu on LevelStorage", 1000, 1000),
    row(many, "fdatasync of 64955 bytes", 9000, 1000),
    row(many, "lmdb, flushed", 2000, 1000),
    row(many, "classic-level, sync", 100, 1000),
  ];
  expect(durableGoals({ rows, details: [] }).map(({ figure, isMet }) => [figure, isMet])).toEqual([
    ["1.25 ×", true],
    ["0.5 ×", false],
    ["10 ×", true],
  ]);
});

test("key-growth: from the first subject of a case to the last, except for the reference Map", () => {
  const rows = [
    row("keys", "10,000 keys", 1000, 1000),
    row("keys", "100,000 keys", 10, 1000),
    row("keys", "1,000,000 keys", 500, 1000),
    row("keys of a plain Map", "plain Map, 10000 keys", 1000, 1000),
    row("keys of a plain Map", "plain Map, 1000000 keys", 1, 1000),
    row("past commits", "none", 1000, 1000),
    row("past commits", "ten million", 990, 1000),
  ];
  expect(keyGrowthGoals({ rows, details: [] }).map(({ figure, isMet }) => [figure, isMet])).toEqual([
    ["2 ×", false],
    ["1.01 ×", true],
  ]);
});

test("failover: a hundred kills of both", () => {
  const of = (subject: string, kills: number) => ({
    subject,
    kills,
    "median pause ms": 500,
    "worst pause ms": 800,
  });
  const [goal] = failoverGoals({ rows: [], details: [of("khonsu", 100), of("etcd", 100)] });
  expect(goal).toMatchObject({
    figure: "khonsu: median 500 ms, worst 800 ms; etcd: median 500 ms, worst 800 ms",
    isMet: true,
  });
  expect(failoverGoals({ rows: [], details: [of("khonsu", 5), of("etcd", 5)] })[0]?.isMet).toBe(false);
  expect(failoverGoals({ rows: [], details: [of("khonsu", 100)] })[0]?.isMet).toBe(false);
});
