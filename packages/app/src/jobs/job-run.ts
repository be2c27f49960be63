/**
 * What a runner does with a job that is due. Each step begins by checking that the row is as the runner saw
 * it (AP-38). Two runners of one job thus conflict, and so do a run and a `cancel`.
 */

import { messageOf } from "@khonsu/core/errors";
import { backoff } from "@khonsu/core/platform";
import type { AppFunction, MutationContext, TableTypes } from "../definition.ts";
import { type AppError, CallError, isAppError } from "../errors.ts";
import { validArguments } from "../execution/admission.ts";
import type { Call } from "../execution/call.ts";
import { type ActionOutcome, ATTEMPTS_DEFAULT, type EndedJob } from "../job-api.ts";
import { refusal, resultOf } from "../reply.ts";
import type { Schedule } from "../schedule.ts";
import { attemptAction } from "./action-attempt.ts";
import { ChildIds } from "./job-id.ts";
import type { JobSettings } from "./job-settings.ts";
import type { JobSteps, StepContext, StepEnd } from "./job-steps.ts";
import {
  type DueJob,
  failedSlot,
  isInRun,
  isUnchanged,
  type Job,
  type JobTable,
  NO_RUNNER,
  RUN,
  STATE,
  wasInterrupted,
} from "./job-table.ts";
import { type AddedJob, JobWriter } from "./job-writer.ts";
import { periodOf, recurringOf, waitingAfter } from "./recurring.ts";

const SECOND_MS = 1000;
const BACKOFF_MAX_MS = 3600 * SECOND_MS;
/** After a rollback of the app, a job whose function was unknown runs within this time. */
const POSTPONEMENT_MAX_MS = 60 * SECOND_MS;
/** How long a failed job is kept, and how long a job waits for its function. */
const WEEK_MS = 7 * 24 * 3600 * SECOND_MS;
const ERROR_LENGTH_MAX = 1000;

const LOST_ATTEMPT = refusal("KHONSU_IN_DOUBT", "The last attempt has ended without storing its outcome");

/** How a run has ended. After "error" the job runs again, and after "failed" it does not. */
export interface RunEnd extends EndedJob {
  readonly result: "ok" | "error" | "failed";
  readonly error: unknown;
}

/** What the runner gives to the steps of a job. */
export interface JobControl {
  /** Identifies the runner in the rows. */
  readonly runner: string;
  /** Those of the job's table. */
  readonly settings: JobSettings;
  /** In milliseconds since 1970. */
  readonly now: () => number;
  readonly onAdded: ((job: AddedJob, parent: Job) => void) | undefined;
  readonly onEnd: ((end: RunEnd) => void) | undefined;
  /** Only for a single run. Resolves when the next single run may start beside it. */
  readonly overlap: Promise<void> | undefined;
  /** Aborted when the runner closes. */
  readonly signal: () => AbortSignal;
  /** Waits before the store is tried again. Resolves with false if it is not to be tried again. */
  readonly pause: () => Promise<boolean>;
}

type Body = (context: MutationContext<TableTypes, "internal">, row: Job) => unknown;
type Failure = (error: unknown) => Promise<StepEnd>;

/** Whether the next step runs a mutation or a `finish`, which unlike `run` has no lease (AP-52). */
export function beginsWithBody(definition: AppFunction | undefined, job: DueJob): boolean {
  const { attempt, state } = job;
  if (definition?.kind !== "action")
    return definition !== undefined && (state === STATE.pending || state === STATE.recurring);
  if (state !== STATE.started) return state === STATE.finishing;
  return !isInRun(job) && attempt >= runsOf(definition, job);
}

/**
 * Whether the next step runs code of the app that an end of the process has to count against. That holds for
 * a job that has been interrupted before, and for a mutation that must not run a second time.
 */
export function runsSingly(definition: AppFunction | undefined, job: DueJob): boolean {
  const runsOnce = definition?.kind === "mutation" && definition.attempts === 1;
  if (!(runsOnce || wasInterrupted(job)) || isInRun(job)) return false;
  return beginsWithBody(definition, job) || (definition?.kind === "action" && job.state !== STATE.failed);
}

