/** The options of `startApp`: the limits of a running app, its events, and its view of the platform. */
import type { Runtime } from "@khonsu/core";

export interface AppLimits {
  /** How long a call may wait for its batch, and then how long it may run, in ms. Default: 10,000. */
  readonly timeoutMs: number;
  /** The calls that may be open at a time. Default: 10,000. */
  readonly openCallsMax: number;
  /** The total length of their arguments as JSON. Default: 64 Mi. */
  readonly openBytesMax: number;
  /** The length of a result as JSON. Default: 1 Mi. */
  readonly resultBytesMax: number;
  /** The calls in one batch. Default: 1,024. */
  readonly batchCallsMax: number;
  /** A batch takes no further call once its rows and replies have about this size. Default: 1 MiB. */
  readonly batchBytesMax: number;
  /** A batch takes no further call after this many milliseconds of work or waiting. Default: 20. */
  readonly batchMs: number;
  /** A call whose reads delay its batch for this many milliseconds runs alone. Default: 250. */
  readonly stallMs: number;
  /** How long a mutation that awaits its own promises delays its client's next, in ms. Default: 1,000. */
  readonly holdMs: number;
  /** A body that runs for this many milliseconds is reported as slow. Default: 100. */
  readonly slowMs: number;
  /** How long after the time in its id the outcome of a call is kept, in milliseconds. Default: 120,000. */
  readonly retentionMs: number;
  /** The jobs of mutations that run at a time. One function gets three quarters of them. Default: 64. */
  readonly jobsMax: number;
  /** The actions that run at a time. One function gets three quarters of them. Default: 64. */
  readonly actionsMax: number;
}

/** What an operator should know, and a caller must not. */
export type AppEvent =
  /** The caller has got `KHONSU_FUNCTION_FAILED` with this id, unless the body has run again. */
  | {
      readonly kind: "failed";
      readonly name: string;
      readonly id: string;
      readonly error: unknown;
      /** The id of the user who has called the function. */
      readonly user?: string | undefined;
      /** Defined if the function has run as a job. */
      readonly job?: { readonly id: string; readonly attempt: number } | undefined;
    }
  /** The job with this id will not run again, or the action has ended with an error. */
  | {
      readonly kind: "jobFailed";
      readonly name: string;
      readonly id: string;
      readonly attempt?: number;
      readonly error: unknown;
    }
  | { readonly kind: "hookFailed"; readonly name: string; readonly error: unknown }
  | { readonly kind: "storeFailed"; readonly error: unknown }
  | { readonly kind: "slow"; readonly name: string; readonly milliseconds: number }
  /** A mutation on the route of a partition has needed another shard, and so has left its batch. */
  | { readonly kind: "crossedShards"; readonly name: string }
  /** A shard is down, so the app has started as it was last deployed, and has declared nothing. */
  | { readonly kind: "resumed" }
  | { readonly kind: "migrated"; readonly name: string };

export interface StartAppOptions {
  readonly limits?: Partial<AppLimits> | undefined;
  /** Must not throw. Default: errors are printed with `console.error`. */
  readonly onEvent?: ((event: AppEvent) => void) | undefined;
  /** Default: the platform's clock, timers and random numbers. */
  readonly runtime?: Runtime | undefined;
  /** Milliseconds since 1970. Default: `Date.now`. */
  readonly wallClock?: (() => number) | undefined;
  /** With "manual", jobs run only in `runJobs`. Default: "automatic", and they run when they are due. */
  readonly jobs?: "automatic" | "manual" | undefined;
}
