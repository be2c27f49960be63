/**
 * `tx.table` for stores whose reads are asynchronous. The store supplies the reads and writes of rows, and
 * this class applies them in call order. `KeyedTable` documents the methods.
 */

import type { KeyValue } from "../arrow/key-value.ts";
import type { BoundOf, IndexValues, TableValues, Unchecked } from "../row-codec/index-values.ts";
import type { RowType, SomeRowType } from "../row-codec/row-type.ts";
import type { RowWrite } from "../table/row-write.ts";
import { chunksOf, type StoredValue } from "../table/stored-value.ts";
import type { IndexQuery, IndexRange } from "../table-index/index-range.ts";
import { type Define, defineOf } from "../table-rules/table-change.ts";
import { silence } from "../transaction/operation-queue.ts";
import type { MaybePromise } from "../transaction/promise.ts";
import type { ScopedState } from "../transaction/scoped-state.ts";
import { RangeReads, type Selection } from "./range-reads.ts";
import { assignmentsOf, deletionOf, type FoundRow, updateOf, upsertOf } from "./row-changes.ts";
import type {
  IndexContext,
  NewRow,
  Page,
  PageOptions,
  RangeOptions,
  RowChanges,
  RowTableContext,
} from "./table-api.ts";
import { rowTypeOf, type TableMetadata } from "./table-metadata.ts";

/**
 * One table in one transaction. Reads include the writes that were made before they were called.
 *
 * @internal
 */
export interface TableAccess {
  /** The key column of a table that was never changed by key. */
  readonly defaultKey: string | undefined;
  head(): Promise<TableMetadata | undefined>;
  /** The head if it is known without a request, as it is after `find`. Default: `head` is called. */
  knownHead?(): TableMetadata | undefined;
  find(type: SomeRowType, key: KeyValue): Promise<FoundRow | undefined>;
  /** Starts fetching a row that `find` will need. Never rejects. */
  prefetch?(type: SomeRowType, key: KeyValue): Promise<void>;
  readAll(): Promise<StoredValue | undefined>;
  /** @param keyColumn the order of a table that is not declared */
  select(keyColumn: string, query: IndexQuery): Promise<Selection | undefined>;
  count(keyColumn: string, range: IndexRange): Promise<number>;
  /** Declares the table, unless it is already declared. */
  declare(change: Define): Promise<void>;
  write(type: SomeRowType, writes: readonly RowWrite[]): void;
  /** For a store that has to read the table to delete rows. Resolves with the write to make. */
  prepareDeletions?(type: SomeRowType, writes: readonly RowWrite[]): Promise<() => void>;
}

/** An index of a table in a store whose reads are asynchronous. */
export interface AsyncIndex<R extends object, V extends IndexValues = Unchecked> extends IndexContext<R, V> {
  /**
   * Returns the first row with this value. For an index on several columns, pass an array of values.
   *
   * @example
   * ```ts
   * const first = await client.transact((tx) => tx.table("orders", Order).by("byCustomer").get(42));
   * ```
   */
  get(value: V["value"]): Promise<R | undefined>;
  /**
   * Returns rows in index order.
   *
   * @example
   * ```ts
   * const { rows, cursor } = await client.transact((tx) =>
   *   tx.table("orders", Order).by("byCustomer").page({ prefix: [42], limit: 20 }),
   * );
   * ```
   */
  page(options?: PageOptions<BoundOf<V>>): Promise<Page<R>>;
  /**
   * Counts the rows in a range of the index. Default: all rows.
   *
   * @example
   * ```ts
   * const count = await client.transact((tx) =>
   *   tx.table("orders", Order).by("byCustomer").count({ prefix: [42] }),
   * );
   * ```
   */
  count(range?: RangeOptions<BoundOf<V>>): Promise<number>;
  /**
   * Deletes the rows in a range of the index, and returns how many were deleted.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.table("orders", Order).by("byCustomer").delete({ prefix: [42] }));
   * ```
   */
  delete(range: RangeOptions<BoundOf<V>>): Promise<number>;
}

/** Applies the writes of an operation once its reads are done, and returns its result. */
type Apply<T> = () => T;

export class AsyncTable<
  R extends object,
  K extends keyof R & string,
  Key = R[K],
  I extends string = string,
  X extends TableValues = Unchecked,
