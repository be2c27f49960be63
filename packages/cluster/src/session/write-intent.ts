/**
 * What a transaction will write to one key, before the committed value is known. An intent is replaced and
 * never mutated, except that changes of single rows are added to its last `ClientRows`.
 */

import type { BatchInput, ConflictResolution } from "@khonsu/core";
import type { PendingRow } from "@khonsu/core/engine";
import {
  applyTableChange,
  batchOfProjected,
  ClientRows,
  emptyBatchOf,
  encodeTableChange,
  isOwnStep,
  isSameKeyName,
  mergeRows,
  type TableChange,
} from "@khonsu/core/tables";
import type { ConflictPolicy } from "@khonsu/core/transactions";
import {
  appendRows,
  encodeBatches,
  rowCount,
  type StoredValue,
  toBatch,
  toRecordBatch,
} from "@khonsu/core/values";
import type { RecordBatch } from "apache-arrow";
import type {
  KeyOperation,
  MergeBy,
  NamedResolution,
  RowsStep,
  VersionIdentity,
} from "../shard/transaction.ts";
import type { Basis } from "./read-log.ts";
import type { SentRows } from "./uploads/upload.ts";

/** Rows to add, or to merge by a key column, to a value that is not known yet. */
interface MergeRows {
  readonly rows: StoredValue;
  readonly keyColumn: string | undefined;
  /** Whether the key of the committed table, if it has one, applies instead. Only for the first step. */
  readonly isDefaultKey?: true | undefined;
}

/** A change to the table definition. */
interface DefinitionStep {
  readonly change: TableChange;
  readonly keyColumn?: undefined;
}

/** `ClientRows` are row-level changes, which follow other changes to the whole value. */
export type MergeStep = MergeRows | ClientRows | DefinitionStep;

export type Intent =
  /** `rows` are changes on top of the value. */
  | { readonly kind: "put"; readonly value: StoredValue; readonly rows?: ClientRows }
  | { readonly kind: "delete" }
  | { readonly kind: "merge"; readonly steps: readonly MergeStep[] }
  | { readonly kind: "ensure" }
  /** Row-level changes, identified by one key column. */
  | { readonly kind: "rows"; readonly rows: ClientRows };

export interface WriteIntent {
  readonly key: string;
  readonly intent: Intent;
  readonly policy: ConflictPolicy;
  /** The version that the key must have at the commit. */
  readonly expected: VersionIdentity | undefined;
  /**
   * Under read committed, for a write that replaces rows: the version of the key that had been read when it
   * was written. Later reads do not change this basis.
   */
  readonly basis: Basis | undefined;
  isReadBack: boolean;
  /** Whether the transaction has dropped or changed the definition, so that a put replaces it. */
  readonly ownsDefinition?: boolean;
  /** Rows that are already stored in the shard. The put, or the last step, has only their columns. */
  readonly uploaded?: SentRows;
}

/** The intent after adding rows. @param isDefaultKey whether the caller has named no key column */
export function withRows(
  former: Intent | undefined,
  rows: BatchInput,
  keyColumn: string | undefined,
  key: string,
  isDeclared = false,
  isDefaultKey = false,
): Intent {
  const batch = toRecordBatch(rows);
  if (former?.kind === "put")
    return { kind: "put", value: mergeRows(putValueOf(former, key), batch, keyColumn, key) };
  if (former?.kind === "delete") return { kind: "put", value: appendRows(undefined, batch, keyColumn, key) };
  const steps = stepsOf(former);
  const last = steps.at(-1);
  const isSameKind =
    isAddition(last) && (last.isDefaultKey === true ? isDefaultKey : last.keyColumn === keyColumn);
  if (!isSameKind || isOwnStep(last.rows.schema, batch.schema, isDeclared)) {
    const step = { rows: appendRows(undefined, batch, keyColumn, key), keyColumn };
    return {
      kind: "merge",
      steps: [...steps, isDefaultKey && last === undefined ? { ...step, isDefaultKey } : step],
    };
  }
  // Rows with the same key column become one step, so that many small appends cost no more than one large
  // one.
  const rowsOfBoth = appendRows(last.rows, batch, keyColumn, key);
  return { kind: "merge", steps: [...steps.slice(0, -1), { ...last, rows: rowsOfBoth, keyColumn }] };
}

/** The first step, if it is an upsert that names no key column. */
export function defaultKeyStep(intent: Intent | undefined): MergeRows | undefined {
  const [step] = stepsOf(intent);
  return isAddition(step) && step.isDefaultKey === true ? step : undefined;
}

/** Reads need the same step each time, for which the merged rows are cached. */
const settledSteps = new WeakMap<MergeRows, MergeRows>();

