/**
 * Runs the body of a transaction until it commits. After a conflict the body runs again following a pause;
 * after `retry` it runs again once a key or range that it has read changes. Embedded stores and clusters
 * share this loop: each implements `TransactHost`, which begins an attempt, commits it, and waits for a
 * change.
 */
import { type ConflictDetail, KhonsuError } from "../errors.ts";
import type { Runtime } from "../runtime.ts";
import { AbortScope } from "./abort-scope.ts";
import { Claimant, type ClaimScope, type Claims, CONFLICTS_BEFORE_CLAIM } from "./claims.ts";
import { checkTransactOptions, NO_OPTIONS, type TransactOptions } from "./options.ts";
import { RETRY, type ScopedState } from "./transaction-state.ts";

/** The cause of a failed attempt that a retry may fix. */
export interface Conflict extends Error {
  readonly code: string;
  readonly conflicts: readonly ConflictDetail[];
}

/** The store, or session, in which `transact` runs a body. */
export interface TransactHost<S extends ScopedState, T, O extends TransactOptions> {
  readonly runtime: Runtime;
  /** The default for the `maxRetries` option. */
  readonly maxRetries: number;
  /**
   * Begins an attempt. An error is returned as a rejected promise, and never thrown.
   *
   * @param hasWaited whether an earlier attempt has called `retry`. This one may do so too, and needs its
   *   reads tracked.
   */
  begin(options: O, hasWaited: boolean, abort: AbortScope | undefined): S | Promise<S>;
  handleOf(state: S): T;
  /** Commits the attempt, or rolls it back and throws. Returns a promise only if it has to wait. */
  commit(state: S, abort: AbortScope | undefined): unknown;
  /**
   * Called after a body has thrown. Rejects with a conflict if the body has read data that was stale when the
   * transaction began: the stale data may have caused the error, so the body runs again. A host whose
   * snapshots are always current omits this method.
   */
  confirmFailure?(state: S): Promise<void>;
  /** Rolls the transaction back, and waits until a key or range that it has read changes. */
  waitForChange(state: S, abort: AbortScope | undefined): Promise<void>;
  /** Whether another attempt may succeed after this error. */
  isConflict(error: unknown): boolean;
  /** The conflict as an error for the caller of `transact`. */
  toConflict(error: unknown): Conflict;
  /** Milliseconds to wait before the retry with this number, counted from 1. */
  pauseBefore(retry: number): number;
  noteRetry(): void;
  /** Only an embedded store has these. Shards keep the claims of a cluster. @internal */
  readonly contention?: Contention<S>;
  /**
   * Called before `transact` fails. An error can reveal a commit as a read does, so it waits until a crash
   * cannot undo that (IS-12). A host whose commits are durable before they are visible omits this method.
   *
   * @internal
   */
  whenAllDurable?(): Promise<void> | undefined;
}

/** @internal */
export interface Contention<S> {
  readonly claims: Claims;
  writesOf(state: S): Iterable<ClaimScope>;
  /** What a conflict is about. Undefined if a claim would not help. */
  scopeOf(conflict: unknown): ClaimScope | undefined;
}

/** What has already happened in the first attempt. */
interface Attempt<S, R> {
  readonly begun?: S | Promise<S>;
  readonly ended?: BodyEnd<R>;
  /** What the host's `commit` has thrown. */
  readonly refusal?: { readonly error: unknown };
}

/** Sees the attempts of a live query. Their reads are always tracked. */
export interface AttemptObserver<S> {
  beforeBegin(): void;
  beforeCommit(state: S): void;
}

/**
 * @param body must have no side effects outside the transaction, because it may run more than once.
 * @throws the error of the body; KhonsuError `KHONSU_RETRIES_EXHAUSTED`, `KHONSU_TIMEOUT`, `KHONSU_ABORTED`;
 * errors of the host's `commit` that are not conflicts.
 * @internal
 */
export function transact<S extends ScopedState, T, O extends TransactOptions, R>(
  host: TransactHost<S, T, O>,
  body: (tx: T) => R | Promise<R>,
  options: O,
): Promise<R> {
  try {
    if (options !== NO_OPTIONS) checkTransactOptions(options);
  } catch (error) {
    return Promise.reject(error);
  }
  if (options.signal === undefined && options.timeout === undefined) return runAtOnce(host, body, options);
  return runUntil(host, body, options);
}

