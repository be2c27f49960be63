/**
 * A fast path for the most common transaction, which only reads and changes single rows (TH-13). No check can
 * reject it unless another commit has touched one of these rows. So it is appended before its rows are
 * merged, and it keeps its entry when it loses a slot to a commit of other rows.
 */

import { nameOfRow } from "@khonsu/core/isolation";
import { CommitConflict, type Entry, type Manager, type TransactionState } from "@khonsu/core/replication";
import { isSameKeyName } from "@khonsu/core/tables";
import { type RowChange, RowsOperation } from "@khonsu/core/transactions";
import type { Rows } from "@khonsu/core/values";
import { arePlainRows } from "../codec/rows.ts";

/** How many commits the fast path skips before it replays them. */
export const PASSED_COMMITS_MAX = 64;
/** More than the transaction and the commits that it skips can add to a column. */
const SPARE_BYTES_MIN = 2 ** 26;
const ROWS_MAX = 64;

/** Whether the fast path applies. If so, each write has its `base`. */
export function isRowCommit({ active, writes, rowReads }: TransactionState, manager: Manager): boolean {
  const { reads } = active;
  if (reads === undefined || reads.versions.length > 0 || reads.ranges !== undefined) return false;
  if (rowReads.length > ROWS_MAX || rowReads.some(isRangeRead) || !manager.isAlone(active)) return false;
  const { entries } = writes;
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i]!;
    const { operation } = entry;
    if (!(operation instanceof RowsOperation) || entry.expected !== undefined) return false;
    const table = manager.store.find(entry.key)!.value as Rows;
    if (!table.fits(operation.schema) || !table.takesAnyRows(SPARE_BYTES_MIN)) return false;
    const changes = operation.effective();
    if (changes.length > ROWS_MAX || table.keyColumn !== operation.keyColumn) return false;
    for (let j = 0; j < changes.length; j++) {
      const { key, row } = changes[j]!;
      if (key === null || row.row >= 0) return false;
    }
    entry.base = table;
  }
  return true;
}

function isRangeRead({ range }: TransactionState["rowReads"][number]): boolean {
  return range !== undefined;
}

/** Whether a commit only changes rows, none of which the transaction has read or written. */
export function areOtherRows(effects: readonly Entry[], state: TransactionState, manager: Manager): boolean {
  for (let i = 0; i < effects.length; i++) {
    const { key, operation } = effects[i]!;
    const table = manager.store.find(key)?.value;
    if (!(operation instanceof RowsOperation) || table === undefined) return false;
    if (!arePlainRows(operation, table as Rows)) return false;
  }
  return conflictWith(effects, state) === undefined;
}

/** Whether every conflict ends the transaction, so that `conflictWith` is all that it needs. */
export function failsOnConflict({ active, writes }: TransactionState): boolean {
  const fails = ({ policy }: RowChange) => policy.onConflict === "fail";
  const isStrict = ({ operation }: Entry) => (operation as RowsOperation).effective().every(fails);
  return active.level !== "read-committed" && writes.entries.every(isStrict);
}

/**
 * Any effect on a table other than a change of single rows by its key column counts as a change of all its
 * rows. The effects must not be replayed yet.
 */
export function conflictWith(effects: readonly Entry[], state: TransactionState): CommitConflict | undefined {
  const reads = state.active.level === "serializable" ? state.rowReads : [];
  for (let i = 0; i < effects.length; i++) {
    const { key: table, operation } = effects[i]!;
    const own = state.entry(table)?.operation as RowsOperation | undefined;
    if (
      !(operation instanceof RowsOperation) ||
      !isSameKeyName(operation.keyColumn, keyColumnIn(state, table))
    ) {
      if (own !== undefined) return writeConflict(table);
      if (operation.kind !== "ensure" && reads.some((read) => read.table === table)) return staleRead(table);
      continue;
    }
    for (const { key } of operation.effective()) {
      if (key === null) continue;
      if (own?.find(key) !== undefined) return writeConflict(nameOfRow(table, key));
      for (const { table: read, row } of reads) {
        if (read === table && (row === key || Object.is(row, key))) return staleRead(nameOfRow(table, key));
      }
    }
  }
  return undefined;
}

function keyColumnIn({ host }: TransactionState, table: string): string | undefined {
  return (host.manager.store.find(table)?.value as Rows | undefined)?.keyColumn;
}

/** @throws CommitConflict if a table has come close to its limits, which only the ordinary commit checks */
export function checkRoom({ writes }: TransactionState, { store }: Manager): void {
  for (const { key } of writes.entries) {
    if (!(store.find(key)!.value as Rows).takesAnyRows(SPARE_BYTES_MIN)) throw staleRead(key);
  }
}

function writeConflict(key: string): CommitConflict {
  return new CommitConflict("KHONSU_WRITE_CONFLICT", { kind: "write-write", key });
}

function staleRead(key: string): CommitConflict {
  return new CommitConflict("KHONSU_SERIALIZATION_FAILURE", { kind: "read-write", key });
}
