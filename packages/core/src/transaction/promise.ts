/** Results that an embedded store has at once, and the client of a cluster later. */

export type MaybePromise<T> = T | Promise<T>;

/** Continues with a result that may still be pending. A synchronous input gives a synchronous result. */
export function andThen<T, R>(value: MaybePromise<T>, next: (value: T) => MaybePromise<R>): MaybePromise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}
