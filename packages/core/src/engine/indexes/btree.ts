/**
 * A B+ tree of row ids that changes in place. A slot holds two numbers that sort like the beginning of its
 * entry, so a search reads a row only if both are equal. Leaves may do without these prefixes. The tree then
 * takes a quarter of the memory, and a search reads about five rows.
 *
 * A node is freed when it is empty, and never merged. Each node knows how many entries it has below it.
 */
import type { Bound, IndexRange } from "../../table/index-range.ts";
import type { SortValue } from "../../table/sort-value.ts";
import type { IndexArray } from "./array-copies.ts";
import { NODE_BITS, TreeNodes } from "./tree-nodes.ts";

/** The rows of an index. */
export interface SortedRows {
  /** The number of values in an entry. */
  readonly parts: number;
  valueAt(rowId: number, part: number): SortValue;
  /** Compares the entry of a row with the values, as far as these go. @param from the first part */
  compare(rowId: number, values: readonly SortValue[], from?: number): number;
}

/** V8 folds a constant into the code only if it is not imported. */
const FANOUT_BITS = NODE_BITS;
const FANOUT = 1 << FANOUT_BITS;
/** How many entries a node gets from a build, or keeps when rows arrive in order. */
const FILLED = FANOUT - 4;
/** A smaller tree stays in the CPU cache. The lower levels of a large one rarely do. */
const PREFETCHED_NODES_MIN = 256;
const ROWS_PER_STEP = 8192;

export class BTree {
  #rows: SortedRows;
  readonly #leaves: TreeNodes;
  readonly #inner: TreeNodes;
  #root = 0;
  #height = 0;
  /** The result of a search: a slot at each level, starting with the leaf. */
  readonly #path: number[] = [0];
  #leaf = 0;
  /**
   * What is searched for: its prefixes and side, and its row if it is an entry. Its values are arguments,
   * because storing a new array in an old object is slow.
   */
  readonly #probe = { first: 0.5, second: 0.5 };
  #isAfter = false;
  #rowId = -1;

  private constructor(rows: SortedRows, leaves: TreeNodes, inner: TreeNodes) {
    this.#rows = rows;
    this.#leaves = leaves;
    this.#inner = inner;
  }

  /** @param rowIds in index order */
  static *build(
    rows: SortedRows,
    rowIds: Int32Array,
    hasLeafPrefixes: boolean,
  ): Generator<void, BTree, void> {
    const leaves = new TreeNodes(Math.max(1, Math.ceil(rowIds.length / FILLED)), hasLeafPrefixes);
    const tree = new BTree(rows, leaves, new TreeNodes(Math.floor(rowIds.length / FILLED ** 2), true));
    leaves.allocate();
    for (let from = 0; from < rowIds.length; from += ROWS_PER_STEP) {
      tree.#fillLeaves(rowIds, from, Math.min(rowIds.length, from + ROWS_PER_STEP));
      if (from + ROWS_PER_STEP <= rowIds.length) yield;
    }
    for (let count = leaves.count; count > 1; count = Math.ceil(count / FILLED)) {
      const firstParent = tree.#inner.count;
      for (let i = 0; i < count; i++) {
        tree.#pushChild(firstParent + Math.floor(i / FILLED), tree.#root + i);
        if ((i + 1) % ROWS_PER_STEP === 0) yield;
      }
      tree.#root = firstParent;
      tree.#path[++tree.#height] = 0;
    }
    return tree;
  }

  #fillLeaves(rowIds: Int32Array, from: number, to: number): void {
    for (let i = from; i < to; i++) {
      if (this.#leaves.hasPrefixes) this.#aimAtRow(rowIds[i]!);
      this.#leaves.push(Math.floor(i / FILLED), this.#probe.first, this.#probe.second, rowIds[i]!, 1);
    }
  }

