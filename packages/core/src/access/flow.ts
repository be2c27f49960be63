/**
 * The rules read and write in steps that an embedded store completes at once, and the client of a cluster
 * later. They are written once, as generators that pause only for a promise.
 */
import { silence } from "../transaction/operation-queue.ts";
import type { MaybePromise } from "../transaction/promise.ts";

export type Flow<T> = Generator<Promise<unknown>, T, unknown>;

/** A client has at most this many lookups in flight for one operation. */
const PARALLEL_MAX = 256;

export function* wait<T>(value: MaybePromise<T>): Flow<T> {
  return value instanceof Promise ? ((yield value) as T) : value;
}

/** The results for all items. Those that have to wait do so together. */
export function* each<T, R>(items: readonly T[], start: (item: T) => MaybePromise<R>): Flow<R[]> {
  const results: MaybePromise<R>[] = [];
  let pending: Promise<unknown>[] = [];
  for (let i = 0; i < items.length; i++) {
    const result = start(items[i]!);
    results.push(result);
    if (result instanceof Promise) pending.push(silence(result.then((value) => (results[i] = value))));
    if (pending.length < PARALLEL_MAX) continue;
    yield Promise.all(pending);
    pending = [];
  }
  if (pending.length > 0) yield Promise.all(pending);
  return results as R[];
}

/** The result is a promise only if the flow has had to wait. */
export function run<T>(flow: Flow<T>): MaybePromise<T> {
  const step = flow.next();
  return step.done === true ? step.value : resume(flow, step.value);
}

async function resume<T>(flow: Flow<T>, first: Promise<unknown>): Promise<T> {
  for (let pending = first; ;) {
    const step = await pending.then(
      (value) => flow.next(value),
      (error: unknown) => flow.throw(error),
    );
    if (step.done === true) return step.value;
    pending = step.value;
  }
}
