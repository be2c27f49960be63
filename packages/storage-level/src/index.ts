/**
 * `@khonsu/storage-level`: durable storage on LevelDB.
 *
 * Start at `database-storage.ts`, which stores the commits of an embedded store. It stores the rows of each
 * key in one or more records, its segments. A table whose rows are changed by key is an image and a log
 * instead: see `tables/` and `images/`. The folder `journal/` syncs each write to a write-ahead log, the
 * journal, before LevelDB gets it. The folder `acceptor/` stores the consensus logs of a cluster node.
 * Bundlers for browsers get `browser/index.ts` instead of this file.
 */
export type { LevelDatabase } from "./database.ts";
export { LevelStorage } from "./node/level-storage.ts";
export type { LevelStorageOptions, OpenedStorageOptions, SalvageOptions } from "./options.ts";
export type { BatchOperation } from "./write-batch.ts";
