/**
 * The interface between a store and its disk. It is designed for group commit: the commits that arrive during
 * one `write` go to the storage together in the next. A minimal storage implements only `write`.
 *
 * `storageSuite` of `@khonsu/testkit` tests an implementation.
 */
import type { RecordBatch } from "apache-arrow";
import type { KhonsuError } from "../errors.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { ChangedRowIds, RowTable } from "../table/row-table.ts";

/** One change of one key. All batches of a key have the same schema; a `put` may replace the schema. */
export type Mutation =
  /** Replaces the value with the rows of `chunks`, in order. At least one chunk; a chunk may have no rows. */
  | {
      readonly kind: "put";
      readonly key: string;
      readonly chunks: readonly RecordBatch[];
      /**
       * The definition of a declared table, as in `RowTable`. It replaces the stored definition, even if
       * undefined.
       */
      readonly definition?: string | undefined;
    }
  /** Adds the rows of `chunks` at the end. The key exists and has the same schema. */
  | { readonly kind: "append"; readonly key: string; readonly chunks: readonly RecordBatch[] }
  /** Deletes the key, which need not exist. */
  | { readonly kind: "delete"; readonly key: string };

/**
 * Changes rows of a table by key. Each row has a row id (called `place` in this API). A row that was written
 * by `put` or `append` has its position as its id. After this mutation the key gets no `append` until the
 * next `put`.
 */
export interface RowsMutation {
  readonly kind: "rows";
  readonly key: string;
  /**
   * The changes since the key's last mutation. Undefined if the whole table is new, in which case its rows
   * may have new ids.
   */
  readonly changes: ChangedRowIds | undefined;
  /** The table after the commit. The storage may keep it. */
  readonly table: RowTable;
}

/** The changes of one committed transaction. A key occurs at most once. */
export interface CommitRecord {
  /** Greater than that of every earlier commit. */
  readonly timestamp: CommitTimestamp;
  /** In no particular order, one for each key. */
  readonly mutations: readonly Mutation[];
}

/** The changes of one committed transaction, for a storage that supports row-level mutations. */
export interface RowsCommitRecord {
  readonly timestamp: CommitTimestamp;
  readonly mutations: readonly (Mutation | RowsMutation)[];
}

/** A key with its newest committed value, as `load` returns it. */
export interface StoredEntry {
  readonly key: string;
  /** The last commit that changed the key. */
  readonly timestamp: CommitTimestamp;
  /**
   * The rows in order, in at least one chunk, with one schema. The storage decides how rows are split into
   * chunks.
   */
  readonly chunks: readonly RecordBatch[];
  /**
   * The same rows as a table, with the row ids that the last mutation assigned. Required if the last mutation
   * was of kind `rows`.
   */
  readonly table?: RowTable | undefined;
  /** The definition of the last `put`, if it had one. Not needed with `table`. */
  readonly definition?: string | undefined;
}

/** The progress of a load. */
export interface LoadProgress {
  readonly keys: number;
  readonly bytes: number;
  /** Undefined if the storage does not know it. */
  readonly totalBytes: number | undefined;
}

export interface LoadOptions {
  /** Called periodically during the load, and once at its end. */
  readonly onProgress?: (progress: LoadProgress) => void;
}

export interface Storage {
  /**
   * Whether `write` accepts `RowsCommitRecord`, with mutations of kind `rows` for tables whose rows are
   * changed by key. Otherwise it gets the whole table after each change. Default: false.
   */
  readonly takesRows?: boolean | undefined;

  /**
   * Whether the storage stores the `definition` of a `put` and of a `RowTable`, and returns it from `load`.
   * Otherwise `defineTable` is rejected, and so is a row type with more than a key column. Default: false.
   */
  readonly takesDefinitions?: boolean | undefined;

  /**
   * Whether the batches of a `RowTable` may differ in their dictionary index types. The store then need not
   * count the values of dictionaries. Default: false.
   *
   * @internal
   */
  readonly takesMixedIndexTypes?: boolean | undefined;

  /**
   * Makes a group of commits durable.
   *
   * - When the call resolves, the commits are durable: they survive a crash of the process and of the
   *   machine.
   * - The store passes commits in commit order, across all calls, and makes no call before the previous one
   *   has settled.
   * - After a crash at any moment the storage holds a prefix of all commits, each of them complete. The
   *   prefix includes every commit of each call that resolved.
   * - The batches are never modified. The storage may keep references to them.
   * - After a rejection the store stops, and calls only `close`. The storage may or may not hold commits of
   *   the failed group.
   */
  write(commits: readonly CommitRecord[]): Promise<void> | void;

  /**
   * Visits every key once, in any order, and returns the timestamp of the last commit, or 0 if there is none.
   * The store calls it at most once, before the first `write`. With a storage that lacks `load`, a store
   * always starts empty.
   *
   * @throws KhonsuError `KHONSU_STORAGE_CORRUPT`, with the location of the corruption. `load` never visits a
   * corrupt value.
   */
  load?(
    visit: (entry: StoredEntry) => void,
    options?: LoadOptions,
  ): Promise<CommitTimestamp> | CommitTimestamp;

  /**
   * Returns the reason why the storage currently accepts no more data, such as `KHONSU_STORAGE_FULL`. The
   * store calls it before each commit that adds data. If there is a reason, the store rolls that transaction
   * back and keeps running. Without this method all commits are passed to `write`.
   */
  refusal?(): KhonsuError | undefined;

  /** Releases files and other resources. Called once, after the last `write` has settled. */
  close?(): Promise<void> | void;
}
