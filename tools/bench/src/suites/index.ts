/** All suites by name. */

import { calls } from "./calls.ts";
import { cluster } from "./cluster.ts";
import { core } from "./core.ts";
import { durable } from "./durable.ts";
import { failover } from "./failover.ts";
import { files } from "./files.ts";
import { flight } from "./flight.ts";
import { helpDesk } from "./helpdesk.ts";
import { jobs } from "./jobs.ts";
import { live } from "./live.ts";
import { load } from "./load.ts";
import { memory } from "./memory.ts";
import { minutesOfOrders, orders } from "./orders.ts";
import { partitions } from "./partitions.ts";
import { rows } from "./rows.ts";
import { rules } from "./rules.ts";
import { scaling } from "./scaling.ts";
import { shapes } from "./shapes.ts";
import { split, splitKeys } from "./split.ts";
import { sql } from "./sql.ts";
import { statements } from "./statements.ts";
import type { Measure, Suite } from "./suite.ts";
import { threads } from "./threads.ts";
import { smallBank, ycsb } from "./workloads/workloads.ts";

/**
 * @param full the minutes of a full run
 * @param quick the minutes with `--quick`
 */
function suite(measure: Measure, full: number, quick: number): Suite {
  return { measure, minutes: (options) => (options.quick === true ? quick : full) };
}

const MINUTES_A_KILL = 0.1;

/** The suites in the order in which `all` runs them. The longest ones come last. */
export const suites: Readonly<Record<string, Suite>> = {
  core: suite(core, 2, 0.3),
  rows: suite(rows, 4, 1),
  rules: suite(rules, 0.8, 0.4),
  live: suite(live, 1.5, 0.7),
  threads: suite(threads, 4, 2),
  scaling: suite(scaling, 0.7, 0.3),
  durable: suite(durable, 1, 0.4),
  files: suite(files, 2, 0.3),
  jobs: suite(jobs, 1.4, 0.8),
  calls: suite(calls, 3.5, 0.9),
  load: suite(load, 3.5, 1),
  sql: suite(sql, 8, 2),
  statements: suite(statements, 0.6, 0.2),
  flight: suite(flight, 3, 1),
  helpdesk: suite(helpDesk, 4, 0.8),
  memory: suite(memory, 6, 0.6),
  shapes: suite(shapes, 6, 1),
  smallbank: suite(smallBank, 7, 3),
  orders: { measure: orders, minutes: minutesOfOrders },
  partitions: suite(partitions, 9, 3),
  ycsb: suite(ycsb, 12, 5),
  cluster: suite(cluster, 20, 4.5),
  split: suite(split, 5, 1),
  "split-keys": suite(splitKeys, 5, 1),
  failover: {
    measure: failover,
    minutes: ({ quick, kills = quick === true ? 5 : 100 }) => 0.5 + kills * MINUTES_A_KILL,
  },
};
