/** The goal of the suite `files`: Khonsu's speed against DuckDB's on one thread. */
import { type GoalsOf, ratioGoal } from "./goal.ts";

export const filesGoals: GoalsOf = ({ rows }) =>
  rows
    .filter(({ subject }) => subject.startsWith("duckdb"))
    .map((peer) =>
      ratioGoal(`${peer.case}: at least half of DuckDB's rows per second`, peer.ratio_to_khonsu, {
        atLeast: 0.5,
      }),
    );
