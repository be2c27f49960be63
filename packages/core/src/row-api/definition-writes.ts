/** Adds changes to a table's definition to the write set of an embedded transaction (TB-1). */

import { KhonsuError } from "../errors.ts";
import { type Operation, WriteEntry } from "../isolation/write-set.ts";
import type { StoredValue } from "../table/stored-value.ts";
import { applyTableChange, changesNullability, type TableChange } from "../table-rules/table-change.ts";
import type { ConflictPolicy } from "../transaction/conflict-policy.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import type { TransactionState } from "../transaction/transaction-state.ts";
import { noteRowRead } from "./row-names.ts";
import { definingValue, visibleValue, wholeBaseline } from "./row-writes.ts";
import { RowsOperation } from "./rows-operation.ts";

/**
 * @throws KhonsuError as `applyTableChange`; `KHONSU_STORAGE_FORMAT` if the storage does not support
 * definitions. A duplicate in a new key or unique index is found by the commit, or by an earlier use of the
 * table.
 */
export function changeDefinition(state: TransactionState, key: string, change: TableChange): void {
  const { host } = state;
  requireDefinitions(state, key);
  const former = state.entry(key);
  const own = former?.operation;
  const isMerged = own instanceof MergeOperation || own instanceof RowsOperation;
  const defining = definingValue(state, key);
  // The transaction may have replaced the nulls of a column that becomes required.
  const needsOwnRows = isMerged && (defining === undefined || changesNullability(defining.schema, change));
  const before = needsOwnRows ? own.merge(visibleValue(state, key)) : defining;
  const after = applyTableChange(before, change, key);
  if (after === before) {
    noteRowRead(state, key, undefined);
    return;
  }
  host.hasTables = host.hasDefinitions = true;
  let operation: Operation<StoredValue>;
  if (own?.kind === "put" || own?.kind === "delete") {
    operation = { kind: "put", value: after.verify(key) };
  } else {
    const steps = own instanceof RowsOperation ? MergeOperation.ofChanges(key, own) : own;
    operation = MergeOperation.withDefinition(
      key,
      steps instanceof MergeOperation ? steps : undefined,
      change,
    );
  }
  // A change of the definition alone applies to the rows that exist at commit time (TB-13).
  const entry = new WriteEntry<StoredValue, ConflictPolicy>(
    key,
    operation,
    former?.expected,
    former?.policy ?? { ...state.policy, onConflict: "replace" },
  );
  entry.baseline = own instanceof RowsOperation ? wholeBaseline(state, key, former) : former?.baseline;
  entry.isReadBack = former?.isReadBack === true;
  entry.ownsDefinition = true;
  state.writes.set(entry);
}

/** @throws KhonsuError `KHONSU_STORAGE_FORMAT` if the storage does not support definitions */
export function requireDefinitions({ host }: TransactionState, key: string): void {
  if (!host.takesDefinitions) {
    const why = "the storage does not set takesDefinitions";
    throw new KhonsuError("KHONSU_STORAGE_FORMAT", `Cannot define the table ${JSON.stringify(key)}: ${why}`);
  }
}
