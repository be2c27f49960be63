/** Adds changes to a table's definition to the write set of an embedded transaction (TB-1). */

import { planOf } from "../../engine/draft.ts";
import { Table } from "../../engine/table.ts";
import { KhonsuError } from "../../errors.ts";
import { changesNullability, type TableChange } from "../../table/table-change.ts";
import { MergeOperation } from "../../transaction/merge-operation.ts";
import { definingValue, noteDependency, noteRefusal, readTableDefinition } from "../../transaction/reads.ts";
import type { TransactionState } from "../../transaction/transaction-state.ts";
import { continueWrite, startOf, stepsOf } from "../../transaction/writes.ts";

/**
 * @throws KhonsuError as `planTableChange`; `KHONSU_STORAGE_FORMAT` if the storage does not support
 * definitions. A duplicate in a new key or unique index is found by the commit, or by an earlier use of the
 * table.
 */
export function changeDefinition(state: TransactionState, key: string, change: TableChange): void {
  if (!declaresOnlyKey(change)) requireDefinitions(state, key);
  try {
    addChange(state, key, change);
  } catch (error) {
    throw noteRefusal(state, key, error, true);
  }
}

/**
 * Rows can be written by key whatever the storage. If that stores no definitions, the table is declared only
 * until the store is closed, and again by the next such write.
 */
function declaresOnlyKey(change: TableChange): boolean {
  if (change.kind !== "define" || change.isImplicit !== true) return false;
  return change.key.length === 1 && change.indexes.length === 0;
}

function addChange(state: TransactionState, key: string, change: TableChange): void {
  const { snapshot } = state;
  const former = state.entry(key);
  const [start, previous] = [startOf(former), stepsOf(former)];
  const defining = definingValue(state, key);
  // The transaction may have replaced the nulls of a column that becomes required.
  const needsOwnRows =
    start !== undefined || defining === undefined || changesNullability(defining.schema, change);
  const before =
    previous !== undefined && needsOwnRows
      ? previous.resultOver(start ?? state.visible(key)?.value, snapshot)
      : defining;
  const plan = planOf(before, change, key, snapshot);
  if (plan === undefined) {
    readTableDefinition(state, key);
    // The transaction's own steps have met the change, which they might not do on another committed value.
    if (former?.operation.kind === "merge" && !(state.visible(key)?.value instanceof Table))
      noteDependency(state, key);
    return;
  }
  state.host.hasDefinitions = true;
  const isOwn = start !== undefined || former?.operation.kind === "delete";
  const steps = new MergeOperation(key, { change }, isOwn ? undefined : previous);
  const operation = isOwn
    ? ({ kind: "put", value: (steps.resultOver(before, snapshot) as Table).verify() } as const)
    : steps;
  // A change of the definition alone applies to the rows that exist at commit time (TB-13).
  const policy = former?.policy ?? { ...state.policy, onConflict: "replace" };
  continueWrite(state, key, operation, policy, false).ownsDefinition = true;
}

/** @throws KhonsuError `KHONSU_STORAGE_FORMAT` if the storage does not support definitions */
export function requireDefinitions({ host }: TransactionState, key: string): void {
  if (!host.takesDefinitions) {
    const why = "the storage does not set takesDefinitions";
    throw new KhonsuError("KHONSU_STORAGE_FORMAT", `Cannot define the table ${JSON.stringify(key)}: ${why}`);
  }
}
