/** Row access to one table, as returned by `tx.table` in an embedded store. All methods are synchronous. */

import type { BoundOf, IndexValues, TableValues, Unchecked } from "../row-codec/index-values.ts";
import type { RowType, SomeRowType } from "../row-codec/row-type.ts";
import type { RowWrite } from "../table/row-write.ts";
import { defineOf } from "../table-rules/table-change.ts";
import { definitionOf } from "../table-rules/table-writes.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { changeDefinition } from "./definition-writes.ts";
import { EmbeddedRanges } from "./range-access.ts";
import { RangeReads } from "./range-reads.ts";
import { readExactRow, readRow, readRows } from "./row-access.ts";
import { assignmentsOf, deletionOf, updateOf, upsertOf } from "./row-changes.ts";
import { changeRow, definingValue, visibleValue } from "./row-writes.ts";
import type {
  IndexContext,
  NewRow,
  Page,
  PageOptions,
  RangeOptions,
  RowChanges,
  RowTableContext,
} from "./table-api.ts";
import { headOf } from "./table-head.ts";

/** An index of a table in an embedded store. */
export interface TableIndex<R extends object, V extends IndexValues = Unchecked> extends IndexContext<R, V> {
  /**
   * Returns the first row with this value. For an index on several columns, pass an array of values.
   *
   * @example
   * ```ts
   * const first = tx.table("orders", Order).by("byCustomer").get(42);
   * ```
   */
  get(value: V["value"]): R | undefined;
  /**
   * Returns rows in index order.
   *
   * @example
   * ```ts
   * const byCustomer = tx.table("orders", Order).by("byCustomer");
   * const { rows, cursor } = byCustomer.page({ prefix: [42], limit: 20 });
   * ```
   */
  page(options?: PageOptions<BoundOf<V>>): Page<R>;
  /**
   * Counts the rows in a range of the index. Default: all rows.
   *
   * @example
   * ```ts
   * const count = tx.table("orders", Order).by("byCustomer").count({ prefix: [42] });
   * ```
   */
  count(range?: RangeOptions<BoundOf<V>>): number;
  /**
   * Deletes the rows in a range of the index, and returns how many were deleted.
   *
   * @example
   * ```ts
   * const deleted = tx.table("orders", Order).by("byCustomer").delete({ prefix: [42] });
   * ```
   */
  delete(range: RangeOptions<BoundOf<V>>): number;
}

export class KeyedTable<
  R extends object,
  K extends keyof R & string,
  Key = R[K],
  I extends string = string,
  X extends TableValues = Unchecked,
