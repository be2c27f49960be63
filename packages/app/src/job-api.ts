/** The types by which an app defines, adds and cancels jobs. */
import type { MaybePromise } from "@khonsu/core";
import type { AppError, CallError } from "./errors.ts";

export type JobKey = string | number | bigint;

export interface JobRouteOptions {
  /**
   * The route that keeps and runs the job. A placeholder, as in `orders({shop})`, stands for an argument of
   * the added job, or else of the present call or job. Default: the route of the present call or job.
   */
  readonly route?: string | undefined;
}

export interface JobOptions<Key extends JobKey = string> extends JobRouteOptions {
  /** The job is due after this many milliseconds. Default: 0. */
  readonly afterMs?: number | undefined;
  /** The time at which the job is due, in place of `afterMs`. */
  readonly at?: Date | undefined;
  /**
   * Identifies the job among those of its function and route, with up to 256 characters. The job replaces
   * one with the same key, unless that is an action that has begun. A number counts as its text. Default:
   * the job's id.
   */
  readonly key?: Key | undefined;
}

/** An internal mutation or an action of the app. */
export interface JobTarget<Args = unknown> {
  readonly kind: "mutation" | "action";
  readonly types?: { readonly args: Args };
}

/** Adds and cancels jobs in the transaction of a mutation. Its commit waits for both. */
export interface Jobs {
  /**
   * Adds a job, which exists only if the transaction commits.
   *
   * @example
   * ```ts
   * const { mutation } = app({ tables: { orders: Order } });
   * const tidy = mutation({ access: "internal", run: ({ tables }) => tables.orders.deleteRange({}) });
   * const tidyLater = mutation({ run: ({ jobs }) => jobs.add(tidy, undefined, { afterMs: 60_000 }) });
   * ```
   * @returns the id of the job that now has the key
   * @throws TypeError for an invalid target or option; RangeError if the arguments are longer than a result
   *   may be; CallError `KHONSU_INVALID_ARGUMENTS`; KhonsuError `KHONSU_JOB_STARTED` if an action with
   *   this key and other arguments has begun
   */
  add<Args>(
    target: JobTarget<Args>,
    ...rest: undefined extends Args
      ? [args?: NoInfer<Args>, options?: JobOptions<JobKey>]
      : [args: NoInfer<Args>, options?: JobOptions<JobKey>]
  ): MaybePromise<string>;
  /**
   * Removes the job with this key, so that it never runs. Returns false if there is none, because it has run
   * or failed, or if it is an action that has begun.
   *
   * @throws TypeError for an invalid target, key or option
   */
  cancel(target: JobTarget, key: JobKey, options?: JobRouteOptions): MaybePromise<boolean>;
}

export interface RunningJob {
  /** The same in all attempts, and in all runs of a recurring mutation. */
  readonly id: string;
  /** The first attempt is 1. */
  readonly attempt: number;
  /** The time for which the job was scheduled, however late it runs. */
  readonly dueAt: Date;
}

export interface EndedJob {
  /** Of the function. */
  readonly name: string;
  readonly id: string;
  readonly attempt: number;
}

export interface FailedRun extends EndedJob {
  readonly error: unknown;
  /** False if the job is due again after a pause. */
  readonly isLast: boolean;
}

/** What `runJobs` has done, in that order. */
export interface JobReport {
  /** The jobs that have succeeded. */
  readonly ran: readonly EndedJob[];
  readonly failed: readonly FailedRun[];
}

/** Released programs expect `runJobs` to resolve with `void`, and this type fits there too. */
// biome-ignore lint/suspicious/noConfusingVoidType: see above
export type RunJobsResult = JobReport & void;

export interface ActionContext {
  /** Pass its `id` on as an idempotency key. `dueAt` is absent only in a context that a test has made. */
  readonly job: Omit<RunningJob, "dueAt"> & Partial<RunningJob>;
  /** Aborted at the action's timeout, and when the app or its node closes. */
  readonly signal: AbortSignal;
}

/**
 * How an action has ended. An `AppError` is one that `run` has thrown. After a `CallError` the attempts are
 * used up, and any of them may have had its effect.
 */
export type ActionOutcome<Result> =
  | { readonly result: Result; readonly error: undefined }
  | { readonly result: undefined; readonly error: AppError | CallError };

/** How often a job runs at most, unless its function says otherwise. */
export const ATTEMPTS_DEFAULT = 10;
export const ACTION_TIMEOUT_DEFAULT_MS = 30_000;
