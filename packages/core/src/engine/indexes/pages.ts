/**
 * Tracks the writes to the arrays of an index, by page. An index changes in place, and may be too large to
 * copy between two commits. So an image takes no copy at first, and a page is copied only if it is written
 * before the image has read it (RW-24).
 */
import type { ImageBlock } from "../image/image-block.ts";

/** The arrays of a hash table, or of one kind of tree nodes. */
export interface PagedArrays {
  readonly pages: Pages;
  readonly count: number;
  /** The part of each array that belongs to a page. */
  viewsOf(page: number): Uint8Array[];
}

export class Pages {
  /** Undefined for a page that has changed since it was last in an image. */
  #versions: (object | undefined)[] = [];
  /** By page: makes the copy for an image that has yet to read it. */
  readonly #holders = new Map<number, () => Uint8Array[]>();

  /** Must be called before each write. */
  willWrite(page: number): void {
    if (this.#versions[page] === undefined) return;
    this.#versions[page] = undefined;
    this.#holders.get(page)?.();
  }

  /** For a copy of the arrays. */
  copy(): Pages {
    const copy = new Pages();
    copy.#versions = this.#versions.slice();
    return copy;
  }

  /** @param version the one that the page gets if it has none */
  block(page: number, arrays: PagedArrays, version?: object): ImageBlock {
    this.#versions[page] ??= version ?? {};
    return { version: this.#versions[page], hold: () => this.#hold(page, arrays.viewsOf(page)) };
  }

  #hold(page: number, views: readonly Uint8Array[]): () => Uint8Array[] {
    // A holder goes at the first write, so one that is left has the present contents, for any image.
    const known = this.#holders.get(page);
    if (known !== undefined) return known;
    let copies: Uint8Array[] | undefined;
    const read = () => {
      if (this.#holders.get(page) === read) this.#holders.delete(page);
      copies ??= views.map((view) => view.slice());
      return copies;
    };
    this.#holders.set(page, read);
    return read;
  }
}
