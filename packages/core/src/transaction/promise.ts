/**
 * Distinguishes a promise from a value, so that a value is never awaited: an `await` costs as much as a small
 * transaction.
 */

export function isPromise<T>(value: T | Promise<T>): value is Promise<T> {
  return typeof value === "object" && value !== null && "then" in value && typeof value.then === "function";
}

export type MaybePromise<T> = T | Promise<T>;

/** Continues with a result that may still be pending. A synchronous input gives a synchronous result. */
export function andThen<T, R>(value: MaybePromise<T>, next: (value: T) => MaybePromise<R>): MaybePromise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}
