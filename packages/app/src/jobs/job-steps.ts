/**
 * What a version of an app does with a job that is due. Each step is a call in the queue of the job's route,
 * and begins by checking that the row is as the runner saw it (AP-38). Two runners of one job thus conflict,
 * and so do a run and a `cancel`.
 */
import { messageOf } from "@khonsu/core/errors";
import type { App, AppFunction, MutationContext, TableTypes } from "../definition.ts";
import { type AppError, CallError, isAppError } from "../errors.ts";
import { validArguments } from "../execution/admission.ts";
import type { AppStore, Call } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import { type ActionOutcome, ATTEMPTS_DEFAULT } from "../job-api.ts";
import { errorCodeOf, refusal, resultOf, resultReply } from "../reply.ts";
import { attemptAction } from "./action-attempt.ts";
import {
  type DueJob,
  failedSlot,
  isUnchanged,
  type Job,
  type JobTable,
  jobTable,
  STATE,
} from "./job-table.ts";
import { isJobTarget, type JobScope, jobWritersOf } from "./job-writer.ts";
import { nextRun } from "./recurring.ts";

const SECOND_MS = 1000;
const BACKOFF_MAX_MS = 3600 * SECOND_MS;
/** After a rollback of the app, a job whose function was unknown runs within this time. */
const POSTPONEMENT_MAX_MS = 60 * SECOND_MS;
/** How long a failed job is kept, and how long a job waits for its function. */
const WEEK_MS = 7 * 24 * 3600 * SECOND_MS;
const ERROR_LENGTH_MAX = 1000;

const TAKEN = resultReply(true);
const LOST_ATTEMPT = refusal("KHONSU_IN_DOUBT", "The last attempt has ended without storing its outcome");

/** What the runner gives to the steps of a job. */
export interface JobControl extends Pick<JobScope, "now" | "onAdded"> {
  /** Aborted when the runner closes. */
  readonly signal: AbortSignal;
  /** Waits before the store is tried again. Resolves with false if it is not to be tried again. */
  readonly pause: () => Promise<boolean>;
}

type Step = (row: Job, table: JobTable, context: MutationContext<TableTypes, "internal">) => unknown;

type StepEnd =
  /** "missed": another transaction has changed the row. "unavailable": the step may have committed. */
  { readonly kind: "taken" | "missed" | "unavailable" } | { readonly kind: "threw"; readonly error: unknown };

export class JobSteps {
  readonly app: App;
  readonly store: AppStore;
  readonly environment: Environment;
  readonly scope: JobScope;
  /** Passes a call to the queue of its definition's route. */
  readonly submit: (call: Call) => Promise<string>;

  constructor(app: App, store: AppStore, scope: JobScope, submit: JobSteps["submit"]) {
    this.app = app;
    this.store = store;
    this.environment = scope.environment;
    this.scope = scope;
    this.submit = submit;
  }

  functionOf(name: string): AppFunction | undefined {
    const { functions } = this.app;
    return Object.hasOwn(functions, name) && isJobTarget(functions[name]!) ? functions[name] : undefined;
  }

  /** Never rejects. If the job is still due afterwards, it has paused, so the runner does not spin. */
  async run(route: string, job: DueJob, control: JobControl): Promise<void> {
    const { kind } = await new JobRun(this, route, job, control).run();
    if (kind === "unavailable" || kind === "threw") await control.pause();
  }
}

class JobRun {
  readonly #steps: JobSteps;
  readonly #route: string;
  readonly #control: JobControl;
  /** The row as the next step expects it. */
  #job: DueJob;

  constructor(steps: JobSteps, route: string, job: DueJob, control: JobControl) {
    this.#steps = steps;
    this.#route = route;
    this.#job = job;
    this.#control = control;
  }

  /** Resolves with the end of the last step. */
  run(): Promise<StepEnd> {
    const { attempt, function: name, state } = this.#job;
    const definition = this.#steps.functionOf(name);
    if (state === STATE.failed) return this.#commit(({ slot }, table) => table.delete(slot));
    if (definition?.kind === "mutation") {
      if (state === STATE.pending) return this.#runMutation(definition);
      const isRecurring = definition.everyMs !== undefined && definition.route === this.#route;
      if (state === STATE.recurring && isRecurring) return this.#runRecurring(definition);
    } else if (definition?.kind === "action" && state !== STATE.recurring) {
      if (state === STATE.finishing) return this.#finish(definition, undefined);
      const isLost = state === STATE.started && attempt >= (definition.attempts ?? ATTEMPTS_DEFAULT);
      return isLost ? this.#finish(definition, LOST_ATTEMPT) : this.#runAction(definition);
    }
    return this.#awaitFunction();
  }

