/**
 * An immutable B+ tree of row places. A change copies the path to one leaf. Leaves hold only places, so an
 * entry takes 8 bytes; its values are read from the version of the table that the tree belongs to. Inner
 * nodes hold copies of values, which stay valid when their row changes, and the sizes of their children.
 */
import { type Bound, isBefore } from "./index-range.ts";
import type { SortValue } from "./sort-value.ts";

/** The entries of one index in one version of a table. */
export interface Entries {
  /** The values of the indexed columns and the key. They differ from row to row. */
  at(place: number): SortValue[];
  /** Compares the entry with as many values as are given. */
  compare(place: number, values: readonly SortValue[]): number;
}

export type IndexTree = Leaf | Branch;
type Leaf = readonly number[];

class Branch {
  /** Child i + 1 has the entries from separator i on. */
  readonly separators: readonly (readonly SortValue[])[];
  readonly children: readonly IndexTree[];
  readonly sizes: readonly number[];

  constructor(separators: Branch["separators"], children: Branch["children"], sizes = children.map(sizeOf)) {
    this.separators = separators;
    this.children = children;
    this.sizes = sizes;
  }
}

const LEAF_MAX = 64;
const BRANCH_MAX = 32;

export function sizeOf(tree: IndexTree): number {
  return tree instanceof Branch ? tree.sizes.reduce((sum, size) => sum + size, 0) : tree.length;
}

/** The number of entries before the bound. */
export function rankOf(tree: IndexTree, bound: Bound, entries: Entries): number {
  let [node, rank] = [tree, 0];
  while (node instanceof Branch) {
    const child = childFor(node, bound);
    for (let i = 0; i < child; i++) rank += node.sizes[i]!;
    node = node.children[child]!;
  }
  return rank + positionIn(node, bound, entries);
}

/** The places of the entries with ranks from `from` to before `to`, in order. */
export function placesIn(tree: IndexTree, from: number, to: number, places: number[] = []): number[] {
  if (!(tree instanceof Branch)) {
    for (let i = Math.max(from, 0); i < to && i < tree.length; i++) places.push(tree[i]!);
    return places;
  }
  for (let i = 0, start = 0; i < tree.children.length && start < to; start += tree.sizes[i++]!) {
    if (start + tree.sizes[i]! > from) placesIn(tree.children[i]!, from - start, to - start, places);
  }
  return places;
}

/** The tree with another entry. `entries` has it, and all entries of the tree. */
export function withEntry(tree: IndexTree, entry: SortValue[], place: number, entries: Entries): IndexTree {
  const grown = insert(tree, { values: entry, isAfter: true }, place, entries);
  const split = splitIfFull(grown, entries);
  return split === undefined ? grown : new Branch([split.separator], [split.left, split.right]);
}

/** The tree without an entry that it has. Empty nodes are removed, and others are not merged. */
export function withoutEntry(tree: IndexTree, entry: SortValue[], place: number): IndexTree {
  let root = remove(tree, { values: entry, isAfter: true }, place);
  while (root instanceof Branch && root.children.length <= 1) root = root.children[0] ?? [];
  return root;
}

/** The tree of sorted places. It yields now and then, so that a caller can pause. */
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
      nodes.push(new Branch(separators.slice(at + 1, at + BRANCH_MAX), children.slice(at, at + BRANCH_MAX)));
      firsts.push(separators[at]!);
    }
  }
  return nodes[0] ?? [];
}

function childFor({ separators }: Branch, bound: Bound): number {
  let [low, high] = [0, separators.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(separators[middle]!, bound)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function positionIn(leaf: Leaf, { values, isAfter }: Bound, entries: Entries): number {
  let [low, high] = [0, leaf.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const order = entries.compare(leaf[middle]!, values);
    if (order < 0 || (order === 0 && isAfter)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function insert(node: IndexTree, bound: Bound, place: number, entries: Entries): IndexTree {
  if (!(node instanceof Branch)) return node.toSpliced(positionIn(node, bound, entries), 0, place);
  const { separators, children, sizes } = node;
  const at = childFor(node, bound);
  const grown = insert(children[at]!, bound, place, entries);
  const split = splitIfFull(grown, entries);
  if (split === undefined)
    return new Branch(separators, children.with(at, grown), sizes.with(at, sizes[at]! + 1));
  const { left, separator, right } = split;
  return new Branch(
    separators.toSpliced(at, 0, separator),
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
  const { separators, children, sizes } = node;
  if (children.length <= BRANCH_MAX) return undefined;
  const half = children.length >>> 1;
  return {
    left: new Branch(separators.slice(0, half - 1), children.slice(0, half), sizes.slice(0, half)),
    separator: separators[half - 1]!,
    right: new Branch(separators.slice(half), children.slice(half), sizes.slice(half)),
  };
}

function remove(node: IndexTree, bound: Bound, place: number): IndexTree {
  if (!(node instanceof Branch)) {
    const at = node.indexOf(place);
    if (at < 0) throw new Error(`Invariant TB-11: the index has an entry for the row at ${place}`);
    return node.toSpliced(at, 1);
  }
  const { separators, children, sizes } = node;
  const at = childFor(node, bound);
  const shrunk = remove(children[at]!, bound, place);
  if (sizes[at]! > 1)
    return new Branch(separators, children.with(at, shrunk), sizes.with(at, sizes[at]! - 1));
  return new Branch(
    separators.toSpliced(Math.max(at - 1, 0), 1),
    children.toSpliced(at, 1),
    sizes.toSpliced(at, 1),
  );
}
