/**
 * The unit in which the image of a table is saved: one column of one chunk, the row ids of a chunk, or one
 * page of an index.
 */
export interface ImageBlock {
  /**
   * The same object for as long as the contents of the block stay the same, also in copies of the table. A
   * writer that has saved a block with this version need not save it again (RW-24).
   */
  readonly version: object;
  /**
   * Keeps the present contents, and returns a function that gives them later, in pieces that never change.
   * It must be called before the table changes again.
   */
  hold(): () => Uint8Array[];
}

/** A block that was read from a storage. */
export interface LoadedBlock {
  /** The version that the block has in the loaded table. */
  readonly version: object;
  /** The table keeps them, so they should have a buffer of their own. Their address is a multiple of 8. */
  readonly bytes: Uint8Array;
}
