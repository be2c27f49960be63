/**
 * Appends, upserts and other changes of rows that write a key as a whole. They are applied at the commit, to
 * the value that the key has then, so that the transaction need not read the key. Consecutive calls of one
 * kind are combined as they come, so that many small ones cost no more than their rows.
 */
import type { RecordBatch, Schema } from "apache-arrow";
import { type RowChange, RowsOperation } from "../row-api/rows-operation.ts";
import { appendRows, chunksOf, noteSteps, type StoredValue } from "../table/stored-value.ts";

interface AddedRows {
  readonly rows: StoredValue;
  /** Undefined for an append. */
  readonly keyColumn: string | undefined;
}

type Step = AddedRows | RowsOperation;

export class MergeOperation {
  readonly kind = "merge";
  readonly #key: string;
  readonly #steps: readonly Step[];
  /** The steps before `lastChanges`; undefined if there are none. */
  readonly #beforeChanges: MergeOperation | undefined;
  /** The last result: a transaction that reads its own rows back needs the same one at the commit. */
  #last: { readonly base: StoredValue | undefined; readonly result: StoredValue } | undefined = undefined;

  /** For changes of single rows alone: the value that the transaction saw when it made the first one. */
  seen: StoredValue | undefined = undefined;

  private constructor(key: string, steps: readonly Step[], beforeChanges?: MergeOperation) {
    this.#beforeChanges = beforeChanges;
    this.#key = key;
    this.#steps = steps;
  }

  /**
   * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE` where the rows do not fit
   *   the key column.
   */
  static of(key: string, rows: RecordBatch, keyColumn: string | undefined): MergeOperation {
    return new MergeOperation(key, [{ rows: appendRows(undefined, rows, keyColumn, key), keyColumn }]);
  }

  /** The same changes of rows, as a write of the whole table. */
  static ofChanges(key: string, changes: RowsOperation, seen?: StoredValue): MergeOperation {
    const operation = new MergeOperation(key, [changes]);
    operation.seen = seen;
    return operation;
  }

  /** @throws KhonsuError also `KHONSU_SCHEMA_MISMATCH`, where the rows do not fit the former ones. */
  followedBy(rows: RecordBatch, keyColumn: string | undefined): MergeOperation {
    const last = this.#steps[this.#steps.length - 1]!;
    if (last instanceof RowsOperation || last.keyColumn !== keyColumn) {
      const step = { rows: appendRows(undefined, rows, keyColumn, this.#key), keyColumn };
      return new MergeOperation(this.#key, [...this.#steps, step]);
    }
    const step = { rows: appendRows(last.rows, rows, keyColumn, this.#key), keyColumn };
    return new MergeOperation(this.#key, [...this.#steps.slice(0, -1), step]);
  }

  followedByChanges(keyColumn: string, schema: Schema, changes: RowChange[]): MergeOperation {
    const last = this.#steps[this.#steps.length - 1]!;
    if (last instanceof RowsOperation && last.continuesWith(keyColumn, schema)) {
      const steps = [...this.#steps.slice(0, -1), last.with(changes, schema)];
      const next = new MergeOperation(this.#key, steps, this.#beforeChanges);
      next.seen = this.seen;
      return next;
    }
    const step = new RowsOperation(this.#key, keyColumn, schema, changes);
    return new MergeOperation(this.#key, [...this.#steps, step], this);
  }

  /** The last step, if it changes single rows. */
  get lastChanges(): RowsOperation | undefined {
    const last = this.#steps[this.#steps.length - 1];
    return last instanceof RowsOperation ? last : undefined;
  }

  /** The changes of single rows, if the operation consists of nothing else. */
  get onlyChanges(): RowsOperation | undefined {
    return this.#steps.length === 1 ? this.lastChanges : undefined;
  }

  /** As `merge` without `lastChanges`. The result is remembered while more rows are changed. */
  mergeBeforeChanges(base: StoredValue | undefined): StoredValue | undefined {
    return this.#beforeChanges === undefined ? base : this.#beforeChanges.merge(base);
  }

  /**
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE`.
   */
  merge(base: StoredValue | undefined): StoredValue | undefined {
    if (this.#last !== undefined && this.#last.base === base) return this.#last.result;
    let value = base;
    const passed: StoredValue[] = [];
    for (const step of this.#steps) {
      value = this.#apply(step, value, passed);
      if (value !== undefined && passed[passed.length - 1] !== value) passed.push(value);
    }
    noteSteps(base, passed);
    if (value !== undefined) this.#last = { base, result: value };
    return value;
  }

  /** @param passed gets the values on the way to the result */
  #apply(step: Step, base: StoredValue | undefined, passed: StoredValue[]): StoredValue | undefined {
    if (step instanceof RowsOperation) return step.merge(base);
    if (base === undefined) return step.rows;
    let value = base;
    for (const chunk of chunksOf(step.rows)) {
      value = appendRows(value, chunk, step.keyColumn, this.#key);
      passed.push(value);
    }
    return value;
  }
}
