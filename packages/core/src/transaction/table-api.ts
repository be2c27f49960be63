/** The types of `tx.table`, of its indexes and of `tx.describeTable`, for every kind of store. */

import type { DataType } from "apache-arrow";
import type {
  BoundOf,
  Defaulted,
  IfUnknown,
  IndexValues,
  TableValues,
  Unchecked,
} from "../schema/index-values.ts";
import type { TableRules } from "../schema/rules.ts";
import type { MaybePromise } from "./promise.ts";

/** New values for some columns of a row, other than its key. Undefined leaves a column unchanged. */
export type RowChanges<R extends object, K extends keyof R> = {
  [N in Exclude<keyof R, K>]?: R[N] | undefined;
};

/**
 * A row that may omit columns which have a default or are optional. They get the default, or null.
 *
 * @typeParam D the names of the columns that have a default
 */
export type NewRow<R extends object, D = never> = {
  [N in keyof R as null extends R[N] ? never : Exclude<N, D>]: R[N];
} & { [N in keyof R as null extends R[N] ? N : Extract<N, D>]?: R[N] | undefined };

/** The result of `insert`: the row's key if a column of the key has a default. */
export type Inserted<K, Key, X extends TableValues> = [K & Defaulted<X>] extends [never]
  ? // biome-ignore lint/suspicious/noConfusingVoidType: it is the result of a method
    void
  : Key;

/**
 * A range of an index. Each array has values for a prefix of the indexed columns. All given conditions apply.
 */
export interface RangeOptions<B extends readonly unknown[] = Unchecked> {
  /** Rows that start with these values. */
  readonly prefix?: B | undefined;
  /** The lower bound, inclusive. */
  readonly from?: B | undefined;
  /** The upper bound, exclusive. */
  readonly to?: B | undefined;
}

/** The options of `get`. */
export interface ReadOptions<C extends PropertyKey = never> {
  /** The columns of the result. Fewer are faster to read, but conflict like the whole row. Default: all. */
  readonly columns?: readonly C[] | undefined;
}

/** A row with the columns that a read has chosen, or with all if it has chosen none. */
export type Selected<R, C extends keyof R> = [C] extends [never] ? R : Pick<R, C>;

export interface PageOptions<B extends readonly unknown[] = Unchecked, C extends PropertyKey = never>
  extends RangeOptions<B>,
    ReadOptions<C> {
  /** Returns the rows in descending order. Default: false. */
  readonly reverse?: boolean | undefined;
  /** The maximum number of rows. Default: no limit. */
  readonly limit?: number | undefined;
  /** The cursor of the previous page. */
  readonly after?: string | undefined;
  /** A cursor at which the page ends, including its row. */
  readonly until?: string | undefined;
}

export interface Page<R> {
  readonly rows: R[];
  /** Pass it as `after` for the next page. Undefined if the page has fewer rows than `limit`. */
  readonly cursor: string | undefined;
}

/** The rows of a table in the order of one index. */
export interface IndexContext<R extends object, V extends IndexValues = Unchecked> {
  /** Returns the first row with this value. For an index on several columns, pass an array of values. */
  get<T = never, C extends keyof R = never>(
    value: V["value"] | IfUnknown<T>,
    options?: ReadOptions<C>,
  ): MaybePromise<Selected<R, NoInfer<C>> | undefined>;
  page<T = never, C extends keyof R = never>(
    options?: PageOptions<BoundOf<V, T>, C>,
  ): MaybePromise<Page<Selected<R, NoInfer<C>>>>;
  count<T = never>(range?: RangeOptions<BoundOf<V, T>>): MaybePromise<number>;
  /** Deletes the rows in the range, and returns how many were deleted. */
  delete<T = never>(range: RangeOptions<BoundOf<V, T>>): MaybePromise<number>;
}

/**
 * Row access to a table by primary key. A body that awaits the results it uses runs in every kind of store.
 * Operations take effect in call order, and the commit waits for those that were not awaited.
 */
export interface RowTableContext<
  R extends object,
  K extends keyof R,
  Key = R[K],
  I extends string = string,
  X extends TableValues = Unchecked,
> {
  /** Returns the row with this key, or undefined if it does not exist. */
  get<C extends keyof R = never>(
    key: Key,
    options?: ReadOptions<C>,
  ): MaybePromise<Selected<R, NoInfer<C>> | undefined>;
  /** Returns all rows as of the call. */
  rows(): MaybePromise<Iterable<R>>;
  /**
   * Adds the row, and returns its key if a column of the key has a default. Fails with
   * `KHONSU_CONSTRAINT_VIOLATED` if its key or a unique value already exists, or if it violates a check.
   */
  insert(row: R | NewRow<R, Defaulted<X>>): MaybePromise<Inserted<K, Key, X>>;
  /** Adds the row, or replaces the one with its key. */
  upsert(row: R | NewRow<R, Defaulted<X>>): void;
  /** Updates the given columns of a row, and returns whether the row existed. */
  update(key: Key, changes: RowChanges<R, K>): MaybePromise<boolean>;
  /** Deletes the row with this key, if it exists. */
  delete(key: Key): MaybePromise<void>;
  /** Returns rows in primary key order. */
  page<T = never, C extends keyof R = never>(
    options?: PageOptions<BoundOf<X["key"], T>, C>,
  ): MaybePromise<Page<Selected<R, NoInfer<C>>>>;
  /** Counts the rows in a key range. Default: all rows. */
  count<T = never>(range?: RangeOptions<BoundOf<X["key"], T>>): MaybePromise<number>;
  /** Deletes the rows in a key range, and returns how many were deleted. */
  deleteRange<T = never>(range: RangeOptions<BoundOf<X["key"], T>>): MaybePromise<number>;
  /** Returns a handle for a secondary index of the table. */
  by<N extends I>(index: N): IndexContext<R, X["indexes"][N]>;
}

/** The result of `describeTable`. */
export interface TableDescription {
  readonly columns: readonly { readonly name: string; readonly type: DataType; readonly nullable: boolean }[];
  /** The primary key. Without a definition: the column by which rows were last changed, if any. */
  readonly key: readonly string[];
  readonly indexes: Readonly<Record<string, { readonly on: readonly string[]; readonly unique: boolean }>>;
  readonly rowCount: number;
  /** Whether the table has a stored definition. */
  readonly isDeclared: boolean;
  /** The defaults, references and checks, and the tables that refer to this one. Absent if there are none. */
  readonly rules?: TableRules;
  /** The partition columns, which are none for a copied table. Absent unless the table is partitioned. */
  readonly partitionBy?: readonly string[];
  /** The number of partitions. Absent unless the table is partitioned. */
  readonly partitions?: number;
}