export class JobRun {
  readonly #steps: JobSteps;
  readonly #route: string;
  readonly #control: JobControl;
  /** The row as the next step expects it. */
  #job: DueJob;
  /** Whether the store has had no room for the body. */
  wasRefused = false;

  constructor(steps: JobSteps, route: string, job: DueJob, control: JobControl) {
    this.#steps = steps;
    this.#route = route;
    this.#job = job;
    this.#control = control;
  }

  /** Never rejects. If the job is still due afterwards, it has paused, so the runner does not spin. */
  async run(): Promise<void> {
    const { kind } = await this.#takeSteps();
    if (kind !== "taken" && kind !== "missed") await this.#control.pause();
  }

  /** Resolves with the end of the last step. */
  #takeSteps(): Promise<StepEnd> {
    const { function: name, state } = this.#job;
    const definition = this.#steps.functionOf(name);
    if (state === STATE.failed) return this.#commit(({ slot }, table) => table.delete(slot));
    if (definition?.kind === "mutation") {
      if (state === STATE.pending) return this.#runMutation(definition);
      const recurring = recurringOf(this.#steps.app, this.#control.settings).find(
        (each) => each.name === name,
      );
      if (state === STATE.recurring && recurring?.route === this.#route)
        return this.#runRecurring(definition, recurring.schedule);
    } else if (definition?.kind === "action" && state !== STATE.recurring) {
      if (isInRun(this.#job)) return this.#noteInterruption(definition);
      if (!beginsWithBody(definition, this.#job)) return this.#runAction(definition);
      return this.#finish(definition, state === STATE.finishing ? undefined : LOST_ATTEMPT);
    }
    return this.#awaitFunction();
  }

  #runMutation(definition: AppFunction): Promise<StepEnd> {
    const attempt = this.#job.attempt + 1;
    return this.#runBody({
      attempt,
      settle: (row, table) => table.delete(row.slot),
      body: async (context, row) => definition.run(context, await this.#argumentsOf(row, definition)),
      onThrown: (error) => this.#countFailure(error, { attempt }, attemptsOf(definition)),
      onTaken: () => this.#report("ok", attempt),
    });
  }

  /** AP-40: the attempts of a run end when the next run is due. */
  #runRecurring(definition: AppFunction, schedule: Schedule): Promise<StepEnd> {
    const attempt = this.#job.attempt + 1;
    const next = (row: Job) =>
      waitingAfter(Math.max(this.#control.now(), +periodOf(row, schedule)), schedule);
    const onThrown: Failure = async (error) => {
      let isLast = false;
      const end = await this.#commit((row, table) => {
        const [waiting, again] = [next(row), this.#postponed(row, this.#backoffMs(attempt))];
        isLast = isAppError(error) || attempt >= (definition.attempts ?? 1) || again.dueAt >= waiting.dueAt;
        const repeated = { attempt, scheduledAt: periodOf(row, schedule), postponedAt: null };
        return table.upsert({ ...again, error: textOf(error), ...(isLast ? waiting : repeated) });
      });
      if (end.kind === "taken") this.#report(isLast ? "failed" : "error", attempt, error);
      return end;
    };
    return this.#runBody({
      attempt,
      schedule,
      settle: (row, table) => table.update(row.slot, { ...next(row), error: null, runner: null }),
      body: (context) => definition.run(context, undefined),
      onThrown,
      onTaken: () => this.#report("ok", attempt),
    });
  }

