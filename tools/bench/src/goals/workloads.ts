/** The goals of the suites `smallbank` and `ycsb`: the embedded store is ahead of SQLite and lmdb. */
import { type GoalsOf, ratioGoal } from "./goal.ts";

export const workloadGoals: GoalsOf = ({ rows }) =>
  ["node:sqlite", "lmdb"].flatMap((peer) => {
    const ratios = rows.filter(({ subject }) => subject.startsWith(peer)).map((row) => row.ratio_to_khonsu);
    if (ratios.length === 0) return [];
    return [
      ratioGoal(`embedded, the worst of all workloads: ahead of ${peer}`, Math.min(...ratios), {
        atLeast: 1,
      }),
    ];
  });