  async #runMutation(definition: AppFunction): Promise<StepEnd> {
    const end = await this.#runBody(async (row, table, context) => {
      await table.delete(row.slot);
      await definition.run(context, await this.#argumentsOf(row, definition));
    });
    if (end.kind === "unavailable") return this.#giveWay();
    if (end.kind !== "threw") return end;
    const attempt = this.#job.attempt + 1;
    return this.#countFailure(end.error, { attempt }, definition.attempts ?? ATTEMPTS_DEFAULT);
  }

  async #runRecurring(definition: AppFunction): Promise<StepEnd> {
    const everyMs = definition.everyMs!;
    const next = () => ({
      dueAt: nextRun(everyMs, Math.max(this.#control.now(), +this.#job.dueAt)),
      everyMs,
    });
    const end = await this.#runBody(async ({ slot }, table, context) => {
      await table.update(slot, { ...next(), attempt: 0, error: null, postponedAt: null });
      await definition.run(context, undefined);
    });
    if (end.kind !== "threw") return end;
    const changes = { attempt: this.#job.attempt + 1, error: textOf(end.error), postponedAt: null };
    const counted = await this.#commit(({ slot }, table) => table.update(slot, { ...changes, ...next() }));
    if (counted.kind === "taken") this.#report(end.error);
    return counted;
  }

  /** AP-41: the due time is the lease of an attempt. The attempt starts only if its commit is certain. */
  async #runAction(definition: AppFunction): Promise<StepEnd> {
    const { now, signal } = this.#control;
    const attempt = this.#job.attempt + 1;
    let started: Job | undefined;
    const leased = await this.#commit((row, table) => {
      const dueAt = new Date(now() + definition.action!.timeoutMs + this.#backoffMs(attempt));
      const changes = { state: STATE.started, attempt, dueAt, postponedAt: null };
      started = { ...row, ...changes };
      return table.update(row.slot, changes);
    });
    if (leased.kind !== "taken") return leased;
    this.#job = started!;
    const end = await attemptAction(definition, started!, signal, this.#steps.environment);
    if (end.isFinal || attempt >= (definition.attempts ?? ATTEMPTS_DEFAULT))
      return this.#finish(definition, end.reply);
    return this.#countFailure(end.error, { attempt }, Number.POSITIVE_INFINITY);
  }

  /** AP-42. @param reply undefined if the row has it */
  async #finish(definition: AppFunction, reply: string | undefined): Promise<StepEnd> {
    let failure: unknown;
    const end = await this.#runBody(async (row, table, context) => {
      const outcome = outcomeOf(reply ?? row.outcome!);
      const { finish } = definition.action!;
      failure = outcome.error;
      await table.delete(row.slot);
      if (finish !== undefined) await finish(context, await this.#argumentsOf(row, definition), outcome);
    });
    if (end.kind === "taken" && failure !== undefined) this.#report(failure);
    if (end.kind === "taken" || end.kind === "missed") return end;
    if (reply === undefined) {
      if (end.kind !== "threw") return this.#giveWay();
      return this.#countFailure(end.error, { attempt: this.#job.attempt + 1 }, ATTEMPTS_DEFAULT);
    }
    // Only this process has the outcome, so it keeps trying to store it.
    const changes = { state: STATE.finishing, outcome: reply };
    for (;;) {
      const stored = await (end.kind === "threw"
        ? this.#countFailure(end.error, { ...changes, attempt: 1 }, ATTEMPTS_DEFAULT)
        : this.#giveWay({ ...changes, attempt: 0 }));
      if (stored.kind !== "unavailable" || !(await this.#control.pause())) return stored;
    }
  }

  /** AP-39: the body was rolled back with its claim on the row, so this is a commit of its own. */
  async #countFailure(error: unknown, changes: Partial<Job> & { attempt: number }, attemptsMax: number) {
    const isLast = isAppError(error) || changes.attempt >= attemptsMax;
    const end = await this.#commit((row, table) => {
      const changed = { ...row, ...changes, error: textOf(error), postponedAt: null };
      if (isLast) return this.#fail(changed, table);
      return table.upsert({ ...changed, dueAt: this.#after(this.#backoffMs(changes.attempt)) });
    });
    if (isLast && end.kind === "taken") this.#report(error);
    return end;
  }

  /** The job may need a shard that is down. That counts no attempt, but lets the jobs behind it run. */
  #giveWay(changes: Partial<Job> = {}): Promise<StepEnd> {
    return this.#commit((row, table) => table.upsert({ ...row, ...changes, dueAt: this.#after(SECOND_MS) }));
  }

  /** During a rollout, another version may know the function. */
  async #awaitFunction(): Promise<StepEnd> {
    const error = new CallError(
      "KHONSU_FUNCTION_UNKNOWN",
      `The app has no such job for ${this.#job.function}`,
    );
    let isLast = false;
    const end = await this.#commit((row, table) => {
      const postponedAt = row.postponedAt ?? this.#after(0);
      const waitedMs = this.#control.now() - +postponedAt;
      const changed = { ...row, error: textOf(error), postponedAt };
      isLast = waitedMs >= WEEK_MS;
      if (isLast) return this.#fail(changed, table);
      const dueAt = this.#after(Math.min(Math.max(waitedMs, SECOND_MS), POSTPONEMENT_MAX_MS));
      return table.upsert({ ...changed, dueAt });
    });
    if (isLast && end.kind === "taken") this.#report(error);
    return end;
  }

  /** The row moves, so that its key is free again. */
  async #fail(row: Job, table: JobTable): Promise<void> {
    await table.delete(row.slot);
    table.upsert({ ...row, slot: failedSlot(row), state: STATE.failed, dueAt: this.#after(WEEK_MS) });
  }

  /** AP-29 holds for a job as for a call. A stuck `run` has another id, so that it does not stop `finish`. */
  #runBody(step: Step): Promise<StepEnd> {
    return this.#commit(step, `body of ${this.#job.id}`);
  }

  async #commit(step: Step, id?: string): Promise<StepEnd> {
    const [job, route, { now, onAdded }] = [this.#job, this.#route, this.#control];
    const run: AppFunction["run"] = async (context) => {
      const table = jobTable(context.tx, route);
      const row = await table.get(job.slot);
      if (!isUnchanged(row, job)) return false;
      await step(row, table, context as MutationContext<TableTypes, "internal">);
      return true;
    };
    let cause: unknown;
    const reply = await this.#steps.submit({
      id,
      name: job.function,
      definition: { kind: "mutation", access: "internal", route, args: undefined, run },
      tables: this.#steps.app.tables,
      jobs: jobWritersOf({ ...this.#steps.scope, now, onAdded }),
      isJob: true,
      args: undefined,
      user: undefined,
      takeArguments: () => undefined,
      outcome: undefined,
      position: undefined,
      onFailure: (error) => {
        cause = error;
      },
    });
    const code = errorCodeOf(reply);
    if (code === undefined) return { kind: reply === TAKEN ? "taken" : "missed" };
    if (code === "KHONSU_UNAVAILABLE" || code === "KHONSU_IN_DOUBT") return { kind: "unavailable" };
    return { kind: "threw", error: code === "KHONSU_FUNCTION_FAILED" ? cause : outcomeOf(reply).error };
  }

  #argumentsOf({ args, function: name }: Job, definition: AppFunction): unknown {
    return validArguments(name, definition, args ?? undefined, this.#steps.environment);
  }

  /** It doubles, and is random so that jobs that have failed together do not return together. */
  #backoffMs(attempt: number): number {
    const limitMs = Math.min(BACKOFF_MAX_MS, SECOND_MS * 2 ** (attempt - 1));
    return limitMs * (0.5 + this.#steps.environment.runtime.random() / 2);
  }

  #after(milliseconds: number): Date {
    return new Date(this.#control.now() + milliseconds);
  }

  #report(error: unknown): void {
    this.#steps.environment.onEvent({ kind: "jobFailed", name: this.#job.function, id: this.#job.id, error });
  }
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
