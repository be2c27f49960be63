/**
 * What jobs cost the calls of a node. Two nodes take turns at the transfers of the suite `calls`, and one of
 * them has jobs that are not due. Then as many jobs fall due at once on the other, as after an outage.
 */
import { KhonsuBank, type KhonsuTransfers } from "../calls/khonsu-bank.ts";
import { compare } from "../compare.ts";
import type { Detail, SuiteResult } from "../report/row.ts";
import { timed } from "../timed.ts";
import type { SuiteOptions } from "./suite.ts";

const FULL = { rounds: 9, seconds: 2, warmSeconds: 6 };
const QUICK = { rounds: 5, seconds: 1, warmSeconds: 2 };
const JOBS = 100_000;
const CALLERS = 2048;
const DAY_MS = 24 * 3_600_000;

export async function jobs({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const plan = quick ? QUICK : FULL;
  await using without = await KhonsuBank.open(1);
  await using beside = await KhonsuBank.open(1);
  await beside.addJobs(JOBS, DAY_MS);
  const [runsBeside, runsWithout]: [KhonsuTransfers[], KhonsuTransfers[]] = [[], []];
  const subjects = [
    timed("khonsu, 100,000 pending jobs", plan, runsBeside, (seconds) =>
      beside.transfer(seconds, CALLERS, 0),
    ),
    timed("khonsu, no jobs", plan, runsWithout, (seconds) => without.transfer(seconds, CALLERS, 0)),
  ];
  const each = { name: "calls beside 100,000 pending jobs, one node", subjects, operations: 1 };
  const rows = await compare([each], { suite: "jobs", rounds: plan.rounds, progress });
  const details = [detailOf("100,000 pending jobs", runsBeside), detailOf("no jobs", runsWithout)];
  details.push(detailOf("a lone caller, no jobs", [await without.transfer(plan.seconds, 1, 0)]));
  await without.addJobs(JOBS, 0);
  details.push(detailOf("a lone caller, 100,000 due jobs", [await without.transfer(plan.seconds, 1, 0)]));
  await Promise.all([without.audit(), beside.audit()]);
  return { rows, details, notes: [`Each node has ${CALLERS} callers in a process of their own.`] };
}

/** The node's CPU time varies less with the machine's other load than the rates do. */
function detailOf(name: string, runs: readonly KhonsuTransfers[]): Detail {
  const [calls, jobRuns, seconds, cpuSeconds] = (
    ["count", "jobRuns", "seconds", "nodeCpuSeconds"] as const
  ).map((figure) => runs.reduce((sum, run) => sum + run[figure], 0)) as [number, number, number, number];
  return {
    case: name,
    "calls a second": Math.round(calls / seconds),
    "jobs a second": Math.round(jobRuns / seconds),
    "node µs a call or job": Number(((cpuSeconds * 1e6) / (calls + jobRuns)).toFixed(1)),
  };
}
