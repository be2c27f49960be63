/** Adds a transaction's writes to its write set. The store changes only when the transaction commits. */

import type { RecordBatch } from "apache-arrow";
import { toRecordBatch } from "../arrow/batch-input.ts";
import { type Expectation, type Operation, WriteEntry } from "../isolation/write-set.ts";
import { versionMismatch } from "../isolation/write-validation.ts";
import { checkKey } from "../key.ts";
import { upsertsOf } from "../row-api/row-changes.ts";
import {
  changeRows,
  definingValue,
  namedTable,
  ROWS_BY_NAME_MAX,
  wholeBaseline,
} from "../row-api/row-writes.ts";
import { RowsOperation } from "../row-api/rows-operation.ts";
import { checkExpectation, mergePolicy } from "../store/options.ts";
import { IncomingRows } from "../table/incoming-rows.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import type { Rows } from "../table/rows.ts";
import { appendRows, type StoredValue } from "../table/stored-value.ts";
import {
  checkKeyColumn,
  conformRows,
  definitionOf,
  mergeRows,
  replaceRows,
} from "../table-rules/table-writes.ts";
import type { ConflictPolicy, Entry } from "./conflict-policy.ts";
import { MergeOperation } from "./merge-operation.ts";
import { readCommitted } from "./reads.ts";
import type { BatchInput, WriteOptions } from "./transaction-context.ts";
import type { TransactionState } from "./transaction-state.ts";

const ENSURE = { kind: "ensure" } as const;

/** Replaces or deletes the value of a key. */
export function put(
  state: TransactionState,
  key: string,
  operation: Operation<StoredValue>,
  options: WriteOptions | undefined,
): void {
  const former = state.entry(key);
  const policy = options === undefined ? state.policy : mergePolicy(state.policy, options);
  const expected =
    options === undefined ? former?.expected : (expect(state, key, options) ?? former?.expected);
  const entry = new WriteEntry<StoredValue, ConflictPolicy>(
    key,
    state.host.hasDefinitions ? underDefinition(state, key, operation) : operation,
    expected,
    policy,
  );
  // An expected version has just been read, so it replaces the baseline of an earlier write.
  entry.baseline = wholeBaseline(state, key, expected === former?.expected ? former : undefined);
  setEntry(state, entry, former);
}

/** A write of a declared table replaces its rows and keeps its definition (TB-2). */
function underDefinition(
  state: TransactionState,
  key: string,
  operation: Operation<StoredValue>,
): Operation<StoredValue> {
  return operation.kind === "put"
    ? { kind: "put", value: replaceRows(definingValue(state, key), operation.value, key) }
    : operation;
}

/**
 * Adds rows to a key.
 *
 * @param keyColumn the column by which rows replace others; undefined: all rows are added at the end.
 */
export function addRows(
  state: TransactionState,
  key: string,
  rows: BatchInput,
  policy: ConflictPolicy,
  givenKey: string | undefined,
): void {
  checkKey(key);
  let batch = toRecordBatch(rows);
  const defining = state.host.hasDefinitions ? definingValue(state, key) : undefined;
  const declared = definitionOf(defining) === undefined ? undefined : (defining as Rows);
  // The default key column does not apply to a declared table.
  const keyColumn =
    givenKey !== undefined && declared !== undefined && !policy.isKeyColumnRequired
      ? declared.keyColumn
      : givenKey;
  if (declared !== undefined && keyColumn !== undefined) {
    checkKeyColumn(declared, keyColumn, key);
    declared.assertUniqueAmong(new IncomingRows(batch, keyColumnIndex(batch.schema, keyColumn, key)), key);
  }
  if (keyColumn !== undefined && changesRows(state, key, batch, policy, keyColumn)) {
    const table = namedTable(state, key, keyColumn);
    // Only the rows of a row type may lack columns of a table that is not declared.
    if (table !== undefined && declared === undefined) batch = conformRows(table, batch, keyColumn, key);
    const writes = upsertsOf(batch, keyColumn, key);
    if (writes.length > 0) changeRows(state, key, keyColumn, batch.schema, writes, policy);
    return;
  }
  // The result may be a table.
  if (keyColumn !== undefined) state.host.hasTables = true;
  const former = state.entry(key);
  const operation = mergeInto(former, key, batch, keyColumn, declared !== undefined);
  const isStrict = operation instanceof MergeOperation && operation.hasInserts;
  const entry = new WriteEntry<StoredValue, ConflictPolicy>(
    key,
    operation,
    former?.expected,
    isStrict ? { ...policy, onConflict: "fail" } : policy,
  );
  // Appended rows replace nothing, so they keep the baseline of the write that they become part of.
  const replacesRows = keyColumn !== undefined || former?.operation instanceof RowsOperation;
  entry.baseline = replacesRows ? wholeBaseline(state, key, former) : former?.baseline;
  setEntry(state, entry, former);
}

