/** The goals of the suite `threads`. */
import type { Detail, MeasuredRow } from "../report/row.ts";
import { type Goal, type GoalsOf, ratioGoal } from "./goal.ts";

export const SUBJECTS = {
  two: "khonsu shared, two threads",
  one: "khonsu shared, one thread",
  embedded: "khonsu embedded",
  separate: "khonsu embedded, two separate stores",
  sqlite: "node:sqlite, two threads",
  lmdb: "lmdb, two threads",
} as const;

export const LOADS = {
  writes: "all write",
  reads: "5 % write",
  computing: "all write and compute 20 µs",
} as const;

export const threadsGoals: GoalsOf = ({ rows, details }) => [
  ...rows.flatMap(singleThreadGoals),
  ...rows.filter(({ subject }) => subject === SUBJECTS.two).flatMap((row) => goalsOfCase(row.case, rows)),
  ...details.flatMap(memoryGoals),
];

function singleThreadGoals({ case: name, subject, ratio_to_khonsu: ratio }: MeasuredRow): Goal[] {
  const peer = ["node:sqlite", "lmdb"].find((each) => subject.startsWith(each));
  if (peer === undefined || !name.startsWith("read and change")) return [];
  const atLeast = peer === "lmdb" ? 8 : 3;
  return [ratioGoal(`${name}: at least ${atLeast} × ${peer}`, ratio, { atLeast })];
}

function goalsOfCase(name: string, rows: readonly MeasuredRow[]): Goal[] {
  const rate = (subject: string) =>
    rows.find((row) => row.case === name && row.subject === subject)!.ops_per_s;
  const goal = (what: string, ratio: number, atLeast: number, of: string) =>
    ratioGoal(`${name}: ${what} at least ${atLeast} × ${of}`, ratio, { atLeast });
  const two = rate(SUBJECTS.two);
  const peer = Math.max(rate(SUBJECTS.sqlite), rate(SUBJECTS.lmdb));
  const isWrites = name.startsWith(`${LOADS.writes},`);
  return [
    isWrites
      ? goal("two threads", two / rate(SUBJECTS.one), 1.5, "one thread")
      : goal("two threads", two / rate(SUBJECTS.separate), 0.9, "two separate stores"),
    goal("two threads", two / peer, isWrites ? 10 : 2, "the faster peer"),
    goal("one thread", rate(SUBJECTS.one) / rate(SUBJECTS.embedded), 0.85, "the embedded store"),
  ];
}

function memoryGoals(detail: Detail): Goal[] {
  if (!("table MiB" in detail)) return [];
  const ratio = Number(detail["MiB in four threads"]) / Number(detail["MiB in one thread"]);
  const goal = `a table of ${detail["table MiB"]} MiB in four threads: at most 1.6 × the memory of one thread`;
  return [ratioGoal(goal, ratio, { atMost: 1.6 })];
}