  /** AP-41: the due time is the lease of an attempt. The attempt starts only if its commit is certain. */
  async #runAction(definition: AppFunction): Promise<StepEnd> {
    const before = this.#job;
    const attempt = before.attempt + 1;
    const mayRun = this.#steps.stuck.permit(before.function);
    const leased = await this.#advance((row) => ({
      ...this.#postponed(row, definition.action!.timeoutMs + this.#backoffMs(attempt)),
      state: STATE.started,
      attempt,
      postponedAt: null,
      runner: wasInterrupted(row) ? RUN.singly : RUN.together,
    }));
    if (leased.kind !== "taken") return leased;
    const { environment } = this.#steps;
    const ending = attemptAction(definition, this.#job as Job, this.#control.signal(), environment, mayRun);
    const { overlap } = this.#control;
    // Once other suspects run beside it, an end of the process no longer points to this action.
    if (overlap !== undefined && (await Promise.race([ending.then(() => false), overlap.then(() => true)])))
      await this.#commit(({ slot }, table) => table.update(slot, { runner: NO_RUNNER }));
    const end = await ending;
    if (end === undefined) return this.#giveWay({ state: before.state, attempt: before.attempt });
    if (end.isFinal || attempt >= runsOf(definition, before)) return this.#finish(definition, end.reply);
    return this.#countFailure(end.error, { attempt }, Number.POSITIVE_INFINITY);
  }

  /** AP-52: the lease of an action has ended, and its runner has stored no end of the attempt. */
  async #noteInterruption(definition: AppFunction): Promise<StepEnd> {
    const { attempt, dueAt, function: name, runner } = this.#job;
    const begunAt = +dueAt - definition.action!.timeoutMs - backoffMaxMs(attempt);
    const end = await this.#commit(({ slot }, table) => table.update(slot, { runner: NO_RUNNER }));
    if (end.kind === "taken" && runner === RUN.singly) this.#steps.stuck.add(name, begunAt);
    return end;
  }

  /** AP-42. @param reply undefined if the row has it */
  #finish(definition: AppFunction, reply: string | undefined): Promise<StepEnd> {
    const { finish } = definition.action!;
    const attempt = this.#job.attempt + (reply === undefined ? 1 : 0);
    const changes = reply === undefined ? {} : { state: STATE.finishing, outcome: reply, attempt: 0 };
    let outcome: ActionOutcome<unknown>;
    return this.#runBody({
      attempt,
      changes,
      parentOf: (id) =>
        outcome.error === undefined ? id : `${id} ${isAppError(outcome.error) ? "refused" : "failed"}`,
      settle: (row, table) => {
        outcome = outcomeOf(reply ?? row.outcome!);
        // An `AppError` that `finish` has taken, such as a declined card, is an outcome like a result.
        if (outcome.error === undefined || (isAppError(outcome.error) && finish !== undefined))
          return table.delete(row.slot);
        return this.#fail({ ...row, error: textOf(outcome.error), outcome: null }, table);
      },
      body: async (context, row) => finish?.(context, await this.#argumentsOf(row, definition), outcome),
      onThrown: (error) =>
        this.#countFailure(
          error,
          { ...changes, attempt: reply === undefined ? attempt : 1 },
          ATTEMPTS_DEFAULT,
        ),
      onTaken: () => this.#report(outcome.error === undefined ? "ok" : "failed", attempt, outcome.error),
    });
  }

  /** Runs a mutation or a `finish`, and then the step that its end calls for. */
  async #runBody(run: {
    readonly attempt: number;
    /** Stands for the id in `finish`, which runs again with another outcome if an operator retries. */
    readonly parentOf?: (id: string) => string;
    /** Only for a recurring job. */
    readonly schedule?: Schedule;
    /** What only this process knows, and the row has to keep if the body does not commit. */
    readonly changes?: Partial<Job>;
    /** Changes the row in the transaction of the body. It is called before `parentOf` and `body`. */
    readonly settle: (row: Job, table: JobTable) => unknown;
    readonly body: Body;
    readonly onThrown: Failure;
    readonly onTaken: () => void;
  }): Promise<StepEnd> {
    const { attempt, changes = {}, onThrown, schedule } = run;
    const mayRun = this.#steps.stuck.permit(this.#job.function);
    // A `finish` right after its `run` has the lease of that one.
    const needsLease = runsSingly(this.#steps.functionOf(this.#job.function), this.#job);
    const begun = needsLease ? await this.#beginSingly(onThrown) : undefined;
    if (begun !== undefined) return begun;
    const { id } = this.#job;
    const { now, onAdded } = this.#control;
    let isHeld = false;
    const step = async (row: Job, table: JobTable, context: StepContext): Promise<void> => {
      isHeld = !mayRun();
      if (isHeld) return;
      const dueAt = schedule === undefined ? (row.scheduledAt ?? row.dueAt) : periodOf(row, schedule);
      const { app, environment, names } = this.#steps.scope;
      const scope = {
        app,
        names,
        environment,
        now,
        onAdded: onAdded && ((added: AddedJob) => onAdded(added, row)),
      };
      await run.settle(row, table);
      const ids = new ChildIds(run.parentOf?.(id) ?? id, schedule && +dueAt);
      const jobs = new JobWriter(scope, context.tx, {
        kind: "job",
        job: row,
        route: this.#route,
        args: row.args ?? undefined,
        ids,
      });
      const { tables, tx, user } = context;
      await run.body({ tables, tx, user, jobs, job: { id, attempt, dueAt: new Date(dueAt) } }, row);
      const finishing = jobs.finish();
      if (finishing !== undefined) await finishing;
    };
    const end = await this.#commit(step, { id, attempt });
    if (end.kind === "taken" && !isHeld) run.onTaken();
    if (end.kind === "missed" || (end.kind === "taken" && !isHeld)) return end;
    // If only this process has the outcome, or knows that the run has ended, it keeps trying to store that.
    const isOwed = changes.outcome !== undefined || this.#job.runner !== null;
    const kept = end.kind === "full" ? { ...changes, error: textOf(end.error) } : changes;
    if (end.kind === "full") {
      this.wasRefused = true;
      this.#report("error", attempt, end.error);
    }
    for (;;) {
      const stored = await (end.kind === "threw" ? onThrown(end.error) : this.#giveWay(kept));
      const isUnserved = stored.kind === "unavailable" || stored.kind === "full";
      if (!isOwed || !isUnserved || !(await this.#control.pause())) return stored;
    }
  }

  /**
   * AP-52: stores that this runner runs the job singly, with a lease. If the lease of another runner has
   * ended, the job has ended that one's process. Resolves with undefined if the body may run.
   */
  async #beginSingly(onThrown: Failure): Promise<StepEnd | undefined> {
    const { runner } = this.#control;
    const leaseMs = 2 * this.#steps.environment.limits.timeoutMs;
    if (![null, NO_RUNNER, runner].includes(this.#job.runner)) {
      const end = await onThrown(
        new CallError("KHONSU_IN_DOUBT", "The process has ended while this job ran"),
      );
      if (end.kind === "taken") this.#steps.stuck.add(this.#job.function, +this.#job.dueAt - leaseMs);
      return end;
    }
    const leased = await this.#advance((row) => ({ ...this.#postponed(row, leaseMs), runner }));
    return leased.kind === "taken" ? undefined : leased;
  }

  /** AP-39: the body was rolled back with its change of the row, so this is a commit of its own. */
  async #countFailure(error: unknown, changes: Partial<Job> & { attempt: number }, attemptsMax: number) {
    const isLast = isAppError(error) || changes.attempt >= attemptsMax;
    const end = await this.#commit((row, table) => {
      const changed = { ...row, ...changes, error: textOf(error), postponedAt: null };
      if (isLast) return this.#fail(changed, table);
      return table.upsert(this.#postponed(changed, this.#backoffMs(changes.attempt)));
    });
    if (end.kind === "taken") this.#report(isLast ? "failed" : "error", changes.attempt, error);
    return end;
  }

  /** The job may need a shard that is down or full. That counts no attempt, but lets later jobs run. */
  #giveWay(changes: Partial<Job>): Promise<StepEnd> {
    return this.#commit((row, table) => rewrite(table, this.#postponed({ ...row, ...changes }, SECOND_MS)));
  }

  /** During a rollout, another version may know the function. */
  async #awaitFunction(): Promise<StepEnd> {
    const { attempt, function: name } = this.#job;
    const error = new CallError("KHONSU_FUNCTION_UNKNOWN", `The app has no such job for ${name}`);
    let isLast = false;
    const end = await this.#commit((row, table) => {
      const postponedAt = row.postponedAt ?? new Date(this.#control.now());
      const waitedMs = this.#control.now() - +postponedAt;
      const changed = { ...row, error: textOf(error), postponedAt };
      isLast = waitedMs >= WEEK_MS;
      if (isLast) return this.#fail(changed, table);
      return table.upsert(
        this.#postponed(changed, Math.min(Math.max(waitedMs, SECOND_MS), POSTPONEMENT_MAX_MS)),
      );
    });
    if (isLast && end.kind === "taken") this.#report("failed", attempt, error);
    return end;
  }

  /** The row moves, so that its key is free again. */
  async #fail(row: Job, table: JobTable): Promise<void> {
    await table.delete(row.slot);
    table.upsert({ ...this.#postponed(row, WEEK_MS), slot: failedSlot(row), state: STATE.failed });
  }

  /** The row with a later due time. It remembers its first one, and whether it has to run singly. */
  #postponed(row: Job, milliseconds: number): Job {
    const [scheduledAt, runner] = [row.scheduledAt ?? row.dueAt, wasInterrupted(row) ? NO_RUNNER : null];
    return { ...row, dueAt: new Date(this.#control.now() + milliseconds), scheduledAt, runner };
  }

  /** A step that further steps follow. */
  async #advance(change: (row: Job) => Job): Promise<StepEnd> {
    let changed: Job | undefined;
    const end = await this.#commit((row, table) => {
      changed = change(row);
      return rewrite(table, changed);
    });
    if (end.kind === "taken") this.#job = changed!;
    return end;
  }

  #commit(
    step: (row: Job, table: JobTable, context: StepContext) => unknown,
    running?: Call["job"],
  ): Promise<StepEnd> {
    const job = this.#job;
    return this.#steps.commit(this.#route, { name: job.function, job: running }, async (table, context) => {
      const row = await table.get(job.slot);
      if (!isUnchanged(row, job)) return false;
      await step(row, table, context);
      return true;
    });
  }

  #argumentsOf({ args, function: name }: Job, definition: AppFunction): unknown {
    return validArguments(name, definition, args ?? undefined, this.#steps.environment);
  }

  /** It doubles, and is random so that jobs that have failed together do not return together. */
  #backoffMs(attempt: number): number {
    return backoff(this.#steps.environment.runtime, attempt - 1, SECOND_MS, BACKOFF_MAX_MS, 0.5);
  }

  #report(result: RunEnd["result"], attempt: number, error?: unknown): void {
    const { function: name, id } = this.#job;
    if (result === "ok") this.#steps.stuck.noteSuccess(name);
    if (result === "failed") this.#steps.environment.onEvent({ kind: "jobFailed", name, id, attempt, error });
    this.#control.onEnd?.({ name, id, attempt, result, error });
  }
}

