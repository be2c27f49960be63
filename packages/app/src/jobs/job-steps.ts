/**
 * What the jobs of one version of an app share. Each step of a job is a call in the queue of the job's route,
 * so steps share their commits with each other and with the calls of clients.
 */
import { isKhonsuError } from "@khonsu/core";
import type { AppFunction, MutationContext, TableTypes } from "../definition.ts";
import { type AppStore, type Call, isOutage } from "../execution/call.ts";
import type { Environment } from "../execution/environment.ts";
import type { RoutedApp } from "../partition-routes.ts";
import { errorCodeOf, resultOf, resultReply } from "../reply.ts";
import { moveJobs } from "./job-moves.ts";
import { type JobTable, jobTable } from "./job-table.ts";
import { isJobTarget, type JobScope } from "./job-writer.ts";
import { StuckJobs } from "./stuck-jobs.ts";

const TAKEN = resultReply(true);
/** The pause between two attempts to end a move: in milliseconds, and as a multiple of their duration. */
const MOVE_PAUSE_MS = 60_000;
const PAUSE_PER_MOVE = 200;

export type StepContext = Omit<MutationContext<TableTypes, "internal">, "jobs">;

export type StepEnd =
  /** "missed": another transaction has changed the row. "unavailable": the step may have committed. */
  | { readonly kind: "taken" | "missed" | "unavailable" }
  /** "full": the store has had no room for the step. */
  | { readonly kind: "threw" | "full"; readonly error: unknown };

export class JobSteps {
  readonly app: RoutedApp;
  readonly store: AppStore;
  readonly environment: Environment;
  readonly scope: JobScope;
  /** Differs between deployments. */
  readonly version: string;
  readonly stuck: StuckJobs;
  /** Passes a call to the queue of its definition's route. */
  readonly #submit: (call: Call) => Promise<string>;
  /** By the runtime's clock. */
  #nextMoveAt: number;

  constructor(store: AppStore, scope: JobScope, version: string, submit: (call: Call) => Promise<string>) {
    this.app = scope.app;
    this.store = store;
    this.environment = scope.environment;
    this.scope = scope;
    this.version = version;
    this.stuck = new StuckJobs(store, scope.environment, version);
    this.#submit = submit;
    this.#nextMoveAt = scope.environment.runtime.now() + MOVE_PAUSE_MS;
  }

  functionOf(name: string): AppFunction | undefined {
    const { functions } = this.app;
    return Object.hasOwn(functions, name) && isJobTarget(functions[name]!) ? functions[name] : undefined;
  }

  /**
   * Never rejects.
   *
   * @param identity has a job only if the step runs code of the app
   * @param step resolves with false if it has missed
   */
  async commit(
    route: string,
    identity: Pick<Call, "name" | "job">,
    step: (table: JobTable, context: StepContext) => Promise<boolean>,
  ): Promise<StepEnd> {
    const run: AppFunction["run"] = (context) => step(jobTable(context.tx, route), context as StepContext);
    let cause: unknown;
    const reply = await this.#submit({
      // AP-29 holds for a job as for a call. A stuck `run` has another id, so that it does not stop `finish`.
      id: identity.job && `body of ${identity.job.id}`,
      name: identity.name,
      job: identity.job,
      definition: { kind: "mutation", access: "internal", route, args: undefined, run },
      tables: this.app.tables,
      jobs: undefined,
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
    try {
      if (code !== "KHONSU_FUNCTION_FAILED") resultOf(reply);
    } catch (error) {
      cause = error;
    }
    return { kind: code === "KHONSU_STORAGE_FULL" ? "full" : "threw", error: cause };
  }

  /** AP-49: called when a runner sees that keys are still looked for in former locations. Never rejects. */
  async continueMove(): Promise<void> {
    const { onEvent, runtime } = this.environment;
    const startedAt = runtime.now();
    if (startedAt < this.#nextMoveAt) return;
    this.#nextMoveAt = Number.POSITIVE_INFINITY;
    let pauseMs = MOVE_PAUSE_MS;
    try {
      await moveJobs(this.app, this.store, this.environment);
      pauseMs = Math.max(pauseMs, PAUSE_PER_MOVE * (runtime.now() - startedAt));
    } catch (error) {
      if (!isOutage(error) && !isKhonsuError(error, "KHONSU_TIMEOUT"))
        onEvent({ kind: "storeFailed", error });
    }
    this.#nextMoveAt = runtime.now() + Math.min(pauseMs, 60 * MOVE_PAUSE_MS);
  }
}
