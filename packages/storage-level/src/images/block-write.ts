/** Saves those of some blocks that no pack has yet. */
import type { ImageBlock } from "@khonsu/core/internal";
import type { Location, Packer } from "./pack.ts";

/** Where each block is stored, by its version. */
export type SavedBlocks = Map<object, Location>;

/** Noting the location of a block takes about as long as encoding so many bytes. */
const WORK_PER_BLOCK = 256;

export class BlockWrite {
  /** These are complete once `saving` has ended. */
  readonly saved: SavedBlocks = new Map();
  /** In the order of the blocks. */
  readonly locations: Location[] = [];
  /** The numbers of the packs that have the blocks. */
  readonly packs = new Set<number>();
  /** The size of the blocks that were left where they are, and that of the others. */
  reusedBytes = 0;
  writtenBytes = 0;
  readonly #versions: readonly object[];
  /** For each block that has yet to be saved: its location, or the function that gives its contents. */
  readonly #sources: (Location | (() => Uint8Array[]) | undefined)[];

  /**
   * Holds the blocks that have to be written, so the table may change afterwards.
   *
   * @param reusable for each block, its location if it need not be written again
   */
  constructor(blocks: readonly ImageBlock[], reusable: readonly (Location | undefined)[]) {
    this.#versions = blocks.map(({ version }) => version);
    this.#sources = blocks.map((block, i) => reusable[i] ?? block.hold());
  }

  /** Saves one block in each step. It yields the work of the step, in bytes. */
  *saving(packer: Packer): Generator<number, void> {
    for (const [i, source] of this.#sources.entries()) {
      // The table may have copied this block since, and the old one must not stay in memory until the end.
      this.#sources[i] = undefined;
      const isNew = typeof source === "function";
      const location = isNew ? packer.add(source()) : source!;
      this.saved.set(this.#versions[i]!, location);
      this.locations.push(location);
      this.packs.add(location.pack);
      if (isNew) this.writtenBytes += location.size;
      else this.reusedBytes += location.size;
      yield WORK_PER_BLOCK + (isNew ? location.size : 0);
    }
  }
}
