/**
 * `@khonsu/app`: queries and mutations that run beside the data. `definition.ts` defines an app, and
 * `running-app.ts` serves it. docs/internals/spec/functions.md has the invariants.
 */

export type { Api, AppType } from "./api.ts";
export {
  type Access,
  type ActionBuilder,
  type ActionOptions,
  type App,
  type AppBuilder,
  type AppFunction,
  type AppOptions,
  type ArgumentsOf,
  app,
  type FunctionBuilder,
  type FunctionContext,
  type FunctionOptions,
  type InputOf,
  type Migration,
  type MigrationContext,
  type MutationBuilder,
  type MutationContext,
  type MutationOptions,
  type Tables,
  type TableTypes,
  type User,
} from "./definition.ts";
export { AppError, CallError, type CallErrorCode, isAppError } from "./errors.ts";
export type { Caller } from "./execution/admission.ts";
export type { AppStore } from "./execution/call.ts";
export type {
  ActionContext,
  ActionOutcome,
  EndedJob,
  FailedRun,
  JobKey,
  JobOptions,
  JobReport,
  JobRouteOptions,
  Jobs,
  JobTarget,
  RunJobsResult,
  RunningJob,
} from "./job-api.ts";
export type { AppEvent, AppLimits, StartAppOptions } from "./options.ts";
export { type CallRequest, type RunningApp, startApp } from "./running-app.ts";