  /** @param child a node of the highest level so far */
  #pushChild(parent: number, child: number): void {
    const children = this.#nodesAt(this.#height);
    this.#aimAtSlot(children, child << FANOUT_BITS);
    this.#inner.push(parent, this.#probe.first, this.#probe.second, child, children.entriesIn(child));
  }

  get arrays(): readonly IndexArray[] {
    return [...this.#leaves.arrays, ...this.#inner.arrays];
  }

  /** The same tree over other rows with the same entries. */
  copy(rows: SortedRows): BTree {
    const copy = new BTree(rows, this.#leaves.copy(), this.#inner.copy());
    copy.#root = this.#root;
    copy.#height = this.#height;
    copy.#path.push(...this.#path.slice(1));
    return copy;
  }

  /** Like `copy`, if the former rows no longer need the tree. */
  moveTo(rows: SortedRows): this {
    this.#rows = rows;
    return this;
  }

  /** Whether so many entries were removed that a new tree would be much smaller. */
  get isSparse(): boolean {
    const { count } = this.#leaves;
    return count > 64 && count > this.#nodesAt(this.#height).entriesIn(this.#root) / 2;
  }

  add(entry: readonly SortValue[], rowId: number): void {
    this.#aim(entry, true, -1);
    this.#seek(entry, 1);
    this.#insert(0, this.#leaf, this.#path[0]!, rowId);
  }

  remove(entry: readonly SortValue[], rowId: number): void {
    this.#aim(entry, true, rowId);
    this.#seek(entry, -1);
    let slot = this.#path[0]! - 1;
    if (slot >> FANOUT_BITS !== this.#leaf || this.#leaves.targets[slot] !== rowId)
      throw new Error("Invariant TB-11: a tree has the entry of every row");
    for (let level = 0; ; slot = this.#path[++level]!) {
      const node = slot >> FANOUT_BITS;
      const nodes = this.#nodesAt(level);
      const size = --nodes.sizes[2 * node]!;
      nodes.move(slot + 1, (node << FANOUT_BITS) + size + 1, slot);
      if (size > 0 || level === this.#height) break;
      nodes.free(node);
    }
    while (this.#height > 0 && this.#inner.sizes[2 * this.#root] === 1) {
      this.#inner.free(this.#root);
      this.#root = this.#inner.targets[this.#root << FANOUT_BITS]!;
      this.#height--;
    }
  }

  /** The number of entries in a range. */
  count({ low, high }: IndexRange): number {
    return Math.max(0, this.#rank(high) - this.#rank(low));
  }

  /** Visits the rows in a range in order, until `visit` returns false. It must not use this tree. */
  scan({ low, high }: IndexRange, isReverse: boolean, visit: (rowId: number) => boolean): void {
    const [start, end] = isReverse ? [high, low] : [low, high];
    this.#aim(start.values, start.isAfter, -1);
    this.#seek(start.values, 0);
    this.#aim(end.values, end.isAfter, -1);
    const step = isReverse ? -1 : 1;
    const leaves = this.#leaves;
    let slot = this.#path[0]! + (isReverse ? -1 : 0);
    if (!leaves.hasSlot(this.#leaf, slot)) slot = this.#nextLeaf(step);
    for (; slot >= 0; slot = this.#nextLeaf(step)) {
      const last = isReverse ? this.#leaf << FANOUT_BITS : leaves.endOf(this.#leaf) - 1;
      const endsHere = this.#isBefore(last, 0, end.values) === isReverse;
      for (; slot !== last + step; slot += step)
        if ((endsHere && this.#isBefore(slot, 0, end.values) === isReverse) || !visit(leaves.targets[slot]!))
          return;
    }
  }

  #nodesAt(level: number): TreeNodes {
    return level === 0 ? this.#leaves : this.#inner;
  }

  /** Gives the probe the prefixes of a slot. */
  #aimAtSlot({ hasPrefixes, prefixes, targets }: TreeNodes, slot: number): void {
    if (hasPrefixes) {
      this.#probe.first = prefixes[2 * slot]!;
      this.#probe.second = prefixes[2 * slot + 1]!;
    } else this.#aimAtRow(targets[slot]!);
  }

  /** In index order each value is a cache miss, so only those of the prefixes are read. */
  #aimAtRow(rowId: number): void {
    const rows = this.#rows;
    const first = rows.valueAt(rowId, 0);
    this.#aim(rows.parts > 1 && isWholePrefix(first) ? [first, rows.valueAt(rowId, 1)] : [first], true, -1);
  }

  #aim(values: readonly SortValue[], isAfter: boolean, rowId: number): void {
    const probe = this.#probe;
    const beyond = isAfter ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
    const first = values[0];
    probe.first = first === undefined ? beyond : prefixOf(first, 0);
    if (first !== undefined && !isWholePrefix(first))
      probe.second = typeof first === "string" ? prefixOf(first, 1) : 0;
    else probe.second = values.length > 1 ? prefixOf(values[1]!, 0) : beyond;
    this.#isAfter = isAfter;
    this.#rowId = rowId;
  }

  /** Whether the first entry at or below a slot is before the probe. */
  #isBefore(slot: number, level: number, values: readonly SortValue[]): boolean {
    const { hasPrefixes, prefixes, targets } = this.#nodesAt(level);
    const { first, second } = this.#probe;
    if (hasPrefixes && prefixes[2 * slot] !== first) return prefixes[2 * slot]! < first;
    if (hasPrefixes && prefixes[2 * slot + 1] !== second) return prefixes[2 * slot + 1]! < second;
    let target = targets[slot]!;
    for (let below = level - 1; below >= 0; below--)
      target = this.#nodesAt(below).targets[target << FANOUT_BITS]!;
    // Only in a leaf are the prefixes those of the entry.
    const known = hasPrefixes && level === 0 && values.length > 1 && isWholePrefix(values[0]!) ? 1 : 0;
    const order = target === this.#rowId ? 0 : this.#rows.compare(target, values, known);
    return order < 0 || (order === 0 && this.#isAfter);
  }

  /**
   * Finds the first entry that is not before the probe, or the end of the leaf before it.
   *
   * @param change is added to the number of entries of each node on the way
   */
  #seek(values: readonly SortValue[], change: number): void {
    const { first, second } = this.#probe;
    const prefetchedLevels = this.#leaves.count < PREFETCHED_NODES_MIN ? 0 : this.#height - 1;
    let node = this.#root;
    for (let level = this.#height; ; level--) {
      const nodes = level === 0 ? this.#leaves : this.#inner;
      const { prefixes, sizes } = nodes;
      if (nodes.hasPrefixes === false) {
        this.#seekByRows(node, values, change);
        return;
      }
      if (level < prefetchedLevels) nodes.prefetch(node);
      let at = (node << (FANOUT_BITS + 1)) | (level > 0 ? 2 : 0);
      const end = ((node << FANOUT_BITS) | sizes[node << 1]!) << 1;
      sizes[(node << 1) | 1]! += change;
      // A linear search mispredicts fewer branches than a binary one. It first skips four slots at a time.
      for (at = (at + 6) | 0; at < end; at = (at + 8) | 0) {
        const prefix = prefixes[at]!;
        if (prefix >= first && (prefix > first || prefixes[at | 1]! >= second)) break;
      }
      for (at = (at - 6) | 0; at < end; at = (at + 2) | 0) {
        const prefix = prefixes[at]!;
        if (prefix >= first && (prefix > first || prefixes[at | 1]! >= second)) break;
      }
      const isEqual = at < end && prefixes[at | 1] === second && prefixes[at] === first;
      const low = isEqual ? this.#seekAmongEqual(at >> 1, end >> 1, level, values) : at >> 1;
      if (level === 0) {
        this.#path[0] = low;
        this.#leaf = node;
        return;
      }
      this.#path[level] = low - 1;
      node = nodes.targets[low - 1]!;
    }
  }

  /** The end of `#seek`, in a leaf without prefixes. */
  #seekByRows(leaf: number, values: readonly SortValue[], change: number): void {
    const from = leaf << FANOUT_BITS;
    const to = this.#leaves.endOf(leaf);
    this.#leaves.sizes[2 * leaf + 1]! += change;
    this.#leaf = leaf;
    if (this.#rowId >= 0) this.#path[0] = this.#seekAmongEqual(from, to, 0, values);
    // Many keys count up.
    else if (from === to || this.#isBefore(to - 1, 0, values)) this.#path[0] = to;
    else this.#path[0] = this.#bisect(from, to - 1, 0, values);
  }

  /** Like `#seek` within a node, from a slot that has the prefixes of the probe. */
  #seekAmongEqual(from: number, to: number, level: number, values: readonly SortValue[]): number {
    if (level === 0 && this.#rowId >= 0)
      for (let slot = from; slot < to; slot++)
        if (this.#leaves.targets[slot] === this.#rowId) return slot + 1;
    if (!this.#isBefore(from, level, values)) return from;
    if (from + 1 === to || !this.#isBefore(from + 1, level, values)) return from + 1;
    return this.#bisect(from + 2, to, level, values);
  }

  #bisect(from: number, to: number, level: number, values: readonly SortValue[]): number {
    let low = from;
    for (let high = to; low < high; ) {
      const middle = (low + high) >>> 1;
      if (this.#isBefore(middle, level, values)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #rank({ values, isAfter }: Bound): number {
    this.#aim(values, isAfter, -1);
    this.#seek(values, 0);
    let rank = this.#path[0]! & (FANOUT - 1);
    for (let level = 1; level <= this.#height; level++) {
      const end = this.#path[level]!;
      for (let slot = end & -FANOUT; slot < end; slot++) rank += this.#entriesBelow(slot, level);
    }
    return rank;
  }

  #entriesBelow(slot: number, level: number): number {
    return level === 0 ? 1 : this.#nodesAt(level - 1).entriesIn(this.#inner.targets[slot]!);
  }

  /** Moves the path to the neighbouring leaf, and returns its nearest slot; -1 at the end. */
  #nextLeaf(step: number): number {
    const path = this.#path;
    let level = 1;
    while (level <= this.#height && !this.#inner.hasSlot(path[level]! >> FANOUT_BITS, path[level]! + step))
      level++;
    if (level > this.#height) return -1;
    for (path[level]! += step; level > 0; level--) {
      this.#leaf = this.#inner.targets[path[level]!]!;
      path[level - 1] = step > 0 ? this.#leaf << FANOUT_BITS : this.#nodesAt(level - 1).endOf(this.#leaf) - 1;
    }
    return path[0]!;
  }

  /** The new slot gets the prefixes of the probe. */
  #insert(level: number, node: number, slot: number, target: number): void {
    const nodes = this.#nodesAt(level);
    const size = ++nodes.sizes[2 * node]!;
    nodes.move(slot, (node << FANOUT_BITS) + size - 1, slot + 1);
    nodes.set(slot, this.#probe.first, this.#probe.second, target);
    if (size === FANOUT) this.#split(level, node, slot & (FANOUT - 1));
  }

  /** @param inserted the position of the new slot in the node */
  #split(level: number, node: number, inserted: number): void {
    const nodes = this.#nodesAt(level);
    const kept = inserted === FANOUT - 1 ? FILLED : FANOUT / 2;
    const right = nodes.allocate();
    const start = right << FANOUT_BITS;
    nodes.move((node << FANOUT_BITS) + kept, (node + 1) << FANOUT_BITS, start);
    let moved = 0;
    for (let i = 0; i < FANOUT - kept; i++) moved += this.#entriesBelow(start + i, level);
    if (level === this.#height) {
      this.#root = this.#inner.allocate();
      this.#inner.push(this.#root, 0, 0, node, nodes.entriesIn(node));
      this.#path[++this.#height] = this.#root << FANOUT_BITS;
    }
    nodes.sizes[2 * node] = kept;
    nodes.sizes[2 * node + 1]! -= moved;
    nodes.sizes[2 * right] = FANOUT - kept;
    nodes.sizes[2 * right + 1] = moved;
    // The row of the new entry may still have its old cells, but the probe has its prefixes.
    if (inserted !== kept) this.#aimAtSlot(nodes, start);
    const parent = this.#path[level + 1]!;
    this.#insert(level + 1, parent >> FANOUT_BITS, parent + 1, right);
  }
}

/** This many digits of base 257 fit into a number. The digit 0 means that the text has ended. */
const PREFIX_BYTES = 6;

/** A number that never decreases if the value increases. @param piece which bytes of a text */
function prefixOf(value: SortValue, piece: number): number {
  return typeof value === "number" && value < Number.MAX_VALUE ? value : prefixOfOther(value, piece);
}

function prefixOfOther(value: SortValue, piece: number): number {
  if (typeof value === "string") {
    let prefix = 0;
    for (let at = piece * PREFIX_BYTES; at < (piece + 1) * PREFIX_BYTES; at++)
      prefix = prefix * 257 + (at < value.length ? value.charCodeAt(at) + 1 : 0);
    return prefix;
  }
  if (value === null) return Number.POSITIVE_INFINITY;
  const number = Number(value);
  return Number.isNaN(number) ? Number.MAX_VALUE : Math.min(number, Number.MAX_VALUE);
}

/** Whether no other value has the same prefix, so that the second prefix can be that of the next column. */
function isWholePrefix(value: SortValue): boolean {
  if (typeof value === "number") return Math.abs(value) <= Number.MAX_SAFE_INTEGER;
  if (typeof value === "string") return value.length < PREFIX_BYTES;
  return value === null || Math.abs(Number(value)) <= Number.MAX_SAFE_INTEGER;
}
