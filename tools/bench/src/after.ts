/**
 * Lets one body run in every store as its users would write it. In a node, `after` is `await Promise.all`.
 * In an embedded store, whose reads return values, it continues at once and the body stays synchronous. With
 * a real `await`, concurrent callers would interleave there and conflict without need.
 */
import type { MaybePromise } from "@khonsu/core";

export type Values<T extends readonly unknown[]> = { -readonly [I in keyof T]: Awaited<T[I]> };

export function all<const T extends readonly unknown[]>(reads: T): MaybePromise<Values<T>> {
  return reads.some((read) => read instanceof Promise) ? Promise.all(reads) : (reads as Values<T>);
}

export function after<const T extends readonly unknown[], R>(
  reads: T,
  next: (values: Values<T>) => MaybePromise<R>,
): MaybePromise<R> {
  const values = all(reads);
  return values instanceof Promise ? values.then(next) : next(values);
}
