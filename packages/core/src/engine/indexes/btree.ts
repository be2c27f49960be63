/**
 * A B+ tree of row ids that changes in place. Its nodes are slices of a few typed arrays. An entry holds two
 * numbers that sort like the beginning of its values, so a search reads a row only if both are equal.
 *
 * A node is freed when it is empty, and never merged. Each node knows how many entries it has below it.
 */
import type { Bound, IndexRange } from "../../table/index-range.ts";
import type { SortValue } from "../../table/sort-value.ts";
import { prefetched } from "../rows/prefetch.ts";
import { copyOf, type IndexArray } from "./array-copies.ts";

/** The rows of an index. */
export interface SortedRows {
  /** The number of values in an entry. */
  readonly parts: number;
  valueAt(rowId: number, part: number): SortValue;
  /** Compares the entry of a row with the values, as far as these go. @param from the first part */
  compare(rowId: number, values: readonly SortValue[], from?: number): number;
}

const FANOUT_BITS = 5;
const FANOUT = 1 << FANOUT_BITS;
/** How many entries a node gets from a build, or keeps when rows arrive in order. */
const FILLED = FANOUT - 4;
/** A smaller tree stays in the CPU cache. */
const PREFETCHED_NODES_MIN = 256;
const ROWS_PER_STEP = 8192;

export class BTree {
  #rows: SortedRows;
  /** Two for each slot. In an inner node they are between those of the child and of the one before it. */
  #prefixes: Float64Array;
  /** Row ids in a leaf, and children in an inner node. */
  #targets: Int32Array;
  /** For each node: its number of slots, and then the number of entries below it. */
  #sizes: Int32Array;
  #nodes = 1;
  #freeNodes: number[] = [];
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

  constructor(rows: SortedRows, nodes = 1) {
    this.#rows = rows;
    this.#prefixes = new Float64Array(2 * FANOUT * nodes);
    this.#targets = new Int32Array(FANOUT * nodes);
    this.#sizes = new Int32Array(2 * nodes);
  }

