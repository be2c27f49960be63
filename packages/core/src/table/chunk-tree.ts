/** The chunks of a table by their numbers. The tree is immutable, and grows with the largest number. */
import { eachOf, FAN_BITS, getAt, type RadixTree, raise, setAt } from "./radix-tree.ts";
import type { Chunk } from "./row-chunk.ts";

export class ChunkTree {
  readonly #root: RadixTree<Chunk> | undefined;
  readonly #top: number;
  /** All numbers are below it. */
  readonly end: number;

  constructor(root?: RadixTree<Chunk>, top = 0, end = 0) {
    this.#root = root;
    this.#top = top;
    this.end = end;
  }

  /** Undefined if there is no chunk with this number yet, or any more. */
  at(number: number): Chunk | undefined {
    return number < this.end ? getAt(this.#root, this.#top, number) : undefined;
  }

  /** The tree with another chunk for this number, or without one. */
  with(number: number, chunk: Chunk | undefined): ChunkTree {
    let root = this.#root;
    let top = this.#top;
    for (; (number >>> top) >>> FAN_BITS > 0; top += FAN_BITS) root = raise(root);
    return new ChunkTree(setAt(root, top, number, chunk), top, Math.max(this.end, number + 1));
  }

  /** Visits the chunks in order, from number `from` on. */
  each(visit: (chunk: Chunk, number: number) => void, from = 0): void {
    eachOf(this.#root, this.#top, visit, from);
  }

  all(): Chunk[] {
    const chunks: Chunk[] = [];
    this.each((chunk) => chunks.push(chunk));
    return chunks;
  }
}
