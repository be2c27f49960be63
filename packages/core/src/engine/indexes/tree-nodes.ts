/** The leaves of a B+ tree, or its inner nodes. A node is a number, and owns a slice of each typed array. */
import { prefetched } from "../rows/prefetch.ts";
import { copyOf, type IndexArray } from "./array-copies.ts";

/** V8 folds a constant into the code only if it is not exported. */
const BITS = 5;
const FANOUT = 1 << BITS;
export const NODE_BITS = BITS;
const GROWTH = 1.25;

export class TreeNodes {
  readonly hasPrefixes: boolean;
  /** Two for each slot. In an inner node they are between those of the child and of the one before it. */
  prefixes: Float64Array;
  /** Row ids in a leaf, and children in an inner node. */
  targets: Int32Array;
  /** For each node: its number of slots, and then the number of entries below it. */
  sizes: Int32Array;
  /** Including the free nodes. */
  count = 0;
  #free: number[] = [];

  constructor(capacity: number, hasPrefixes: boolean) {
    this.hasPrefixes = hasPrefixes;
    this.prefixes = new Float64Array(hasPrefixes ? 2 * FANOUT * capacity : 0);
    this.targets = new Int32Array(FANOUT * capacity);
    this.sizes = new Int32Array(2 * capacity);
  }

  get arrays(): readonly IndexArray[] {
    return [this.prefixes, this.targets, this.sizes];
  }

  copy(): TreeNodes {
    const copy = new TreeNodes(0, this.hasPrefixes);
    copy.prefixes = copyOf(this.prefixes);
    copy.targets = copyOf(this.targets);
    copy.sizes = copyOf(this.sizes);
    copy.count = this.count;
    copy.#free = this.#free.slice();
    return copy;
  }

  entriesIn(node: number): number {
    return this.sizes[2 * node + 1]!;
  }

  /** The slot after the last one of a node. */
  endOf(node: number): number {
    return (node << BITS) + this.sizes[2 * node]!;
  }

  hasSlot(node: number, slot: number): boolean {
    return slot >= node << BITS && slot < this.endOf(node);
  }

  allocate(): number {
    const node = this.#free.pop() ?? this.count++;
    if (2 * node === this.sizes.length) {
      const larger = new TreeNodes(Math.ceil(GROWTH * node) + 1, this.hasPrefixes);
      larger.prefixes.set(this.prefixes);
      larger.targets.set(this.targets);
      larger.sizes.set(this.sizes);
      [this.prefixes, this.targets, this.sizes] = [larger.prefixes, larger.targets, larger.sizes];
    }
    this.sizes[2 * node] = this.sizes[2 * node + 1] = 0;
    return node;
  }

  free(node: number): void {
    this.#free.push(node);
  }

  /** Adds a slot at the end of a node, which it creates if it is the next one. */
  push(node: number, first: number, second: number, target: number, entries: number): void {
    if (node === this.count) this.allocate();
    this.set((node << BITS) + this.sizes[2 * node]!++, first, second, target);
    this.sizes[2 * node + 1]! += entries;
  }

  set(slot: number, first: number, second: number, target: number): void {
    this.targets[slot] = target;
    if (!this.hasPrefixes) return;
    this.prefixes[2 * slot] = first;
    this.prefixes[2 * slot + 1] = second;
  }

  /** A loop is faster than `copyWithin` for so few slots. */
  move(from: number, to: number, destination: number): void {
    const { prefixes, targets, hasPrefixes } = this;
    const step = destination > from ? -1 : 1;
    const start = destination > from ? to - from - 1 : 0;
    let source = from + start;
    let target = destination + start;
    for (let left = to - from; left > 0; left = (left - 1) | 0) {
      if (hasPrefixes === true) {
        const first = prefixes[source << 1]!;
        const second = prefixes[(source << 1) | 1]!;
        prefixes[(target << 1) | 1] = second;
        prefixes[target << 1] = first;
      }
      targets[target] = targets[source]!;
      source = (source + step) | 0;
      target = (target + step) | 0;
    }
  }

  /** Requests all cache lines of a node with prefixes at once. */
  prefetch(node: number): void {
    const { prefixes, targets } = this;
    const slot = node << BITS;
    let sum = targets[slot]! + targets[slot + FANOUT / 2]! + prefixes[2 * slot]!;
    for (let at = 8; at < 2 * FANOUT; at += 8) sum += prefixes[2 * slot + at]!;
    prefetched[0] = sum;
  }
}
