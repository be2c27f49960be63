/**
 * An immutable B+ tree of row ids. A change copies the path to one leaf. Leaves hold only row ids, so an
 * entry takes 8 bytes; its values are read from the version of the table that the tree belongs to. Inner
 * nodes hold copies of values, which stay valid when their row changes, and the sizes of their children.
 */
import type { Bound } from "./index-range.ts";
import { compareValues, type SortValue } from "./sort-value.ts";

/** The entries of one index in one version of a table. */
export interface Entries {
  /** The values of the indexed columns and the key. They are unique per row. */
  at(place: number): SortValue[];
  /** Compares the entry with as many values as are given. */
  compare(place: number, values: readonly SortValue[]): number;
}

export type IndexTree = Leaf | Branch;
type Leaf = readonly number[];

class Branch {
  /**
   * The first entry of each child except the first, concatenated. A single array saves a cache miss in each
   * comparison.
   */
  readonly separators: readonly SortValue[];
  /** The number of values in an entry. */
  readonly width: number;
  readonly children: readonly IndexTree[];
  readonly sizes: readonly number[];

  constructor(
    separators: Branch["separators"],
    width: number,
    children: Branch["children"],
    sizes: Branch["sizes"] = children.map(sizeOf),
  ) {
    this.separators = separators;
    this.width = width;
    this.children = children;
    this.sizes = sizes;
  }
}

const LEAF_MAX = 32;
const BRANCH_MAX = 32;

export function sizeOf(tree: IndexTree): number {
  return tree instanceof Branch ? tree.sizes.reduce((sum, size) => sum + size, 0) : tree.length;
}

/** The number of entries before the bound. */
export function rankOf(tree: IndexTree, bound: Bound, entries: Entries): number {
  let node = tree;
  let rank = 0;
  while (node instanceof Branch) {
    const child = childFor(node, bound);
    for (let i = 0; i < child; i++) rank += node.sizes[i]!;
    node = node.children[child]!;
  }
  return rank + positionIn(node, bound, entries);
}

/**
 * Adds the row ids of the entries that follow a bound, until there are `limit`.
 *
 * @param bound undefined to start at the first entry
 * @param step 1 for ascending order, and -1 for the entries before the bound in descending order
 */
export function collect(
  tree: IndexTree,
  bound: Bound | undefined,
  step: 1 | -1,
  limit: number,
  entries: Entries,
  places: number[],
): number[] {
  if (tree instanceof Branch) {
    const { children } = tree;
    const first = bound !== undefined ? childFor(tree, bound) : step > 0 ? 0 : children.length - 1;
    for (let i = first; i >= 0 && i < children.length && places.length < limit; i += step) {
      collect(children[i]!, i === first ? bound : undefined, step, limit, entries, places);
    }
    return places;
  }
  const position = bound !== undefined ? positionIn(tree, bound, entries) : step > 0 ? 0 : tree.length;
  for (
    let i = step > 0 ? position : position - 1;
    i >= 0 && i < tree.length && places.length < limit;
    i += step
  ) {
    places.push(tree[i]!);
  }
  return places;
}

/** Returns the tree with an entry added. `entries` must contain it and all entries of the tree. */
export function withEntry(tree: IndexTree, entry: SortValue[], place: number, entries: Entries): IndexTree {
  const grown = insert(tree, { values: entry, isAfter: true }, place, entries);
  const split = splitIfFull(grown, entries);
  return split === undefined ? grown : new Branch(split.separator, entry.length, [split.left, split.right]);
}

/**
 * Returns the tree with an existing entry removed. Empty nodes are removed, but other nodes are not merged.
 */
export function withoutEntry(tree: IndexTree, entry: SortValue[], place: number): IndexTree {
  let root = remove(tree, { values: entry, isAfter: true }, place);
  while (root instanceof Branch && root.children.length <= 1) root = root.children[0] ?? [];
  return root;
}