/** Whether an upsert changes single rows. Otherwise it writes the table as a whole. */
function changesRows(
  state: TransactionState,
  key: string,
  { numRows }: RecordBatch,
  { onConflict }: ConflictPolicy,
  keyColumn: string,
): boolean {
  // A resolver function applies to the whole table.
  if (numRows > ROWS_BY_NAME_MAX || typeof onConflict === "function") return false;
  const former = state.entry(key)?.operation;
  const isWhole = former !== undefined && former.kind !== "ensure" && !(former instanceof RowsOperation);
  if (isWhole) return onConflict === "ignore" && former instanceof MergeOperation && numRows > 0;
  // `ignore` applies per row, even before the rows have names.
  return (onConflict === "ignore" && numRows > 0) || namedTable(state, key, keyColumn) !== undefined;
}

/**
 * Protects a key from changes by other transactions. A key that the transaction writes is protected already.
 */
export function ensure(state: TransactionState, key: string): void {
  if (state.entry(key) !== undefined) return;
  readCommitted(state, key);
  state.writes.set(new WriteEntry<StoredValue, ConflictPolicy>(key, ENSURE, undefined, state.policy));
}

function setEntry(state: TransactionState, entry: Entry, former: Entry | undefined): void {
  if (former?.isReadBack === true) entry.isReadBack = true;
  if (former?.ownsDefinition === true || entry.operation.kind === "delete") entry.ownsDefinition = true;
  state.writes.set(entry);
}

/** Checks `ifVersion` or `ifAbsent` against the visible version. The commit checks the expectation again. */
function expect(state: TransactionState, key: string, options: WriteOptions): Expectation | undefined {
  checkExpectation(options);
  const { ifVersion, ifAbsent } = options;
  if (ifAbsent !== true && ifVersion === undefined) return undefined;
  const version = readCommitted(state, key);
  const isAbsent = version?.value === undefined;
  const holds = ifVersion === undefined ? isAbsent : !isAbsent && version.timestamp === ifVersion;
  if (!holds) throw versionMismatch(key, ifVersion, version);
  return ifVersion === undefined ? { kind: "absent" } : { kind: "version", timestamp: ifVersion };
}

/** The operation of `former` with rows added. */
function mergeInto(
  former: Entry | undefined,
  key: string,
  rows: RecordBatch,
  keyColumn: string | undefined,
  isDeclared: boolean,
): Operation<StoredValue> {
  const operation = former?.operation;
  if (operation?.kind === "put") {
    return { kind: "put", value: mergeRows(operation.value, rows, keyColumn, key) };
  }
  if (operation?.kind === "delete") {
    return { kind: "put", value: appendRows(undefined, rows, keyColumn, key) };
  }
  if (operation instanceof RowsOperation) {
    return MergeOperation.ofChanges(key, operation).followedBy(rows, keyColumn);
  }
  return operation instanceof MergeOperation
    ? operation.followedBy(rows, keyColumn, isDeclared)
    : MergeOperation.of(key, rows, keyColumn);
}
