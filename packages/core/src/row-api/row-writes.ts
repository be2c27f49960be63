/**
 * Puts changes of single rows into the write set of a transaction. The table itself is written only if rows
 * have no names: if the value is not yet a table by this key column (RW-9 in
 * docs/internals/spec/isolation.md).
 */

import type { Schema } from "apache-arrow";
import { appended, NONE } from "../isolation/growing-list.ts";
import { anyRowOf, nameOfRow } from "../isolation/row-names.ts";
import type { CommitTimestamp } from "../isolation/timestamp.ts";
import { type Operation, WriteEntry } from "../isolation/write-set.ts";
import { ANY_COMMIT } from "../isolation/write-validation.ts";
import { isSameKeyName } from "../row-codec/composite-key.ts";
import type { RowWrite } from "../table/row-write.ts";
import { Rows } from "../table/rows.ts";
import type { StoredValue } from "../table/stored-value.ts";
import { checkKeyColumn, conformWrites } from "../table-rules/table-writes.ts";
import type { ConflictPolicy, Entry } from "../transaction/conflict-policy.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { type Baselines, RowChange, RowsOperation } from "./rows-operation.ts";

/** Larger sets of rows are written as a whole table, which is cheaper than one name per row. */
export const ROWS_BY_NAME_MAX = 4096;

/** The committed value that the transaction sees. It does not count as read. */
export function visibleValue({ active, host }: TransactionState, key: string): StoredValue | undefined {
  const newest = host.manager.store.find(key);
  return newest && host.manager.reads.visible(active, newest).value;
}

/** The table with this key column that the transaction sees; undefined if its rows have no names. */
export function namedTable(state: TransactionState, key: string, keyColumn: string): Rows | undefined {
  const value = visibleValue(state, key);
  return value instanceof Rows && isSameKeyName(value.keyColumn, keyColumn) ? value : undefined;
}

/** Like `changeRows`, with less allocation for a row that continues the changes of the same table. */
export function changeRow(
  state: TransactionState,
  key: string,
  keyColumn: string,
  schema: Schema,
  write: RowWrite,
  policy: ConflictPolicy,
): void {
  const former = state.entry(key);
  const old = former?.policy === policy ? former.operation : undefined;
  const isPlain = state.writes.savepoints === 0 && state.active.level !== "read-committed";
  if (
    isPlain &&
    old instanceof RowsOperation &&
    old.schema === schema &&
    old.keyColumn === keyColumn &&
    fitsAsItIs(state, key, schema)
  ) {
    old.add(new RowChange(write, policy, undefined));
  } else {
    changeRows(state, key, keyColumn, schema, [write], policy);
  }
}

function fitsAsItIs(state: TransactionState, key: string, schema: Schema): boolean {
  return (visibleValue(state, key) as Rows).fits(schema);
}

/**
 * @param schema the schema of the rows
 * @param writes at least one
 */
export function changeRows(
  state: TransactionState,
  key: string,
  keyColumn: string,
  schema: Schema,
  writes: readonly RowWrite[],
  policy: ConflictPolicy,
): void {
  const former = state.entry(key);
  const old = former?.operation instanceof RowsOperation ? former.operation : undefined;
  const isNamed =
    former === undefined || former.operation.kind === "ensure" || isSameKeyName(old?.keyColumn, keyColumn);
  let table = isNamed ? namedTable(state, key, keyColumn) : undefined;
  if (table !== undefined && !(table.fits(schema) && (old === undefined || table.fits(old.schema)))) {
    // This rejects rows that do not fit. The commit converts them again, with the rows that they replace.
    if (old === undefined || old.hasSchema(schema)) conformWrites(table, writes, schema, keyColumn, key);
    else table = undefined;
  } else if (state.host.hasDefinitions && table === undefined) {
    checkKeyColumn(definingValue(state, key), keyColumn, key);
  }
  const isReadCommitted = state.active.level === "read-committed";
  let changes: readonly RowChange[] = NONE;
  for (let i = 0; i < writes.length; i++) {
    const write = writes[i]!;
    const baselines = isReadCommitted ? baselinesOf(state, key, write, old) : undefined;
    changes = appended(changes, new RowChange(write, policy, baselines));
    if (baselines?.row === ANY_COMMIT && wasReadWithoutName(state, key, write, old)) table = undefined;
  }
  const operation =
    table === undefined
      ? wholeWrite(state, former, key, keyColumn, schema, changes as RowChange[])
      : (old?.with(changes, schema, keyColumn) ??
        new RowsOperation(key, keyColumn, schema, changes as RowChange[]));
  // In a write of the whole key, one resolution applies to all rows, and none may apply to an `insert`.
  const isStrict = table === undefined && operation instanceof MergeOperation && operation.hasInserts;
  const entry = new WriteEntry<StoredValue, ConflictPolicy>(
    key,
    operation,
    former?.expected,
    isStrict ? { ...policy, onConflict: "fail" } : policy,
  );
  entry.ownsDefinition = former?.ownsDefinition === true;
  entry.baseline = table === undefined ? wholeBaseline(state, key, former) : former?.baseline;
  entry.isReadBack = former?.isReadBack === true;
  state.writes.set(entry);
}

