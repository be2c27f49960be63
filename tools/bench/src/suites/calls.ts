/**
 * Durable transfers between accounts, as calls of a function over loopback, beside a PL/pgSQL function. Each
 * round of each subject lasts for the same time. Khonsu's calls have ids, so it also stores their outcomes.
 */
import { KhonsuBank, type KhonsuTransfers } from "../calls/khonsu-bank.ts";
import { PostgresBank } from "../calls/postgres-bank.ts";
import { type BenchCase, compare, ifAvailable, type Subject } from "../compare.ts";
import type { Detail, MeasuredRow, SuiteResult } from "../report/row.ts";
import { timed } from "../timed.ts";
import type { SuiteOptions } from "./suite.ts";

const FULL = { rounds: 5, seconds: 2, warmSeconds: 6, clientCounts: [2, 4, 8, 16, 32, 64, 128] };
const QUICK = { rounds: 2, seconds: 1, warmSeconds: 2, clientCounts: [4, 16, 64] };
type Plan = typeof FULL;

const SKEWS = [
  ["uniform", 0],
  ["Zipf 1.5", 1.5],
] as const;
/** Enough for one batch to collect while another commits. */
const CALLERS = 2048;
const SUBSCRIBERS = 1000;

export async function calls({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const plan = quick ? QUICK : FULL;
  await using postgres = await ifAvailable("PostgreSQL", PostgresBank.open, progress);
  const peers = new Map<number, Subject[]>();
  for (const [, skew] of SKEWS) peers.set(skew, postgres ? [await bestOf(postgres, skew, plan)] : []);
  const rows: MeasuredRow[] = [];
  const [cpuTimes, loneCalls, reruns]: [Detail[], Detail[], Detail[]] = [[], [], []];
  const measure = async (name: string, subjects: Subject[]) => {
    const each: BenchCase = { name, subjects, operations: 1 };
    rows.push(...(await compare([each], { suite: "calls", rounds: plan.rounds, progress })));
  };
  for (const nodes of [1, 3]) {
    await using bank = await KhonsuBank.open(nodes);
    const where = nodes === 1 ? "one node" : "three nodes";
    for (const [accounts, skew] of SKEWS) {
      const runs: KhonsuTransfers[] = [];
      const khonsu = timed("khonsu", plan, runs, (seconds) => bank.transfer(seconds, CALLERS, skew));
      await measure(`${accounts}, ${where}`, [khonsu, ...peers.get(skew)!]);
      cpuTimes.push(cpuTimeOf(`${accounts}, ${where}`, runs));
    }
    if (nodes === 1) {
      const runs: KhonsuTransfers[] = [];
      const watchedBy = (count: number) => async (seconds: number) => {
        await bank.subscribe(count);
        return bank.transfer(seconds, CALLERS, 0);
      };
      await measure("uniform, one node, live queries", [
        timed("khonsu, 1,000 subscribers", plan, runs, watchedBy(SUBSCRIBERS)),
        timed("khonsu, no subscribers", plan, [], watchedBy(0)),
      ]);
      const counts = { "changes of watched rows": sumOf(runs, "affected"), reruns: sumOf(runs, "reruns") };
      reruns.push({ case: "1,000 subscribers", transfers: sumOf(runs, "count"), ...counts });
    }
    loneCalls.push(loneCallOf(where, nodes, await bank.transfer(plan.seconds, 1, 0)));
    await bank.audit();
  }
  const notes = [
    `Khonsu has ${CALLERS} callers in one process, spread over its nodes, with one connection to each.`,
    "PostgreSQL is always one server, with the number of clients that was fastest in a trial.",
  ];
  return { rows, details: [...cpuTimes, ...loneCalls, ...reruns], notes };
}

async function bestOf(postgres: PostgresBank, skew: number, plan: Plan): Promise<Subject> {
  let best = { clients: plan.clientCounts[0]!, rate: 0 };
  for (const clients of plan.clientCounts) {
    const { count, seconds } = await postgres.transfer(plan.seconds, clients, skew);
    if (count / seconds > best.rate) best = { clients, rate: count / seconds };
  }
  const name = `${postgres.name}, ${best.clients} clients`;
  // The trial has warmed it up.
  return timed(name, { ...plan, warmSeconds: 0 }, [], (seconds) =>
    postgres.transfer(seconds, best.clients, skew),
  );
}

function sumOf(
  runs: readonly KhonsuTransfers[],
  figure: Exclude<keyof KhonsuTransfers, "kind" | "latencies">,
) {
  return runs.reduce((sum, run) => sum + run[figure], 0);
}

function cpuTimeOf(name: string, runs: readonly KhonsuTransfers[]): Detail {
  const each = (seconds: number) => Math.round((seconds * 1e6) / sumOf(runs, "count"));
  return {
    case: name,
    "nodes µs a call": each(sumOf(runs, "nodeCpuSeconds")),
    "callers µs a call": each(sumOf(runs, "cpuSeconds")),
  };
}

function loneCallOf(where: string, nodes: number, ran: KhonsuTransfers): Detail {
  return {
    case: `a lone call, ${where}`,
    "round trips of the caller": Number((ran.messages / ran.count).toFixed(2)),
    "syncs per node": Number((ran.syncs / ran.count / nodes).toFixed(2)),
    "mean µs": Math.round((ran.seconds * 1e6) / ran.count),
  };
}
