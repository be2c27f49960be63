/**
 * AP-52: a body that ends the process cannot count its own attempt, so a runner stores beforehand which jobs
 * it is about to run. One row, the claim, lists many jobs of a function, so one commit serves them all.
 *
 * A runner that finds another's claim on jobs that have not changed since takes them to be interrupted. It
 * does not know which of them is at fault, so it counts no attempt, and marks each to run singly.
 */
import type { JobSteps } from "./job-steps.ts";
import { claimSlot, type DueJob, type JobTable, NO_JOB, NO_RUNNER } from "./job-table.ts";

/** The jobs in a claim. After a crash so many run singly, at two commits each. */
export const CLAIM_JOBS_MAX = 512;
/** For so many milliseconds, the runner of a claim is taken to be alive. */
const CLAIM_MS = 1000;

const ONLY_ID = { columns: ["id"] } as const;

type Entry = readonly [slot: string, dueAt: number];

interface Claim {
  /** Resolves with whether the jobs may run. */
  readonly committed: Promise<boolean>;
  /** The jobs that have not been started, by id, in the order in which they are due. */
  readonly unused: Map<string, DueJob>;
}

/** The claims of one runner. */
export class JobClaims {
  readonly #runner: string;
  readonly #now: () => number;
  /** By route and function. */
  readonly #claims = new Map<string, Map<string, Claim>>();

  constructor(runner: string, now: () => number) {
    this.#runner = runner;
    this.#now = now;
  }

  unusedOf(route: string, name: string): number {
    return this.#claims.get(route)?.get(name)?.unused.size ?? 0;
  }

  /** The next claimed jobs, which thus need not be read again. */
  nextOf(route: string, name: string, countMax: number): DueJob[] {
    const jobs: DueJob[] = [];
    for (const job of this.#claims.get(route)?.get(name)?.unused.values() ?? []) {
      if (jobs.length === countMax) break;
      jobs.push(job);
    }
    return jobs;
  }

  /**
   * Resolves with whether the starting jobs may run. Undefined if there are none. If only later ones lack a
   * claim, the new claim shares the commit of the starting ones.
   *
   * @param jobs all of one function: those that are due, those of them that are not running, and those of
   *   these that start now
   */
  cover(
    steps: JobSteps,
    route: string,
    jobs: Record<"due" | "waiting" | "starting", readonly DueJob[]>,
  ): Promise<boolean> | undefined {
    const { due, starting, waiting } = jobs;
    if (starting.length === 0) return undefined;
    const name = starting[0]!.function;
    const claims = this.#claims.get(route) ?? new Map<string, Claim>();
    const former = claims.get(name);
    const isCovered = ({ dueAt, id }: DueJob) => former?.unused.get(id)?.dueAt.getTime() === +dueAt;
    const claim = waiting.every(isCovered) ? former! : this.#claim(steps, route, due, waiting);
    const { committed } = starting.every(isCovered) ? former! : claim;
    this.#claims.set(route, claims.set(name, claim));
    for (const { id } of starting) claim.unused.delete(id);
    return committed;
  }

  /** Resolves once all claims are removed, or the store has failed. Undefined if there are none. */
  dropAll(steps: JobSteps): Promise<unknown> | undefined {
    const drops = [...this.#claims.keys()].flatMap((route) => this.dropUnless(steps, route, () => false));
    return drops.length === 0 ? undefined : Promise.all(drops);
  }

  /** Removes the claims of the functions that have no due job left. One that stays does no harm. */
  dropUnless(steps: JobSteps, route: string, isDue: (name: string) => boolean): Promise<unknown>[] {
    const claims = this.#claims.get(route);
    const drops: Promise<unknown>[] = [];
    for (const name of claims?.keys() ?? []) {
      if (isDue(name)) continue;
      claims!.delete(name);
      drops.push(
        steps.commit(route, { name }, (table) => dropClaim(table, this.#runner, name).then(() => true)),
      );
    }
    if (claims?.size === 0) this.#claims.delete(route);
    return drops;
  }

  /** Another runner may replace the claims of this route. */
  forget(route: string): void {
    this.#claims.delete(route);
  }

  #claim(steps: JobSteps, route: string, jobs: readonly DueJob[], waiting: readonly DueJob[]): Claim {
    const unused = new Map(waiting.map((job) => [job.id, job]));
    const committed = steps
      .commit(route, { name: jobs[0]!.function }, (table) =>
        claimJobs(table, this.#runner, jobs, this.#now()),
      )
      .then(({ kind }) => {
        if (kind !== "taken") unused.clear();
        return kind === "taken";
      });
    return { committed, unused };
  }
}

/**
 * Resolves with false if the jobs have to be read again, because another runner has claimed some.
 *
 * @param jobs all of one function
 */
async function claimJobs(
  table: JobTable,
  runner: string,
  jobs: readonly DueJob[],
  now: number,
): Promise<boolean> {
  const slot = claimSlot(jobs[0]!.function);
  const owner = (await table.get(slot, ONLY_ID))?.id;
  if (owner !== undefined && owner !== runner) {
    const earlier = (await table.get(slot))!;
    const entries = JSON.parse(earlier.args!) as Entry[];
    const rows = await Promise.all(
      entries.map(([each]) => table.get(each, { columns: ["dueAt", "runner"] })),
    );
    const open = entries.filter(([, dueAt], i) => rows[i]?.runner === null && +rows[i].dueAt === dueAt);
    if (open.length > 0) {
      if (Math.abs(now - +earlier.dueAt) < CLAIM_MS) return false;
      await Promise.all(open.map(([each]) => table.update(each, { runner: NO_RUNNER })));
      await table.delete(slot);
      return false;
    }
  }
  const args = JSON.stringify(jobs.map((job): Entry => [job.slot, +job.dueAt]));
  const claim = { id: runner, dueAt: new Date(now), args };
  await (owner === undefined ? table.insert({ ...NO_JOB, slot, ...claim }) : table.update(slot, claim));
  return true;
}

async function dropClaim(table: JobTable, runner: string, name: string): Promise<void> {
  if ((await table.get(claimSlot(name), ONLY_ID))?.id === runner) await table.delete(claimSlot(name));
}
