/**
 * A copy-on-write B+ tree of row ids. The values of an entry are read from the version of the table that the
 * tree belongs to. Branches hold copies of values, which stay valid when their row changes, and the sizes of
 * their children.
 */
import { type Entries, Leaf } from "./index-leaf.ts";
import type { Bound } from "./index-range.ts";
import { compareValues, type SortValue } from "./sort-value.ts";

export type IndexTree = Leaf | Branch;

class Branch {
  /**
   * The first entry of each child except the first, concatenated. A single array saves a cache miss in each
   * comparison.
   */
  separators: readonly SortValue[];
  /** The number of values in an entry. */
  readonly width: number;
  readonly children: IndexTree[];
  readonly sizes: number[];
  /** The number of the edit that made the branch. Only that edit may change it. */
  readonly edit: number;

  constructor(
    separators: readonly SortValue[],
    width: number,
    children: IndexTree[],
    sizes: number[],
    edit: number,
  ) {
    this.separators = separators;
    this.width = width;
    this.children = children;
    this.sizes = sizes;
    this.edit = edit;
  }
}

const LEAF_MAX = 64;
/** A new tree leaves some room in each leaf, so that the first inserts do not split all of them. */
const LEAF_FILL = 60;
const BRANCH_MAX = 32;
const NO_EDIT = 0;

export function sizeOf(tree: IndexTree): number {
  return tree instanceof Branch ? tree.sizes.reduce((sum, size) => sum + size, 0) : tree.size;
}

/** The number of entries before the bound. */
export function rankOf(tree: IndexTree, bound: Bound, entries: Entries): number {
  let node = tree;
  let rank = 0;
  while (node instanceof Branch) {
    const child = childFor(node, bound.values, bound.isAfter);
    for (let i = 0; i < child; i++) rank += node.sizes[i]!;
    node = node.children[child]!;
  }
  return rank + node.rankOf(bound, entries);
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
    const edge = step > 0 ? 0 : children.length - 1;
    const first = bound === undefined ? edge : childFor(tree, bound.values, bound.isAfter);
    for (let i = first; i >= 0 && i < children.length && places.length < limit; i += step) {
      collect(children[i]!, i === first ? bound : undefined, step, limit, entries, places);
    }
    return places;
  }
  const own = tree.ordered(entries);
  const position = bound !== undefined ? tree.rankOf(bound, entries) : step > 0 ? 0 : tree.size;
  for (
    let i = step > 0 ? position : position - 1;
    i >= 0 && i < tree.size && places.length < limit;
    i += step
  ) {
    places.push(own[i]!);
  }
  return places;
}

/** Builds the tree from sorted row ids. It yields periodically, so that a caller can pause. */
export function* treeOf(sorted: Int32Array, entries: Entries): Generator<void, IndexTree, void> {
  let nodes: IndexTree[] = [];
  let firsts: SortValue[][] = [];
  for (let at = 0; at < sorted.length; at += LEAF_FILL) {
    firsts.push(entries.at(sorted[at]!));
    if (nodes.push(Leaf.of(sorted, at, Math.min(at + LEAF_FILL, sorted.length))) % 1024 === 0) yield;
  }
  while (nodes.length > 1) {
    const [all, separators] = [nodes, firsts];
    [nodes, firsts] = [[], []];
    for (let at = 0; at < all.length; at += BRANCH_MAX) {
      const own = separators.slice(at + 1, at + BRANCH_MAX).flat();
      const children = all.slice(at, at + BRANCH_MAX);
      nodes.push(new Branch(own, separators[at]!.length, children, children.map(sizeOf), NO_EDIT));
      if (firsts.push(separators[at]!) % 256 === 0) yield;
    }
  }
  return nodes[0] ?? Leaf.of();
}

interface Split {
  readonly left: IndexTree;
  readonly separator: readonly SortValue[];
  readonly right: IndexTree;
}

let lastEdit = NO_EDIT;

