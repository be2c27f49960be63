/**
 * RW-10: while the other readers of a store are all parked, a change of rows cannot conflict. It wakes the
 * readers of the names that it touches, and leaves no versions of these names.
 */
import { nameOfRow } from "../isolation/row-names.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import type { Manager, TransactionState } from "../transaction/transaction-state.ts";
import { keepDefinitionsAndTouch } from "./index-names.ts";
import { RowsOperation } from "./rows-operation.ts";

export function onlyWakesReaders({ active, host: { manager }, writes }: TransactionState): boolean {
  return manager.parkedCount > 0 && manager.isOnlyOpen(active) && writes.entries.every(isRowChange);
}

/** @param entries changes of rows that were just installed */
export function wakeReaders(manager: Manager, entries: readonly Entry[]): void {
  for (const { key, operation, isDropped } of entries) {
    if (isDropped) continue;
    for (const row of (operation as RowsOperation).effective()) {
      if (row.key === null) continue;
      if (manager.hasParkedRanges) manager.wake(nameOfRow(key, row.key));
      else manager.wakeRow(key, row.key);
    }
  }
  if (manager.hasParkedRanges) for (const { key } of keepDefinitionsAndTouch(entries)) manager.wake(key);
}

function isRowChange({ operation }: Entry): boolean {
  return operation instanceof RowsOperation;
}
