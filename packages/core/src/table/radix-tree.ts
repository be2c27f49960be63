/**
 * An immutable map from small integers to values, for the chunks of a table. It is a radix
 * tree with 16 slots to a node. A change copies the nodes on the path to the value and shares all others, as
 * persistent vectors do (Bagwell and Rompf 2011).
 *
 * A tree does not know its height. The caller passes `top`, the number of bits below those that choose a slot
 * of the root.
 */
export type RadixTree<T> = readonly (RadixTree<T> | T | undefined)[];

export const FAN_BITS = 4;
const FAN = 1 << FAN_BITS;
const SLOT = FAN - 1;
const EMPTY: RadixTree<never> = new Array(FAN).fill(undefined);

export function getAt<T>(tree: RadixTree<T> | undefined, top: number, at: number): T | undefined {
  let node: unknown = tree;
  for (let shift = top; shift >= 0 && node !== undefined; shift -= FAN_BITS) {
    node = (node as RadixTree<T>)[(at >>> shift) & SLOT];
  }
  return node as T | undefined;
}

/** The tree with `value` at `at`. Undefined removes what is there. */
export function setAt<T>(
  tree: RadixTree<T> | undefined,
  top: number,
  at: number,
  value: T | undefined,
): RadixTree<T> {
  const copy = (tree ?? EMPTY).slice() as (RadixTree<T> | T | undefined)[];
  const slot = (at >>> top) & SLOT;
  copy[slot] = top === 0 ? value : setAt(copy[slot] as RadixTree<T> | undefined, top - FAN_BITS, at, value);
  return copy;
}

/** The same tree with another level above it, for larger integers. */
export function raise<T>(tree: RadixTree<T> | undefined): RadixTree<T> {
  const root = EMPTY.slice() as (RadixTree<T> | undefined)[];
  root[0] = tree;
  return root;
}

/** Calls `visit` with each value from `from` on, in the order of their integers. */
export function eachOf<T>(
  tree: RadixTree<T> | undefined,
  top: number,
  visit: (value: T, at: number) => void,
  from = 0,
  base = 0,
): void {
  if (tree === undefined) return;
  for (let slot = 0; slot < FAN; slot++) {
    const node = tree[slot];
    const at = base + (slot << top);
    if (node === undefined || at + (1 << top) <= from) continue;
    if (top === 0) visit(node as T, at);
    else eachOf(node as RadixTree<T>, top - FAN_BITS, visit, from, at);
  }
}
