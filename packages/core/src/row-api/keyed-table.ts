/** The rows of one table by their keys, as `tx.table` of an embedded store gives them. */

import type { RowType } from "../row-codec/row-type.ts";
import type { RowWrite } from "../table/row-write.ts";
import type { ConflictPolicy } from "../transaction/conflict-resolution.ts";
import type { RowChanges, RowTableContext } from "../transaction/transaction-context.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { readExactRow, readRow, readRows } from "./row-access.ts";
import { assignmentsOf, deletionOf, updateOf, upsertOf } from "./row-changes.ts";
import { changeRow, visibleValue } from "./row-writes.ts";

export class KeyedTable<R extends object, K extends keyof R & string> implements RowTableContext<R, K> {
  readonly #state: TransactionState;
  readonly #scope: number;
  readonly #name: string;
  readonly #type: RowType<R, K>;
  readonly #policy: ConflictPolicy;

  /** @internal */
  constructor(
    state: TransactionState,
    scope: number,
    name: string,
    type: RowType<R, K>,
    policy: ConflictPolicy,
  ) {
    this.#state = state;
    this.#scope = scope;
    this.#name = name;
    this.#type = type;
    this.#policy = policy;
  }

  /**
   * The row with this key, with the transaction's own changes. The caller may change the object.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if the key column cannot hold the key;
   *   `KHONSU_SCHEMA_MISMATCH` if the table has other columns.
   */
  get(key: R[K]): R | undefined {
    this.#state.checkUsable(this.#scope);
    return readRow(this.#state, this.#name, this.#type, this.#type.keyFrom(key));
  }

  /** All rows as of now, with the transaction's own changes. */
  rows(): Iterable<R> {
    return readRows(this.#state, this.#scope, this.#name, this.#type);
  }

  /**
   * Adds the row, or replaces the one with its key. An absent table is created.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if a column cannot hold its value, or a property has no
   *   column; `KHONSU_SCHEMA_MISMATCH`. Nothing has changed then.
   */
  upsert(row: R): void {
    this.#state.checkWritable(this.#scope);
    this.#write(upsertOf(this.#type, row));
  }

  /**
   * Changes some columns of a row, and returns whether the row was there. A column whose value is undefined
   * stays as it is. The key does not change: delete the row, and upsert another one.
   *
   * @throws KhonsuError as `get` and `upsert`.
   */
  update(key: R[K], changes: RowChanges<R, K>): boolean {
    this.#state.checkWritable(this.#scope);
    const assigned = assignmentsOf(this.#type, changes);
    const found = readExactRow(this.#state, this.#name, this.#type, this.#type.keyFrom(key));
    if (found === undefined) return false;
    this.#write(updateOf(this.#type, found, assigned));
    return true;
  }

  /** Deletes the row with this key, which need not be there. */
  delete(key: R[K]): void {
    this.#state.checkWritable(this.#scope);
    const write = deletionOf(this.#type, key);
    const isAbsent = this.#state.entry(this.#name) === undefined && this.#isTableAbsent();
    // Record the table's absence in the read set.
    if (isAbsent) readRow(this.#state, this.#name, this.#type, write.key!);
    else this.#write(write);
  }

  #isTableAbsent(): boolean {
    return visibleValue(this.#state, this.#name) === undefined;
  }

  #write(write: RowWrite): void {
    const { keyColumn, schema } = this.#type;
    changeRow(this.#state, this.#name, keyColumn, schema, write, this.#policy);
  }
}