> implements RowTableContext<R, K, Key, I, X>
{
  readonly #state: TransactionState;
  readonly #scope: number;
  readonly #name: string;
  readonly #type: SomeRowType<R>;
  readonly #policy: ConflictPolicy;

  /** @internal */
  constructor(
    state: TransactionState,
    scope: number,
    name: string,
    type: RowType<R, K, Key, I>,
    policy: ConflictPolicy,
  ) {
    this.#state = state;
    this.#scope = scope;
    this.#name = name;
    this.#type = type;
    this.#policy = policy;
  }

  /**
   * Returns the row with this key, including the transaction's own changes. The caller may modify the object.
   *
   * @example
   * ```ts
   * const order = tx.table("orders", Order).get(7);
   * ```
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if the key columns cannot hold the key;
   * `KHONSU_SCHEMA_MISMATCH` if the table lacks a required column or has it with an incompatible type.
   */
  get(key: Key): R | undefined {
    this.#state.checkUsable(this.#scope);
    return readRow(this.#state, this.#name, this.#type, this.#type.keyFrom(key));
  }

  /**
   * Returns all rows as of the call, including the transaction's own changes.
   *
   * @example
   * ```ts
   * for (const { id, total } of tx.table("orders", Order).rows()) console.log(id, total);
   * ```
   */
  rows(): Iterable<R> {
    return readRows(this.#state, this.#scope, this.#name, this.#type);
  }

  /**
   * Inserts the row. `onConflict` never resolves the conflict of an insert.
   *
   * @example
   * ```ts
   * tx.table("orders", Order).insert({ id: 7, customer: 42, total: 1050 });
   * ```
   * @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` if its key or a unique value already exists; the errors
   * of `upsert`.
   */
  insert(row: R | NewRow<R>): void {
    const state = this.#state;
    state.checkWritable(this.#scope);
    const write = upsertOf(this.#type, row);
    this.#declare();
    const ranges = this.#ranges();
    if (readExactRow(state, this.#name, this.#type, write.key!) !== undefined) throw ranges.takenKey(write);
    if (state.host.hasDefinitions) ranges.checkUnique(headOf(definingValue(state, this.#name)), write);
    this.#write(this.#policy.onConflict === "fail" ? write : { ...write, isInsert: true });
  }

  /**
   * Adds the row, or replaces the one with its key. An absent table is created. Columns that the row type
   * lacks keep their values. The commit checks unique indexes.
   *
   * @example
   * ```ts
   * tx.table("orders", Order).upsert({ id: 7, customer: 42, total: 1050 });
   * ```
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if a column cannot hold its value, or a property has no
   * column; `KHONSU_SCHEMA_MISMATCH`. The table is left unchanged.
   */
  upsert(row: R | NewRow<R>): void {
    this.#state.checkWritable(this.#scope);
    const write = upsertOf(this.#type, row);
    this.#declare();
    this.#write(write);
  }

  /**
   * Updates the given columns of a row, and returns whether the row existed. A column whose value is
   * undefined is left unchanged. The key cannot be updated: delete the row and insert a new one.
   *
   * @example
   * ```ts
   * const wasThere = tx.table("orders", Order).update(7, { total: 990 });
   * ```
   * @throws KhonsuError as `get` and `insert`.
   */
  update(key: Key, changes: RowChanges<R, K>): boolean {
    const state = this.#state;
    state.checkWritable(this.#scope);
    const assigned = assignmentsOf(this.#type, key, changes);
    const wanted = this.#type.keyFrom(key);
    const found = readExactRow(state, this.#name, this.#type, wanted);
    if (found === undefined) return false;
    const write = updateOf(this.#type, wanted, found, assigned, this.#name);
    this.#declare();
    if (state.host.hasDefinitions)
      this.#ranges().checkUnique(headOf(definingValue(state, this.#name)), write, assigned);
    this.#write(write);
    return true;
  }

  /**
   * Deletes the row with this key, if it exists.
   *
   * @example
   * ```ts
   * tx.table("orders", Order).delete(7);
   * ```
   */
  delete(key: Key): void {
    this.#state.checkWritable(this.#scope);
    this.#delete(deletionOf(this.#type, key));
  }

  /**
   * Returns rows in primary key order. In a declared table the read conflicts only with changes in its range.
   *
   * @example
   * ```ts
   * const { rows, cursor } = tx.table("orders", Order).page({ from: [100], limit: 20 });
   * ```
   * @throws KhonsuError `KHONSU_INVALID_RANGE`, `KHONSU_INVALID_OPTION`; as `get`.
   */
  page(options: PageOptions<BoundOf<X["key"]>> = {}): Page<R> {
    return this.#ranges().page("", options) as Page<R>;
  }

  /**
   * Counts the rows in a key range. Default: all rows.
   *
   * @example
   * ```ts
   * const count = tx.table("orders", Order).count({ from: [100], to: [200] });
   * ```
   */
  count(range: RangeOptions<BoundOf<X["key"]>> = {}): number {
    return this.#ranges().count("", range) as number;
  }

  /**
   * Deletes the rows in a key range, and returns how many were deleted.
   *
   * @example
   * ```ts
   * const deleted = tx.table("orders", Order).deleteRange({ to: [100] });
   * ```
   */
  deleteRange(range: RangeOptions<BoundOf<X["key"]>>): number {
    return this.#deleteRange("", range);
  }

  /**
   * Returns a handle for a secondary index of the table.
   *
   * @example
   * ```ts
   * const latest = tx.table("orders", Order).by("byCustomer").page({ prefix: [42], reverse: true });
   * ```
   */
  by<N extends I>(index: N): TableIndex<R, X["indexes"][N]> {
    return {
      get: (value) => this.#ranges().get(index, value) as R | undefined,
      page: (options = {}) => this.#ranges().page(index, options) as Page<R>,
      count: (range = {}) => this.#ranges().count(index, range) as number,
      delete: (range) => this.#deleteRange(index, range),
    };
  }

  #ranges(): RangeReads<R> {
    this.#state.checkUsable(this.#scope);
    return new RangeReads(
      new EmbeddedRanges(this.#state, this.#name, this.#type.keyColumn),
      this.#name,
      this.#type,
    );
  }

  #deleteRange(index: string, range: RangeOptions): number {
    this.#state.checkWritable(this.#scope);
    const deletions = this.#ranges().deletions(index, range) as RowWrite[];
    for (const deletion of deletions) this.#delete(deletion);
    return deletions.length;
  }

  #delete(write: RowWrite): void {
    const state = this.#state;
    if (state.entry(this.#name) === undefined && visibleValue(state, this.#name) === undefined) {
      // Record the table's absence in the read set.
      readRow(state, this.#name, this.#type, write.key!);
      return;
    }
    if (this.#type.isDeclaring && definingValue(state, this.#name) !== undefined) this.#declare();
    this.#write(write);
  }

  /** The first write through a row type with indexes or a composite key declares the table. */
  #declare(): void {
    if (!this.#type.isDeclaring || definitionOf(definingValue(this.#state, this.#name)) !== undefined) return;
    changeDefinition(this.#state, this.#name, defineOf(this.#type));
  }

  #write(write: RowWrite): void {
    const { keyColumn, schema } = this.#type;
    changeRow(this.#state, this.#name, keyColumn, schema, write, this.#policy);
  }
}
