/** The goals of the suite `live`. */
import { CORE_BUNDLE } from "../browser/bundle-size.ts";
import { SUBJECTS } from "../suites/live.ts";
import { type Goal, type GoalsOf, ratioGoal, rowOf } from "./goal.ts";

/** The same bundle before declared tables, indexes and live queries. */
const FORMER_CORE_KB = 60;

export const liveGoals: GoalsOf = ({ rows, details }) => {
  const goals: Goal[] = [];
  const add = (goal: string, ratio: number | undefined, bound: Parameters<typeof ratioGoal>[2]) => {
    if (ratio !== undefined && !Number.isNaN(ratio)) goals.push(ratioGoal(goal, ratio, bound));
  };
  const ratioOf = (subject: string) => rowOf(rows, "", subject)?.ratio_to_khonsu;
  const counts = details.find((detail) => "reruns" in detail);
  const core = details.find(({ bundle }) => bundle === CORE_BUNDLE);
  add("a commit beside 10,000 live queries: at most 1.5 × its time with none", ratioOf(SUBJECTS.commits), {
    atMost: 1.5,
  });
  add("reruns for each commit: at most 1", Number(counts?.reruns) / Number(counts?.commits), { atMost: 1 });
  add("a change in Chromium: at least as fast as Dexie", ratioOf(SUBJECTS.dexie), { atLeast: 1 });
  add(`${CORE_BUNDLE}: at most 1.25 × ${FORMER_CORE_KB} kB`, Number(core?.["gzipped kB"]) / FORMER_CORE_KB, {
    atMost: 1.25,
  });
  return goals;
};
