/** The appends and upserts of a transaction on a cluster, and the key column that each goes by (TX-44). */

import { isKhonsuError, type MaybePromise } from "@khonsu/core";
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import {
  fieldsNotIn,
  keyMismatch,
  MergeOperation,
  type PendingRow,
  ROW_WRITES_MAX,
} from "@khonsu/core/internal";
import {
  checkUniqueKeys,
  columnsOfKey,
  doRowsFit,
  inferredKey,
  needsRules,
  ownKeyOf,
  type TableMetadata,
  writeRows,
} from "@khonsu/core/tables";
import type { ConflictPolicy } from "@khonsu/core/transactions";
import { keysIn } from "@khonsu/core/values";
import { combineUpserts } from "../../values/own-writes.ts";
import { appendRows } from "../../values/stored-value.ts";
import { mergeRows } from "../../values/table-writes.ts";
import type { ClusterState } from "../cluster-state.ts";
import { applyIntent, lastRowsOf, mergeOf, onlyRowsOf, replacesValue } from "../write-intent.ts";
import { ownIntent, seenOwnMetadata } from "./own-metadata.ts";
import { ShardTable } from "./shard-table.ts";
import { TableOperation } from "./table-operation.ts";

/** Adds rows to the transaction, after the operations that were called before. Returns as `writeBy`. */
export function queueRows(
  state: ClusterState,
  key: string,
  batch: RecordBatch,
  policy: ConflictPolicy,
  givenKey?: string,
): MaybePromise<void> {
  const needsDefaults = () => state.tables.hasSeen(key) && needsRules(state.tables.seen(key), batch);
  const byRules = () => state.withRules((rules) => rules.add(key, batch, policy, givenKey !== undefined));
  if (state.mayHaveRules(key) || needsDefaults()) return byRules();
  const add = (): void => {
    if (state.mayHaveRules(key) || needsDefaults()) void byRules();
    else state.tables.checking(key, () => addRows(state, key, batch, givenKey, policy));
  };
  const needsMetadata = (): boolean => dependsOnMetadata(state, key, batch, policy);
  if (givenKey === undefined || (state.operations.isIdle && !needsMetadata())) state.operations.write(add);
  else void state.operations.modify(async () => needsMetadata() && state.tables.peek(key), add);
}

/**
 * Whether the client has to know the table's key for an upsert. That costs a request, so the shard chooses
 * and checks the key unless the client has to combine or refuse the rows.
 */
function dependsOnMetadata(
  state: ClusterState,
  key: string,
  batch: RecordBatch,
  { isKeyColumnRequired, keyColumn, onConflict }: ConflictPolicy,
): boolean {
  if (state.tables.hasSeen(key)) return false;
  const former = state.writes.get(key);
  if (former?.ownsDefinition === true && former.intent.kind !== "ensure") return false;
  const isCombined = former !== undefined && former.intent.kind !== "ensure";
  // Later row writes may join these rows, so that `ignore` decides for each.
  if (!isKeyColumnRequired && (isCombined || onConflict === "ignore")) return true;
  try {
    appendRows(undefined, batch, keyColumn, key);
    return false;
  } catch (error) {
    // The column is missing or has duplicates. The definition decides whether that matters, and its code.
    if (isKhonsuError(error)) return true;
    throw error;
  }
}

/** @param givenKey the column by which rows replace others; undefined to append */
export function addRows(
  state: ClusterState,
  key: string,
  batch: RecordBatch,
  givenKey: string | undefined,
  policy: ConflictPolicy,
): void {
  const metadata = seenOwnMetadata(state, key);
  const isDefaultKey = givenKey !== undefined && !policy.isKeyColumnRequired;
  const former = state.writes.get(key)?.intent;
  const isDeclared = metadata?.definition !== undefined;
  const named = givenKey === undefined || isDeclared ? givenKey : inferredKey(givenKey);
  const keyColumn = (isDefaultKey ? ownKeyOf(metadata) : undefined) ?? named;
  if (replacesValue(former)) {
    const value = mergeRows(applyIntent(ownIntent(state, key), undefined), batch, keyColumn, key);
    state.setWrite(key, { kind: "put", value, added: { rows: batch, keyColumn } }, policy);
    return;
  }
  if (keyColumn !== undefined) checkUpsert(key, batch, keyColumn, metadata);
  const isFew =
    batch.numRows > 0 && batch.numRows <= ROW_WRITES_MAX && typeof policy.onConflict !== "function";
  if (keyColumn !== undefined && isFew && (former?.kind !== "merge" || onlyRowsOf(former) !== undefined)) {
    const rows = lastRowsOf(former, keyColumn);
    const isJoined =
      rows !== undefined && (state.tables.isKnown(key) || doRowsFit(rows.schema, batch.schema));
    // TB-3: the buffer would fill the required columns of a deleted row with nulls. A step is refused.
    const isIncomplete =
      metadata !== undefined &&
      fieldsNotIn(batch.schema, metadata.schema.fields)?.some(({ nullable }) => !nullable) &&
      keysIn(batch, keyColumn, key).some((row) => row !== null && isDeletion(rows?.find(row)));
    if (!isIncomplete && (isJoined || state.baselines?.hasOfRows(key))) {
      const { schema } = rows === undefined || state.tables.isKnown(key) ? batch : rows;
      const table = new ShardTable(new TableOperation(state), key, keyColumn, schema);
      const changes = { deleted: [], puts: batch, isPartial: isDeclared, isInsert: () => false };
      writeRows(table, changes, policy, state.writes);
      return;
    }
  }
  const added = { rows: batch, keyColumn, isDefaultKey };
  state.setWrite(key, MergeOperation.adding(key, mergeOf(former), added, isDeclared, combineUpserts), policy);
}

/** Makes the checks of the embedded store, in its order, so that a refusal has the same code. */
function checkUpsert(
  key: string,
  batch: RecordBatch,
  keyColumn: string,
  metadata: TableMetadata | undefined,
): void {
  const definition = metadata?.definition;
  if (definition !== undefined && metadata!.keyColumn !== keyColumn)
    throw keyMismatch(key, definition.key, columnsOfKey(keyColumn));
  checkUniqueKeys(batch, keyColumn, key, definition !== undefined);
}

function isDeletion(row: PendingRow | undefined): boolean {
  return row !== undefined && row.cells === undefined;
}