/**
 * Runs the first attempt without an async function, for as long as it need not wait. Most transactions of an
 * embedded store end here. An `await`, or the state of an async function, costs as much as a small
 * transaction. Within a `try`, V8 constructs a subclass several times more slowly, so the state and the
 * handle are made outside.
 */
function runAtOnce<S extends ScopedState, T, O extends TransactOptions, R>(
  host: TransactHost<S, T, O>,
  body: (tx: T) => R | Promise<R>,
  options: O,
): Promise<R> {
  const begun = host.begin(options, false, undefined);
  if (isPromise(begun)) return runAttempts(host, body, options, { begun });
  const handle = host.handleOf(begun);
  let running: R | Promise<R>;
  try {
    running = body(handle);
  } catch (error) {
    return runAttempts(host, body, options, { begun, ended: { error } });
  }
  if (isPromise(running)) return commitAfterBody(host, body, options, begun, running);
  const result = commitAtOnce(host, body, options, begun, running);
  if (result === undefined) return RESOLVED as Promise<R>;
  return result === true ? (RESOLVED_TRUE as Promise<R>) : Promise.resolve(result);
}

/** The results of most bodies that write. A settled promise can be shared. */
const RESOLVED: Promise<unknown> = Promise.resolve();
const RESOLVED_TRUE: Promise<unknown> = Promise.resolve(true);

/** This and `awaitCommit` are separate functions, because closures make each call allocate a context. */
function commitAfterBody<S extends ScopedState, T, O extends TransactOptions, R>(
  host: TransactHost<S, T, O>,
  body: (tx: T) => R | Promise<R>,
  options: O,
  begun: S,
  running: PromiseLike<R>,
): Promise<R> {
  begun.suspended();
  return Promise.resolve(running).then(
    (result) => commitAtOnce(host, body, options, begun, result),
    (error) => runAttempts(host, body, options, { begun, ended: { error } }),
  );
}

function commitAtOnce<S extends ScopedState, T, O extends TransactOptions, R>(
  host: TransactHost<S, T, O>,
  body: (tx: T) => R | Promise<R>,
  options: O,
  begun: S,
  result: R,
): R | Promise<R> {
  if (!begun.isReadyToCommit || host.contention?.claims.size)
    return runAttempts(host, body, options, { begun, ended: { result } });
  let committing: unknown;
  try {
    committing = host.commit(begun, undefined);
  } catch (error) {
    return runAttempts(host, body, options, { begun, ended: { result }, refusal: { error } });
  }
  return isPromise(committing) ? awaitCommit(host, body, options, begun, result, committing) : result;
}

function awaitCommit<S extends ScopedState, T, O extends TransactOptions, R>(
  host: TransactHost<S, T, O>,
  body: (tx: T) => R | Promise<R>,
  options: O,
  begun: S,
  result: R,
  committing: PromiseLike<unknown>,
): Promise<R> {
  return committing.then(
    () => result,
    (error) => runAttempts(host, body, options, { begun, ended: { result }, refusal: { error } }),
  ) as Promise<R>;
}

/** Runs attempts until one commits, or until the signal or the timeout of the options ends the call. */
async function runUntil<S extends ScopedState, T, O extends TransactOptions, R>(
  host: TransactHost<S, T, O>,
  body: (tx: T) => R | Promise<R>,
  options: O,
): Promise<R> {
  using abort = new AbortScope(host.runtime, options.signal, options.timeout);
  return await runAttempts(host, body, options, {}, abort);
}

/**
 * Finishes the first attempt, and runs more attempts until one commits.
 *
 * @param options must be valid
 */
