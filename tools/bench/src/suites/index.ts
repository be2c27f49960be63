/** All suites by name. */

import { clusterGoals, clusterGrowthGoals } from "../goals/cluster.ts";
import { splitGoals } from "../goals/dividing.ts";
import { coreGoals, durableGoals, growthGoals, keyGrowthGoals } from "../goals/embedded.ts";
import { failoverGoals } from "../goals/failover.ts";
import { filesGoals } from "../goals/files.ts";
import { flightGoals } from "../goals/flight.ts";
import type { GoalsOf } from "../goals/goal.ts";
import { liveGoals } from "../goals/live.ts";
import { loadGoals } from "../goals/load.ts";
import { rowsGoals } from "../goals/rows.ts";
import { sqlGoals } from "../goals/sql.ts";
import { threadsGoals } from "../goals/threads.ts";
import { workloadGoals } from "../goals/workloads.ts";
import { arrow } from "./arrow.ts";
import { checkers } from "./checkers.ts";
import { cluster } from "./cluster.ts";
import { clusterGrowth } from "./cluster-growth.ts";
import { core } from "./core.ts";
import { dividing, splitKeys } from "./dividing.ts";
import { durable } from "./durable.ts";
import { failover } from "./failover.ts";
import { files } from "./files.ts";
import { flight } from "./flight.ts";
import { growth } from "./growth.ts";
import { hashRing } from "./hash-ring.ts";
import { keyGrowth } from "./key-growth.ts";
import { live } from "./live.ts";
import { load } from "./load.ts";
import { memory } from "./memory.ts";
import { paxos } from "./paxos.ts";
import { paxosDurable } from "./paxos-durable.ts";
import { rows } from "./rows.ts";
import { sql } from "./sql.ts";
import type { Measure, Suite } from "./suite.ts";
import { threads } from "./threads.ts";
import { smallBank, tpcc, ycsb } from "./workloads/workloads.ts";

/**
 * @param full the minutes of a full run
 * @param quick the minutes with `--quick`
 */
function suite(measure: Measure, full: number, quick: number, goalsOf?: GoalsOf): Suite {
  return { measure, minutes: (options) => (options.quick === true ? quick : full), goalsOf };
}

const MINUTES_A_KILL = 0.1;

const memoryOverCommits: Measure = async (options) => ({
  ...(await memory(options)),
  curves: { x: "commits", y: "heap MiB", series: "phase" },
});

/** The suites in the order in which `all` runs them. The longest ones come last. */
export const suites: Readonly<Record<string, Suite>> = {
  core: suite(core, 2, 0.3, coreGoals),
  rows: suite(rows, 4, 1, rowsGoals),
  live: suite(live, 1.5, 0.7, liveGoals),
  threads: suite(threads, 4, 2, threadsGoals),
  growth: suite(growth, 0.7, 0.3, growthGoals),
  "key-growth": suite(keyGrowth, 3, 0.3, keyGrowthGoals),
  memory: suite(memoryOverCommits, 1, 0.1),
  durable: suite(durable, 1, 0.4, durableGoals),
  arrow: suite(arrow, 4, 1),
  files: suite(files, 2, 0.3, filesGoals),
  load: suite(load, 5, 1, loadGoals),
  sql: suite(sql, 8, 2, sqlGoals),
  flight: suite(flight, 3, 1, flightGoals),
  "hash-ring": suite((options) => hashRing(options), 0.5, 0.2),
  checkers: suite(({ quick }) => checkers(quick ? { transactions: 50_000, operations: 10_000 } : {}), 1, 0.1),
  paxos: suite(paxos, 1, 0.2),
  "paxos-durable": suite(paxosDurable, 2, 0.3),
  smallbank: suite(smallBank, 7, 3, workloadGoals),
  ycsb: suite(ycsb, 12, 5, workloadGoals),
  tpcc: suite(tpcc, 9, 2),
  cluster: suite(cluster, 12, 4, clusterGoals),
  "cluster-growth": suite(clusterGrowth, 8, 1, clusterGrowthGoals),
  dividing: suite(dividing, 5, 1, splitGoals),
  "dividing-keys": suite(splitKeys, 5, 1, splitGoals),
  failover: {
    measure: failover,
    goalsOf: failoverGoals,
    minutes: ({ quick, kills = quick === true ? 5 : 100 }) => 0.5 + kills * MINUTES_A_KILL,
  },
};
