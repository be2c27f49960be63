import { MergeOperation, rowsOfBatch, type Table } from "@khonsu/core/internal";
import {
  applyTableChange,
  ClientRows,
  changesNullability,
  emptyTable,
  isSameKeyName,
  type TableChange,
  type TableMetadata,
} from "@khonsu/core/tables";
import { toBatch } from "@khonsu/core/values";
import { ClusterError } from "../../errors.ts";
import { NULLABILITY_VERSION } from "../../shard/feature-versions.ts";
import type { ClusterState } from "../cluster-state.ts";
import { needsUpgrade } from "../reported-versions.ts";
import { applyIntent, type Intent, mergeOf, replacesValue, rowStepOf } from "../write-intent.ts";
import { emptyTableOf, ownIntent, ownMetadata } from "./own-metadata.ts";

/**
 * Checks a change of the definition against the columns of the table, and returns the write to make.
 * Conditions that depend on the rows, such as duplicates, are checked by the commit.
 *
 * @param known the result of `ownMetadata`, if the caller has just got it
 * @throws ClusterError `KHONSU_STORAGE_FORMAT` while the cluster has nodes of earlier releases
 */
export async function prepareDefinition(
  state: ClusterState,
  key: string,
  change: TableChange,
  known?: TableMetadata,
): Promise<() => void> {
  await requireDefinitions(state, key);
  const metadata = known ?? (await ownMetadata(state, key));
  const before = metadata && emptyTableOf(metadata, key);
  if (state.tables.checking(key, () => applyTableChange(before, change, key)) === before) {
    state.tables.noteDefinitionRead(key);
    return () => {};
  }
  const sent = await supportedChange(state, key, metadata, change);
  return () => {
    const former = state.writes.get(key);
    const own = ownIntent(state, key);
    const intent: Intent = replacesValue(own)
      ? { kind: "put", value: applyTableChange(applyIntent(own, undefined), sent, key).verify(key) }
      : new MergeOperation(key, { change: sent }, mergeOf(own));
    // A change of the definition alone applies to whatever rows are committed by then (TB-13).
    const policy = former?.policy ?? { ...state.policy, onConflict: "replace" };
    state.setWrite(key, intent, policy, { ownsDefinition: true });
  };
}

/** Replicas of earlier releases ignore `isStrict`, so it may enter a log only once all nodes know it. */
async function supportedChange(
  state: ClusterState,
  key: string,
  metadata: TableMetadata | undefined,
  change: TableChange,
): Promise<TableChange> {
  if (change.kind !== "define" || change.isStrict !== true) return change;
  const isNeeded = changesNullability(metadata?.schema, change);
  if (await state.tables.hasVersion(key, NULLABILITY_VERSION, isNeeded)) return change;
  if (!isNeeded) return { ...change, isStrict: undefined };
  throw new ClusterError(
    "KHONSU_STORAGE_FORMAT",
    `Cannot make columns of ${JSON.stringify(key)} optional or required: first upgrade all nodes of the ` +
      "cluster, which have to be reachable once",
  );
}

/** @throws ClusterError `KHONSU_STORAGE_FORMAT` while the cluster has nodes of earlier releases */
export async function requireDefinitions(state: ClusterState, key: string): Promise<void> {
  if (await state.tables.keepsDefinitions(key)) return;
  const why = "all nodes of the cluster have to run a release with declared tables, and be reachable once";
  throw new ClusterError("KHONSU_STORAGE_FORMAT", `Cannot define the table ${JSON.stringify(key)}: ${why}`);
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
  const batch = toBatch(upsert!.rows);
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

/** @throws ClusterError unless all replicas of the key's shard have this feature version */
export async function requireVersion(state: ClusterState, key: string, version: number): Promise<void> {
  if (!(await state.tables.hasVersion(key, version, true))) throw needsUpgrade(key);
}