/**
 * Under read committed, the newest commit that a write which replaces rows of the whole value may follow. It
 * is fixed by the first such write after a read, since later reads do not change what was written (RW-11).
 * Undefined at other levels.
 */
export function wholeBaseline(
  state: TransactionState,
  key: string,
  former: Entry | undefined,
): CommitTimestamp | undefined {
  if (state.active.level !== "read-committed") return undefined;
  const { baseline = ANY_COMMIT, operation } = former ?? {};
  if (baseline !== ANY_COMMIT) return baseline;
  let read = state.host.manager.baseline(state.active, key);
  if (read === ANY_COMMIT) read = state.firstRowReads?.get(key) ?? ANY_COMMIT;
  for (const { baselines } of operation instanceof RowsOperation ? operation.effective() : []) {
    if (baselines !== undefined && baselines.row < read) read = baselines.row;
  }
  return read;
}

/** Whether the row was read as part of a value that had no names then, so only its key has a baseline. */
function wasReadWithoutName(
  { active, host }: TransactionState,
  table: string,
  { key }: RowWrite,
  old: RowsOperation | undefined,
): boolean {
  return key !== null && old?.find(key) === undefined && host.manager.baseline(active, table) !== ANY_COMMIT;
}

/** The operation of `former`, which writes the whole key, followed by row changes. */
function wholeWrite(
  state: TransactionState,
  former: Entry | undefined,
  key: string,
  keyColumn: string,
  schema: Schema,
  changes: RowChange[],
): Operation<StoredValue> {
  const operation = former?.operation;
  if (operation instanceof MergeOperation) return operation.followedByChanges(keyColumn, schema, changes);
  if (operation instanceof RowsOperation) {
    const seen = visibleValue(state, key);
    return MergeOperation.ofChanges(key, operation, seen).followedByChanges(keyColumn, schema, changes);
  }
  const rows = new RowsOperation(key, keyColumn, schema, changes);
  if (operation?.kind !== "put" && operation?.kind !== "delete") {
    return MergeOperation.ofChanges(key, rows, visibleValue(state, key));
  }
  const value = rows.merge(operation.kind === "put" ? operation.value : undefined);
  state.host.hasTables = true;
  return value === undefined ? { kind: "delete" } : { kind: "put", value };
}

/**
 * The commits that a write of a row may replace. As for keys, a second write of the row replaces the same
 * commit as the first, if the row had been read by then.
 */
function baselinesOf(
  { active, host }: TransactionState,
  table: string,
  { key }: RowWrite,
  old: RowsOperation | undefined,
): Baselines {
  const before = key === null ? undefined : old?.find(key)?.baselines;
  const { manager } = host;
  return {
    row:
      before !== undefined && before.row !== ANY_COMMIT
        ? before.row
        : key === null
          ? ANY_COMMIT
          : manager.baseline(active, nameOfRow(table, key)),
    any:
      before !== undefined && before.any !== ANY_COMMIT
        ? before.any
        : manager.baseline(active, anyRowOf(table)),
  };
}

/**
 * A value with the columns and the definition that the key has for the transaction. Its rows may lack the
 * transaction's own changes, and it does not count as read.
 */
export function definingValue(state: TransactionState, key: string): StoredValue | undefined {
  const operation = state.entry(key)?.operation;
  if (operation?.kind === "put") return operation.value;
  if (operation?.kind === "delete") return undefined;
  const visible = visibleValue(state, key);
  return operation instanceof MergeOperation ? operation.mergeThroughDefinition(visible) : visible;
}