/** The intent with the key column of its `defaultKeyStep` settled. @param ownKey the committed table's */
export function withSettledKey(intent: Intent, ownKey: string | undefined): Intent {
  const step = defaultKeyStep(intent);
  if (step === undefined) return intent;
  const keyColumn = ownKey ?? step.keyColumn;
  let settled = settledSteps.get(step);
  if (settled === undefined || settled.keyColumn !== keyColumn) {
    settled = { rows: step.rows, keyColumn };
    settledSteps.set(step, settled);
  }
  return { kind: "merge", steps: stepsOf(intent).with(0, settled) };
}

function isAddition(step: MergeStep | undefined): step is MergeRows {
  return step !== undefined && !(step instanceof ClientRows) && "rows" in step;
}

/** The changes of single rows that end the intent, if they are by this key. */
export function lastRowsOf(intent: Intent | undefined, keyColumn: string): ClientRows | undefined {
  const last = intent?.kind === "merge" ? intent.steps.at(-1) : intent && "rows" in intent && intent.rows;
  return last instanceof ClientRows && isSameKeyName(last.keyColumn, keyColumn) ? last : undefined;
}

/** Whether the intent changes nothing but single rows by this key. */
export function isByRow(intent: Intent | undefined, keyColumn: string): boolean {
  if (intent === undefined || intent.kind === "ensure") return true;
  return intent.kind === "rows" && isSameKeyName(intent.rows.keyColumn, keyColumn);
}

/** The intent that ends with `rows`. @param isReplacing whether they take the position of `lastRowsOf` */
export function withLastRows(
  former: Intent | undefined,
  rows: ClientRows,
  isReplacing: boolean,
  key: string,
): Intent {
  if (former?.kind === "delete") return { kind: "put", value: emptyBatchOf(rows.schema), rows };
  if (former?.kind === "put")
    return { kind: "put", value: isReplacing ? former.value : putValueOf(former, key), rows };
  const earlier = stepsOf(former).slice(0, isReplacing ? -1 : undefined);
  return earlier.length === 0 ? { kind: "rows", rows } : { kind: "merge", steps: [...earlier, rows] };
}

export function putValueOf({ rows, value }: Extract<Intent, { kind: "put" }>, key: string): StoredValue {
  return rows?.appliedTo(value, key) ?? value;
}

/** The intent as it is now, for a read that finishes after later writes or a rollback. */
export function frozen(intent: Intent): Intent {
  if (intent.kind !== "merge" && intent.kind !== "rows") return intent;
  const steps = stepsOf(intent).map((step) => (step instanceof ClientRows ? step.frozen() : step));
  return { kind: "merge", steps };
}

export function stepsOf(intent: Intent | undefined): readonly MergeStep[] {
  if (intent?.kind === "rows") return [intent.rows];
  return intent?.kind === "merge" ? intent.steps : [];
}

/** The value of the key for this transaction, given the committed one. */
export function applyIntent(
  intent: Intent,
  base: StoredValue | undefined,
  key: string,
): StoredValue | undefined {
  switch (intent.kind) {
    case "put":
      return putValueOf(intent, key);
    case "delete":
      return undefined;
    case "ensure":
      return base;
    case "rows":
      return intent.rows.appliedTo(base, key);
    case "merge":
      return intent.steps.reduce<StoredValue | undefined>((value, step) => {
        if (step instanceof ClientRows) return step.appliedTo(value, key);
        if ("change" in step) return redefined(step, value, key);
        return value === undefined ? step.rows : merged(step, value, key);
      }, base);
  }
}

/** The last result of each step. A transaction that reads many rows back needs the same one each time. */
const lastMerges = new WeakMap<
  MergeStep,
  { readonly base: StoredValue | undefined; readonly result: StoredValue }
>();

function redefined(step: DefinitionStep, base: StoredValue | undefined, key: string): StoredValue {
  const last = lastMerges.get(step);
  if (last !== undefined && last.base === base) return last.result;
  const result = applyTableChange(base, step.change, key);
  lastMerges.set(step, { base, result });
  return result;
}

/** The intent after a change of the definition. */
export function withDefinitionChange(former: Intent | undefined, change: TableChange, key: string): Intent {
  if (former?.kind !== "put" && former?.kind !== "delete")
    return { kind: "merge", steps: [...stepsOf(former), { change }] };
  return {
    kind: "put",
    value: applyTableChange(applyIntent(former, undefined, key), change, key).verify(key),
  };
}

function merged(step: MergeRows, base: StoredValue, key: string): StoredValue {
  const last = lastMerges.get(step);
  if (last?.base === base) return last.result;
  const result = mergeRows(base, toBatch(step.rows), step.keyColumn, key);
  lastMerges.set(step, { base, result });
  return result;
}

