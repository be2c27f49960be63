/** `runJobs`: runs the jobs that are due by a time, with a clock that stands still at it. */
import type { EndedJob, FailedRun, JobReport } from "../job-api.ts";
import type { RunEnd } from "./job-run.ts";
import { JobRunner } from "./job-runner.ts";
import type { JobSteps } from "./job-steps.ts";
import { type Job, routesWithJobs } from "./job-table.ts";
import type { AddedJob } from "./job-writer.ts";

/** A series of jobs in which each adds the next continues in the next call after so many. */
const GENERATIONS_MAX = 1000;

export async function runDueJobs(steps: JobSteps, time: number): Promise<JobReport> {
  const routes = await routesWithJobs(steps.store, steps.environment.limits.timeoutMs);
  const [ran, failed]: [EndedJob[], FailedRun[]] = [[], []];
  const onEnd = ({ error, result, ...job }: RunEnd): void => {
    if (result === "ok") ran.push(job);
    else failed.push({ ...job, error, isLast: result === "failed" });
  };
  const skipped = new Set<string>();
  const generations = new Map<string, number>();
  const onAdded = (job: AddedJob, parent: Job): void => {
    if (+job.dueAt > time) return;
    const generation = (generations.get(parent.id) ?? 0) + 1;
    generations.set(job.id, generation);
    if (generation >= GENERATIONS_MAX || (+job.dueAt < time && repeats(job, parent))) skipped.add(job.id);
  };
  let runner: JobRunner | undefined;
  try {
    await new Promise<void>((resolve, onFailure) => {
      runner = new JobRunner(steps, { onEnd, manual: { time, skipped, onAdded, onFailure } });
      for (const route of routes) runner.read(route);
      void runner.whenIdle().then(resolve);
    });
  } finally {
    await runner?.close();
  }
  return { ran, failed };
}

/** A job that takes its next time from the real clock adds itself for the same time again and again. */
function repeats(job: AddedJob, { args, dueAt, function: name, scheduledAt }: Job): boolean {
  return job.function === name && job.args === args && +job.dueAt <= +(scheduledAt ?? dueAt);
}
