/**
 * A set of key ranges that finds those containing a key in logarithmic time. It is a treap, ordered by the
 * lower bounds, in which each node stores the highest upper bound in its subtree (Cormen et al., §14.3).
 */
import { contains, type KeyRange } from "./predicate.ts";

export interface Interval<T> {
  readonly range: KeyRange;
  readonly value: T;
}

interface Node<T> extends Interval<T> {
  /** Orders ranges with equal lower bounds. */
  readonly id: number;
  readonly priority: number;
  /** The highest upper bound in the subtree; undefined if a range has none. */
  highest: string | undefined;
  left: Tree<T>;
  right: Tree<T>;
}

type Tree<T> = Node<T> | undefined;

export class IntervalTree<T> {
  #root: Tree<T> = undefined;
  #lastId = 0;

  get isEmpty(): boolean {
    return this.#root === undefined;
  }

  add(range: KeyRange, value: T): Interval<T> {
    const id = ++this.#lastId;
    const priority = hash(id);
    const node = { range, value, id, priority, highest: range.high, left: undefined, right: undefined };
    const [before, after] = split(this.#root, node);
    this.#root = merge(merge(before, node), after);
    return node;
  }

  /** @param interval a result of `add` */
  delete(interval: Interval<T>): void {
    const [before, after] = split(this.#root, interval as Node<T>);
    this.#root = merge(before, after);
  }

  /** Calls `visit`, which must not change the set, for each range that contains `key`. */
  eachContaining(key: string, visit: (value: T) => void): void {
    search(this.#root, key, visit);
  }
}

function search<T>(tree: Tree<T>, key: string, visit: (value: T) => void): void {
  for (let node = tree; node !== undefined; node = node.right) {
    if (node.highest !== undefined && node.highest < key) return;
    search(node.left, key, visit);
    if (node.range.low > key) return;
    if (contains(node.range, key)) visit(node.value);
  }
}

/** The nodes before and after `at`, without `at` itself. */
function split<T>(tree: Tree<T>, at: Node<T>): [Tree<T>, Tree<T>] {
  if (tree === undefined || tree === at) return [tree?.left, tree?.right];
  const isBefore = tree.range.low === at.range.low ? tree.id < at.id : tree.range.low < at.range.low;
  const [before, after] = split(isBefore ? tree.right : tree.left, at);
  return isBefore ? [link(tree, tree.left, before), after] : [before, link(tree, after, tree.right)];
}

function merge<T>(before: Tree<T>, after: Tree<T>): Tree<T> {
  if (before === undefined || after === undefined) return before ?? after;
  return before.priority > after.priority
    ? link(before, before.left, merge(before.right, after))
    : link(after, merge(before, after.left), after.right);
}

function link<T>(node: Node<T>, left: Tree<T>, right: Tree<T>): Node<T> {
  node.left = left;
  node.right = right;
  node.highest = highestOf(highestOf(node.range.high, left), right);
  return node;
}

function highestOf<T>(bound: string | undefined, tree: Tree<T>): string | undefined {
  if (tree === undefined || bound === undefined) return bound;
  return tree.highest === undefined || tree.highest > bound ? tree.highest : bound;
}

/** Priorities come from a hash, so that the same operations produce the same tree. */
function hash(id: number): number {
  const mixed = Math.imul(id ^ (id >>> 16), 0x85ebca6b);
  return Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
}
