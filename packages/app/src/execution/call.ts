/** A call that has been admitted: how its body runs, and which reply each way of ending gets. */
import { isKhonsuError, type MaybePromise, type Store, type TransactionContext } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import type { AppFunction, TableTypes } from "../definition.ts";
import { isAppError } from "../errors.ts";
import type { Jobs } from "../job-api.ts";
import type { Position } from "../order/position.ts";
import { errorReply, refusal } from "../reply.ts";
import type { Environment } from "./environment.ts";
import type { OutcomeKey } from "./outcomes.ts";
import { type CallIdentity, StuckError } from "./stuck-calls.ts";
import { type AppCode, inOwnJob } from "./supervisor.ts";

/** An embedded store, a session or client of a cluster, or a node. Only the first has no shards. */
export type AppStore = Pick<Store, "transact" | "live"> & { shardOf?(key: string): number };

/** The defaults of a store may be weaker. */
export const SERIALIZABLE = { isolation: "serializable", onConflict: "fail" } as const;

/**
 * The retries of a batch before it is halved. In a cluster, a transaction with fewer does not yield to
 * advisory locks, so the batches would starve every other writer of a hot row.
 */
export const BATCH_RETRIES = 10;

export interface CallJobs extends Jobs {
  /** Waits for the calls that the body did not await, and rejects if one has failed. Undefined if none is. */
  finish(): Promise<void> | undefined;
}

export interface Call extends CallIdentity {
  readonly definition: AppFunction;
  readonly tables: TableTypes;
  /** Makes the `jobs` of one run of the body. Undefined for a query and for a job. */
  readonly jobs: ((tx: TransactionContext, call: Call) => CallJobs) | undefined;
  /** Whether it is a step of a job, which gives way to the calls of clients (AP-43). */
  readonly isJob: boolean;
  /** As JSON, for the placeholders in the route. */
  readonly args: string | undefined;
  /** The arguments for one run of the body, which may change them. */
  readonly takeArguments: () => MaybePromise<unknown>;
  /** Undefined for a query, and for a call without an id. */
  readonly outcome: OutcomeKey | undefined;
  /** Undefined for a query, and if the caller's mutations have no order. */
  readonly position: Position | undefined;
  /** Gets the error that a reply replaces by an id. Only a caller in the same process may have one. */
  readonly onFailure: ((error: unknown) => void) | undefined;
}

type FailedCall = Pick<Call, "job" | "name" | "onFailure"> & Partial<Pick<Call, "user">>;

/**
 * AP-9: the reply to a call whose transaction has failed. A lack of room is no fault of the function. Its
 * message names nodes and paths, so only the log gets that.
 */
export function failureReply(call: FailedCall, error: unknown, environment: Environment): string {
  if (!isKhonsuError(error, "KHONSU_STORAGE_FULL")) return thrownReply(call, error, environment);
  environment.onEvent({ kind: "storeFailed", error });
  return refusal("KHONSU_STORAGE_FULL", `The store has no room for ${call.name}. Nothing was changed`);
}

/** AP-9: the reply to an error of the app's code. Only an `AppError`, a timeout and a violation say why. */
export function thrownReply(
  { job, name, onFailure, user }: FailedCall,
  thrown: unknown,
  environment: Environment,
): string {
  if (thrown instanceof StuckError) return errorReply(thrown);
  let error = thrown;
  try {
    if (isAppError(error)) return withinLimit(errorReply(error), environment);
  } catch (unsendable) {
    error = unsendable;
  }
  const id = Math.floor(environment.runtime.random() * 2 ** 48).toString(16);
  environment.onEvent({ kind: "failed", name, id, error, user: user?.id, ...(job && { job }) });
  onFailure?.(error);
  const violated = violationOf(error);
  const what = violated === undefined ? "failed" : `violated the rule ${JSON.stringify(violated.rule)}`;
  const message = `${name} has ${what}; the log has the details under ${id}`;
  return refusal("KHONSU_FUNCTION_FAILED", message, { id, ...violated });
}

/** The message and the other members of the error have values of rows, which the caller may not read. */
function violationOf(error: unknown): { readonly violation: string; readonly rule: string } | undefined {
  if (!isKhonsuError(error, "KHONSU_CONSTRAINT_VIOLATED")) return undefined;
  const { index, rule = index } = error as { readonly index?: unknown; readonly rule?: unknown };
  return typeof rule === "string" ? { violation: error.code, rule } : undefined;
}

/** AP-6: the error of a commit hook, also of an asynchronous one, is only reported. */
export function guardedHook<T>(hook: (timestamp: T) => unknown, name: string, environment: Environment) {
  const { onEvent, supervisor } = environment;
  return (timestamp: T): void => {
    const onError = (error: unknown) => onEvent({ kind: "hookFailed", name, error });
    const run = () => new Promise((resolve) => resolve(hook(timestamp))).catch(onError);
    if (supervisor === undefined) void run();
    else {
      const code: AppCode = { name, onStuck: () => onError(new StuckError(`A hook of ${name}`)) };
      supervisor.nextTurn(() =>
        inOwnJob(() => void supervisor.enter(code, run).then(() => supervisor.leave(code))),
      );
    }
  };
}

export function withinLimit(reply: string, { limits: { resultBytesMax } }: Environment): string {
  if (reply.length <= resultBytesMax) return reply;
  throw new RangeError(`The reply has ${reply.length} characters, and the limit is ${resultBytesMax}`);
}

export const IN_DOUBT = refusal("KHONSU_IN_DOUBT", "The call may have been applied, or may still be");
export const UNAVAILABLE = refusal("KHONSU_UNAVAILABLE", "The call cannot be served at present");

const IN_DOUBT_CODES: readonly unknown[] = [
  "KHONSU_IN_DOUBT",
  "KHONSU_OUTCOME_EXPIRED",
  "KHONSU_STORAGE_FAILED",
  "KHONSU_REPLICA_FAILED",
];
const OUTAGE_CODES: readonly unknown[] = [
  "KHONSU_UNAVAILABLE",
  "KHONSU_STORE_CLOSED",
  "KHONSU_TRANSPORT_CLOSED",
  "KHONSU_NODE_STOPPED",
  "KHONSU_NODE_NOT_READY",
  "KHONSU_ABORTED",
  "KHONSU_OVERLOADED",
  "KHONSU_LOG_FULL",
  "KHONSU_REPLICA_BEHIND",
  "KHONSU_CLOCK_SKEW",
  "KHONSU_TIMESTAMP_LIMIT",
];

/** Whether a transaction that has ended with this error may have committed. */
export function isInDoubt(error: unknown): boolean {
  return IN_DOUBT_CODES.includes(codeOf(error));
}

/** Whether the store has failed to serve a transaction, whatever its body was. */
export function isOutage(error: unknown): boolean {
  return OUTAGE_CODES.includes(
    codeOf(isKhonsuError(error, "KHONSU_RETRIES_EXHAUSTED") ? error.cause : error),
  );
}
