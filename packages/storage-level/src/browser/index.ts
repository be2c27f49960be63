/** `@khonsu/storage-level` in browsers. This file and its imports must not need Node. */
export type { LevelDatabase } from "../database.ts";
export type { LevelStorageOptions, OpenedStorageOptions, SalvageOptions } from "../options.ts";
export type { BatchOperation } from "../write-batch.ts";
export { LevelStorage } from "./level-storage.ts";
