/**
 * Reads of single keys. A transaction sees its own writes first, and then the committed version that is
 * visible at its isolation level. `TrackedReads.track` describes `isLookup`.
 */

import { Table } from "../engine/table.ts";
import { TableReads } from "../engine/table-reads.ts";
import { type Contents, contentsOf, definitionOf, type Value } from "../engine/value.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import type { Version } from "../isolation/version-chain.ts";
import { checkKey } from "../key.ts";
import { isRefusal } from "../table/refusal.ts";
import { baselineRestorer, readTimesOf } from "./baselines.ts";
import type { Entry } from "./conflict-policy.ts";
import { MergeOperation, OwnValue } from "./merge-operation.ts";
import { BufferedRows, type TransactionState } from "./transaction-state.ts";

/** A transaction that reads more tables by turns gets several read sets for each. */
const SEARCHED_READ_SETS_MAX = 16;

/** The rows of `key` for the handle of `scope`; undefined if the key is absent. */
export function readContents(
  state: TransactionState,
  scope: number,
  key: string,
  isLookup = false,
): Contents | undefined {
  state.checkUsable(scope);
  const entry = state.writes.entries.length === 0 ? undefined : state.entry(key);
  if (entry !== undefined && entry.operation.kind !== "ensure") return readOwn(state, entry, isLookup);
  const version = readVersion(state, key, isLookup);
  return version && readAllOf(state, version);
}

/** The rows of a visible version. All rows of a table count as read (RW-6). */
export function readAllOf(state: TransactionState, version: Version<Value>): Contents | undefined {
  const { value } = version;
  if (!(value instanceof Table)) return value;
  noteAllRows(state, version);
  return value.rowsAt(state.snapshot);
}

/** The committed version that the transaction sees. It counts as read, with all rows (RW-6). */
export function readCommitted(
  state: TransactionState,
  key: string,
  isLookup = false,
): Version<Value> | undefined {
  const version = readVersion(state, key, isLookup);
  if (version?.value instanceof Table) noteAllRows(state, version);
  return version;
}

/** Like `readCommitted`, but changes of a table's rows do not overwrite this read. */
function readVersion(state: TransactionState, key: string, isLookup: boolean): Version<Value> | undefined {
  const { manager } = state.host;
  const newest = manager.store.find(key);
  if (newest !== undefined) return manager.reads.read(state.active, newest, isLookup);
  checkKey(key);
  manager.reads.readAbsent(state.active, key, isLookup);
  return undefined;
}

/** Whether a key exists. Changes of rows cannot remove a table, so they are not read. */
export function exists(state: TransactionState, scope: number, key: string): boolean {
  const kind = state.entry(key)?.operation.kind;
  const keepsValue = kind === "rows" || kind === "merge";
  const isCommitted =
    kind === undefined || kind === "ensure" || (keepsValue && state.visible(key)?.value !== undefined);
  if (isCommitted && state.active.isReadCommitted && noteDefinitionRead(state, key)) {
    state.host.manager.reads.noteReadTime(state.active, key, true);
    return true;
  }
  const found = isCommitted ? readVersion(state, key, true)?.value : readContents(state, scope, key, true);
  return found !== undefined;
}

/** @param version points to a table */
function noteAllRows(state: TransactionState, version: Version<Value>): void {
  const reads = tableReadsOf(state, version);
  if (reads !== undefined) reads.hasAllRows = true;
}

/**
 * Where the transaction records what it reads of a table now. The call itself records a read of the
 * definition (RW-2). Undefined if reads are not tracked.
 *
 * @param version points to the table
 */
export function tableReadsOf(state: TransactionState, version: Version<Value>): TableReads | undefined {
  const { active, snapshot } = state;
  if (!active.isTracked) return undefined;
  let reads = active.rowReads as TableReads | undefined;
  for (let i = 0; reads?.asOf === snapshot && i < SEARCHED_READ_SETS_MAX; i++) {
    if (reads.version === version) return reads;
    reads = reads.next as TableReads | undefined;
  }
  reads = new TableReads(version.value as Table, version, snapshot, active.recordedRowReads);
  active.recordedRowReads = reads;
  return reads;
}

/** The last commit that the transaction sees of a version; undefined if the key is absent. */
export function timestampOf(
  state: TransactionState,
  version: Version<Value> | undefined,
): CommitTimestamp | undefined {
  if (version?.value === undefined) return undefined;
  const changedAt = version.value instanceof Table ? version.value.timestampAt(state.snapshot) : 0;
  return Math.max(version.timestamp, changedAt) as CommitTimestamp;
}

