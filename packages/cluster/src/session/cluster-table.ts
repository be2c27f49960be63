/**
 * The rows of one table, as returned by `tx.table` in a cluster transaction. It runs the methods of
 * `KeyedTable`, which documents them, in call order.
 */

import {
  type Defaulted,
  type IndexContext,
  type IndexValues,
  type Inserted,
  isKhonsuError,
  KeyedTable,
  type NewRow,
  type Page,
  type PageOptions,
  type RangeOptions,
  type ReadOptions,
  type Row,
  type RowChanges,
  type RowTableContext,
  type RowType,
  type Selected,
  type TableValues,
  type Unchecked,
} from "@khonsu/core";
import { bindingOf, bindTable, silence } from "@khonsu/core/internal";
import {
  type BoundOf,
  checkRow,
  columnsIn,
  emptyTable,
  type IfUnknown,
  keyValueOf,
  rowTypeOf,
  type SomeRowType,
} from "@khonsu/core/tables";
import type { RowPolicy } from "@khonsu/core/transactions";
import type { ClusterState } from "./cluster-state.ts";
import { metadataOfTable } from "./partitions/table-metadata.ts";
import { rowOfTable } from "./partitions/table-values.ts";
import { ClusterTables, NOT_LOCAL } from "./tables/cluster-tables.ts";
import { copyOf, storedKey, storedRow } from "./tables/copy-arguments.ts";
import { awaitDefinition } from "./tables/shard-table.ts";
import { MissingRead, TableOperation } from "./tables/table-operation.ts";
import { isByRow, lastRowsOf } from "./write-intent.ts";

type AnyTable = KeyedTable<Row, string, unknown>;

/** An index of a table in a cluster. */
export interface ClusterIndex<R extends object, V extends IndexValues = Unchecked>
  extends IndexContext<R, V> {
  /**
   * Returns the first row with this value. For an index on several columns, pass an array of values.
   *
   * @example
   * ```ts
   * const first = await client.transact((tx) => tx.table("orders", Order).by("byCustomer").get(42));
   * ```
   */
  get<T = never, C extends keyof R = never>(
    value: V["value"] | IfUnknown<T>,
    options?: ReadOptions<C>,
  ): Promise<Selected<R, NoInfer<C>> | undefined>;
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
  page<T = never, C extends keyof R = never>(
    options?: PageOptions<BoundOf<V, T>, C>,
  ): Promise<Page<Selected<R, NoInfer<C>>>>;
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
  count<T = never>(range?: RangeOptions<BoundOf<V, T>>): Promise<number>;
  /**
   * Deletes the rows in a range of the index, and returns how many were deleted.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.table("orders", Order).by("byCustomer").delete({ prefix: [42] }));
   * ```
   */
  delete<T = never>(range: RangeOptions<BoundOf<V, T>>): Promise<number>;
}

type AnyReadOptions = ReadOptions<PropertyKey> | undefined;
type Method<A, T> = (table: AnyTable, given: A, operation: TableOperation) => T;
/** Copies the arguments of a method as those for `type.storedType`. */
type ToStored<A> = (type: SomeRowType | undefined, given: A) => A;

const storedWholeRow: ToStored<Row> = (type, row) => storedRow(type, row, true);

export class ClusterTable<
  R extends object,
  K extends keyof R & string,
  Key = R[K],
  I extends string = string,
  X extends TableValues = Unchecked,
