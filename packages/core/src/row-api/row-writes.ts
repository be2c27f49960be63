/**
 * Puts changes of single rows into the write set of a transaction. The table itself is written only if rows
 * have no names: if the value is not yet a table by this key column (RW-9 in docs/spec/isolation.md).
 */
import type { RecordBatch, Schema } from "apache-arrow";
import { anyRowOf, nameOfRow } from "../isolation/row-names.ts";
import { type Operation, WriteEntry } from "../isolation/write-set.ts";
import { ANY_COMMIT } from "../isolation/write-validation.ts";
import { IncomingRows } from "../table/incoming-rows.ts";
import { keyColumnIndex } from "../table/key-column.ts";
import type { RowWrite } from "../table/row-write.ts";
import { assertUnique, Rows } from "../table/rows.ts";
import type { StoredValue } from "../table/stored-value.ts";
import type { ConflictPolicy, Entry } from "../transaction/conflict-resolution.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { type Baselines, RowChange, RowsOperation } from "./rows-operation.ts";

/** More rows at once are written as a whole, which costs less than so many names. */
export const ROWS_BY_NAME_MAX = 4096;

/** The committed value that the transaction sees. It does not count as read. */
export function visibleValue({ active, host }: TransactionState, key: string): StoredValue | undefined {
  const newest = host.manager.store.find(key);
  return newest && host.manager.reads.visible(active, newest).value;
}

/** The table with this key column that the transaction sees; undefined if its rows have no names. */
export function namedTable(state: TransactionState, key: string, keyColumn: string): Rows | undefined {
  const value = visibleValue(state, key);
  return value instanceof Rows && value.keyColumn === keyColumn ? value : undefined;
}

/**
 * Upserts the rows of a batch one by one.
 *
 * @throws KhonsuError `KHONSU_KEY_COLUMN_MISSING`, `KHONSU_KEY_COLUMN_DUPLICATE`, `KHONSU_SCHEMA_MISMATCH`.
 */
export function upsertByName(
  state: TransactionState,
  key: string,
  batch: RecordBatch,
  policy: ConflictPolicy,
  keyColumn: string,
): void {
  const column = keyColumnIndex(batch.schema, keyColumn, key);
  const rows = new IncomingRows(batch, column);
  assertUnique(rows, column, key);
  const writes = Array.from({ length: batch.numRows }, (_, row): RowWrite => {
    const changed = rows.rowAt(row);
    return { key: changed.key, row: changed, plainKey: undefined };
  });
  if (writes.length > 0) changeRows(state, key, keyColumn, batch.schema, writes, policy);
}

/** @param schema that of the rows */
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
  const isNamed = former === undefined || former.operation.kind === "ensure" || old?.keyColumn === keyColumn;
  const table = isNamed ? namedTable(state, key, keyColumn) : undefined;
  table?.checkSchema(schema, key);
  const isReadCommitted = state.active.level === "read-committed";
  const changes = new Array<RowChange>(writes.length);
  for (let i = 0; i < writes.length; i++) {
    const write = writes[i]!;
    const baselines = isReadCommitted ? baselinesOf(state, key, write, old) : undefined;
    changes[i] = new RowChange(write, policy, baselines);
  }
  const operation =
    table === undefined
      ? wholeWrite(state, former, key, keyColumn, schema, changes)
      : (old?.with(changes, schema) ?? new RowsOperation(key, keyColumn, schema, changes));
  const entry = new WriteEntry(key, operation, former?.expected, policy);
  entry.baseline = former?.baseline;
  entry.isReadBack = former?.isReadBack === true;
  state.writes.set(entry);
}

/** The operation of `former`, which writes the whole key, with changes of rows behind it. */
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
    return MergeOperation.ofChanges(key, operation).followedByChanges(keyColumn, schema, changes);
  }
  const rows = new RowsOperation(key, keyColumn, schema, changes);
  if (operation?.kind !== "put" && operation?.kind !== "delete") return MergeOperation.ofChanges(key, rows);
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
