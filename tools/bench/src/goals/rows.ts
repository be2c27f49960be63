/** The goals of the suite `rows`: transactions on rows beside SQLite and lmdb, and whole reads. */
import type { MeasuredRow } from "../report/row.ts";
import { type Goal, type GoalsOf, ratioGoal, rowOf } from "./goal.ts";

const TWO_ROWS = 5;
const INDEXES = 2;
const OPEN_AT_A_TIME = 1.5;
const WHOLE_READ = 1.1;
const MEMORY = 1.5;

export const rowsGoals: GoalsOf = ({ rows, details }) => [
  ...rows.flatMap((row) => besidePeers(row)),
  ...concurrency(rows),
  ...wholeReads(rows),
  ...details.slice(-1).map((detail) => {
    const ratio = Number(detail["× plain columns"]);
    return ratioGoal(`memory: at most ${MEMORY} × that of the columns`, ratio, { atMost: MEMORY });
  }),
];

function besidePeers({ case: name, subject, ratio_to_khonsu: ratio }: MeasuredRow): Goal[] {
  const isSqlite = subject.startsWith("node:sqlite");
  if (name.startsWith("read and change a row of") && isSqlite) {
    return [ratioGoal(`${name}: faster than node:sqlite in memory`, ratio, { atLeast: 1 })];
  }
  if (isSqlite && /^(get by|insert|update with)/.test(name)) {
    return [ratioGoal(`${name}: at least ${INDEXES} × as fast as node:sqlite`, ratio, { atLeast: INDEXES })];
  }
  if (!name.startsWith("read and change two rows of") || !(isSqlite || subject.startsWith("lmdb"))) return [];
  const peer = isSqlite ? "node:sqlite" : "lmdb";
  return [ratioGoal(`${name}: at least ${TWO_ROWS} × as fast as ${peer}`, ratio, { atLeast: TWO_ROWS })];
}

function concurrency(rows: readonly MeasuredRow[]): Goal[] {
  const beside = rows.find(({ subject }) => subject.endsWith("16 open at a time"));
  if (beside === undefined) return [];
  const goal = `a row, 16 transactions open at a time: at most ${OPEN_AT_A_TIME} × the cost of one at a time`;
  return [ratioGoal(goal, beside.ratio_to_khonsu, { atMost: OPEN_AT_A_TIME })];
}

function wholeReads(rows: readonly MeasuredRow[]): Goal[] {
  const plain = rowOf(rows, "sum of a column", "untouched Arrow");
  if (plain === undefined) return [];
  const goal = `sum of a column after 1 % changed: at most ${WHOLE_READ} × the time over untouched Arrow`;
  return [ratioGoal(goal, 1 / plain.ratio_to_khonsu, { atMost: WHOLE_READ })];
}
