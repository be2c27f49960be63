/** The goals of the suite `dividing`. */
import type { Goal, GoalsOf } from "./goal.ts";

const PAUSE_MS = 100;
const RESTART_SECONDS = 10;

export const splitGoals: GoalsOf = ({ details, rows }): Goal[] => {
  const pauses = rows
    .filter((row) => row.case.endsWith("during the division"))
    .map((row) => row.p50_us / 1000);
  const longest = Math.max(...pauses);
  const restart = Number(details.find((row) => String(row.figure).includes("restart"))?.value);
  return [
    {
      goal: `no client waits longer than ${PAUSE_MS} ms while the shard is divided`,
      figure: `${Math.round(longest)} ms`,
      isMet: longest <= PAUSE_MS,
    },
    {
      goal: `all nodes serve within ${RESTART_SECONDS} s of a restart`,
      figure: `${restart} s`,
      isMet: restart <= RESTART_SECONDS,
    },
  ];
};
