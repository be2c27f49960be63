/**
 * The goals of the suite `cluster`. They compare Khonsu with etcd, and the leader with a node that replicates
 * nothing.
 */
import type { Operation } from "../cluster/client-messages.ts";
import type { Detail, MeasuredRow } from "../report/row.ts";
import { caseName, SUBJECTS } from "../suites/cluster.ts";
import { type Goal, type GoalsOf, ratioGoal, rowOf } from "./goal.ts";

/** The writing operations, and how the goals name them. */
const WRITING: readonly (readonly [Operation, string])[] = [
  ["write", "writes of one key"],
  ["writeBoth", "writes of two keys"],
  ["updateBoth", "reads and writes of two keys"],
];
/** Khonsu's operations per second as a multiple of etcd's, for many in flight. */
const RATE = 5;
const MANY = [64, 256] as const;
/** Khonsu's throughput on top of etcd, as a multiple of that of clients that write to etcd directly. */
const THROUGH_ETCD = 3;
const GROWTH = 1.3;
const LATENCY = 2 / 3;
const REPLICATED_PERCENT = 200 / 3;

export const clusterGoals: GoalsOf = ({ rows, details }) => [
  ...WRITING.flatMap(([operation, name]) => rateGoals(rows, operation, name)),
  ...throughEtcd(rows),
  ...WRITING.flatMap(([operation, name]) => latencyGoal(rows, operation, name)),
  ...idleGoal(details),
  ...replication(details),
];

/** The goal of the suite `cluster-growth`. */
export const clusterGrowthGoals: GoalsOf = ({ rows }) =>
  rows.slice(1).map(({ subject, ratio_to_khonsu: ratio }) => {
    const goal = `a commit among ${subject.split(", ").at(-1)}: at most ${GROWTH} × as slow as among 10,000`;
    return ratioGoal(goal, ratio, { atMost: GROWTH });
  });

function rateGoals(rows: readonly MeasuredRow[], operation: Operation, name: string): Goal[] {
  return MANY.flatMap((inFlight) => {
    const etcd = rowOf(rows, caseName(operation, inFlight), SUBJECTS.etcd);
    if (etcd === undefined) return [];
    const goal = `${name} a second, ${inFlight} in flight: at least ${RATE} × etcd's`;
    return [ratioGoal(goal, etcd.ratio_to_khonsu, { atLeast: RATE })];
  });
}

function throughEtcd(rows: readonly MeasuredRow[]): Goal[] {
  const name = caseName("write", 64);
  const direct = rowOf(rows, name, SUBJECTS.etcd);
  const through = rowOf(rows, name, SUBJECTS.khonsuOnEtcd);
  if (direct === undefined || through === undefined) return [];
  const goal = `writes per second with the logs in etcd, 64 in flight: at least ${THROUGH_ETCD} × those of etcd's own clients`;
  return [ratioGoal(goal, through.ops_per_s / direct.ops_per_s, { atLeast: THROUGH_ETCD })];
}

function latencyGoal(rows: readonly MeasuredRow[], operation: Operation, name: string): Goal[] {
  const ours = rowOf(rows, caseName(operation, 1), SUBJECTS.khonsu);
  const etcd = rowOf(rows, caseName(operation, 1), SUBJECTS.etcd);
  if (ours === undefined || etcd === undefined) return [];
  const goal = `latency of ${name}, 1 in flight, median: at most two thirds of etcd's`;
  return [ratioGoal(goal, ours.p50_us / etcd.p50_us, { atMost: LATENCY })];
}

/** Compares the CPU time of all nodes while idle. */
function idleGoal(details: readonly Detail[]): Goal[] {
  const idle = (subject: string): number => {
    const row = details.find((each) => each["while nothing happens"] === subject);
    return Number(row?.["CPU ms per second, all nodes"] ?? Number.NaN);
  };
  const ratio = idle(SUBJECTS.khonsu) / idle(SUBJECTS.etcd);
  if (Number.isNaN(ratio)) return [];
  return [ratioGoal("CPU time while nothing happens: at most etcd's", ratio, { atMost: 1 })];
}

/** The unreplicated write is one on a single node, or one in the embedded store, which has no network. */
function replication(details: readonly Detail[]): Goal[] {
  const leader = details.find((row) => Object.values(row).includes("three nodes: the leader"));
  if (leader === undefined) return [];
  const beside = (what: string, column: string): Goal => {
    const percent = Number(leader[column]);
    const goal = `writes per CPU second on the leader: at least two thirds of ${what}`;
    return ratioGoal(goal, percent / 100, { atLeast: REPLICATED_PERCENT / 100 });
  };
  return [
    beside("those of one node that replicates nothing", "of one node %"),
    beside("those of the embedded store", "of embedded %"),
  ];
}
