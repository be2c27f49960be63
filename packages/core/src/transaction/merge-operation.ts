/**
 * Writes of a whole key that apply to its value at commit time, so that the transaction need not read it:
 * appends, large upserts, changes of the definition, and changes of rows that follow one of these. They form
 * a list of steps, which savepoints share. The client of a cluster keeps its writes in the same list.
 */

import type { RecordBatch, Schema } from "apache-arrow";
import { addsDuplicate, checkUniqueKeys, isBulk } from "../engine/batch-rows.ts";
import { bufferOf, Draft } from "../engine/draft.ts";
import { canChangeInPlace, type PendingRow, RowBuffer, writeInPlace } from "../engine/row-buffer.ts";
import { Table } from "../engine/table.ts";
import { batchOfContents, definitionOf, NEWEST, type Value } from "../engine/value.ts";
import { writeConflict } from "../isolation/commit-conflict.ts";
import type { WriteResult } from "../isolation/write-set.ts";
import { isInferredKey, ownKeyOf } from "../row-codec/composite-key.ts";
import { appendChunk, type BatchValue, ChunkedValue } from "../table/chunked-value.ts";
import { isOwnStep } from "../table/conform.ts";
import type { TableChange } from "../table/table-change.ts";
import type { ConflictPolicy } from "./conflict-policy.ts";

/** The rows of several upserts by one key, as a client of a cluster keeps them. */
export interface CombinedUpserts {
  readonly schema: Schema;
  readonly numRows: number;
  toBatch(): RecordBatch;
}

/** The earlier rows, with the later ones merged in by the key column. */
export type CombineUpserts = (
  earlier: AddedRows["rows"],
  later: RecordBatch,
  keyColumn: string,
  key: string,
) => AddedRows["rows"];

export interface AddedRows {
  readonly rows: BatchValue | CombinedUpserts;
  /** Undefined for an append. Otherwise no two of the rows have the same key. */
  readonly keyColumn: string | undefined;
  /** Whether the caller named no key column, so that the key of the table replaces `keyColumn` (TX-44). */
  readonly isDefaultKey?: boolean;
}

export type MergeStep = AddedRows | RowBuffer | { readonly change: TableChange };

export function isAddition(step: MergeStep | undefined): step is AddedRows {
  return step !== undefined && !(step instanceof RowBuffer) && "rows" in step;
}

type Resolving = Pick<ConflictPolicy, "onConflict">;

/** The value after a step, and what it was computed from. */
interface Result {
  readonly base: Value | undefined;
  /** The last change of the rows of `base`. */
  readonly changedAt: number;
  /** Of the step, if it is a buffer. */
  readonly revision: number;
  readonly value: Value | undefined;
}

/** Indexes that were built before the commit, on a copy of the table (TB-13). */
export interface PrebuiltIndexes {
  /** The committed table that was copied. */
  readonly base: Table;
  readonly copy: Table;
  /** An open snapshot from before the copy. */
  readonly snapshot: number;
}

/**
 * The steps that keep their results, in the order of the steps. Those that a rollback had to compute again
 * have a list of their own, so that the steps after a savepoint do not evict its result once more.
 */
type KeptResults = Record<"latest" | "recomputed", MergeOperation[]>;

const KEPT_RESULTS_MAX = { latest: 8, recomputed: 3 };

export class MergeOperation {
  readonly kind = "merge";
  readonly step: MergeStep;
  readonly previous: MergeOperation | undefined;
  /** For a first step that changes rows: those that conflict with the newest commit. */
  conflictingRows: (() => PendingRow[]) | undefined = undefined;
  prebuilt: PrebuiltIndexes | undefined = undefined;
  /** The rows of the `adding` call that made it. `step` may have those of earlier calls too. */
  added: (AddedRows & { readonly rows: RecordBatch }) | undefined = undefined;
  /** Whether the transaction has used the result. */
  isEvaluated = false;
  /** Whether all steps change the definition. */
  readonly isDefinitionOnly: boolean;
  /** Whether a step may replace or delete committed rows. */
  readonly replacesRows: boolean;
  readonly key: string;
  /** The steps up to the last change of the definition. */
  readonly #lastDefinition: MergeOperation | undefined;
  readonly #hadInserts: boolean;
  #result: Result | undefined = undefined;
  #wasEvicted = false;
  readonly #first: MergeOperation;
  readonly #position: number;
  /** Only in the first step. */
  #kept: KeptResults | undefined = undefined;

  constructor(key: string, step: MergeStep, previous?: MergeOperation) {
    this.key = key;
    this.step = step;
    this.previous = previous;
    this.#first = previous === undefined ? this : previous.#first;
    this.#position = previous === undefined ? 0 : previous.#position + 1;
    this.isDefinitionOnly = "change" in step && (previous?.isDefinitionOnly ?? true);
    this.replacesRows =
      previous?.replacesRows === true || ("keyColumn" in step && step.keyColumn !== undefined);
    this.#lastDefinition =
      "change" in step ? this : previous === undefined ? undefined : previous.#lastDefinition;
    this.#hadInserts = previous?.hasInserts === true;
  }

