/** The goals of the suite `load`: CPU time beside DuckDB, memory, and growth with the rows. */
import type { Detail } from "../report/row.ts";
import { type Goal, type GoalsOf, ratioGoal } from "./goal.ts";

const GOAL_ROWS = 2_000_000;

export const loadGoals: GoalsOf = ({ details }) =>
  details.flatMap((load) => {
    const smaller = details.find(
      ({ format, rows }) => format === load.format && 10 * Number(rows) === load.rows,
    );
    const goals = load.rows === GOAL_ROWS ? goalsOfLoad(load) : [];
    if (smaller === undefined) return goals;
    const growth = cpuSeconds(load) / cpuSeconds(smaller);
    return [
      ...goals,
      ratioGoal(`${load.format}: ten times the rows take at most 12 × the CPU time`, growth, { atMost: 12 }),
    ];
  });

function goalsOfLoad(load: Detail): Goal[] {
  const { format, "DuckDB CPU s": duckdb, "client peak MB": peak } = load;
  const held = Number(load["node holds MB"]) / Number(load["columns MB"]);
  const speed = `${format}: client and node take at most 2 × DuckDB's CPU time`;
  return [
    ...(typeof duckdb === "number" ? [ratioGoal(speed, cpuSeconds(load) / duckdb, { atMost: 2 })] : []),
    { goal: `${format}: the client stays below 300 MB`, figure: `${peak} MB`, isMet: Number(peak) < 300 },
    ratioGoal(`${format}: the node holds the table in at most 1.6 × its columns`, held, { atMost: 1.6 }),
  ];
}

function cpuSeconds(load: Detail): number {
  return Number(load["client CPU s"]) + Number(load["node CPU s"]);
}
