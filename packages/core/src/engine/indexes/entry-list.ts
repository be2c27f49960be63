/**
 * Index entries that are not in the table's own index, in order: those of old rows, or of a transaction's
 * changes. It is a sorted sequence in blocks, like a B-tree of two levels.
 */
import { type Bound, type IndexRange, isBefore } from "../../table/index-range.ts";
import type { SortValue } from "../../table/sort-value.ts";

interface Item<T> {
  readonly entry: readonly SortValue[];
  readonly value: T;
}

const BLOCK_MAX = 512;

export class EntryList<T> {
  /** No block is empty unless it is the only one. */
  readonly #blocks: Item<T>[][] = [[]];

  add(entry: readonly SortValue[], value: T): void {
    const [number, at] = this.#seek({ values: entry, isAfter: true });
    const block = this.#blocks[number]!;
    block.splice(at, 0, { entry, value });
    if (block.length > BLOCK_MAX) this.#blocks.splice(number + 1, 0, block.splice(BLOCK_MAX / 2));
  }

  /** Removes the last item with this entry. */
  remove(entry: readonly SortValue[]): void {
    const [number, at] = this.#seek({ values: entry, isAfter: true });
    const block = this.#blocks[number]!;
    block.splice(at - 1, 1);
    if (block.length === 0 && this.#blocks.length > 1) this.#blocks.splice(number, 1);
  }

  count({ low, high }: IndexRange): number {
    const [[first, from], [last, to]] = [this.#seek(low), this.#seek(high)];
    let count = first <= last ? to - from : 0;
    for (let number = first; number < last; number++) count += this.#blocks[number]!.length;
    return Math.max(0, count);
  }

  /** Visits the values in a range in order. Returns false as soon as `visit` does. */
  scan({ low, high }: IndexRange, isReverse: boolean, visit: (value: T) => boolean): boolean {
    const [[first, from], [last, to]] = [this.#seek(low), this.#seek(high)];
    for (let i = first; i <= last; i++) {
      const number = isReverse ? last - (i - first) : i;
      const block = this.#blocks[number]!;
      const [start, end] = [number === first ? from : 0, number === last ? to : block.length];
      for (let j = start; j < end; j++)
        if (!visit(block[isReverse ? end - 1 - (j - start) : j]!.value)) return false;
    }
    return true;
  }

  /** The last block that begins before the bound, or else the first, and its first item not before it. */
  #seek(bound: Bound): [block: number, at: number] {
    const blocks = this.#blocks;
    const number = firstFailing(1, blocks.length, (i) => isBefore(blocks[i]![0]!.entry, bound)) - 1;
    const block = blocks[number]!;
    return [number, firstFailing(0, block.length, (i) => isBefore(block[i]!.entry, bound))];
  }
}

/** Binary search. `holds` is true up to some position, and false from there on. */
export function firstFailing(from: number, to: number, holds: (position: number) => boolean): number {
  let [low, high] = [from, to];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
