/** One store in two threads, beside one thread, two separate stores, node:sqlite and lmdb. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { builtProgram } from "../../../one-package/src/built-program.ts";
import { compare } from "../compare.ts";
import { rounded } from "../report/count.ts";
import type { Detail, MeasuredRow, SuiteResult } from "../report/row.ts";
import type { Counted } from "../threads/bench-thread.ts";
import { stepsFor } from "../threads/compute.ts";
import { ThreadGroup } from "../threads/thread-group.ts";
import type { SuiteOptions } from "./suite.ts";
import { twoRowsCases } from "./two-rows.ts";

const SUBJECTS = {
  two: "khonsu shared, two threads",
  one: "khonsu shared, one thread",
  embedded: "khonsu embedded",
  separate: "khonsu embedded, two separate stores",
  sqlite: "node:sqlite, two threads",
  lmdb: "lmdb, two threads",
} as const;

const LOADS = {
  writes: "all write",
  reads: "5 % write",
  computing: "all write and compute 20 µs",
} as const;

const GROUPS = [
  { name: SUBJECTS.two, kind: "shared", threads: 2 },
  { name: SUBJECTS.one, kind: "shared", threads: 1 },
  { name: SUBJECTS.embedded, kind: "embedded", threads: 1 },
  { name: SUBJECTS.separate, kind: "embedded", threads: 2 },
  { name: SUBJECTS.sqlite, kind: "sqlite", threads: 2 },
  { name: SUBJECTS.lmdb, kind: "lmdb", threads: 2 },
] as const;

export interface ThreadsPlan {
  readonly rows: number;
  readonly rounds: number;
  readonly milliseconds: number;
  readonly hasText: boolean;
}

const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
const quantile = (numbers: readonly number[], share: number) =>
  numbers.toSorted((a, b) => a - b)[Math.floor(share * numbers.length)] ?? 0;

/**
 * The subjects alternate within each round, and ratios are taken within a round, as in `compare`. Rounds are
 * short, because the speed of a shared core can change within a second.
 */
export async function measureThreads({
  rows,
  rounds,
  milliseconds,
  hasText,
}: ThreadsPlan): Promise<SuiteResult> {
  await using stack = new AsyncDisposableStack();
  const groups = GROUPS.map(() => stack.use(new ThreadGroup()));
  for (const [i, { kind, threads }] of GROUPS.entries())
    await groups[i]!.start({ kind, threads, rows, hasText });
  const loads = [
    { load: LOADS.writes, writeShare: 1, steps: 0 },
    { load: LOADS.reads, writeShare: 0.05, steps: 0 },
    { load: LOADS.computing, writeShare: 1, steps: stepsFor(20) },
  ];
  const measured: MeasuredRow[] = [];
  const details: Detail[] = [];
  for (const { load, writeShare, steps } of loads) {
    const name = `${load}, ${hasText ? "with a text column" : "numbers only"}`;
    const counts = groups.map((): Counted[][] => []);
    // Two busy threads leave the compiler no core, so their first load takes seconds to warm up.
    const warmRounds = load === LOADS.writes ? rounds : Math.ceil(rounds / 7);
    for (let round = 1 - warmRounds; round <= rounds; round++) {
      for (const [i, group] of groups.entries()) {
        const counted = await group.count({ milliseconds, writeShare, steps });
        if (round > 0) counts[i]!.push(counted);
      }
    }
    const rateOf = (round: Counted[]) => (1000 * sum(round.map((each) => each.transactions))) / milliseconds;
    const ours = counts[0]!.map(rateOf);
    for (const [i, { name: subject }] of GROUPS.entries()) {
      const rates = counts[i]!.map(rateOf);
      const all = counts[i]!.flat();
      const latencies = all.flatMap(({ microseconds }) => microseconds);
      measured.push({
        suite: "threads",
        case: name,
        subject,
        ops_per_s: quantile(rates, 0.5),
        ops_per_s_min: Math.min(...rates),
        ops_per_s_max: Math.max(...rates),
        p50_us: quantile(latencies, 0.5),
        p99_us: quantile(latencies, 0.99),
        rounds,
        ratio_to_khonsu: quantile(
          rates.map((rate, round) => ours[round]! / rate),
          0.5,
        ),
      });
      const cpu = sum(all.map((each) => each.cpuMicroseconds)) / sum(all.map((each) => each.transactions));
      details.push({ case: name, subject, "CPU µs per transaction, all threads": rounded(cpu) });
    }
  }
  for (const group of groups) await group.finish();
  return { rows: measured, details };
}

export async function memoryInThreads(mebibytes: number): Promise<Detail> {
  const program = await builtProgram("tools/bench", "src/threads/memory-probe.ts");
  // glibc would otherwise keep freed columns, such as those from which the table was loaded.
  const env = { ...process.env, MALLOC_MMAP_THRESHOLD_: "131072" };
  const used = async (threads: number) => {
    // V8 would grow each young generation to a fixed size that has nothing to do with the table.
    const values = [
      "--expose-gc",
      "--max-semi-space-size=4",
      program,
      `${mebibytes * 2 ** 20}`,
      `${threads}`,
    ];
    return Math.round(
      Number((await promisify(execFile)(process.execPath, values, { env })).stdout) / 2 ** 20,
    );
  };
  const [one, four] = [await used(1), await used(4)];
  return { "table MiB": mebibytes, "MiB in one thread": one, "MiB in four threads": four };
}

export async function threads({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const plan = { rows: 100_000, rounds: quick ? 9 : 35, milliseconds: 100 };
  const numbers = await measureThreads({ ...plan, hasText: false });
  const text = await measureThreads({ ...plan, hasText: true });
  const alone = twoRowsCases([1_000, 100_000, 1_000_000], quick ? 0.2 : 1);
  const single = await compare(alone, { suite: "threads", rounds: quick ? 3 : 7, progress });
  return {
    rows: [...numbers.rows, ...text.rows, ...single],
    details: [...numbers.details, ...text.details, await memoryInThreads(quick ? 256 : 1024)],
    notes: [
      "A transaction reads two of 100,000 rows, and changes a number in both if it writes.",
      "node:sqlite uses a mapped file with a write-ahead log. Neither peer syncs.",
      "The memory is the resident memory above that of the idle threads, with young generations of 4 MiB.",
      "One of its 16 columns was changed in every row, by key.",
    ],
  };
}
