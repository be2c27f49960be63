/** What partitions cost an operation by key, and how they divide order entry among nodes. */
import { Contest } from "../orders/contest.ts";
import { scaleOf } from "../orders/workload/distributions.ts";
import { embeddedByKey, nodeByKey } from "../partitions/by-key.ts";
import { distantNodes, fourthNode, threeNodes, threeReplicas } from "../partitions/order-entry.ts";
import { count } from "../report/count.ts";
import type { SuiteResult } from "../report/row.ts";
import { measureGroups } from "./groups.ts";
import type { SuiteOptions } from "./suite.ts";

const WAREHOUSES = 24;
const FULL = { items: 5000, operations: 5000, rounds: 5, seconds: 3, warmSeconds: 1, compileSeconds: 40 };
const QUICK = { items: 1000, operations: 1000, rounds: 3, seconds: 1, warmSeconds: 0, compileSeconds: 3 };

type Group = (options: SuiteOptions, plan: typeof FULL) => Promise<SuiteResult>;

function inContest(measure: (contest: Contest) => Promise<SuiteResult>): Group {
  return async ({ progress, rows }, { items, ...lengths }) => {
    await using contest = new Contest({ ...lengths, scale: scaleOf(WAREHOUSES, rows ?? items), progress });
    return await measure(contest);
  };
}

function byKey(measure: typeof embeddedByKey, factor: number): Group {
  return async ({ progress }, { operations, rounds }) => ({
    rows: await measure(factor * operations, { suite: "partitions", rounds, progress }),
    details: [],
  });
}

/** By their names for `--only`. */
const GROUPS: Readonly<Record<string, Group>> = {
  embedded: byKey(embeddedByKey, 60),
  "one-node": byKey(nodeByKey, 1),
  "three-nodes": inContest(threeNodes),
  "three-replicas": inContest(threeReplicas),
  "distant-nodes": inContest(distantNodes),
  "fourth-node": inContest(fourthNode),
};

export const PARTITION_GROUPS: readonly string[] = Object.keys(GROUPS);

export async function partitions(options: SuiteOptions): Promise<SuiteResult> {
  const plan = options.quick ? QUICK : FULL;
  return {
    ...(await measureGroups(GROUPS, options.only, options, plan)),
    notes: [
      `Order entry has ${WAREHOUSES} warehouses and ${count(options.rows ?? plan.items)} items, in 16 partitions.`,
      "Each shard has one replica unless stated. All nodes share this machine, so their rates show no speed-up.",
    ],
  };
}
