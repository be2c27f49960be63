/**
 * Lists that usually stay very short, such as the read and write sets of small transactions. V8 allocates
 * room for 17 elements at the first `push` to an empty array. That would be most of the memory of a small
 * transaction, so these lists begin with room for four.
 */

/** The empty list, which all owners share. */
export const NONE: readonly never[] = [];

/**
 * Adds `element` to `list`, and returns the list: a new one if `list` is `NONE`. Only the owner of `list` may
 * call it.
 */
export function appended<T>(list: readonly T[], element: T): readonly T[] {
  if (list.length > 0) {
    (list as T[]).push(element);
    return list;
  }
  // The array keeps its room for four elements when three of them are removed.
  const first = [element, element, element, element];
  first.pop();
  first.pop();
  first.pop();
  return first;
}