/** Leaves out the arguments, which may be long and never change. */
function rewrite(table: JobTable, { args: _, slot, ...others }: Job): unknown {
  return table.update(slot, others);
}

/** The longest pause that an attempt can have been given. */
function backoffMaxMs(attempt: number): number {
  return Math.min(BACKOFF_MAX_MS, SECOND_MS * 2 ** (attempt - 1));
}

function attemptsOf({ attempts = ATTEMPTS_DEFAULT }: AppFunction): number {
  return attempts;
}

/** The first interruption may be another job's fault, so it costs no attempt. A single attempt stays one. */
function runsOf(definition: AppFunction, job: DueJob): number {
  const attempts = attemptsOf(definition);
  return attempts > 1 && wasInterrupted(job) ? attempts + 1 : attempts;
}

function outcomeOf(reply: string): ActionOutcome<unknown> {
  try {
    return { result: resultOf(reply), error: undefined };
  } catch (error) {
    return { result: undefined, error: error as AppError | CallError };
  }
}

/** A function can throw anything, and the column takes only well-formed text. */
function textOf(error: unknown): string {
  try {
    const message = messageOf(error);
    const text = isAppError(error) && error.code !== message ? `${error.code}: ${message}` : message;
    return text.slice(0, ERROR_LENGTH_MAX).replace(/\p{Surrogate}/gu, "\ufffd");
  } catch {
    return "an error that has no text";
  }
}
