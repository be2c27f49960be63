/**
 * `tx.table` for stores whose reads are asynchronous. The store supplies the reads and writes of rows, and
 * this class applies them in the order of the calls.
 */
import type { KeyValue } from "../arrow/key-value.ts";
import type { RowType } from "../row-codec/row-type.ts";
import type { ChangedRow } from "../table/changed-row.ts";
import type { RowWrite } from "../table/row-write.ts";
import { chunksOf, type StoredValue } from "../table/stored-value.ts";
import type { ScopedState } from "../transaction/scoped-state.ts";
import type { RowChanges, RowTableContext } from "../transaction/transaction-context.ts";
import { assignmentsOf, deletionOf, plainRowOf, updateOf, upsertOf } from "./row-changes.ts";

/**
 * One table in one transaction. Reads include the writes that were made before they were called.
 *
 * @internal
 */
export interface TableAccess {
  /** The row with this key, with its exact bits. Undefined if it is absent. */
  find(key: KeyValue): Promise<ChangedRow | undefined>;
  /** Starts fetching a row that `find` will need. Never rejects. */
  prefetch?(key: KeyValue): Promise<void>;
  readAll(): Promise<StoredValue | undefined>;
  write(write: RowWrite): void;
  /** For a store that has to read the table to delete a row. Resolves with the write to make. */
  prepareDeletion?(write: RowWrite): Promise<() => void>;
}

export class AsyncTable<R extends object, K extends keyof R & string> implements RowTableContext<R, K> {
  readonly #state: ScopedState;
  readonly #scope: number;
  readonly #type: RowType<R, K>;
  readonly #access: TableAccess;

  /** @internal */
  constructor(state: ScopedState, scope: number, type: RowType<R, K>, access: TableAccess) {
    this.#state = state;
    this.#scope = scope;
    this.#type = type;
    this.#access = access;
  }

  /**
   * The row with this key, with the transaction's own changes. The caller may change the object.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if the key column cannot hold the key;
   *   `KHONSU_SCHEMA_MISMATCH` if the table has other columns; the errors of the store's `read`
   */
  async get(key: R[K]): Promise<R | undefined> {
    this.#state.checkUsable(this.#scope);
    const wanted = this.#type.keyFrom(key);
    const found = await this.#state.operations.read(() => this.#access.find(wanted));
    return found && plainRowOf(this.#type, found);
  }

  /** All rows as of the call, with the transaction's own changes. */
  async rows(): Promise<Iterable<R>> {
    this.#state.checkUsable(this.#scope);
    const value = await this.#state.operations.read(() => this.#access.readAll());
    return value === undefined ? [] : this.#type.each(chunksOf(value));
  }

  /**
   * Adds the row, or replaces the one with its key. An absent table is created. The commit rejects with
   * `KHONSU_SCHEMA_MISMATCH` if the table has other columns.
   *
   * @throws KhonsuError `KHONSU_INVALID_BATCH` if a column cannot hold its value, or a property has no
   *   column. Nothing has changed then.
   */
  upsert(row: R): void {
    this.#state.checkWritable(this.#scope);
    const write = upsertOf(this.#type, row);
    this.#state.operations.write(() => this.#access.write(write));
  }

  /**
   * Changes some columns of a row, and returns whether the row was there. A column whose value is undefined
   * stays as it is. The key does not change: delete the row, and upsert another one.
   *
   * @throws KhonsuError as `get` and `upsert`
   */
  update(key: R[K], changes: RowChanges<R, K>): Promise<boolean> {
    const state = this.#state;
    const access = this.#access;
    return state.startWrite(this.#scope, () => {
      const assigned = assignmentsOf(this.#type, changes);
      const wanted = this.#type.keyFrom(key);
      // Updates that wait in the queue still fetch their rows in parallel.
      const fetching = state.operations.isIdle ? undefined : access.prefetch?.(wanted);
      const find = () => access.find(wanted);
      return state.operations.modify(fetching === undefined ? find : () => fetching.then(find), (found) => {
        state.checkUsable(state.scope);
        if (found !== undefined) access.write(updateOf(this.#type, found, assigned));
        return found !== undefined;
      });
    });
  }

  /** Deletes the row with this key, which need not be there. */
  delete(key: R[K]): Promise<void> {
    const { operations } = this.#state;
    const access = this.#access;
    return this.#state.startWrite(this.#scope, () => {
      const write = deletionOf(this.#type, key);
      if (access.prepareDeletion !== undefined) {
        return operations.modify(
          () => access.prepareDeletion!(write),
          (apply) => apply(),
        );
      }
      operations.write(() => access.write(write));
      return Promise.resolve();
    });
  }
}
