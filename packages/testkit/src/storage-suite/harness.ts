/**
 * The interfaces that the storage suite needs from the implementation under test and from the test runner.
 */
import type { Storage } from "@khonsu/core";

/** The data that outlives a storage: a directory, a database, or an object in memory. It starts empty. */
export interface StorageMedium {
  /** Opens a storage on the existing data. Called only while no storage is open. */
  open(): Promise<Storage> | Storage;
  /**
   * Simulates killing the process at this moment, whatever the open storage is doing. That storage is neither
   * closed nor used afterwards. `open` follows.
   */
  crash?(): Promise<void> | void;
  /** Releases all resources. Called once, at the end. */
  dispose?(): Promise<void> | void;
}

/**
 * The cases that an implementation can run. Each option is true by default, and there is no other way to skip
 * a case.
 */
export interface StorageSupports {
  /** `load` returns what was written, also after the medium was closed and opened again. */
  readonly load?: boolean;
  /** The medium implements `crash`. */
  readonly crash?: boolean;
}

export interface StorageSuiteOptions {
  /** The test function of any runner: `test` of vitest, of `node:test`, or another. */
  readonly test: (name: string, body: () => Promise<void>) => void;
  /** A new, empty medium. */
  readonly factory: () => Promise<StorageMedium> | StorageMedium;
  readonly supports?: StorageSupports;
  /** The number of histories that each randomized case draws. Default: 40. */
  readonly histories?: number;
  /** The seed of those histories. Default: the environment variable `KHONSU_SEED`, or 1. */
  readonly seed?: number;
}

/** Runs `body` with a new medium, and disposes of the medium afterwards. */
export async function withMedium(
  options: StorageSuiteOptions,
  body: (medium: StorageMedium) => Promise<void>,
): Promise<void> {
  const medium = await options.factory();
  try {
    await body(medium);
  } finally {
    await medium.dispose?.();
  }
}
