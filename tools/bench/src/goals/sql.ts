/**
 * The goals of the suite `sql`: CPU time against DuckDB's and an earlier release's, and a client's memory.
 */
import type { Detail } from "../report/row.ts";
import { CLIENT_MB } from "../suites/sql-client.ts";
import { CPU_RATIO } from "../suites/sql-cpu.ts";
import { type Goal, type GoalsOf, ratioGoal } from "./goal.ts";

const CLIENT_MB_MAX = 150;
/** Two runs of the same code differ by this much. */
const SAME = 1.05;

export const sqlGoals: GoalsOf = ({ details }) => details.flatMap((detail) => goalOf(detail) ?? []);

function goalOf(detail: Detail): Goal | undefined {
  const [name, subject, ratio] = [String(detail.case), detail.subject, Number(detail[CPU_RATIO])];
  if (CLIENT_MB in detail) {
    const megabytes = Number(detail[CLIENT_MB]);
    const goal = `${name}: the client takes less than ${CLIENT_MB_MAX} MB`;
    return { goal, figure: `${megabytes} MB`, isMet: megabytes < CLIENT_MB_MAX };
  }
  if (subject === "baseline")
    return ratioGoal(`${name}: no slower than the baseline`, ratio, { atMost: SAME });
  if (subject !== "duckdb, primary key") return undefined;
  const atMost = name.includes(", prepared") ? 1 : 2;
  return ratioGoal(`${name}: at most ${atMost} × DuckDB's CPU time`, ratio, { atMost });
}
