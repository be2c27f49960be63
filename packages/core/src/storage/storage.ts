/**
 * The interface between a store and its disk. It is made for group commit: the commits that arrive during one
 * `write` go to the storage together in the next. A minimal storage has only `write`.
 *
 * `storageSuite` of `@khonsu/testkit` tests an implementation.
 */
import type { RecordBatch } from "apache-arrow";
import type { KhonsuError } from "../errors.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { ChangedPlaces, RowTable } from "../table/row-table.ts";

/** One change of one key. All batches of a key have the same schema; a `put` may replace the schema. */
export type Mutation =
  /** Replaces the value with the rows of `chunks`, in order. At least one chunk; a chunk may have no rows. */
  | {
      readonly kind: "put";
      readonly key: string;
      readonly chunks: readonly RecordBatch[];
      /** Of a declared table, as in `RowTable`. It replaces the stored one, also when it is undefined. */
      readonly definition?: string | undefined;
    }
  /** Adds the rows of `chunks` at the end. The key exists and has the same schema. */
  | { readonly kind: "append"; readonly key: string; readonly chunks: readonly RecordBatch[] }
  /** Deletes the key, which need not exist. */
  | { readonly kind: "delete"; readonly key: string };

/**
 * Changes rows of a table by key. Each row of a table has a place. The place of a row that came by `put` or
 * `append` is its position. After this mutation the key gets no `append` until the next `put`.
 */
export interface RowsMutation {
  readonly kind: "rows";
  readonly key: string;
  /**
   * What is new since the last mutation of the key. Undefined: the whole table is, and its rows may have new
   * places.
   */
  readonly changes: ChangedPlaces | undefined;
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

/** The changes of one committed transaction, for a storage that takes single rows. */
export interface RowsCommitRecord {
  readonly timestamp: CommitTimestamp;
  readonly mutations: readonly (Mutation | RowsMutation)[];
}

/** A key with its newest committed value, as `load` returns it. */
export interface StoredEntry {
  readonly key: string;
  /** The commit that changed the key last. */
  readonly timestamp: CommitTimestamp;
  /**
   * The rows in order, in at least one chunk, with one schema. The storage decides how rows are divided into
   * chunks.
   */
  readonly chunks: readonly RecordBatch[];
  /**
   * The same rows as a table, with every row at the place that the last mutation gave it. Needed if the last
   * mutation was of kind `rows`.
   */
  readonly table?: RowTable | undefined;
  /** That of the last `put`, if it had one. With `table` it is not needed. */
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
  /** Called from time to time during the load, and once at its end. */
  readonly onProgress?: (progress: LoadProgress) => void;
}

export interface Storage {
  /**
   * Whether `write` takes each `RowsCommitRecord`, with mutations of kind `rows` for tables whose rows are
   * changed by key. Otherwise it gets the whole table after each change. Default: false.
   */
  readonly takesRows?: boolean | undefined;

  /**
   * Whether the storage keeps the `definition` of a `put` and of a `RowTable`, and returns it from `load`.
   * Otherwise `defineTable` is refused. Default: false.
   */
  readonly takesDefinitions?: boolean | undefined;

  /**
   * Makes a group of commits durable.
   *
   * - When the call resolves, the commits are durable: they survive a crash of the process and of the
   *   machine.
   * - The store passes commits in commit order, over all calls, and makes no call before the previous one has
   *   settled.
   * - After a crash at any moment the storage holds a prefix of all commits, each of them whole. The prefix
   *   has every commit of each call that resolved.
   * - Nobody changes the batches. The storage may keep references to them.
   * - After a rejection the store stops, and calls only `close`. The storage may or may not hold commits of
   *   the failed group.
   */
  write(commits: readonly CommitRecord[]): Promise<void> | void;

  /**
   * Visits every key once, in any order, and returns the timestamp of the last commit, or 0 without one. The
   * store calls it at most once, before the first `write`. With a storage that lacks `load`, a store starts
   * empty each time.
   *
   * @throws KhonsuError `KHONSU_STORAGE_CORRUPT`, with the place of the damage. `load` never visits a damaged
   *   value.
   */
  load?(
    visit: (entry: StoredEntry) => void,
    options?: LoadOptions,
  ): Promise<CommitTimestamp> | CommitTimestamp;

  /**
   * Why the storage takes no more data at the moment, such as `KHONSU_STORAGE_FULL`. The store asks before
   * each commit that adds data. If there is a reason, it rolls the transaction back, and continues. Without
   * this method all commits are passed to `write`.
   */
  refusal?(): KhonsuError | undefined;

  /** Releases files and other resources. Called once, after the last `write` has settled. */
  close?(): Promise<void> | void;
}
