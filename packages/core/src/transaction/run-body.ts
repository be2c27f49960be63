/**
 * Runs the body of a transaction once. The outcome indicates whether the transaction can commit, waits for a
 * change, or has failed.
 */
import type { AbortScope } from "./abort-scope.ts";
import { isPromise } from "./promise.ts";
import { RETRY, type ScopedState } from "./scoped-state.ts";

export type BodyOutcome<R> =
  | { readonly kind: "done"; readonly result: R }
  | { readonly kind: "waits" }
  | { readonly kind: "failed"; readonly error: unknown };

/** What a body has returned or thrown. */
export type BodyEnd<R> = { readonly result: R } | { readonly error: unknown };

/** After the outcome "failed" the transaction is rolled back; after the others it is still open. */
export function runBody<T, R>(
  state: ScopedState,
  handle: T,
  body: (tx: T) => R | Promise<R>,
  abort: AbortScope | undefined,
): BodyOutcome<R> | Promise<BodyOutcome<R>> {
  try {
    return outcomeOf(state, body(handle), abort);
  } catch (error) {
    return failed(state, error);
  }
}

/** Like `runBody`, for a body that has already ended. */
export function outcomeAfter<R>(
  state: ScopedState,
  end: BodyEnd<R>,
): BodyOutcome<R> | Promise<BodyOutcome<R>> {
  return "error" in end ? failed(state, end.error) : outcomeOf(state, end.result, undefined);
}

/** @param running what the body has returned */
function outcomeOf<R>(
  state: ScopedState,
  running: R | Promise<R>,
  abort: AbortScope | undefined,
): BodyOutcome<R> | Promise<BodyOutcome<R>> {
  if (isPromise(running)) return awaitBody(state, running, abort);
  const finishing = withOperations(state, running);
  return finishing === undefined ? succeeded(state, running) : awaitBody(state, finishing, abort);
}

async function awaitBody<R>(
  state: ScopedState,
  running: PromiseLike<R>,
  abort: AbortScope | undefined,
): Promise<BodyOutcome<R>> {
  state.suspended();
  let failure: { readonly error: unknown } | undefined;
  const forget = abort?.listen((error) => {
    try {
      state.rollback(error);
    } catch (hookError) {
      failure = { error: hookError };
    }
  });
  try {
    const result = await (abort === undefined ? running : abort.race(running));
    const finishing = withOperations(state, result);
    if (finishing !== undefined) await (abort === undefined ? finishing : abort.race(finishing));
    return succeeded(state, result);
  } catch (error) {
    return failed(state, failure === undefined ? error : failure.error);
  } finally {
    forget?.();
  }
}

/** The result, once the operations that the body did not await have finished. Undefined if there are none. */
function withOperations<R>(state: ScopedState, result: R): Promise<R> | undefined {
  const finishing = state.wantsRetry ? undefined : state.finishOperations();
  return finishing?.then(() => result);
}

/** A body that has called `retry` waits, even if it has caught the exception that `retry` throws. */
function succeeded<R>(state: ScopedState, result: R): BodyOutcome<R> {
  return state.wantsRetry ? { kind: "waits" } : { kind: "done", result };
}

function failed<R>(state: ScopedState, error: unknown): BodyOutcome<R> {
  if ((error === RETRY || state.wantsRetry) && state.closedBy === undefined) return { kind: "waits" };
  state.rollback(undefined);
  return { kind: "failed", error };
}
