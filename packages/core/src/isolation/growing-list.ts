/**
 * Lists that usually stay very short, such as the read and write sets of small transactions. V8 allocates
 * room for 17 elements at the first `push` to an empty array. That would be most of the memory of a small
 * transaction, so these lists have their exact length up to three.
 */

/** The empty list, which all owners share. A plain `[]` would have another V8 map than lists of objects. */
export const NONE = [null as never].filter(Boolean) as readonly never[];

/**
 * Adds `element` to `list`, and returns the list: a new one if it was short. Only the owner of `list` may
 * call it.
 */
export function appended<T>(list: readonly T[], element: T): readonly T[] {
  return list.length === 0 ? [element] : appendedToMore(list, element);
}

function appendedToMore<T>(list: readonly T[], element: T): readonly T[] {
  if (list.length === 1) return [list[0]!, element];
  if (list.length === 2) return [list[0]!, list[1]!, element];
  (list as T[]).push(element);
  return list;
}