/** The rows of a key after the transaction's own write. Added rows follow those of the committed version. */
export function readOwn(state: TransactionState, entry: Entry, isLookup = false): Contents | undefined {
  entry.isReadBack = true;
  const { operation } = entry;
  if (operation.kind === "put") {
    if (state.host.hasDefinitions) noteDefinitionRead(state, entry.key);
    return contentsOf(operation.value, state.snapshot);
  }
  if (operation.kind === "delete") return undefined;
  // Own rows hide committed ones from this read. After a rollback it is no longer known which (RW-11).
  if (state.active.isReadCommitted && !isLookup && state.writes.savepoints > 0)
    state.writes.onRollback(baselineRestorer(state, entry.key));
  const base = readCommitted(state, entry.key, isLookup)?.value;
  if (operation instanceof BufferedRows) return operation.contentsOver(base, state.snapshot);
  if (base instanceof Table) base.rows.convertColumns();
  const value = (operation as MergeOperation).resultOver(base, state.snapshot);
  // A whole read reports a duplicate in a new unique index, as the commit would.
  if (value instanceof Table) value.verify();
  return value && contentsOf(value, state.snapshot);
}

/**
 * A value with the columns and the definition that the key has for the transaction. Its rows may lack the
 * transaction's own changes. It counts as read only if the committed rows refuse those changes (RW-21).
 */
export function definingValue(state: TransactionState, key: string): Value | undefined {
  const operation = state.entry(key)?.operation;
  if (operation instanceof OwnValue) return operation.steps.definedOver(operation.start, state.snapshot);
  if (operation?.kind === "put") return operation.value;
  if (operation?.kind === "delete") return undefined;
  const visible = state.visible(key)?.value;
  if (!(operation instanceof MergeOperation)) return visible;
  try {
    return operation.definedOver(visible, state.snapshot);
  } catch (error) {
    throw noteRefusal(state, key, error, true);
  }
}

/** Like `noteDefinitionRead`, for a read on which the program may base a write of the whole table. */
export function readTableDefinition(state: TransactionState, key: string): void {
  if (noteDefinitionRead(state, key) && state.active.isReadCommitted)
    readTimesOf(state, key).note(state.snapshot);
}

/**
 * Records a read of the columns and the definition of a committed table, and returns whether there is one.
 * Those of a plain value are read only with its rows.
 */
export function noteDefinitionRead(state: TransactionState, key: string): boolean {
  const entry = state.entry(key);
  const kind = entry?.operation.kind;
  // A value that was written whole takes the definition of a declared table (TB-2).
  const isOwn =
    kind === "delete" || (kind === "put" && definitionOf(entry!.inheritsFrom ?? undefined) === undefined);
  const version = isOwn ? undefined : state.visible(key);
  if (!(version?.value instanceof Table)) return false;
  tableReadsOf(state, version);
  return true;
}

/**
 * RW-21: a program that catches an error has learned something about the committed value, and may wait for a
 * change. This records that as a read, and returns the error.
 *
 * @param hasCheckedRows whether the call has examined the rows, and not only the columns and the definition
 */
export function noteRefusal(
  state: TransactionState,
  key: string,
  error: unknown,
  hasCheckedRows = false,
): unknown {
  if (isRefusal(error)) noteDependency(state, key, hasCheckedRows);
  return error;
}

/** The read of `noteRefusal`. It moves no baseline, since the program has not seen the value (RW-11). */
export function noteDependency(state: TransactionState, key: string, hasCheckedRows = false): void {
  const entry = state.entry(key);
  const kind = entry?.operation.kind;
  if (kind === "delete" || (kind === "put" && entry!.inheritsFrom === null)) return;
  const version = state.visible(key);
  const isTable = version?.value instanceof Table;
  if (isTable) tableReadsOf(state, version);
  else state.host.manager.reads.trackWithoutBaseline(state.active, key);
  // To find its own definition, the transaction applies the steps before that to the committed rows.
  if (kind === "put" || !(hasCheckedRows || entry?.ownsDefinition === true)) return;
  if (isTable) noteAllRows(state, version);
  if (kind === "merge" || kind === "rows") entry!.isReadBack = true;
}