/** Whether the intent may replace or delete committed rows. Appends and `ensure` do not. */
export function replacesRows(intent: Intent): boolean {
  if (intent.kind === "merge") return intent.steps.some(({ keyColumn }) => keyColumn !== undefined);
  return intent.kind !== "ensure";
}

/**
 * The intent as the shard receives it. Undefined if it deletes individual rows in a way that only the client
 * can apply, on the whole value.
 */
export function toOperation(intent: Intent, key: string, supportsTables = false): KeyOperation | undefined {
  switch (intent.kind) {
    case "put":
      return { kind: "put", value: encode(putValueOf(intent, key)) };
    case "rows":
    case "merge": {
      const steps = stepsOf(intent).flatMap((step) => toMerge(step, supportsTables));
      return steps.includes(undefined) ? undefined : { kind: "merge", steps: steps as MergeRowsSent[] };
    }
    default:
      return intent;
  }
}

/** A larger number of rows is written as a whole, which costs less than certifying each row. */
const ROWS_BY_KEY_MAX = 4096;

/**
 * Whether the write changes individual rows, which conflict separately. A resolver function applies to the
 * whole table, and so does an expected version.
 */
export function isOfRows({ expected, intent, policy, uploaded }: WriteIntent): boolean {
  if (uploaded !== undefined) return false;
  if (expected !== undefined || typeof policy.onConflict === "function") return false;
  if (intent.kind === "rows") return true;
  const [step, ...more] = intent.kind === "merge" ? intent.steps : [];
  if (!isAddition(step) || more.length > 0) return false;
  return step.keyColumn !== undefined && rowCount(step.rows) <= ROWS_BY_KEY_MAX;
}

/** Whether an upsert of the batch can join the intent as row-level changes. */
export function mayChangeRows(
  former: Intent | undefined,
  { numRows }: RecordBatch,
  { onConflict }: ConflictPolicy,
): boolean {
  const isByRow = former === undefined || former.kind === "rows" || former.kind === "ensure";
  return isByRow && numRows > 0 && numRows <= ROWS_BY_KEY_MAX && typeof onConflict !== "function";
}

/** The rows of an upsert for which `isOfRows` is true. */
export function upsertedRows(intent: Intent, how: Omit<RowsStep, "put" | "deleted">): KeyOperation {
  const { isDefaultKey, keyColumn, rows } = onlyUpsert(intent);
  const steps = [{ put: encode(rows), deleted: undefined, ...how }];
  return { kind: "rows", keyColumn: keyColumn!, steps, isDefaultKey };
}

/** The only step of a merge for which `isOfRows` is true. */
export function onlyUpsert(intent: Intent): MergeRows {
  return stepsOf(intent)[0] as MergeRows;
}

type MergeRowsSent = Extract<KeyOperation, { kind: "merge" }>["steps"][number];

function toMerge(step: MergeStep, supportsTables: boolean): MergeRowsSent | MergeRowsSent[] | undefined {
  if ("change" in step) return { ...encodeTableChange(step.change), keyColumn: undefined };
  if (isAddition(step)) return { ...step, rows: encode(step.rows) };
  if (step.rows.some(({ cells, isNew }) => cells === undefined || (isNew && supportsTables)))
    return undefined;
  // Neighbouring rows with the same columns share a step.
  const runs: PendingRow[][] = [];
  for (const row of step.rows) {
    const run = runs.at(-1);
    if (run !== undefined && step.haveSameColumns(run[0]!, row)) run.push(row);
    else runs.push([row]);
  }
  return runs.map((run) => ({
    rows: encode(batchOfProjected(step.project(run))),
    keyColumn: step.keyColumn,
    isPartial: supportsTables || undefined,
  }));
}

/** Whether the write has an `insert`, whose conflicts are never resolved (TB-6). */
export function hasInserts(intent: Intent): boolean {
  return stepsOf(intent).some((step) => step instanceof ClientRows && step.inserts > 0);
}

/** The client calls a resolver function itself, so the shard has to report the conflict. */
export function namedResolution(onConflict: ConflictResolution): NamedResolution {
  return typeof onConflict === "function" ? "fail" : onConflict;
}

/** How a shard merges the rows of a put if `append` resolves its conflict. */
export function mergeBy({ keyColumn, isKeyColumnRequired }: ConflictPolicy): MergeBy | undefined {
  return keyColumn === undefined ? undefined : { keyColumn, isRequired: isKeyColumnRequired };
}

function encode(value: StoredValue): Uint8Array {
  return encodeBatches([toBatch(value)]);
}
