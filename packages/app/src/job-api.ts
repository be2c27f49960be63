/** The types by which an app defines, adds and cancels jobs. */
import type { MaybePromise } from "@khonsu/core";
import type { AppError, CallError } from "./errors.ts";

export interface JobRouteOptions {
  /**
   * The route that keeps and runs the job. That of a partition has values, as in `orders(7)`, or for `add`
   * also arguments of the job, as in `orders({shop})`. Default: the route of the present call or job.
   */
  readonly route?: string | undefined;
}

export interface JobOptions extends JobRouteOptions {
  /** The job is due after this many milliseconds. Default: 0. */
  readonly afterMs?: number | undefined;
  /** The time at which the job is due, in place of `afterMs`. */
  readonly at?: Date | undefined;
  /**
   * Identifies the job among those of its function and route, with up to 256 characters. The job replaces
   * one with the same key, unless that is an action that has begun. Default: the job's id.
   */
  readonly key?: string | undefined;
}

/** An internal mutation or an action of the app. */
export interface JobTarget<Args = unknown> {
  readonly kind: "mutation" | "action";
  readonly types?: { readonly args: Args };
}

/** Adds and cancels jobs in the transaction of a mutation. Await each result. */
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
   *   may be; CallError `KHONSU_INVALID_ARGUMENTS`
   */
  add<Args>(
    target: JobTarget<Args>,
    ...rest: undefined extends Args
      ? [args?: NoInfer<Args>, options?: JobOptions]
      : [args: NoInfer<Args>, options?: JobOptions]
  ): MaybePromise<string>;
  /**
   * Removes the job with this key, so that it never runs. Returns false if there is none, because it has run
   * or failed, or if it is an action that has begun.
   *
   * @throws TypeError for an invalid target, key or option
   */
  cancel(target: JobTarget, key: string, options?: JobRouteOptions): MaybePromise<boolean>;
}

export interface ActionContext {
  /** `id` is the same in all attempts, so pass it on as an idempotency key. The first attempt is 1. */
  readonly job: { readonly id: string; readonly attempt: number };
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
