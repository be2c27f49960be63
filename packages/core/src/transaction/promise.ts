/**
 * Tells a promise from a value, so that a value is never awaited: an `await` costs as much as a small
 * transaction.
 */

export function isPromise<T>(value: T | Promise<T>): value is Promise<T> {
  return typeof value === "object" && value !== null && "then" in value && typeof value.then === "function";
}
