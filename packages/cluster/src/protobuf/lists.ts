/** Lists that are usually empty or have one item, and that allocate nothing until they have one. */

/**
 * The value of every absent list. `append` creates a new list from it. It is not frozen, since a loop that
 * meets a frozen list becomes slow for all lists.
 */
export const NO_ITEMS: readonly never[] = [];

/** Adds an item to a list that began as `NO_ITEMS`. A first `push` would allocate room for 17. */
export function append<T>(before: readonly T[], item: T): readonly T[] {
  if (before === NO_ITEMS) return [item];
  // The list was created by the line above, so no other code references it yet.
  (before as T[]).push(item);
  return before;
}