  /** @param rowIds in index order */
  static *build(rows: SortedRows, rowIds: Int32Array): Generator<void, BTree, void> {
    // Each level may end with a node that is not full. One node too few would make the arrays grow by half.
    const levels = Math.ceil(Math.log(rowIds.length + 1) / Math.log(FILLED));
    const tree = new BTree(rows, Math.ceil(rowIds.length / (FILLED - 1)) + Math.max(1, levels));
    let [first, count] = [0, rowIds.length];
    for (let from = 0; from < count; from += ROWS_PER_STEP) {
      tree.#fillLeaves(rowIds, from, Math.min(count, from + ROWS_PER_STEP));
      if (from + ROWS_PER_STEP <= count) yield;
    }
    for (count = Math.ceil(count / FILLED); count > 1; count = Math.ceil(count / FILLED)) {
      for (let child = first; child < first + count; child++) {
        const [slot, node] = [child << FANOUT_BITS, first + count + Math.floor((child - first) / FILLED)];
        tree.#push(
          node,
          tree.#prefixes[2 * slot]!,
          tree.#prefixes[2 * slot + 1]!,
          child,
          tree.#entriesIn(child),
        );
      }
      first += count;
      tree.#root = first;
      tree.#path[++tree.#height] = 0;
    }
    return tree;
  }

  #fillLeaves(rowIds: Int32Array, from: number, to: number): void {
    const rows = this.#rows;
    for (let i = from; i < to; i++) {
      const rowId = rowIds[i]!;
      // In index order each value is a cache miss, so only those of the prefixes are read.
      const first = rows.valueAt(rowId, 0);
      this.#aim(rows.parts > 1 && isWholePrefix(first) ? [first, rows.valueAt(rowId, 1)] : [first], true, -1);
      this.#push(Math.floor(i / FILLED), this.#probe.first, this.#probe.second, rowId, 1);
    }
  }

  get arrays(): readonly IndexArray[] {
    return [this.#prefixes, this.#targets, this.#sizes];
  }

  /** The same tree over other rows with the same entries. */
  copy(rows: SortedRows): BTree {
    const copy = new BTree(rows, 0);
    copy.#prefixes = copyOf(this.#prefixes);
    copy.#targets = copyOf(this.#targets);
    copy.#sizes = copyOf(this.#sizes);
    copy.#nodes = this.#nodes;
    copy.#freeNodes = this.#freeNodes.slice();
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
    return this.#nodes > 64 && this.#nodes > this.#entriesIn(this.#root) / 2;
  }

  add(entry: readonly SortValue[], rowId: number): void {
    this.#aim(entry, true, -1);
    this.#seek(entry, 1);
    this.#insert(0, this.#leaf, this.#path[0]!, this.#probe.first, this.#probe.second, rowId);
  }

  remove(entry: readonly SortValue[], rowId: number): void {
    this.#aim(entry, true, rowId);
    this.#seek(entry, -1);
    let slot = this.#path[0]! - 1;
    if (slot >> FANOUT_BITS !== this.#leaf || this.#targets[slot] !== rowId)
      throw new Error("Invariant TB-11: a tree has the entry of every row");
    for (let level = 0; ; slot = this.#path[++level]!) {
      const node = slot >> FANOUT_BITS;
      const size = --this.#sizes[2 * node]!;
      this.#move(slot + 1, (node << FANOUT_BITS) + size + 1, slot);
      if (size > 0 || level === this.#height) break;
      this.#freeNodes.push(node);
    }
    while (this.#height > 0 && this.#sizes[2 * this.#root] === 1) {
      this.#freeNodes.push(this.#root);
      this.#root = this.#targets[this.#root << FANOUT_BITS]!;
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
    for (let slot = this.#path[0]! + (isReverse ? -1 : 0); ; slot += step) {
      if (!this.#isSlotOf(this.#leaf, slot)) slot = this.#nextLeaf(step);
      if (slot < 0 || this.#isBefore(slot, 0, end.values) === isReverse || !visit(this.#targets[slot]!))
        return;
    }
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
    const prefixes = this.#prefixes;
    const { first, second } = this.#probe;
    if (prefixes[2 * slot] !== first) return prefixes[2 * slot]! < first;
    if (prefixes[2 * slot + 1] !== second) return prefixes[2 * slot + 1]! < second;
    let target = this.#targets[slot]!;
    for (let below = level; below > 0; below--) target = this.#targets[target << FANOUT_BITS]!;
    // Only in a leaf are the prefixes those of the entry.
    const known = level === 0 && values.length > 1 && isWholePrefix(values[0]!) ? 1 : 0;
    const order = target === this.#rowId ? 0 : this.#rows.compare(target, values, known);
    return order < 0 || (order === 0 && this.#isAfter);
  }

  /**
   * Finds the first entry that is not before the probe, or the end of the leaf before it.
   *
   * @param change is added to the number of entries of each node on the way
   */
  #seek(values: readonly SortValue[], change: number): void {
    const prefixes = this.#prefixes;
    const sizes = this.#sizes;
    const { first, second } = this.#probe;
    const prefetchedLevels = this.#nodes < PREFETCHED_NODES_MIN ? 0 : this.#height - 1;
    let node = this.#root;
    for (let level = this.#height; ; level--) {
      if (level < prefetchedLevels) this.#prefetch(node);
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
      node = this.#targets[low - 1]!;
    }
  }

  /** Like `#seek` within a node, from a slot that has the prefixes of the probe. */
  #seekAmongEqual(from: number, to: number, level: number, values: readonly SortValue[]): number {
    if (level === 0 && this.#rowId >= 0)
      for (let slot = from; slot < to; slot++) if (this.#targets[slot] === this.#rowId) return slot + 1;
    if (!this.#isBefore(from, level, values)) return from;
    if (from + 1 === to || !this.#isBefore(from + 1, level, values)) return from + 1;
    let low = from + 2;
    for (let high = to; low < high; ) {
      const middle = (low + high) >>> 1;
      if (this.#isBefore(middle, level, values)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Requests all cache lines of a node at once. The lower levels of a large tree are rarely in the cache. */
  #prefetch(node: number): void {
    const prefixes = this.#prefixes;
    const targets = this.#targets;
    const slot = node << FANOUT_BITS;
    let sum = targets[slot]! + targets[slot + FANOUT / 2]! + prefixes[2 * slot]!;
    for (let at = 8; at < 2 * FANOUT; at += 8) sum += prefixes[2 * slot + at]!;
    prefetched[0] = sum;
  }

  #rank({ values, isAfter }: Bound): number {
    this.#aim(values, isAfter, -1);
    this.#seek(values, 0);
    let rank = this.#path[0]! & (FANOUT - 1);
    for (let level = 1; level <= this.#height; level++) {
      const end = this.#path[level]!;
      for (let slot = end & -FANOUT; slot < end; slot++) rank += this.#entriesIn(this.#targets[slot]!);
    }
    return rank;
  }

  #entriesIn(node: number): number {
    return this.#sizes[2 * node + 1]!;
  }

  #isSlotOf(node: number, slot: number): boolean {
    return slot >> FANOUT_BITS === node && (slot & (FANOUT - 1)) < this.#sizes[2 * node]!;
  }

  /** Moves the path to the neighbouring leaf, and returns its nearest slot; -1 at the end. */
  #nextLeaf(step: number): number {
    const path = this.#path;
    let level = 1;
    while (level <= this.#height && !this.#isSlotOf(path[level]! >> FANOUT_BITS, path[level]! + step))
      level++;
    if (level > this.#height) return -1;
    for (path[level]! += step; level > 0; level--) {
      this.#leaf = this.#targets[path[level]!]!;
      path[level - 1] = (this.#leaf << FANOUT_BITS) + (step > 0 ? 0 : this.#sizes[2 * this.#leaf]! - 1);
    }
    return path[0]!;
  }

  #insert(level: number, node: number, slot: number, first: number, second: number, target: number): void {
    const size = ++this.#sizes[2 * node]!;
    this.#move(slot, (node << FANOUT_BITS) + size - 1, slot + 1);
    this.#prefixes[2 * slot] = first;
    this.#prefixes[2 * slot + 1] = second;
    this.#targets[slot] = target;
    if (size === FANOUT) this.#split(level, node, (slot & (FANOUT - 1)) === FANOUT - 1 ? FILLED : FANOUT / 2);
  }

  #split(level: number, node: number, kept: number): void {
    const right = this.#allocate();
    const start = right << FANOUT_BITS;
    this.#move((node << FANOUT_BITS) + kept, (node + 1) << FANOUT_BITS, start);
    let moved = 0;
    for (let i = 0; i < FANOUT - kept; i++)
      moved += level === 0 ? 1 : this.#entriesIn(this.#targets[start + i]!);
    if (level === this.#height) {
      this.#root = this.#allocate();
      this.#push(this.#root, 0, 0, node, this.#entriesIn(node));
      this.#path[++this.#height] = this.#root << FANOUT_BITS;
    }
    this.#sizes[2 * node] = kept;
    this.#sizes[2 * node + 1]! -= moved;
    this.#sizes[2 * right] = FANOUT - kept;
    this.#sizes[2 * right + 1] = moved;
    const parent = this.#path[level + 1]!;
    const [first, second] = [this.#prefixes[2 * start]!, this.#prefixes[2 * start + 1]!];
    this.#insert(level + 1, parent >> FANOUT_BITS, parent + 1, first, second, right);
  }

  /** Adds a slot at the end of a node, which it creates if it is the next one. */
  #push(node: number, first: number, second: number, target: number, entries: number): void {
    if (node === this.#nodes) this.#allocate();
    const slot = (node << FANOUT_BITS) + this.#sizes[2 * node]!++;
    this.#prefixes[2 * slot] = first;
    this.#prefixes[2 * slot + 1] = second;
    this.#targets[slot] = target;
    this.#sizes[2 * node + 1]! += entries;
  }

  /** A loop is faster than `copyWithin` for so few slots. */
  #move(from: number, to: number, destination: number): void {
    const prefixes = this.#prefixes;
    const targets = this.#targets;
    const step = destination > from ? -1 : 1;
    const start = destination > from ? to - from - 1 : 0;
    let source = from + start;
    let target = destination + start;
    for (let left = to - from; left > 0; left = (left - 1) | 0) {
      const first = prefixes[source << 1]!;
      const second = prefixes[(source << 1) | 1]!;
      prefixes[(target << 1) | 1] = second;
      prefixes[target << 1] = first;
      targets[target] = targets[source]!;
      source = (source + step) | 0;
      target = (target + step) | 0;
    }
  }

  #allocate(): number {
    const node = this.#freeNodes.pop() ?? this.#nodes++;
    if (2 * node === this.#sizes.length) {
      const larger = new BTree(this.#rows, Math.ceil(1.5 * node) + 1);
      larger.#prefixes.set(this.#prefixes);
      larger.#targets.set(this.#targets);
      larger.#sizes.set(this.#sizes);
      [this.#prefixes, this.#targets, this.#sizes] = [larger.#prefixes, larger.#targets, larger.#sizes];
    }
    this.#sizes[2 * node] = this.#sizes[2 * node + 1] = 0;
    return node;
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
