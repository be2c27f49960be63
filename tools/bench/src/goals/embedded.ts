/**
 * The goals of the embedded store's suites: `core` and `durable` against their peers, `growth` and
 * `key-growth` against their own small stores.
 */
import type { MeasuredRow } from "../report/row.ts";
import { type Goal, type GoalsOf, ratioGoal, rowOf } from "./goal.ts";

const CORE_CASE = "2 reads + 2 writes";
const CORE_PEERS = [
  ["effect", "Effect's", 20],
  ["lmdb synchronous", "lmdb's synchronous ones", 10],
  ["node:sqlite", "those of node:sqlite in memory", 10],
  ["plain Map", "what a plain Map does without any", 1 / 8],
] as const;
/** A growth curve counts as flat up to this ratio. */
const FLAT = 1.25;
/** Ten times the size may cost a deeper tree and more cache misses. */
const LOGARITHMIC = 1.5;
const LIMIT = 1.3;

/** The goal is for `transact`. The result of a manual transaction is shown beside it. */
export const coreGoals: GoalsOf = ({ rows }) => {
  const manual = rowOf(rows, CORE_CASE, "khonsu serializable, manual");
  return CORE_PEERS.flatMap(([subject, spoken, bound]): Goal[] => {
    const peer = rowOf(rows, CORE_CASE, subject);
    if (peer === undefined || manual === undefined) return [];
    const least = bound < 1 ? `1/${1 / bound} of` : `${bound} ×`;
    const goal = `transactions per second: at least ${least} ${spoken}`;
    const made = ratioGoal(goal, peer.ratio_to_khonsu, { atLeast: bound });
    const ratio = Number((manual.ops_per_s / peer.ops_per_s).toPrecision(3));
    return [{ ...made, figure: `${made.figure}; manually ${ratio} ×` }];
  });
};

export const durableGoals: GoalsOf = ({ rows }) => {
  const alone = "commit of one write, 1 caller";
  const [ours, limit] = [rowOf(rows, alone, "khonsu"), rowOf(rows, alone, "fdatasync")];
  const goals: Goal[] = [];
  if (ours !== undefined && limit !== undefined) {
    const goal = `latency with 1 caller, median: at most ${LIMIT} × that of fdatasync`;
    goals.push(ratioGoal(goal, ours.p50_us / limit.p50_us, { atMost: LIMIT }));
  }
  const many = rows.filter((row) => row.case.startsWith("commit of one write, 256 callers"));
  const peers = many.filter((row) => !/^(khonsu|fdatasync)/.test(row.subject));
  return [...goals, ...peers.map(aheadOf)];
};

function aheadOf(peer: MeasuredRow): Goal {
  const goal = `commits per second with 256 callers: more than ${peer.subject}`;
  return ratioGoal(goal, peer.ratio_to_khonsu, { atLeast: 1 });
}

export const growthGoals: GoalsOf = ({ details }) =>
  details.flatMap((detail) =>
    ["time", "memory"].map((what) => {
      const goal = `${detail.dimension}, tenfold: ${what} ratio at most ${LOGARITHMIC}`;
      return ratioGoal(goal, Number(detail[`${what} ratio`]), { atMost: LOGARITHMIC });
    }),
  );

/** The first subject of a case has the smallest store, the last one the largest. */
export const keyGrowthGoals: GoalsOf = ({ rows }) => {
  const byCase = Map.groupBy(rows, (row) => row.case);
  return [...byCase].flatMap(([name, own]): Goal[] => {
    const largest = own.at(-1)!;
    if (own.length < 2 || name.includes("plain Map")) return [];
    const goal = `${name}, ${own[0]!.subject} to ${largest.subject}: cost flat, grown by at most ${FLAT} ×`;
    return [ratioGoal(goal, largest.ratio_to_khonsu, { atMost: FLAT })];
  });
};