  /**
   * The steps of `previous`, and then added rows. Consecutive appends are combined, so that many small ones
   * cost no more than their rows.
   *
   * @param isDeclared whether the table is declared, so that rows may lack columns
   * @param combine combines upserts by one key too, for a caller that lacks the table which would turn them
   *   into changes of rows
   * @throws KhonsuError `KHONSU_SCHEMA_MISMATCH` if the rows do not fit the earlier ones
   */
  static adding(
    key: string,
    previous: MergeOperation | undefined,
    added: AddedRows & { readonly rows: RecordBatch },
    isDeclared: boolean,
    combine?: CombineUpserts,
  ): MergeOperation {
    const { rows, keyColumn, isDefaultKey } = added;
    const last = previous?.step;
    const isJoined =
      isAddition(last) &&
      (combine !== undefined || keyColumn === undefined) &&
      (last.isDefaultKey === true ? isDefaultKey : last.keyColumn === keyColumn) &&
      !isOwnStep(last.rows.schema, rows.schema, isDeclared);
    if (!isJoined) return Object.assign(new MergeOperation(key, added, previous), { added });
    const joined =
      keyColumn === undefined
        ? appendChunk(last.rows as BatchValue, rows, key)
        : combine!(last.rows, rows, keyColumn, key);
    const both = { ...last, rows: joined, keyColumn };
    return Object.assign(new MergeOperation(key, both, previous!.previous), { added });
  }

  /** From first to last. */
  get steps(): MergeStep[] {
    const steps = [];
    for (let each: MergeOperation | undefined = this; each !== undefined; each = each.previous)
      steps.push(each.step);
    return steps.reverse();
  }

  /** The changes of single rows, if the operation consists of nothing else. */
  get onlyRows(): RowBuffer | undefined {
    return this.previous === undefined && this.step instanceof RowBuffer ? this.step : undefined;
  }

  /** Whether a step has an `insert`, to which no resolution applies. */
  get hasInserts(): boolean {
    return this.#hadInserts || (this.step instanceof RowBuffer && this.step.inserts > 0);
  }

  /**
   * Whether no conflict may be resolved, given that steps were written under these two policies. One
   * resolution applies to all steps, and would drop or overwrite rows against the policy of their own write.
   */
  mixesPolicies({ onConflict: earlier }: Resolving, { onConflict: later }: Resolving): boolean {
    if (!this.replacesRows || earlier === later) return false;
    // `replace` and `append` both keep the steps. Functions cannot be compared, so the last policy applies.
    const areNamed = typeof earlier !== "function" && typeof later !== "function";
    return earlier === "fail" || (areNamed && (earlier === "ignore" || later === "ignore"));
  }

  /**
   * The value after all steps. The result is kept, so that reads between writes cost no more than the writes.
   *
   * @throws KhonsuError as `Draft`
   */
  resultOver(base: Value | undefined, snapshot: number): Value | undefined {
    const changedAt = base instanceof Table ? base.timestampAt(snapshot) : 0;
    const pending: MergeStep[] = [];
    let known: MergeOperation | undefined = this;
    for (; known !== undefined && !known.#hasResultFor(base, changedAt); known = known.previous) {
      // A rollback has returned to this step, and may do so again.
      if (known.#wasEvicted && !this.#wasEvicted) {
        known.resultOver(base, snapshot);
        break;
      }
      pending.push(known.step);
    }
    if (known === this) return this.#result!.value;
    const draft = new Draft(this.key, base, snapshot, known === undefined ? base : known.#result!.value);
    for (const step of pending.reverse()) {
      if (step instanceof RowBuffer) draft.change(step);
      else if ("change" in step) draft.define(step.change);
      else
        draft.add(
          step.rows instanceof ChunkedValue ? step.rows : batchOfContents(step.rows),
          keyColumnOver(step, draft.value),
        );
    }
    if (known !== undefined) known.#keepResult();
    this.#result = { base, changedAt, revision: this.#revision, value: draft.value };
    this.isEvaluated = true;
    if (this.previous !== undefined) this.#keepResult();
    return draft.value;
  }

  /** Like `resultOver`, up to the last change of the definition. New indexes are not built. */
  definedOver(base: Value | undefined, snapshot: number): Value | undefined {
    return this.#lastDefinition === undefined ? base : this.#lastDefinition.resultOver(base, snapshot);
  }

  applyTo(outcome: WriteResult<Value>): void {
    const { base } = outcome;
    if (definitionOf(base) === undefined) {
      const first = this.steps.find((step) => "change" in step || step.keyColumn !== undefined);
      if (first !== undefined && !("change" in first)) refuseLostKey(this.key, first.keyColumn!);
    }
    const buffer =
      base instanceof Table ? this.#withoutMetDefinition(base).asRowsOf(base, NEWEST) : undefined;
    if (buffer !== undefined) {
      writeInPlace(outcome, base as Table, buffer);
      return;
    }
    const result = this.resultOver(base, NEWEST);
    outcome.result = result;
    if (!(result instanceof Table)) return;
    outcome.isDropped = result === base;
    if (this.prebuilt !== undefined && this.prebuilt.base === base) adoptIndexes(result, this.prebuilt);
    result.verify();
  }

  /** The operation as changes of single rows, if it has one step, which is small beside the table. */
  asRowsOf(table: Table, snapshot: number): RowBuffer | undefined {
    const { step } = this;
    if (this.previous !== undefined || "change" in step) return undefined;
    if (step instanceof RowBuffer)
      return canChangeInPlace(table, step.keyColumn, step.rows.length) ? step : undefined;
    const { numRows } = step.rows;
    if (
      isBulk(numRows, table.numRows) ||
      !canChangeInPlace(table, step.keyColumn ?? table.keyColumn, numRows)
    )
      return undefined;
    const batch = batchOfContents(step.rows);
    if (
      step.keyColumn === undefined &&
      isInferredKey(table.keyColumn) &&
      addsDuplicate(table, batch, snapshot)
    )
      return undefined;
    return bufferOf(table, batch, step.keyColumn, step.keyColumn !== undefined);
  }

  /** Concurrent first writers each declare the table. The later ones then only change its rows. */
  #withoutMetDefinition(table: Table): MergeOperation {
    const { previous, step } = this;
    const isMet =
      step instanceof RowBuffer && previous?.isDefinitionOnly && previous.resultOver(table, NEWEST) === table;
    return isMet ? new MergeOperation(this.key, step) : this;
  }

