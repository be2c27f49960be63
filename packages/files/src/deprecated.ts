/** Names that releases have exported, and that new code should not use. */
export {
  /** @deprecated Moved to `@khonsu/files/internal`. */
  type BatchesInput,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  type BatchesOptions,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  batchesInput,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  createReplacement,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  delimiterOf,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  formatOf,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  jsonRows,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  type ListedFile,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  listFiles,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  outputFormat,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  type Partition,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  print,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  readListed,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  STANDARD,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  STDIN_NAME,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  type Terminal,
  /** @deprecated Moved to `@khonsu/files/internal`. */
  wholeInput,
} from "./internal.ts";
