/** A call that has been admitted: how its body runs, and which reply each way of ending gets. */
import { isKhonsuError, type MaybePromise, type Store, type TransactionContext } from "@khonsu/core";
import { codeOf } from "@khonsu/core/errors";
import type { TransactionHandle } from "@khonsu/core/transactions";
import { type AppFunction, type TableTypes, tablesIn } from "../definition.ts";
import { isAppError } from "../errors.ts";
import type { Environment } from "../options.ts";
import type { Position } from "../order/position.ts";
import { errorReply, refusal, resultReply } from "../reply.ts";
import { Deadline } from "./deadline.ts";
import type { OutcomeKey } from "./outcomes.ts";
import { type CallIdentity, StuckError } from "./stuck-calls.ts";
import { supervised } from "./supervisor.ts";

/** An embedded store, a session or client of a cluster, or a node. */
export type AppStore = Pick<Store, "transact" | "live">;

/** The defaults of a store may be weaker. */
export const SERIALIZABLE = { isolation: "serializable", onConflict: "fail" } as const;

export interface Call extends CallIdentity {
  readonly definition: AppFunction;
  readonly tables: TableTypes;
  /** The arguments for one run of the body, which may change them. */
  readonly takeArguments: () => MaybePromise<unknown>;
  /** Undefined for a query, and for a call without an id. */
  readonly outcome: OutcomeKey | undefined;
  /** Undefined for a query, and if the caller's mutations have no order. */
  readonly position: Position | undefined;
  /** Gets the error that a reply replaces by an id. Only a caller in the same process may have one. */
  readonly onFailure: ((error: unknown) => void) | undefined;
}

/** The stores of this release have the further member. */
export type GuardedTransaction = TransactionContext & Partial<Pick<TransactionHandle, "guardOperations">>;

/**
 * Call it after `isolate`. It encodes the result inside the transaction, so that a result which cannot be
 * sent rolls the call back.
 */
export function runBody(call: Call, tx: GuardedTransaction, environment: Environment): Promise<string> {
  const { stuck, supervisor } = environment;
  if (stuck.has(call)) return Promise.reject(new StuckError(call.name));
  if (supervisor === undefined) return execute(call, tx, environment);
  const onStuck = (milliseconds: number, isCertain: boolean) => {
    tx.guardOperations?.(undefined);
    return stuck.add(call, milliseconds, isCertain);
  };
  return supervised(supervisor, "now", call.name, () => execute(call, tx, environment), onStuck);
}

async function execute(call: Call, tx: GuardedTransaction, environment: Environment): Promise<string> {
  const { definition, name, user } = call;
  const { limits, onEvent, runtime } = environment;
  const startedAt = runtime.now();
  const deadline = new Deadline(call, startedAt, environment);
  tx.guardOperations?.(deadline.check);
  try {
    const taken = call.takeArguments();
    const args = taken instanceof Promise ? await taken : taken;
    const result = await definition.run({ tables: tablesIn(tx, call.tables), tx, user }, args);
    if (deadline.error !== undefined) throw deadline.error;
    return withinLimit(resultReply(result), environment);
  } catch (error) {
    throw deadline.error ?? error;
  } finally {
    tx.guardOperations?.(undefined);
    const milliseconds = runtime.now() - startedAt;
    if (milliseconds >= limits.slowMs) onEvent({ kind: "slow", name, milliseconds });
  }
}

/** AP-9: the reply to a call that has failed. Only an `AppError` and a timeout say why. */
export function failureReply(
  { name, onFailure }: Pick<Call, "name" | "onFailure">,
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
  environment.onEvent({ kind: "failed", name, id, error });
  onFailure?.(error);
  return refusal("KHONSU_FUNCTION_FAILED", `${name} has failed; the log has the details under ${id}`, { id });
}

/** AP-6: the error of a commit hook, also of an asynchronous one, is only reported. */
export function guardedHook<T>(hook: (timestamp: T) => unknown, name: string, environment: Environment) {
  const { onEvent, supervisor } = environment;
  const onStuck = () => new StuckError(`A hook of ${name}`);
  return (timestamp: T): void => {
    const run = () => hook(timestamp);
    const running =
      supervisor === undefined
        ? new Promise((resolve) => resolve(run()))
        : supervised(supervisor, "nextTurn", name, run, onStuck);
    running.catch((error) => onEvent({ kind: "hookFailed", name, error }));
  };
}

function withinLimit(reply: string, { limits: { resultBytesMax } }: Environment): string {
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
