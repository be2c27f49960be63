/** The goals of the suite `rows`: transactions on rows beside SQLite, whole reads, and memory. */
import type { Detail, MeasuredRow } from "../report/row.ts";
import { type Goal, type GoalsOf, ratioGoal, rowOf } from "./goal.ts";

const EVERYDAY_MEAN = 2.5;
const EVERYDAY_LOWEST = 1.7;
const VARIANT_MEAN = 2;
const WHOLE_READ = 1.1;
const MEMORY = 1.5;

export const rowsGoals: GoalsOf = ({ rows, details }) => [
  ...details.filter((detail) => "group" in detail).flatMap(besideSqlite),
  ...wholeReads(rows),
  ...details
    .filter((detail) => "× plain columns" in detail)
    .slice(-1)
    .map((detail) => {
      const ratio = Number(detail["× plain columns"]);
      return ratioGoal(`memory: at most ${MEMORY} × that of the columns`, ratio, { atMost: MEMORY });
    }),
];

function besideSqlite(summary: Detail): Goal[] {
  const goal = (figure: string, atLeast: number) =>
    ratioGoal(
      `${summary.group}: ${figure} at least ${atLeast} × node:sqlite`,
      Number(summary[`${figure} × SQLite`]),
      { atLeast },
    );
  if (summary.group !== "everyday") return [goal("geometric mean", VARIANT_MEAN)];
  return [goal("geometric mean", EVERYDAY_MEAN), goal("lowest", EVERYDAY_LOWEST)];
}

function wholeReads(rows: readonly MeasuredRow[]): Goal[] {
  const plain = rowOf(rows, "sum of a column", "untouched Arrow");
  if (plain === undefined) return [];
  const goal = `sum of a column after 1 % changed: at most ${WHOLE_READ} × the time over untouched Arrow`;
  return [ratioGoal(goal, 1 / plain.ratio_to_khonsu, { atMost: WHOLE_READ })];
}
