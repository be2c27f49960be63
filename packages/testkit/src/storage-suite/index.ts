/** A test suite for the storage of a store. Every implementation of `Storage` must pass it. */

export type { StorageMedium, StorageSuiteOptions, StorageSupports } from "./harness.ts";
export { storageSuite } from "./storage-suite.ts";