export async function runAttempts<S extends ScopedState, T, O extends TransactOptions, R>(
  host: TransactHost<S, T, O>,
  body: (tx: T) => R | Promise<R>,
  options: O,
  first: Attempt<S, R>,
  abort?: AbortScope,
  observer?: AttemptObserver<S>,
): Promise<R> {
  const maxRetries = options.maxRetries ?? host.maxRetries;
  // A commit that has waited for a claim usually conflicts, so a call with few retries takes no part.
  const contention = maxRetries > CONFLICTS_BEFORE_CLAIM && !observer ? host.contention : undefined;
  const claimant = contention && new Claimant(contention.claims, host.runtime);
  let attempt = first;
  let hasWaited = false;
  let state: S | undefined;
  try {
    for (let retries = 0; ; attempt = {}) {
      if (abort?.error !== undefined) throw abort.error;
      observer?.beforeBegin();
      claimant?.beforeBegin();
      const begun = attempt.begun ?? host.begin(options, hasWaited || observer !== undefined, abort);
      state = isPromise(begun) ? await begun : begun;
      const { ended, refusal } = attempt;
      const running = ended ? outcomeAfter(state, ended) : runBody(state, host.handleOf(state), body, abort);
      const outcome = isPromise(running) ? await running : running;
      if (abort?.error !== undefined && outcome.kind !== "failed") {
        state.rollback(abort.error);
        throw abort.error;
      }
      if (outcome.kind === "waits") {
        // A worker that others have beaten to their jobs is not starving: there is nothing left to do.
        hasWaited = true;
        retries = 0;
        claimant?.release();
        await host.waitForChange(state, abort);
        continue;
      }
      let lost: ClaimScope | undefined;
      try {
        if (outcome.kind === "failed") throw await failureOf(host, state, outcome.error, abort);
        if (refusal !== undefined) throw refusal.error;
        const delayed = claimant?.beforeCommit(contention!.writesOf(state));
        if (delayed !== undefined) await orAbort(delayed, abort);
        observer?.beforeCommit(state);
        const committing = host.commit(state, abort);
        claimant?.release();
        if (isPromise(committing)) await committing;
        return outcome.result;
      } catch (error) {
        // The transaction is still open if a nested one continues after the body has returned.
        state.rollback(undefined);
        if (!host.isConflict(error)) throw error;
        if (++retries > maxRetries) throw exhausted(host.toConflict(error), retries);
        host.noteRetry();
        claimant?.afterAttempt();
        if (retries >= CONFLICTS_BEFORE_CLAIM) lost = contention?.scopeOf(error);
      }
      await pause(host.runtime, host.pauseBefore(retries), abort);
      const queued = lost && claimant!.claim(lost);
      if (queued !== undefined) await orAbort(queued, abort);
    }
  } catch (error) {
    claimant?.release();
    const pending = state === undefined || state.status === "committed" ? undefined : host.whenAllDurable?.();
    if (pending !== undefined) await orAbort(pending, abort);
    throw error;
  }
}

function orAbort<T>(promise: PromiseLike<T>, abort: AbortScope | undefined): PromiseLike<T> {
  return abort === undefined ? promise : abort.race(promise);
}

/** The error of the body, or a conflict if the body has read stale data. */
async function failureOf<S extends ScopedState, T, O extends TransactOptions>(
  host: TransactHost<S, T, O>,
  state: S,
  error: unknown,
  abort: AbortScope | undefined,
): Promise<unknown> {
  if (host.confirmFailure === undefined || host.isConflict(error)) return error;
  const confirming = host.confirmFailure(state);
  try {
    await orAbort(confirming, abort);
    return error;
  } catch (conflict) {
    return conflict;
  }
}

export async function pause(
  runtime: Runtime,
  milliseconds: number,
  abort: AbortScope | undefined,
): Promise<void> {
  if (milliseconds === 0) return;
  let cancel = () => {};
  const elapsed = new Promise<void>((resolve) => {
    cancel = runtime.schedule(milliseconds, resolve);
  });
  try {
    await orAbort(elapsed, abort);
  } finally {
    cancel();
  }
}

function exhausted(cause: Conflict, attempts: number): KhonsuError {
  return new KhonsuError(
    "KHONSU_RETRIES_EXHAUSTED",
    `Cannot commit: ${attempts} attempts conflicted, the last with ${cause.code}`,
    { retryable: true, cause, conflicts: cause.conflicts },
  );
}

type BodyOutcome<R> =
  | { readonly kind: "done"; readonly result: R }
  | { readonly kind: "waits" }
  | { readonly kind: "failed"; readonly error: unknown };

/** What a body has returned or thrown. */
type BodyEnd<R> = { readonly result: R } | { readonly error: unknown };

/** Runs the body once. The outcome "failed" rolls the transaction back, and the others leave it open. */
function runBody<T, R>(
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
function outcomeAfter<R>(state: ScopedState, end: BodyEnd<R>): BodyOutcome<R> | Promise<BodyOutcome<R>> {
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
    const result = await orAbort(running, abort);
    const finishing = withOperations(state, result);
    if (finishing !== undefined) await orAbort(finishing, abort);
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

/** A value is never awaited, because an `await` costs as much as a small transaction. */
export function isPromise<T>(value: T | Promise<T>): value is Promise<T> {
  return typeof value === "object" && value !== null && "then" in value && typeof value.then === "function";
}
