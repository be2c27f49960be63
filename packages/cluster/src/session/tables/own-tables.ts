import { MergeOperation, rowsOfBatch, type Table } from "@khonsu/core/internal";
import { emptyTable, isSameKeyName, type TableChange, type TableMetadata } from "@khonsu/core/tables";
import { ClientRows } from "../../values/client-rows.ts";
import { valueOfAdded } from "../../values/own-writes.ts";
import { toBatch } from "../../values/stored-value.ts";
import { applyTableChange } from "../../values/table-writes.ts";
import type { ClusterState } from "../cluster-state.ts";
import { applyIntent, type Intent, mergeOf, replacesValue, rowStepOf } from "../write-intent.ts";
import { emptyTableOf, ownIntent, ownMetadata } from "./own-metadata.ts";

/**
 * Checks a change of the definition against the columns of the table, and returns the write to make.
 * Conditions that depend on the rows, such as duplicates, are checked by the commit.
 *
 * @param known the result of `ownMetadata`, if the caller has just got it
 */
export async function prepareDefinition(
  state: ClusterState,
  key: string,
  change: TableChange,
  known?: TableMetadata,
): Promise<() => void> {
  const metadata = known ?? (await ownMetadata(state, key));
  const before = metadata && emptyTableOf(metadata, key);
  if (state.tables.checking(key, () => applyTableChange(before, change, key)) === before) {
    state.tables.noteDefinitionRead(key);
    return () => {};
  }
  return () => {
    const former = state.writes.get(key);
    const own = ownIntent(state, key);
    const intent: Intent = replacesValue(own)
      ? { kind: "put", value: applyTableChange(applyIntent(own, undefined), change, key).verify(key) }
      : new MergeOperation(key, { change }, mergeOf(own));
    // A change of the definition alone applies to whatever rows are committed by then (TB-13).
    const policy = former?.policy ?? { ...state.policy, onConflict: "replace" };
    state.setWrite(key, intent, policy, { ownsDefinition: true });
  };
}

/**
 * The transaction's write of a table, to which row changes are added. An upsert with `ignore` becomes row
 * changes too, since both would otherwise write the whole table, and any conflict would drop all their rows.
 */
export function writeToContinue(state: ClusterState, key: string, { keyColumn }: Table): Intent | undefined {
  const write = state.writes.get(key);

  // Under read committed an upsert has one basis for all its rows, which changes of rows cannot keep.
  const isIgnored = write?.policy.onConflict === "ignore" && state.isolation !== "read-committed";
  const upsert = isIgnored ? rowStepOf(write) : undefined;
  if (
    upsert instanceof ClientRows ||
    !isSameKeyName(upsert?.keyColumn, keyColumn) ||
    upsert!.rows.numRows === 0
  )
    return ownIntent(state, key);
  const batch = toBatch(valueOfAdded(upsert!));
  const buffer = new ClientRows(emptyTable(key, batch.schema, undefined, keyColumn), keyColumn);
  const { rows, source } = rowsOfBatch(buffer.table, batch, { onConflict: "ignore" });
  buffer.fill(rows);
  buffer.mayIgnore = true;
  buffer.newTableSchema = batch.schema;
  if (source !== undefined) buffer.sources = [source];
  // A rollback returns to the batch, and what was read of its copy stays read (IS-5).
  if (state.writes.savepoints > 0)
    state.writes.onRollback(() => (write!.isReadBack ||= buffer.rows.some(({ isReadBack }) => isReadBack)));
  return new MergeOperation(key, buffer);
}
