/**
 * The ordered key-value store under the storage. `LevelDatabase` requires only the part of `abstract-level`
 * that the storage uses, so that tests can pass a failing or an in-memory database.
 */
import type { BatchOperation } from "./write-batch.ts";

export type JournalVersion = 1 | 2;

export type BatchOptions = Parameters<LevelDatabase["batch"]>[1];

/**
 * An ordered key-value store over bytes, with atomic batches. `Level`, `ClassicLevel` and `MemoryLevel`
 * implement it.
 */
export interface LevelDatabase {
  /**
   * Whether it may be empty because it is new. If not, a database without records has lost them. Default:
   * true.
   */
  readonly pristine?: boolean;
  /** Whether it has a journal, without which it is incomplete. Default: false. */
  readonly isJournaled?: boolean;
  batch(
    operations: BatchOperation[],
    options: {
      readonly sync: boolean;
      /** Only if `isJournaled`: the version that the format of the earlier batches allows. Default: 1. */
      readonly journalVersion?: 1 | 2;
    },
  ): Promise<void>;
  getMany(keys: Uint8Array[]): Promise<(Uint8Array | undefined)[]>;
  iterator(options: {
    readonly gte?: Uint8Array;
    readonly lt?: Uint8Array;
  }): AsyncIterable<[Uint8Array, Uint8Array]>;
  /** Frees the space of the deleted records from one key to another. @internal */
  compact?(first: Uint8Array, last: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

const BINARY = { keyEncoding: "view", valueEncoding: "view" } as const;

/**
 * The database with binary encodings on every call. The default of `abstract-level` is UTF-8, which accepts
 * bytes and corrupts them.
 */
export function withBinaryEncodings(database: LevelDatabase): LevelDatabase {
  if (!("valueEncoding" in database)) return database;
  const getMany: (keys: Uint8Array[], options: typeof BINARY) => ReturnType<LevelDatabase["getMany"]> =
    database.getMany.bind(database);
  return {
    pristine: database.pristine ?? true,
    isJournaled: database.isJournaled ?? false,
    batch: (operations, options) => database.batch(operations, { ...options, ...BINARY }),
    getMany: (keys) => getMany(keys, BINARY),
    iterator: (options) => database.iterator({ ...options, ...BINARY }),
    close: () => database.close(),
  };
}