> implements RowTableContext<R, K, Key, I, X>
{
  readonly #state: ScopedState;
  readonly #scope: number;
  readonly #name: string;
  /** Undefined if the table's own columns are used. Then each operation has to read them first. */
  readonly #type: SomeRowType | undefined;
  readonly #access: TableAccess;

  /** @internal */
  constructor(
    state: ScopedState,
    scope: number,
    name: string,
    type: RowType<R, K, Key, I> | undefined,
    access: TableAccess,
  ) {
    this.#state = state;
    this.#scope = scope;
    this.#name = name;
    this.#type = type as SomeRowType | undefined;
    this.#access = access;
  }

  /**
   * Returns the row with this key, including the transaction's own changes. The caller may modify the object.
   *
   * @example
   * ```ts
   * const order = await client.transact((tx) => tx.table("orders", Order).get(7));
   * ```
   */
  get(key: Key): Promise<R | undefined> {
    return silence(this.#get(key));
  }

  async #get(key: Key): Promise<R | undefined> {
    this.#state.checkUsable(this.#scope);
    const type = this.#type;
    const wanted = type?.keyFrom(key);
    const found = await (type === undefined
      ? this.#read((own) => this.#access.find(own, own.keyFrom(key)))
      : this.#state.operations.read(() => this.#access.find(type, wanted!)));
    return found?.binding.present(found.stored) as R | undefined;
  }

  /**
   * Returns all rows as of the call, including the transaction's own changes.
   *
   * @example
   * ```ts
   * const orders = await client.transact(async (tx) => [...(await tx.table("orders", Order).rows())]);
   * ```
   */
  rows(): Promise<Iterable<R>> {
    return this.#read(async (type) => {
      const value = await this.#access.readAll();
      return value === undefined ? [] : (type.each(chunksOf(value)) as Iterable<R>);
    });
  }

  /**
   * Adds the row. Rejects with `KHONSU_CONSTRAINT_VIOLATED` if its key or a unique value already exists.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.table("orders", Order).insert({ id: 7, customer: 42, total: 1050 }));
   * ```
   */
  insert(row: R | NewRow<R>): Promise<void> {
    const access = this.#access;
    const copy = { ...row };
    return this.#modify((type) => {
      const write = upsertOf(type, copy);
      const fetching = this.#prefetch(type, write.key!);
      return async () => {
        await fetching;
        await this.#declare(type);
        const ranges = this.#ranges(type);
        if ((await access.find(type, write.key!)) !== undefined) throw ranges.takenKey(write);
        await ranges.checkUnique(await this.#headAfterFind(), write);
        return () => access.write(type, [{ ...write, isInsert: true }]);
      };
    });
  }

  /**
   * Adds the row, or replaces the one with its key. An absent table is created. The commit rejects if the row
   * does not fit the table or violates a unique index.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.table("orders", Order).upsert({ id: 7, customer: 42, total: 990 }));
   * ```
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if a column cannot hold its value, or a property has no
   * column. The table is left unchanged.
   */
  upsert(row: R | NewRow<R>): void {
    this.#state.checkWritable(this.#scope);
    const known = this.#type;
    const write = known && upsertOf(known, row);
    if (known !== undefined && !known.isDeclaring) {
      this.#state.operations.write(() => this.#access.write(known, [write!]));
      return;
    }
    const copy = { ...row };
    void this.#modify((type) => async () => {
      const made = write ?? upsertOf(type, copy);
      await this.#declare(type);
      return () => this.#access.write(type, [made]);
    });
  }

  /**
   * Updates the given columns of a row, and returns whether the row existed.
   *
   * @example
   * ```ts
   * const existed = await client.transact((tx) => tx.table("orders", Order).update(7, { total: 990 }));
   * ```
   */
  update(key: Key, changes: RowChanges<R, K>): Promise<boolean> {
    const access = this.#access;
    const copy = { ...changes };
    return this.#modify((type) => {
      const assigned = assignmentsOf(type, key, copy);
      const wanted = type.keyFrom(key);
      const fetching = this.#prefetch(type, wanted);
      return async () => {
        if (fetching !== undefined) await fetching;
        const found = await access.find(type, wanted);
        if (found === undefined) return () => false;
        const write = updateOf(type, wanted, found, assigned, this.#name);
        if (type.isDeclaring) await this.#declare(type);
        await this.#ranges(type).checkUnique(await this.#headAfterFind(), write, assigned);
        return () => {
          access.write(type, [write]);
          return true;
        };
      };
    });
  }

  /**
   * Deletes the row with this key, if it exists.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.table("orders", Order).delete(7));
   * ```
   */
  delete(key: Key): Promise<void> {
    const known = this.#type;
    if (known === undefined || known.isDeclaring || this.#access.prepareDeletions !== undefined) {
      return this.#modify((type) => {
        const write = deletionOf(type, key);
        return () => this.#deleting(type, [write]);
      });
    }
    return this.#state.startWrite(this.#scope, () => {
      const write = deletionOf(known, key);
      this.#state.operations.write(() => this.#access.write(known, [write]));
      return Promise.resolve();
    });
  }

  /**
   * Returns rows in primary key order.
   *
   * @example
   * ```ts
   * const { rows, cursor } = await client.transact((tx) => tx.table("orders", Order).page({ limit: 20 }));
   * ```
   */
  page(options: PageOptions<BoundOf<X["key"]>> = {}): Promise<Page<R>> {
    return this.#index("").page(options);
  }

  /**
   * Counts the rows in a key range. Default: all rows.
   *
   * @example
   * ```ts
   * const count = await client.transact((tx) => tx.table("orders", Order).count({ from: [100] }));
   * ```
   */
  count(range: RangeOptions<BoundOf<X["key"]>> = {}): Promise<number> {
    return this.#index("").count(range);
  }

  /**
   * Deletes the rows in a key range, and returns how many were deleted.
   *
   * @example
   * ```ts
   * const deleted = await client.transact((tx) => tx.table("orders", Order).deleteRange({ to: [100] }));
   * ```
   */
  deleteRange(range: RangeOptions<BoundOf<X["key"]>>): Promise<number> {
    return this.#index("").delete(range);
  }

  /**
   * Returns a handle for a secondary index of the table.
   *
   * @example
   * ```ts
   * const first = await client.transact((tx) => tx.table("orders", Order).by("byCustomer").get(42));
   * ```
   */
  by<N extends I>(index: N): AsyncIndex<R, X["indexes"][N]> {
    return this.#index(index);
  }

  #index(index: string): AsyncIndex<R> {
    return {
      get: (value) => this.#read((type) => this.#ranges(type).get(index, value)),
      page: (options = {}) => this.#read((type) => this.#ranges(type).page(index, options)),
      count: (range = {}) => this.#read((type) => this.#ranges(type).count(index, range)),
      delete: (range) =>
        this.#modify((type) => async () => {
          const deletions = await this.#ranges(type).deletions(index, range);
          const apply = await this.#deleting(type, deletions);
          return () => {
            apply();
            return deletions.length;
          };
        }),
    };
  }

  #ranges(type: SomeRowType): RangeReads<R> {
    const access = this.#access;
    const ranges = {
      head: () => access.head(),
      select: (query: IndexQuery) => access.select(type.keyColumn, query),
      count: (range: IndexRange) => access.count(type.keyColumn, range),
    };
    return new RangeReads(ranges, this.#name, type as unknown as SomeRowType<R>);
  }

  async #deleting(type: SomeRowType, writes: readonly RowWrite[]): Promise<Apply<void>> {
    const access = this.#access;
    if (writes.length === 0 || (type.isDeclaring && (await access.head()) === undefined)) return () => {};
    await this.#declare(type);
    return (await access.prepareDeletions?.(type, writes)) ?? (() => access.write(type, writes));
  }

  /** The first write through a row type with indexes or a composite key declares the table. */
  async #declare(type: SomeRowType): Promise<void> {
    if (type.isDeclaring && (await this.#access.head())?.definition === undefined)
      await this.#access.declare(defineOf(type));
  }

  #headAfterFind(): MaybePromise<TableMetadata | undefined> {
    const access = this.#access;
    return access.knownHead === undefined ? access.head() : access.knownHead();
  }

  /** Operations that wait in the queue still fetch their rows in parallel. */
  #prefetch(type: SomeRowType, key: KeyValue): Promise<void> | undefined {
    return this.#state.operations.isIdle ? undefined : this.#access.prefetch?.(type, key);
  }

  async #ownType(): Promise<SomeRowType> {
    return rowTypeOf(this.#name, await this.#access.head(), this.#access.defaultKey) as SomeRowType;
  }

  /** A multi-step read. Later operations wait for it, so that no step sees their writes. */
  #read<T>(read: (type: SomeRowType) => MaybePromise<T>): Promise<T> {
    return silence(this.#readInOrder(read));
  }

  async #readInOrder<T>(read: (type: SomeRowType) => MaybePromise<T>): Promise<T> {
    this.#state.checkUsable(this.#scope);
    const steps = async () => read(this.#type ?? (await this.#ownType()));
    return await this.#state.operations.modify(steps, (result) => result);
  }

  /**
   * @param start checks the arguments, immediately if the row type is known, and returns the reads to queue
   */
  #modify<T>(start: (type: SomeRowType) => () => Promise<Apply<T>>): Promise<T> {
    const state = this.#state;
    return state.startWrite(this.#scope, () => {
      const read = this.#type === undefined ? async () => start(await this.#ownType())() : start(this.#type);
      return state.operations.modify(read, (apply) => {
        state.checkUsable(state.scope);
        return apply();
      });
    });
  }
}
