/** The leaves of a B+ tree, or its inner nodes. A node is a number, and owns a slice of each typed array. */
import { asBytes } from "../../arrow/build-data.ts";
import { prefetched } from "../rows/prefetch.ts";
import { abbreviate, type Prefixes } from "./abbreviated-key.ts";
import { copyOf, type IndexArray } from "./array-copies.ts";
import { type PagedArrays, Pages } from "./pages.ts";

/** V8 folds a constant into the code only if it is not exported. */
const BITS = 5;
const FANOUT = 1 << BITS;
export const NODE_BITS = BITS;
const GROWTH = 1.125;
/** A page of an image has 256 nodes, which is about 64 KiB for leaves. */
const PAGE_BITS = 8;

/** Plain leaves have only row ids. */
type Kind = "inner" | "leaves" | "plain leaves";

/** What the nodes have besides the contents of their arrays. */
export interface NodesState {
  readonly kind: Kind;
  readonly count: number;
  readonly free: readonly number[];
}

export class TreeNodes {
  readonly #kind: Kind;
  readonly isInner: boolean;
  readonly hasKeys: boolean;
  /**
   * Two for each slot of an inner node, between those of the child and of the one before it. Two for each
   * leaf: the base of its abbreviated keys.
   */
  prefixes: Float64Array;
  /** The abbreviated key of each slot in a leaf. */
  keys: Int32Array;
  /** Row ids in a leaf, and children in an inner node. */
  targets: Int32Array;
  /** For each node: its number of slots, and then the number of entries below it. */
  sizes: Int32Array;
  /** Including the free nodes. */
  count = 0;
  #free: number[] = [];
  /** Undefined until the arrays are part of an image. */
  #pages: Pages | undefined = undefined;

  constructor(capacity: number, kind: Kind) {
    this.#kind = kind;
    this.isInner = kind === "inner";
    this.hasKeys = kind === "leaves";
    this.prefixes = new Float64Array(2 * capacity * (this.isInner ? FANOUT : Number(this.hasKeys)));
    this.keys = new Int32Array(this.hasKeys ? FANOUT * capacity : 0);
    this.targets = new Int32Array(FANOUT * capacity);
    this.sizes = new Int32Array(2 * capacity);
  }

  /** Makes nodes with empty arrays, into which the reader of an image puts the pages. */
  static allocate({ kind, count, free }: NodesState): TreeNodes {
    const nodes = new TreeNodes(count, kind);
    nodes.count = count;
    nodes.#free = free.slice();
    return nodes;
  }