/** Builds the tree from sorted row ids. It yields periodically, so that a caller can pause. */
export function* treeOf(sorted: Int32Array, entries: Entries): Generator<void, IndexTree, void> {
  let nodes: IndexTree[] = [];
  let firsts: SortValue[][] = [];
  for (let at = 0; at < sorted.length; at += LEAF_MAX) {
    const leaf = new Array<number>(Math.min(LEAF_MAX, sorted.length - at));
    for (let i = 0; i < leaf.length; i++) leaf[i] = sorted[at + i]!;
    firsts.push(entries.at(sorted[at]!));
    if (nodes.push(leaf) % 1024 === 0) yield;
  }
  while (nodes.length > 1) {
    const [children, separators] = [nodes, firsts];
    [nodes, firsts] = [[], []];
    for (let at = 0; at < children.length; at += BRANCH_MAX) {
      const own = separators.slice(at + 1, at + BRANCH_MAX).flat();
      nodes.push(new Branch(own, separators[at]!.length, children.slice(at, at + BRANCH_MAX)));
      if (firsts.push(separators[at]!) % 256 === 0) yield;
    }
  }
  return nodes[0] ?? [];
}

function childFor({ separators, width, children }: Branch, { values, isAfter }: Bound): number {
  const parts = Math.min(width, values.length);
  let low = 0;
  let high = children.length - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    let order = 0;
    for (let i = 0; order === 0 && i < parts; i++)
      order = compareValues(separators[middle * width + i]!, values[i]!);
    if (order < 0 || (order === 0 && isAfter)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function positionIn(leaf: Leaf, { values, isAfter }: Bound, entries: Entries): number {
  let low = 0;
  let high = leaf.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const order = entries.compare(leaf[middle]!, values);
    if (order < 0 || (order === 0 && isAfter)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** `slice` and an assignment are several times as fast as `with`. */
function replaced<T>(items: readonly T[], at: number, item: T): T[] {
  const copy = items.slice();
  copy[at] = item;
  return copy;
}

function insert(node: IndexTree, bound: Bound, place: number, entries: Entries): IndexTree {
  if (!(node instanceof Branch)) {
    const at = positionIn(node, bound, entries);
    const leaf = new Array<number>(node.length + 1);
    for (let i = 0; i < node.length; i++) leaf[i < at ? i : i + 1] = node[i]!;
    leaf[at] = place;
    return leaf;
  }
  const { separators, width, children, sizes } = node;
  const at = childFor(node, bound);
  const grown = insert(children[at]!, bound, place, entries);
  const split = splitIfFull(grown, entries);
  if (split === undefined) {
    return new Branch(separators, width, replaced(children, at, grown), replaced(sizes, at, sizes[at]! + 1));
  }
  const { left, separator, right } = split;
  return new Branch(
    separators.toSpliced(at * width, 0, ...separator),
    width,
    children.toSpliced(at, 1, left, right),
    sizes.toSpliced(at, 1, sizeOf(left), sizeOf(right)),
  );
}

interface Split {
  readonly left: IndexTree;
  readonly separator: readonly SortValue[];
  readonly right: IndexTree;
}

function splitIfFull(node: IndexTree, entries: Entries): Split | undefined {
  if (!(node instanceof Branch)) {
    if (node.length <= LEAF_MAX) return undefined;
    const half = node.length >>> 1;
    return { left: node.slice(0, half), separator: entries.at(node[half]!), right: node.slice(half) };
  }
  const { separators, width, children, sizes } = node;
  if (children.length <= BRANCH_MAX) return undefined;
  const half = children.length >>> 1;
  const [start, end] = [(half - 1) * width, half * width];
  return {
    left: new Branch(separators.slice(0, start), width, children.slice(0, half), sizes.slice(0, half)),
    separator: separators.slice(start, end),
    right: new Branch(separators.slice(end), width, children.slice(half), sizes.slice(half)),
  };
}

function remove(node: IndexTree, bound: Bound, place: number): IndexTree {
  if (!(node instanceof Branch)) {
    const at = node.indexOf(place);
    if (at < 0) throw new Error(`Invariant TB-11: the index has an entry for the row ${place}`);
    const leaf = new Array<number>(node.length - 1);
    for (let i = 0; i < leaf.length; i++) leaf[i] = node[i < at ? i : i + 1]!;
    return leaf;
  }
  const { separators, width, children, sizes } = node;
  const at = childFor(node, bound);
  const shrunk = remove(children[at]!, bound, place);
  if (sizes[at]! > 1) {
    return new Branch(separators, width, replaced(children, at, shrunk), replaced(sizes, at, sizes[at]! - 1));
  }
  const rest = separators.toSpliced(Math.max(at - 1, 0) * width, width);
  return new Branch(rest, width, children.toSpliced(at, 1), sizes.toSpliced(at, 1));
}
