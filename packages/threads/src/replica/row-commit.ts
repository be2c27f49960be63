/**
 * A shortcut for the most common transaction, which only reads and changes single rows (TH-13). No check can
 * refuse it unless another commit has touched one of these rows. So it is appended before its rows are
 * merged, and it keeps its entry when it loses a slot to a commit of other rows.
 */
import type { Entry, Manager, TransactionState } from "@khonsu/core/replication";
import { RowsOperation } from "@khonsu/core/transactions";
import type { Rows } from "@khonsu/core/values";
import { arePlainRows } from "../codec/rows.ts";

/** How many commits the shortcut passes before the transaction is certified in the ordinary way. */
export const PASSED_COMMITS_MAX = 64;
/** More than the transaction and the commits that it passes can add to a column. */
const SPARE_BYTES_MIN = 2 ** 26;
const ROWS_MAX = 64;

/** Whether the shortcut applies. If so, each write has its `base`. */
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
    if (!arePlainRows(operation, table) || !table.takesAnyRows(SPARE_BYTES_MIN)) return false;
    const changes = operation.effective();
    if (changes.length > ROWS_MAX || changes.some(hasNoKey)) return false;
    entry.base = table;
  }
  return true;
}

function isRangeRead({ range }: TransactionState["rowReads"][number]): boolean {
  return range !== undefined;
}

function hasNoKey({ key }: { readonly key: unknown }): boolean {
  return key === null;
}

/** Whether a commit only changes rows that the transaction has neither read nor written. */
export function isIndependent(effects: readonly Entry[], state: TransactionState, manager: Manager): boolean {
  for (let i = 0; i < effects.length; i++) {
    const { key: name, operation } = effects[i]!;
    if (!(operation instanceof RowsOperation)) return false;
    const table = manager.store.find(name)?.value;
    if (table === undefined || !arePlainRows(operation, table as Rows)) return false;
    const own = state.entry(name)?.operation as RowsOperation | undefined;
    for (const { key } of operation.effective()) {
      if (key === null) continue;
      if (own?.find(key) !== undefined) return false;
      for (const { table: read, row } of state.rowReads) {
        if (read === name && (row === key || Object.is(row, key))) return false;
      }
    }
  }
  return true;
}