  get state(): NodesState {
    return { kind: this.#kind, count: this.count, free: this.#free.slice() };
  }

  /** The pages leave out the room for further nodes. */
  pagedArrays(): PagedArrays {
    const capacity = this.sizes.length / 2;
    const arrays = this.arrays.filter(({ length }) => length > 0);
    const viewsOf = (page: number) => {
      const [first, end] = [page << PAGE_BITS, Math.min(this.count, (page + 1) << PAGE_BITS)];
      return arrays.map((array) => {
        const perNode = array.length / capacity;
        return asBytes(array.subarray(first * perNode, end * perNode));
      });
    };
    this.#pages ??= new Pages();
    return { pages: this.#pages, count: Math.ceil(this.count / 2 ** PAGE_BITS), viewsOf };
  }

  /** Must be called before a node is written, unless it comes from `allocate` or is given to `transfer`. */
  willWrite(node: number): void {
    this.#pages?.willWrite(node >>> PAGE_BITS);
  }

  get arrays(): readonly IndexArray[] {
    return [this.prefixes, this.keys, this.targets, this.sizes];
  }

  copy(): TreeNodes {
    const copy = new TreeNodes(0, this.#kind);
    copy.prefixes = copyOf(this.prefixes);
    copy.keys = copyOf(this.keys);
    copy.targets = copyOf(this.targets);
    copy.sizes = copyOf(this.sizes);
    copy.count = this.count;
    copy.#free = this.#free.slice();
    copy.#pages = this.#pages?.copy();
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
    this.willWrite(node);
    if (2 * node === this.sizes.length) {
      const larger = new TreeNodes(Math.ceil(GROWTH * node) + 1, this.#kind);
      larger.prefixes.set(this.prefixes);
      larger.keys.set(this.keys);
      larger.targets.set(this.targets);
      larger.sizes.set(this.sizes);
      [this.prefixes, this.keys, this.targets, this.sizes] = [
        larger.prefixes,
        larger.keys,
        larger.targets,
        larger.sizes,
      ];
    }
    this.sizes[2 * node] = this.sizes[2 * node + 1] = 0;
    return node;
  }

  free(node: number): void {
    this.#free.push(node);
  }

  /** Adds a slot at the end of a node, which it creates if it is the next one. */
  push(node: number, entry: Prefixes, target: number, entries: number): void {
    if (node === this.count) this.allocate();
    this.set((node << BITS) + this.sizes[2 * node]!++, entry, target);
    this.sizes[2 * node + 1]! += entries;
  }

  /**
   * @param slot one that the size of its node includes
   * @param key `keyIn` its leaf, if that is known
   */
  set(slot: number, entry: Prefixes, target: number, key?: number): void {
    this.targets[slot] = target;
    if (this.hasKeys) {
      const leaf = slot >> BITS;
      const isFirst = this.sizes[2 * leaf] === 1;
      if (isFirst) this.setBase(leaf, entry);
      this.keys[slot] = isFirst || key === undefined ? this.keyIn(leaf, entry) : key;
    } else if (this.isInner) {
      this.prefixes[2 * slot] = entry.first;
      this.prefixes[2 * slot + 1] = entry.second;
    }
  }

  /** -1 if the leaf lacks the row. */
  slotOf(leaf: number, rowId: number): number {
    const { targets } = this;
    for (let slot = leaf << BITS, end = this.endOf(leaf); slot < end; slot++)
      if (targets[slot] === rowId) return slot;
    return -1;
  }

  keyIn(leaf: number, entry: Prefixes): number {
    return abbreviate(entry, this.prefixes, 2 * leaf);
  }

  setBase(leaf: number, { first, second }: Prefixes): void {
    this.prefixes[2 * leaf] = first;
    this.prefixes[2 * leaf + 1] = second;
  }

  haveSameBase(a: number, b: number): boolean {
    const { prefixes } = this;
    return prefixes[2 * a] === prefixes[2 * b] && prefixes[2 * a + 1] === prefixes[2 * b + 1];
  }

  copyBase(from: number, to: number): void {
    this.prefixes.copyWithin(2 * to, 2 * from, 2 * from + 2);
  }

  /** Whether a nearer base is worth reading all rows of a leaf. Entries with the key 0 are at their base. */
  hasManyEqualKeys(leaf: number): boolean {
    let equal = 0;
    for (let slot = this.endOf(leaf) - 1; slot > leaf << BITS; slot--)
      if (this.keys[slot] === this.keys[slot - 1] && this.keys[slot] !== 0) equal++;
    return 4 * equal > this.sizes[2 * leaf]!;
  }

  /** Moves entries to the leaf before or after their own, with their old keys. Returns their first slot. */
  transfer(leaf: number, neighbour: number, count: number, isAfter: boolean): number {
    this.willWrite(neighbour);
    const start = leaf << BITS;
    const end = this.endOf(leaf);
    const destination = isAfter ? neighbour << BITS : this.endOf(neighbour);
    if (isAfter) {
      this.move(destination, this.endOf(neighbour), destination + count);
      this.move(end - count, end, destination);
    } else {
      this.move(start, start + count, destination);
      this.move(start + count, end, start);
    }
    for (let i = 0; i < 2; i++) {
      this.sizes[2 * leaf + i]! -= count;
      this.sizes[2 * neighbour + i]! += count;
    }
    return destination;
  }

  /** A loop is faster than `copyWithin` for the few slots of a leaf. */
  move(from: number, to: number, destination: number): void {
    const { keys, targets, hasKeys } = this;
    if (this.isInner) this.prefixes.copyWithin(2 * destination, 2 * from, 2 * to);
    const step = destination > from ? -1 : 1;
    const start = destination > from ? to - from - 1 : 0;
    let source = from + start;
    let target = destination + start;
    for (let left = to - from; left > 0; left = (left - 1) | 0) {
      if (hasKeys === true) keys[target] = keys[source]!;
      targets[target] = targets[source]!;
      source = (source + step) | 0;
      target = (target + step) | 0;
    }
  }

  /** Requests all cache lines of a node at once. */
  prefetch(node: number): void {
    const { prefixes, keys, targets } = this;
    const slot = node << BITS;
    let sum = targets[slot]! + targets[slot + FANOUT / 2]!;
    if (this.hasKeys) sum += (keys[slot]! | keys[slot + FANOUT / 2]!) + prefixes[2 * node]!;
    else if (this.isInner) for (let at = 0; at < 2 * FANOUT; at += 8) sum += prefixes[2 * slot + at]!;
    prefetched[0] = sum;
  }
}
