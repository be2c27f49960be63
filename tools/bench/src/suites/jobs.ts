/**
 * What jobs cost the calls of a node. Two nodes take turns at the transfers of the suite `calls`, and one of
 * them has jobs that are not due. Then as many jobs fall due at once on the other, as after an outage.
 */
import { KhonsuBank } from "../calls/khonsu-bank.ts";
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
  const subjects = [
    timed("khonsu, 100,000 pending jobs", plan, [], (seconds) => beside.transfer(seconds, CALLERS, 0)),
    timed("khonsu, no jobs", plan, [], (seconds) => without.transfer(seconds, CALLERS, 0)),
  ];
  const each = { name: "calls beside 100,000 pending jobs, one node", subjects, operations: 1 };
  const rows = await compare([each], { suite: "jobs", rounds: plan.rounds, progress });
  const details = [await loneCaller("a lone caller, no jobs", without, plan.seconds)];
  await without.addJobs(JOBS, 0);
  details.push(await loneCaller("a lone caller, 100,000 due jobs", without, plan.seconds));
  await Promise.all([without.audit(), beside.audit()]);
  return { rows, details, notes: [`Each node has ${CALLERS} callers in a process of their own.`] };
}

async function loneCaller(name: string, bank: KhonsuBank, forSeconds: number): Promise<Detail> {
  const { count, jobRuns, seconds } = await bank.transfer(forSeconds, 1, 0);
  return {
    case: name,
    "mean µs a call": Math.round((seconds * 1e6) / count),
    "jobs a second": Math.round(jobRuns / seconds),
  };
}
