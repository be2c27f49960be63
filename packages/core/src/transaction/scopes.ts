/**
 * Nested transactions and `orElse` (Harris et al. 2005). Each body runs in its own scope and gets its own
 * handle. If it throws, the writes of its scope are undone. A synchronous body has a synchronous result.
 */
import { KhonsuError } from "../errors.ts";
import { isPromise } from "./transact.ts";
import { RETRY, type ScopedState } from "./transaction-state.ts";

/** Makes the handle of a scope. @internal */
export type HandleOf<T> = (scope: number) => T;

/** Runs `body` as a nested transaction of `scope`. @internal */
export function runNested<T, R>(
  state: ScopedState,
  scope: number,
  handleOf: HandleOf<T>,
  body: (tx: T) => R,
): R {
  return inScope(state, scope, handleOf, body, rethrow);
}

/** Runs `first`. If it calls `retry`, its writes are undone and `second` runs. @internal */
export function runOrElse<T, R>(
  state: ScopedState,
  scope: number,
  handleOf: HandleOf<T>,
  first: (tx: T) => R,
  second: (tx: T) => R,
): R {
  return inScope(state, scope, handleOf, first, (error) => {
    if (error !== RETRY && !state.wantsRetry) throw error;
    state.wantsRetry = false;
    return inScope(state, scope, handleOf, second, rethrow);
  });
}

/**
 * Exits the body. `transact` runs it again once a key or range that it has read changes.
 *
 * @throws RETRY; KhonsuError `KHONSU_RETRY_OUTSIDE_TRANSACT` in a transaction begun manually.
 * @internal
 */
export function requestRetry(state: ScopedState, scope: number): never {
  state.checkUsable(scope);
  if (!state.isManaged) {
    throw new KhonsuError(
      "KHONSU_RETRY_OUTSIDE_TRANSACT",
      "Cannot retry a transaction that was begun manually",
    );
  }
  state.wantsRetry = true;
  throw RETRY;
}

/**
 * Runs `body` in a new scope. If it throws, its writes are undone, and `onFailure` returns the result or
 * throws.
 */
function inScope<T, R>(
  state: ScopedState,
  outer: number,
  handleOf: HandleOf<T>,
  body: (tx: T) => R,
  onFailure: (error: unknown) => R,
): R {
  state.checkUsable(outer);
  // An earlier `retry` that the body has caught must not count as one of this scope.
  if (state.wantsRetry) throw RETRY;
  const scope = state.enter();
  const fail = (error: unknown): R => {
    state.undo(scope);
    return onFailure(error);
  };
  const succeed = (result: Awaited<R>): Awaited<R> => {
    // The body has called `retry` and caught the exception. It still counts as a retry.
    if (state.wantsRetry) throw RETRY;
    state.leave(scope);
    return result;
  };
  try {
    const result = body(handleOf(scope.id));
    if (!isPromise(result)) return succeed(result as Awaited<R>) as R;
    return result.then((value) => succeed(value as Awaited<R>)).catch(fail) as R;
  } catch (error) {
    return fail(error);
  }
}

function rethrow(error: unknown): never {
  throw error;
}