  /** Each result may be a table with its own indexes. That of a definition is read again and again. */
  #keepResult(): void {
    if ("change" in this.step) return;
    this.#first.#kept ??= { latest: [], recomputed: [] };
    // The steps after this one were rolled back or replaced.
    for (const list of Object.values(this.#first.#kept))
      while (list.length > 0 && list.at(-1)!.#position >= this.#position) {
        const later = list.pop()!;
        if (later !== this) later.#result = undefined;
      }
    const name = this.#wasEvicted ? "recomputed" : "latest";
    const kept = this.#first.#kept[name];
    if (kept.push(this) <= KEPT_RESULTS_MAX[name]) return;
    const evicted = kept.shift()!;
    evicted.#result = undefined;
    evicted.#wasEvicted = true;
  }

  get #revision(): number {
    const { step } = this;
    return step instanceof RowBuffer ? step.revision : 0;
  }

  #hasResultFor(base: Value | undefined, changedAt: number): boolean {
    const result = this.#result;
    return (
      result !== undefined &&
      result.base === base &&
      result.changedAt === changedAt &&
      result.revision === this.#revision
    );
  }
}

/** A value that the transaction has written, and further steps on top of it. */
export class OwnValue {
  readonly kind = "put";
  readonly start: Value;
  readonly steps: MergeOperation;

  constructor(start: Value, steps: MergeOperation) {
    this.start = start;
    this.steps = steps;
  }

  /** @throws KhonsuError as `Draft` */
  get value(): Value {
    const value = this.steps.resultOver(this.start, NEWEST)!;
    return value instanceof Table ? value.verify() : value;
  }
}

/**
 * For a commit that finds the table absent or without a definition. If its rows were written by a primary
 * key, another commit has dropped that table, and the rows would create it again without the key (TB-34).
 *
 * @throws CommitConflict in that case. The next attempt declares the table.
 */
export function refuseLostKey(table: string, keyColumn: string): void {
  if (!isInferredKey(keyColumn)) throw writeConflict(table);
}

/**
 * Another commit may have given the table its key after the rows were added.
 *
 * @throws KhonsuError as `checkUniqueKeys`
 */
function keyColumnOver(step: AddedRows, value: Value | undefined): string | undefined {
  const { keyColumn, isDefaultKey } = step;
  if (isDefaultKey !== true || !(value instanceof Table)) return keyColumn;
  const own = ownKeyOf(value) ?? keyColumn!;
  if (own !== keyColumn)
    checkUniqueKeys(batchOfContents(step.rows), own, value.name, value.definition !== undefined);
  return own;
}

function adoptIndexes(table: Table, { base, copy, snapshot }: PrebuiltIndexes): void {
  const changed = new Set(base.log.recordsAfter(snapshot).flatMap(({ rowId }) => (rowId < 0 ? [] : [rowId])));
  // RW-19: the log may lack a row that has come before the copy and gone after it.
  if (base.log.summaryAfter(snapshot) !== undefined)
    for (const rowId of copy.rows.rowIds()) if (!base.rows.has(rowId)) changed.add(rowId);
  for (const [i, index] of table.indexes.entries())
    if (!index.isBuilt) index.copyFrom(copy.indexes[i]!, changed);
}
