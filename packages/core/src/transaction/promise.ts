/** Results that an embedded store has at once, and the client of a cluster later. */

export type MaybePromise<T> = T | Promise<T>;

/** Continues with a result that may still be pending. A synchronous input gives a synchronous result. */
export function andThen<T, R>(value: MaybePromise<T>, next: (value: T) => MaybePromise<R>): MaybePromise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/** Settles as `work` does, or rejects once the signal aborts. The work itself is not stopped. */
export function untilAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
  errorOf = (aborted: AbortSignal): unknown => aborted.reason,
): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const onAbort = () => reject(errorOf(signal));
    if (signal.aborted) onAbort();
    else signal.addEventListener("abort", onAbort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener("abort", onAbort));
  });
}
