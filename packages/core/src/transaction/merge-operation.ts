/**
 * Appends, upserts and other changes of rows that write a key as a whole. They are applied to the key's value
 * at commit time, so that the transaction need not read the key. Consecutive calls of one kind are combined
 * immediately, so that many small ones cost no more than their rows.
 */

import type { RecordBatch, Schema } from "apache-arrow";
import { type RowChange, RowsOperation } from "../row-api/rows-operation.ts";
import type { ChangedPlaces } from "../table/row-table.ts";
import { Rows } from "../table/rows.ts";
import { appendRows, chunksOf, noteSteps, type StoredValue, toBatch } from "../table/stored-value.ts";
import { isOwnStep } from "../table-rules/conform.ts";
import { applyTableChange, type TableChange } from "../table-rules/table-change.ts";
import { definitionOf, mergeRows } from "../table-rules/table-writes.ts";

interface AddedRows {
  readonly rows: StoredValue;
  /** Undefined for an append. */
  readonly keyColumn: string | undefined;
}

/** A change of the definition. */
interface DefinitionStep {
  readonly change: TableChange;
}

export type MergeStep = AddedRows | RowsOperation | DefinitionStep;

/**
 * A table whose indexes were built before the commit, and the ids of the rows that commits have changed
 * since.
 */
export interface Prebuilt {
  readonly table: Rows;
  readonly changes: ChangedPlaces;
}

export class MergeOperation {
  readonly kind = "merge";
  readonly #key: string;
  readonly #steps: readonly MergeStep[];
  /** The steps before `lastChanges`; undefined if there are none. */
  readonly #beforeChanges: MergeOperation | undefined;
  /** The last result: a transaction that reads its own rows back needs the same one at the commit. */
  #last: { readonly base: StoredValue | undefined; readonly result: StoredValue } | undefined = undefined;

  /**
   * For operations with only single-row changes: the value that the transaction saw when it made the first
   * one.
   */
  seen: StoredValue | undefined = undefined;

  /** The steps up to the last change of the definition; undefined if there is none. */
  #throughDefinition: MergeOperation | undefined;
  /** Whether a step has an `insert` under a policy that would resolve its conflicts. */
  readonly hasInserts: boolean;
  /** For `merge` at the commit, if the steps only change the definition (TB-13). */
  prebuilt: Prebuilt | undefined = undefined;

  /** @param former the operation that this one continues */
  private constructor(
    key: string,
    steps: readonly MergeStep[],
    former?: MergeOperation,
    beforeChanges?: MergeOperation,
    changes: readonly RowChange[] = [],
  ) {
    this.#throughDefinition = former === undefined ? undefined : former.#throughDefinition;
    this.hasInserts = former?.hasInserts === true || changes.some(({ isInsert }) => isInsert);
    this.#beforeChanges = beforeChanges;
    this.#key = key;
    this.#steps = steps;
  }

  /**
   * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE` if the rows do not fit the
   * key column.
   */
  static of(key: string, rows: RecordBatch, keyColumn: string | undefined): MergeOperation {
    return new MergeOperation(key, [{ rows: appendRows(undefined, rows, keyColumn, key), keyColumn }]);
  }

  /** The operation with the `steps` of another one, for a replica that replays a commit. */
  static ofSteps(key: string, steps: readonly MergeStep[]): MergeOperation {
    const operation = new MergeOperation(key, steps);
    if (steps.some((step) => "change" in step)) operation.#throughDefinition = operation;
    return operation;
  }

  get steps(): readonly MergeStep[] {
    return this.#steps;
  }

  /** The same changes of rows, as a write of the whole table. */
  static ofChanges(key: string, changes: RowsOperation, seen?: StoredValue): MergeOperation {
    const operation = new MergeOperation(key, [changes], undefined, undefined, changes.effective());
    operation.seen = seen;
    return operation;
  }

  /** The steps of `former`, if there is one, and then a change of the definition. */
  static withDefinition(
    key: string,
    former: MergeOperation | undefined,
    change: TableChange,
  ): MergeOperation {
    const operation = new MergeOperation(
      key,
      [...(former === undefined ? [] : former.#steps), { change }],
      former,
    );
    operation.#throughDefinition = operation;
    return operation;
  }

  /**
   * @param isDeclared whether the table is declared, so that rows may lack columns
   * @throws KhonsuError also `KHONSU_SCHEMA_MISMATCH`, if the rows do not fit the earlier ones.
   */
  followedBy(rows: RecordBatch, keyColumn: string | undefined, isDeclared = false): MergeOperation {
    const last = this.#steps[this.#steps.length - 1]!;
    const isSameKind = "rows" in last && last.keyColumn === keyColumn;
    if (!isSameKind || isOwnStep(last.rows.schema, rows.schema, isDeclared)) {
      const step = { rows: appendRows(undefined, rows, keyColumn, this.#key), keyColumn };
      return new MergeOperation(this.#key, [...this.#steps, step], this);
    }
    const step = { rows: appendRows(last.rows, rows, keyColumn, this.#key), keyColumn };
    return new MergeOperation(this.#key, [...this.#steps.slice(0, -1), step], this);
  }

  followedByChanges(keyColumn: string, schema: Schema, changes: RowChange[]): MergeOperation {
    const last = this.#steps[this.#steps.length - 1]!;
    if (last instanceof RowsOperation && last.continuesWith(keyColumn, schema)) {
      const steps = [...this.#steps.slice(0, -1), last.with(changes, schema, keyColumn)];
      const next = new MergeOperation(this.#key, steps, this, this.#beforeChanges, changes);
      next.seen = this.seen;
      return next;
    }
    const step = new RowsOperation(this.#key, keyColumn, schema, changes);
    return new MergeOperation(this.#key, [...this.#steps, step], this, this, changes);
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

  /** Like `merge`, up to the last change of the definition. New indexes are not built. */
  mergeThroughDefinition(base: StoredValue | undefined): StoredValue | undefined {
    return this.#throughDefinition === undefined ? base : this.#throughDefinition.#unverified(base);
  }

  /** Whether all steps change the definition. */
  get isDefinitionOnly(): boolean {
    return this.#steps.every((step) => "change" in step);
  }

  /** Like `merge` without `lastChanges`. The result is cached while more rows are changed. */
  mergeBeforeChanges(base: StoredValue | undefined): StoredValue | undefined {
    return this.#beforeChanges === undefined ? base : this.#beforeChanges.merge(base);
  }

  /**
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH`, `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE`.
   */
  merge(base: StoredValue | undefined): StoredValue | undefined {
    const result = this.#unverified(base);
    if (this.#throughDefinition === undefined || !(result instanceof Rows)) return result;
    const { prebuilt } = this;
    if (prebuilt !== undefined && prebuilt.table !== result)
      result.inheritIndexes(prebuilt.table, prebuilt.changes, this.#key);
    return result.verify(this.#key);
  }

  #unverified(base: StoredValue | undefined): StoredValue | undefined {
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

  /** @param passed receives the intermediate values */
  #apply(step: MergeStep, base: StoredValue | undefined, passed: StoredValue[]): StoredValue | undefined {
    if (step instanceof RowsOperation) return step.merge(base);
    if ("change" in step) return applyTableChange(base, step.change, this.#key);
    if (base === undefined) return step.rows;
    let value = base;
    for (const chunk of definitionOf(base) === undefined ? chunksOf(step.rows) : [toBatch(step.rows)]) {
      value = mergeRows(value, chunk, step.keyColumn, this.#key);
      passed.push(value);
    }
    return value;
  }
}
