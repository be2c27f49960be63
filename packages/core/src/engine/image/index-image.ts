/**
 * The indexes of a table as images: the pages of their arrays, and a description of the rest. Such an image
 * is a cache. A reader that cannot use it builds the index from the rows (RW-25).
 */
import type { PagedArrays } from "../indexes/pages.ts";
import type { IndexState, RowIndex } from "../indexes/row-index.ts";
import type { Table } from "../table.ts";
import type { ImageBlock } from "./image-block.ts";

/**
 * Must change with anything that decides the bytes of an index: the hash of a key, the order of values, or
 * the layout of a hash table or a tree. `index-image.test.ts` fails if it has not.
 */
export const INDEX_VERSION = 1;

/** JSON can hold it. */
export interface IndexDescription {
  readonly version: number;
  /** The `shape` of the index. */
  readonly shape: string;
  readonly state: IndexState;
}

export class IndexImage {
  readonly description: IndexDescription;
  readonly #index: RowIndex;
  readonly #arrays: readonly PagedArrays[];

  private constructor(index: RowIndex) {
    this.description = { version: INDEX_VERSION, shape: index.shape, state: index.state };
    this.#index = index;
    this.#arrays = index.pagedArrays();
  }

  /** The indexes that are built. */
  static of({ indexes }: Table): IndexImage[] {
    return indexes.filter(({ isBuilt }) => isBuilt).map((index) => new IndexImage(index));
  }

  /**
   * Gives an index of the table empty arrays. The caller fills its `pages`, or else calls `discard`.
   *
   * @returns undefined if the description is of another version, or of an index that the table lacks
   */
  static allocate({ indexes }: Table, { version, shape, state }: IndexDescription): IndexImage | undefined {
    const index = indexes.find((each) => !each.isBuilt && each.shape === shape);
    if (version !== INDEX_VERSION || index === undefined) return undefined;
    index.allocate(state);
    return new IndexImage(index);
  }

  /** The memory of each page, which changes with the index. */
  pages(): Uint8Array[][] {
    return this.#forEachPage((arrays, page) => arrays.viewsOf(page));
  }

  /** A block for each of the `pages`. @param versions those that they get, if they were just filled */
  blocks(versions?: Iterator<object>): ImageBlock[] {
    return this.#forEachPage((arrays, page) => arrays.pages.block(page, arrays, versions?.next().value));
  }

  #forEachPage<T>(make: (arrays: PagedArrays, page: number) => T): T[] {
    const all: T[] = [];
    for (const arrays of this.#arrays)
      for (let page = 0; page < arrays.count; page++) all.push(make(arrays, page));
    return all;
  }

  /** The index is then built from the rows. */
  discard(): void {
    this.#index.clear();
  }
}