> implements RowTableContext<R, K, Key, I, X>
{
  readonly #state: ClusterState;
  readonly #tables: ClusterTables;
  readonly #scope: number;
  readonly #name: string;
  /** Undefined if the table's own columns are used. Then each operation has to read them first. */
  readonly #type: SomeRowType | undefined;
  readonly #policy: RowPolicy;

  /** @internal */
  constructor(
    state: ClusterState,
    scope: number,
    name: string,
    type: RowType<R, K, Key, I> | undefined,
    policy: RowPolicy,
  ) {
    this.#state = state;
    this.#tables = new ClusterTables(state);
    this.#scope = scope;
    this.#name = name;
    this.#type = type as SomeRowType | undefined;
    this.#policy = policy;
  }

  /**
   * Returns the row with this key, including the transaction's own changes. The caller may modify the object.
   *
   * @example
   * ```ts
   * const order = await client.transact((tx) => tx.table("orders", Order).get(7));
   * ```
   */
  get<C extends keyof R = never>(
    key: Key,
    options?: ReadOptions<C>,
  ): Promise<Selected<R, NoInfer<C>> | undefined> {
    const [state, type] = [this.#state, this.#type];
    try {
      if (type !== undefined && state.operations.isIdle) {
        state.checkUsable(this.#scope);
        const row = this.#tables.useLocally(() => this.#handle(type).get(key, options as ReadOptions));
        if (row !== NOT_LOCAL) return Promise.resolve(row as never);
      }
    } catch (error) {
      return silence(Promise.reject(state.tables.noteRefusal(this.#name, error)));
    }
    return silence(this.#get(key, options) as Promise<Selected<R, C> | undefined>);
  }

  async #get(key: Key, options: AnyReadOptions): Promise<Row | undefined> {
    const [state, name, type] = [this.#state, this.#name, this.#type];
    if (type === undefined)
      return this.#read((table, given) => table.get(...given), [key, options] as [Key, ReadOptions]);
    state.checkUsable(this.#scope);
    const columns = columnsIn(options);
    // This refuses unknown columns, and keeps the caller's array from changing during the request.
    const chosen = columns && bindingOf(type, type.schema).projection(columns).names;
    const { keyColumn } = type;
    const wanted = keyValueOf(bindingOf(type, type.schema).keyOf(key));
    // Later operations do not wait for this read, so that several rows are fetched at once.
    const find = () => rowOfTable(state, name, type, wanted);
    try {
      const found = await (state.operations.isIdle ? find() : state.operations.read(async () => find()));
      if (found === undefined) return undefined;
      const table = emptyTable(name, found.schema, undefined, keyColumn);
      const binding = bindTable(type, table);
      return found.cells && binding.projection(chosen).rowOf(table.rows, found.cells);
    } catch (error) {
      throw state.tables.noteRefusal(name, error);
    }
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
    return this.#read((table) => table.rows(), undefined) as Promise<Iterable<R>>;
  }

  /**
   * Adds the row. Rejects with `KHONSU_CONSTRAINT_VIOLATED` if its key or a unique value already exists.
   *
   * @example
   * ```ts
   * await client.transact((tx) => tx.table("orders", Order).insert({ id: 7, customer: 42, total: 1050 }));
   * ```
   */
  insert(row: R | NewRow<R, Defaulted<X>>): Promise<Inserted<K, Key, X>> {
    return this.#write(
      (table, given) => table.insert(given) as Inserted<K, Key, X>,
      row as Row,
      storedWholeRow,
      keyOfRow,
    );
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
  upsert(row: R | NewRow<R, Defaulted<X>>): void {
    this.#state.checkWritable(this.#scope);
    const type = this.#type?.storedType;
    const check = (given: Row) =>
      type && checkRow(type, given, this.#name, this.#state.host.known.rules.get(this.#name));
    void this.#start((table, given) => table.upsert(given), row as Row, storedWholeRow, check);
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
    return this.#write<readonly [unknown, Row], boolean>(
      (table, [wanted, columns]) => table.update(wanted, columns),
      [key, changes as Row],
      (type) => [storedKey(type, key), storedRow(type, changes, false)],
      ([wanted]) => wanted,
    );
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
    return this.#write<unknown, void>((table, given) => table.delete(given), key, storedKey);
  }

  /**
   * Returns rows in primary key order.
   *
   * @example
   * ```ts
   * const { rows, cursor } = await client.transact((tx) => tx.table("orders", Order).page({ limit: 20 }));
   * ```
   */
  page<T = never, C extends keyof R = never>(
    options: PageOptions<BoundOf<X["key"], T>, C> = {},
  ): Promise<Page<Selected<R, NoInfer<C>>>> {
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
  count<T = never>(range: RangeOptions<BoundOf<X["key"], T>> = {}): Promise<number> {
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
  deleteRange<T = never>(range: RangeOptions<BoundOf<X["key"], T>>): Promise<number> {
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
  by<N extends I>(index: N): ClusterIndex<R, X["indexes"][N]> {
    return this.#index(index);
  }

  /** @param index "" for the primary key */
  #index(index: string): ClusterIndex<R> {
    const of = (table: AnyTable) => table.by(index);
    return {
      get: (value, options) =>
        this.#read((table, given) => of(table).get(...given) as never, [value, options] as [
          unknown,
          ReadOptions,
        ]),
      page: (options = {}) =>
        this.#read((table, given) => of(table).page(given) as never, options as PageOptions),
      count: (range = {}) => this.#read((table, given) => of(table).count(given), range),
      delete: (range) => this.#write((table, given) => of(table).delete(given), range),
    };
  }

  #read<A, T>(method: Method<A, T>, given: A): Promise<T> {
    // Awaiting the result marks a failure as handled, so it does not fail the commit.
    const read = async () => {
      this.#state.checkUsable(this.#scope);
      return await this.#start(method, given);
    };
    return silence(read());
  }

  /** @param keyIn the key of the row that the method reads */
  #write<A, T>(
    method: Method<A, T>,
    given: A,
    toStored?: ToStored<A>,
    keyIn?: (given: A, type: SomeRowType) => unknown,
  ): Promise<T> {
    const prefetch = keyIn && ((copy: A) => this.#prefetch(copy, keyIn));
    const afterDefinition: Method<A, T> = (table, copy, operation) => {
      if (this.#state.writes.get(this.#name)?.intent.kind === "put") awaitDefinition(operation, this.#name);
      return method(table, copy, operation);
    };
    return this.#state.startWrite(this.#scope, () => {
      const result = this.#start(afterDefinition, given, toStored, prefetch);
      // `Promise.resolve` would subscribe to the queue's promise, as if the caller had handled its failure.
      return result instanceof Promise ? result : Promise.resolve(result);
    });
  }

  /**
   * Runs a method at once if it needs no request, and else in the transaction's queue.
   *
   * @param toStored default: the arguments are copied, except for custom values
   * @param beforeQueuing gets the copy of the arguments that the method will get
   */
  #start<A, T>(
    method: Method<A, T>,
    given: A,
    toStored?: ToStored<A>,
    beforeQueuing?: (copy: A) => unknown,
  ): T | Promise<T> {
    const { operations } = this.#state;
    const operation = new TableOperation(this.#state);
    let first: MissingRead | undefined;
    if (operations.isIdle) {
      const result = operation.attempt(() => this.#attempt(operation, this.#type, method, given));
      // The rules may continue after the method has returned.
      if (result instanceof Promise)
        return operations.modify(
          () => result as Promise<T>,
          (value) => value,
        );
      if (!(result instanceof MissingRead)) return result;
      first = result;
    }
    const type = toStored === undefined ? this.#type : this.#type?.storedType;
    const copy = toStored === undefined ? (copyOf(given) as A) : toStored(this.#type, given);
    beforeQueuing?.(copy);
    const finish = () => operation.finish(() => this.#attempt(operation, type, method, copy), first);
    return operations.modify(finish, (result) => result);
  }

  #attempt<A, T>(
    operation: TableOperation,
    type: SomeRowType | undefined,
    method: Method<A, T>,
    given: A,
  ): T {
    try {
      return method(this.#handle(type ?? this.#storedType(operation)), given, operation);
    } catch (error) {
      if (error instanceof MissingRead) throw error;
      const { isolation, tables } = this.#state;
      const isMismatch = isKhonsuError(error) && error.code === "KHONSU_SCHEMA_MISMATCH";
      // Under read committed the columns may have changed since the transaction saw them.
      const keys = [this.#name, ...operation.partitions].filter((key) => tables.isKnown(key));
      if (isMismatch && isolation === "read-committed" && keys.length > 0)
        operation.awaited("newest metadata", () => Promise.all(keys.map((key) => tables.fetchMetadata(key))));
      for (const key of operation.partitions) tables.noteRefusal(key, error);
      throw tables.noteRefusal(this.#name, error);
    }
  }

  #storedType(operation: TableOperation): SomeRowType {
    const metadata = operation.awaited("metadata", () => metadataOfTable(this.#state, this.#name));
    return rowTypeOf(this.#name, metadata, this.#policy.keyColumn) as SomeRowType;
  }

  /** It serves one attempt, since the tables that it has opened belong to that attempt. */
  #handle(type: SomeRowType): AnyTable {
    const tables = this.#tables;
    return new KeyedTable(tables, tables, this.#scope, this.#name, type as SomeRowType<Row>, this.#policy);
  }

  /** Operations that wait in the queue still fetch their rows in parallel. */
  async #prefetch<A>(given: A, keyIn: (given: A, type: SomeRowType) => unknown): Promise<void> {
    const [state, type] = [this.#state, this.#type?.storedType];
    // Under read committed each read is a new request.
    if (type === undefined || state.operations.isIdle || state.isolation === "read-committed") return;
    try {
      const key = keyValueOf(bindingOf(type, type.schema).keyOf(keyIn(given, type)));
      const layout = state.layoutOf(this.#name, type.partitioning);
      const name = layout
        ? state.layouts.partition(layout, layout.numberOfKey(type.keyColumn, key))
        : this.#name;
      const intent = state.writes.get(name)?.intent;
      const isOwn = lastRowsOf(intent, type.keyColumn)?.find(key) !== undefined;
      if (isByRow(intent, type.keyColumn) && !isOwn) await state.committedRow(name, type.keyColumn, key);
    } catch {
      // The operation itself reports the failure.
    }
  }
}

function keyOfRow(row: Row, { isKeyArray, keyColumns }: SomeRowType): unknown {
  return isKeyArray ? keyColumns.map((name) => row[name]) : row[keyColumns[0]!];
}