/** Makes a new tree from another one, which is left unchanged. It copies each branch at most once. */
export class TreeEdit {
  readonly #number = ++lastEdit;
  readonly #entries: Entries;
  #root: IndexTree;

  /** @param entries those of the new tree */
  constructor(tree: IndexTree, entries: Entries) {
    this.#root = tree;
    this.#entries = entries;
  }

  /** The new tree. The edit must not be used afterwards. */
  get result(): IndexTree {
    return this.#root;
  }

  /** Removes an entry that the tree has. Empty nodes are removed, and others are not merged. */
  remove(entry: readonly SortValue[], place: number): void {
    let root = this.#remove(this.#root, entry, place);
    while (root instanceof Branch && root.children.length <= 1) root = root.children[0] ?? Leaf.of();
    this.#root = root;
  }

  /** Adds the entry of a row. It may sort a leaf, so all outdated entries must be removed first. */
  add(place: number): void {
    const entry = this.#entries.at(place);
    this.#root = this.#add(this.#root, entry, place);
    const split = this.#splitIfFull(this.#root, place);
    if (split === undefined) return;
    const children = [split.left, split.right];
    this.#root = new Branch(split.separator, entry.length, children, children.map(sizeOf), this.#number);
  }

  #own(branch: Branch): Branch {
    if (branch.edit === this.#number) return branch;
    const { separators, width, children, sizes } = branch;
    return new Branch(separators, width, children.slice(), sizes.slice(), this.#number);
  }

  #add(node: IndexTree, entry: readonly SortValue[], place: number): IndexTree {
    if (!(node instanceof Branch)) return node.with(place);
    const branch = this.#own(node);
    const { children, sizes } = branch;
    const at = childFor(branch, entry, true);
    const grown = this.#add(children[at]!, entry, place);
    const split = this.#splitIfFull(grown, place);
    if (split === undefined) {
      children[at] = grown;
      sizes[at]!++;
    } else {
      branch.separators = branch.separators.toSpliced(at * branch.width, 0, ...split.separator);
      children.splice(at, 1, split.left, split.right);
      sizes.splice(at, 1, sizeOf(split.left), sizeOf(split.right));
    }
    return branch;
  }

  /** @param added the row id that was added last */
  #splitIfFull(node: IndexTree, added: number): Split | undefined {
    if (!(node instanceof Branch)) {
      if (node.size <= LEAF_MAX) return undefined;
      const places = node.ordered(this.#entries);
      // Ascending values never return to the left leaf, so it would stay half empty.
      const half = places[node.size - 1] === added ? LEAF_FILL : node.size >>> 1;
      const [left, right] = [Leaf.of(places, 0, half), Leaf.of(places, half, node.size)];
      return { left, separator: this.#entries.at(places[half]!), right };
    }
    const { separators, width, children, sizes } = node;
    if (children.length <= BRANCH_MAX) return undefined;
    const half = children.length >>> 1;
    const [start, end] = [(half - 1) * width, half * width];
    const edit = this.#number;
    return {
      left: new Branch(
        separators.slice(0, start),
        width,
        children.slice(0, half),
        sizes.slice(0, half),
        edit,
      ),
      separator: separators.slice(start, end),
      right: new Branch(separators.slice(end), width, children.slice(half), sizes.slice(half), edit),
    };
  }

  #remove(node: IndexTree, entry: readonly SortValue[], place: number): IndexTree {
    if (!(node instanceof Branch)) return node.without(place);
    const branch = this.#own(node);
    const { children, sizes, width } = branch;
    const at = childFor(branch, entry, true);
    children[at] = this.#remove(children[at]!, entry, place);
    if (--sizes[at]! > 0) return branch;
    branch.separators = branch.separators.toSpliced(Math.max(at - 1, 0) * width, width);
    children.splice(at, 1);
    sizes.splice(at, 1);
    return branch;
  }
}

function childFor(branch: Branch, values: readonly SortValue[], isAfter: boolean): number {
  const { separators, width, children } = branch;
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
