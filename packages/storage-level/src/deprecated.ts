/** Names that releases have exported, and that new code should not use. */
export {
  /** @deprecated Moved to `@khonsu/storage-level/internal`. */
  type DiskSize,
  /** @deprecated Moved to `@khonsu/storage-level/internal`. */
  FreeSpace,
  /** @deprecated Moved to `@khonsu/storage-level/internal`. */
  type FreeSpaceOptions,
  /** @deprecated Moved to `@khonsu/storage-level/internal`. */
  makeDirectory,
  /** @deprecated Moved to `@khonsu/storage-level/internal`. */
  syncDirectory,
} from "./internal.ts";
export type {
  /** @deprecated Use `BatchOperation`. */
  BatchOperation as Operation,
} from "./write-batch.ts";
